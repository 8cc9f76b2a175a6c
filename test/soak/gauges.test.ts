import { expect, test } from 'vitest';
import { gauge, isFlat, tolerances } from './gauges.ts';

const { latency, memory } = tolerances;

test.each([
  ['memory that grows only at first', memory, (at: number) => 60 + Math.min(at, 20) * 3, true],
  ['memory that depends on the role', memory, (at: number) => (at % 20 < 5 ? 150 : 90), true],
  ['a leak of 40 MiB in all', memory, (at: number) => 60 + at * 0.4, false],
  ['latency with one peak', latency, (at: number) => (at === 90 ? 500 : 3), true],
  ['latency that rises', latency, (at: number) => 3 + at / 5, false],
  ['a value that cannot be read', memory, () => Number.NaN, false],
])('%s is flat or not', (name, tolerance, valueAt, expected) => {
  const measured = gauge(name, tolerance, () => 0);
  measured.samples.push(...Array.from({ length: 100 }, (_, at) => valueAt(at)));
  expect(isFlat(measured)).toBe(expected);
});

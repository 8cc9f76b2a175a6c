import { expect, test } from 'vitest';
import { type Reading, usageBetween } from './usage.ts';

/** The CPU time of each thread of each process. A thread sleeps once in 100 µs of it. */
function reading(atMs: number, cpu: Record<number, Record<number, number>>): Reading {
  const servers = Object.entries(cpu).map(([pid, byThread]) => {
    const threads = Object.entries(byThread).map(
      ([id, cpuUs]) => [Number(id), { cpuUs, sleeps: cpuUs / 100 }] as const,
    );
    return [Number(pid), { calls: atMs, threads: new Map(threads) }] as const;
  });
  return { atMs, servers: new Map(servers) };
}

test('the busiest server is the master; a new thread counts, and one that has ended does not', () => {
  const first = reading(1000, { 10: { 10: 9000 }, 20: { 20: 1000, 21: 5000 } });
  const last = reading(3000, { 10: { 10: 10_000 }, 20: { 20: 2000, 22: 3000 } });
  expect(usageBetween([first, last], 50)).toEqual({
    mainThreadUs: 10,
    masterUs: 40,
    replicasUs: [10],
    wakeUps: 0.5,
    calls: 40,
  });
  expect(usageBetween([first], 50).wakeUps).toBeNaN();
});

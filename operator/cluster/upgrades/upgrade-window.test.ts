import { expect, test } from 'vitest';
import { isOpen, WINDOW_PATTERN } from './upgrade-window.ts';

// A Saturday.
const at = (time: string, day = '2026-01-03'): number => Date.parse(`${day}T${time}:00Z`);

test.each([
  ['', at('12:00'), true],
  ['02:00-06:00', at('02:00'), true],
  ['02:00-06:00', at('05:59'), true],
  ['02:00-06:00', at('06:00'), false],
  ['Sat,Sun 02:00-06:00', at('03:00'), true],
  ['Mon-Fri 02:00-06:00', at('03:00'), false],
  ['Fri-Mon 02:00-06:00', at('03:00'), true],
  ['Fri 22:00-04:00', at('03:00'), true],
  ['Fri 22:00-04:00', at('23:00'), false],
  ['Sat 00:00-00:00', at('23:59'), true],
  ['Sat 00:00-00:00', at('00:00', '2026-01-04'), false],
])('the window "%s" at %d: %s', (window, nowMs, expected) => {
  expect(isOpen(window, nowMs)).toBe(expected);
});

test.each(['Sat', '2:00-6:00', '24:00-25:00', 'Someday 02:00-06:00', 'Sat, Sun 02:00-06:00'])(
  'no window: "%s"',
  (text) => {
    expect(WINDOW_PATTERN.test(text)).toBe(false);
  },
);

import { expect, test } from 'vitest';
import { PROPERTY, recallKey } from '../../../protocol/mod.ts';
import { OpenSlot } from './open-slot.ts';
import { FLAG } from './timer-log.ts';

test('a slot delivers nothing while one of its recalls is repaired', () => {
  const keys = [false as const, recallKey('orders', 'a')];
  const slot = new OpenSlot({
    wheel: { lastOf: () => 0 } as never,
    timerLog: { read: () => ({ slotMs: 0, previous: -1, flags: FLAG.recalls }) } as never,
    precisionMs: 1000,
    moved: { end: 0 },
    recalledBy: () => keys.shift(),
  });
  slot.open(0);
  slot.read(10);
  expect(slot.isReading).toBe(true);
  slot.read(10);
  expect(slot.isRecalled('orders', new Map([[PROPERTY.UNIQUE_KEY, 'a']]))).toBe(true);
});

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { IndexSlots, SLOT_BYTES } from './index-slots.ts';

const COUNT = 9000;
const PAGES = 9;

function slotsOnDisk() {
  const disk = { bytes: Buffer.alloc(COUNT * SLOT_BYTES), isFull: false };
  const file = {
    read: (into: Buffer, position: number) => disk.bytes.copy(into, 0, position),
    write(bytes: Buffer, position: number) {
      if (disk.isFull) throw new Error('full');
      bytes.copy(disk.bytes, position);
    },
  };
  const slots = new IndexSlots({ file: () => file, start: 0, count: COUNT, isEmpty: false });
  return { disk, slots, stored: (slot: number) => disk.bytes.readInt32BE(slot * SLOT_BYTES) };
}

test('what was changed before a mark is written in one round, whatever changes meanwhile', () => {
  const some = fc.array(fc.nat({ max: COUNT - 1 }));
  fc.assert(
    fc.property(fc.array(fc.tuple(some, some)), (rounds) => {
      const { slots, stored } = slotsOnDisk();
      for (const [round, [before, meanwhile]] of rounds.entries()) {
        for (const slot of before) slots.set(slot, round + 1);
        slots.mark();
        for (let writes = 0; !slots.isMarkWritten; writes++) {
          expect(writes).toBeLessThan(PAGES);
          for (const slot of meanwhile) slots.set(slot, round + 1);
          slots.writeSome(1);
        }
        expect(before.filter((slot) => stored(slot) !== round + 1)).toEqual([]);
      }
    }),
    { seed: 1 },
  );
});

test('slots that a full disk has refused are written later', () => {
  const { disk, slots, stored } = slotsOnDisk();
  slots.set(5000, 7);
  disk.isFull = true;
  expect(() => slots.writeSome(1)).toThrow('full');
  disk.isFull = false;
  slots.writeSome(1);
  expect([stored(5000), slots.isWritten]).toEqual([7, true]);
});

test('a large table lies in memory that the C library gives back, and ends with its last slot', () => {
  const written: Buffer[] = [];
  const file = () => ({ read: () => 0, write: (bytes: Buffer) => void written.push(bytes) });
  const slots = new IndexSlots({ file, start: 0, count: 5_000_000, isEmpty: true });
  slots.set(4_999_999, 7);
  while (!slots.isWritten) slots.writeSome(Number.POSITIVE_INFINITY);
  const last = written.at(-1) as Buffer;
  expect(last.buffer.byteLength).toBeGreaterThan(32 * 1024 * 1024);
  expect(last.byteOffset + last.length).toBe(20_000_000);
});

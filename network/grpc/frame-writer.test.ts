import { expect, test } from 'vitest';
import type { Clock, Connection } from '../../runtime/mod.ts';
import { FrameWriter, WRITE_BYTES } from './frame-writer.ts';
import { OutputBudget } from './output-budget.ts';

const message = Buffer.alloc(10_000);

/** Writes messages until the writer has no room, all in one turn. */
function fill(isSentAtOnce: boolean, freeBuffers: Buffer[]) {
  const ends: (() => void)[] = [];
  const clock = {
    endOfTurn: (run: () => void) => void ends.push(run),
    monotonicMs: () => 0,
  } as Clock;
  const outputBudget = new OutputBudget(clock, 1e6);
  const connection = { write: () => isSentAtOnce } as unknown as Connection;
  const writer = new FrameWriter(connection, { clock, freeBuffers, outputBudget }, () => undefined);
  let bytes = 0;
  for (; writer.makeRoom(message.length); bytes += message.length) {
    writer.writeMessage(1, message, 0, message.length);
  }
  for (const end of ends) end();
  return { writer, bytes, outputBudget };
}

test('a peer that does not read holds two small writes, and their buffers only until it reads', () => {
  const freeBuffers: Buffer[] = [];
  const { writer, outputBudget } = fill(false, freeBuffers);
  expect(writer.unsentBytes).toBeLessThanOrEqual(2 * WRITE_BYTES);
  expect(freeBuffers).toHaveLength(0);
  expect(1e6 - outputBudget.freeBytes).toBeGreaterThanOrEqual(writer.unsentBytes);
  writer.onDrain();
  writer.onDrain();
  expect([writer.unsentBytes, freeBuffers.length, outputBudget.freeBytes]).toEqual([0, 2, 1e6]);
});

test('peers that read get about a MiB in a turn, through one buffer that they share', () => {
  const freeBuffers: Buffer[] = [];
  const sent = [fill(true, freeBuffers), fill(true, freeBuffers)];
  expect(sent.map(({ bytes }) => bytes)).toEqual([1_020_000, 1_020_000]);
  expect(freeBuffers).toHaveLength(1);
});

import { expect, test } from 'vitest';
import type { Segments } from '../files/segments.ts';
import { BLOCK_BYTES, BlockCache } from './block-cache.ts';

/** A log with this number of blocks, each filled with its number. Records which were read. */
function logOf(blocks: number) {
  const reads: number[] = [];
  const read = (into: Buffer, position: number): number => {
    const number = position / BLOCK_BYTES;
    reads.push(number);
    into.fill(number);
    return number < blocks ? BLOCK_BYTES : 0;
  };
  return {
    reads,
    blocks: new BlockCache({ read } as unknown as Segments),
    end: blocks * BLOCK_BYTES,
  };
}

test('a block is loaded after several reads, and the blocks after it at their first read', () => {
  const { reads, blocks, end } = logOf(9);
  const found: (number | undefined)[] = [];
  for (let offset = 2 * BLOCK_BYTES; offset < end; offset += BLOCK_BYTES / 32) {
    found.push(blocks.at(offset, end)?.buffer[0]);
  }
  expect(found.slice(0, 7).every((each) => each === undefined)).toBe(true);
  expect(found.slice(7)).toEqual(
    Array.from({ length: 7 * 32 - 7 }, (_, index) => 2 + Math.floor((index + 7) / 32)),
  );
  expect(reads).toEqual([2, 3, 4, 5, 6, 7, 8]);
});

test('blocks that are read rarely are not loaded', () => {
  const { reads, blocks, end } = logOf(500);
  for (let number = 0; number < 500; number += 5) {
    expect(blocks.at(number * BLOCK_BYTES, end)).toBeUndefined();
  }
  expect(reads).toEqual([]);
});

test('a block that writes may still change is never loaded', () => {
  const { blocks, end } = logOf(3);
  for (let times = 0; times < 20; times++) {
    expect(blocks.at(2 * BLOCK_BYTES, end - 1)).toBeUndefined();
  }
  for (let times = 0; times < 20; times++) blocks.at(2 * BLOCK_BYTES, end);
  expect(blocks.at(2 * BLOCK_BYTES, end)?.buffer[0]).toBe(2);
});

test('memory that was not used for a while is freed', () => {
  const { reads, blocks, end } = logOf(2);
  for (let times = 0; times < 20; times++) blocks.at(0, end);
  blocks.trim();
  blocks.at(0, end);
  expect(reads).toEqual([0]);
  blocks.trim();
  blocks.trim();
  for (let times = 0; times < 20; times++) blocks.at(0, end);
  expect(reads).toEqual([0, 0]);
});

/** Counts how often each block is read from the files while two consumers read the whole log. */
function readsPerBlock(blocksBetween: number): number {
  const length = 2000;
  const { reads, blocks, end } = logOf(length);
  const readAll = (number: number): void => {
    for (let part = 0; part < 64 && number >= 0; part++) {
      blocks.at(number * BLOCK_BYTES + part * 4096, end);
    }
  };
  for (let number = 0; number < length; number++) {
    readAll(number);
    readAll(number - blocksBetween);
  }
  return reads.length / length;
}

test('consumers that read the log shortly after each other share the loaded blocks', () => {
  expect(readsPerBlock(1)).toBeLessThan(1.1);
  expect(readsPerBlock(25)).toBeLessThan(1.2);
  expect(readsPerBlock(200)).toBeGreaterThan(1.8);
});

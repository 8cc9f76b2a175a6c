import { expect, test } from 'vitest';
import { DiskError, type OpenFile } from '../../runtime/mod.ts';
import { DrivenStore } from '../../test/stores/driven-store.ts';
import type { Segments } from '../files/segments.ts';
import { LogPrefetcher, PREFETCH_PART_BYTES as PART, PARTS_BEHIND } from './log-prefetcher.ts';

/** A log whose parts begin with their number, on a disk whose reads end on request. */
class Log {
  readonly loaded: number[] = [];
  /** Those that were loaded past the page cache. */
  readonly direct: number[] = [];
  readonly running: ((error?: DiskError, bytes?: number) => void)[] = [];
  readonly prefetcher: LogPrefetcher;
  limit = 200 * PART;

  constructor(memoryBytes = 200 * PART) {
    const readLater: OpenFile['readLater'] = (into, position, done) => {
      into[0] = position / PART;
      this.loaded.push(position / PART);
      this.running.push(done);
    };
    const readDirect: OpenFile['readDirect'] = (into, position, done) => {
      this.direct.push(position / PART);
      readLater(into, position, done);
    };
    const segments = {
      fileBytes: 1000 * PART,
      has: (position: number) => position >= 0,
      fileAt: () => ({ readLater, readDirect }),
    };
    this.prefetcher = new LogPrefetcher({
      segments: segments as unknown as Segments,
      disk: { allocate: (bytes) => Buffer.allocUnsafeSlow(bytes) },
      limit: () => this.limit,
      readLimits: { memoryBytes },
    });
  }

  endReads(): void {
    while (this.running.length > 0) this.running.shift()?.(undefined, PART);
  }

  /** Reads a part in eight blocks; returns what the stream had of it. */
  read(part: number): number | undefined {
    const found = this.prefetcher.at(part * PART)?.buffer[0];
    for (let block = 0; block < 8 && found === undefined; block++) {
      this.prefetcher.offer(part * PART);
    }
    return found;
  }
}

test('a reader and one behind it find each part loaded, by one read at a time', () => {
  const log = new Log();
  log.read(0);
  for (let part = 1; part < 100; part++) {
    expect(log.running).toHaveLength(1);
    log.endReads();
    expect(log.read(part)).toBe(part);
    expect(log.read(Math.max(1, part - 2))).toBe(Math.max(1, part - 2));
  }
  expect(new Set(log.loaded).size).toBe(log.loaded.length);
  const passed = [10, 90, 110].map((part) =>
    log.prefetcher.hasPassed(part * PART, (part + 1) * PART),
  );
  expect(passed).toEqual([false, true, false]);
});

function readUpTo(log: Log, first: number, end: number): void {
  for (let part = first; part < end; part++) {
    log.prefetcher.noteColdRead(part * PART);
    log.read(part);
    log.endReads();
  }
}

test('only a backlog beyond all memory is read past the page cache, and not its newest part', () => {
  const [small, large] = [new Log(80 * PART), new Log(79 * PART)];
  for (const log of [small, large]) readUpTo(log, 0, 190);
  expect(small.direct).toEqual([]);
  expect(large.direct).toEqual(Array.from({ length: 120 }, (_, index) => 1 + index));
});

test('what was read past the page cache counts as at hand only while a part has it', () => {
  const log = new Log(10 * PART);
  readUpTo(log, 0, 51);
  for (let part = 40; part <= 51; part++) {
    expect(log.prefetcher.hasPassed(part * PART, (part + 1) * PART)).toBe(
      part >= 50 - PARTS_BEHIND,
    );
  }
});

test.each([0, 300])('a reader at part %i makes the stream use the page cache for a while', (at) => {
  const log = new Log(10 * PART);
  log.limit = 1000 * PART;
  readUpTo(log, 0, 51);
  log.prefetcher.noteColdRead(at * PART);
  log.direct.length = 0;
  readUpTo(log, 51, 170);
  expect(log.direct).toEqual([]);
  readUpTo(log, 170, 200);
  expect(log.direct).toContain(190);
});

test('a part is not served while it loads, nor after an error or a short read', () => {
  const log = new Log();
  log.read(0);
  expect(log.prefetcher.at(PART)).toBeUndefined();
  log.running.shift()?.(new DiskError('Other', 'Cannot read log: input/output error'));
  log.running.shift()?.(undefined, PART - 1);
  log.endReads();
  const found = [1, 2, 3].map((part) => log.prefetcher.at(part * PART)?.buffer[0]);
  expect(found).toEqual([undefined, undefined, 3]);
});

test('what was being loaded when the log was cut is never served', () => {
  const log = new Log();
  log.read(0);
  log.prefetcher.clear();
  log.endReads();
  expect([log.prefetcher.at(PART), log.loaded]).toEqual([undefined, [1]]);
  expect(log.prefetcher.hasPassed(PART, PART + 1)).toBe(false);
});

test('bytes that may still change are not loaded', () => {
  const log = new Log();
  log.limit = 3 * PART - 1;
  log.read(0);
  log.endReads();
  expect(log.loaded).toEqual([1]);
});

test('the stream moves to another reader only when it is not used', () => {
  const log = new Log();
  log.read(0);
  for (let block = 0; block < 50; block++) {
    log.endReads();
    log.read(1);
    log.prefetcher.offer(100 * PART);
  }
  expect(log.loaded).toEqual([1, 2, 3, 4]);
  log.read(100);
  log.endReads();
  expect(log.read(101)).toBe(101);
});

test('a store serves a backlog through the stream, and the new messages after a cut', async () => {
  const driven = new DrivenStore({
    commitLogFileBytes: 4 * PART,
    consumeQueueFileBytes: 200_000,
    tailBytes: 8 * PART,
    isIndexed: false,
  });
  const store = await driven.open();
  for (const letter of 'ab') {
    const bodyOf = (number: number): string => String(number).padEnd(16_000, letter);
    const offsets = Array.from({ length: 2000 }, (_, number) => {
      driven.put({ body: bodyOf(number) });
      return driven.output.logOffset;
    });
    const wrong: number[] = [];
    for (const [number, offset] of offsets.slice(0, 500).entries()) {
      if (driven.bodyAt(offset) !== bodyOf(number)) wrong.push(number);
      await driven.pass(1);
    }
    expect(wrong).toEqual([]);
    store.truncate(store.minOffset);
  }
});

import { expect, test } from 'vitest';
import { DiskError, type OpenFile } from '../runtime/mod.ts';
import { LogStream, STREAM_PART_BYTES as PART } from './log-stream.ts';
import type { OpenFiles } from './open-files.ts';
import type { Segments } from './segments.ts';

/** A log whose parts begin with their number, on a disk whose reads end on request. */
class Log {
  readonly loaded: number[] = [];
  readonly running: ((error?: DiskError, bytes?: number) => void)[] = [];
  readonly stream: LogStream;
  limit = 200 * PART;

  constructor() {
    const segments = {
      fileBytes: this.limit,
      has: (position: number) => position >= 0,
      startFor: () => 0,
      pathOf: () => 'log',
    };
    const readLater: OpenFile['readLater'] = (into, position, done) => {
      into[0] = position / PART;
      this.loaded.push(position / PART);
      this.running.push(done);
    };
    const files = { pin: () => ({ readLater }), unpin: () => undefined } as unknown as OpenFiles;
    this.stream = new LogStream(segments as unknown as Segments, files, () => this.limit);
  }

  endReads(): void {
    while (this.running.length > 0) this.running.shift()?.(undefined, PART);
  }

  /** Reads a part in eight blocks; returns what the stream had of it. */
  read(part: number): number | undefined {
    const found = this.stream.at(part * PART)?.buffer[0];
    for (let block = 0; block < 8 && found === undefined; block++) this.stream.offer(part * PART);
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
  const passed = [10, 90, 110].map((part) => log.stream.hasPassed(part * PART, (part + 1) * PART));
  expect(passed).toEqual([false, true, false]);
});

test('a part is not served while it loads, nor after an error or a short read', () => {
  const log = new Log();
  log.read(0);
  expect(log.stream.at(PART)).toBeUndefined();
  log.running.shift()?.(new DiskError('Other', 'Cannot read log: input/output error'));
  log.running.shift()?.(undefined, PART - 1);
  log.endReads();
  const found = [1, 2, 3].map((part) => log.stream.at(part * PART)?.buffer[0]);
  expect(found).toEqual([undefined, undefined, 3]);
});

test('what was being loaded when the log was cut is never served', () => {
  const log = new Log();
  log.read(0);
  log.stream.clear();
  log.endReads();
  expect([log.stream.at(PART), log.loaded]).toEqual([undefined, [1]]);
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
    log.stream.offer(100 * PART);
  }
  expect(log.loaded).toEqual([1, 2, 3, 4]);
  log.read(100);
  log.endReads();
  expect(log.read(101)).toBe(101);
});

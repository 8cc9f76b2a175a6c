import { expect, test } from 'vitest';
import type { OpenFiles } from '../files/open-files.ts';
import type { Segments } from '../files/segments.ts';
import { QueueRead } from './queue-reader.ts';
import { PART_BYTES, ReadAhead } from './read-ahead.ts';

/** A log of `parts` in one file, on a disk whose reads end on request. */
class Disk {
  /** Parts whose read has started but not ended. */
  readonly asked: number[] = [];
  readonly #running: (() => void)[] = [];
  readonly readAhead: ReadAhead;
  isAhead = true;
  isBroken = false;

  constructor(parts: number) {
    const segments = {
      fileBytes: parts * PART_BYTES,
      has: (position: number) => position < parts * PART_BYTES,
      rangeAt: (position: number, bytes: number) => ({ path: 'log', position, bytes }),
    };
    const readLater = (_: Buffer, position: number, done: () => void): void => {
      this.asked.push(position / PART_BYTES);
      this.#running.push(done);
    };
    const files = {
      isOpen: () => !this.isBroken,
      open: () => ({ readLater }),
    } as unknown as OpenFiles;
    const isAhead = (): boolean => this.isAhead;
    this.readAhead = new ReadAhead(segments as unknown as Segments, files, isAhead, {
      loads: () => false,
    });
  }

  /** Ends the oldest read; returns its part. */
  endOne(): number | undefined {
    const part = this.asked.shift();
    this.#running.shift()?.();
    return part;
  }

  endAll(): number[] {
    const ended: number[] = [];
    for (let part = this.endOne(); part !== undefined; part = this.endOne()) ended.push(part);
    return ended;
  }
}

function spans(...parts: readonly number[]): QueueRead {
  const read = new QueueRead();
  for (const part of parts) read.add(part * PART_BYTES + 10, 100);
  return read;
}

test('a reader waits until all its parts are read; the next time it does not wait', () => {
  const disk = new Disk(100);
  let times = 0;
  const begin = (): boolean => disk.readAhead.begin(spans(3, 50, 70), () => times++);
  expect(begin()).toBe(true);
  expect(disk.asked).toEqual([3, 50]);
  disk.endOne();
  expect(disk.asked).toEqual([50, 70]);
  disk.endOne();
  expect(times).toBe(0);
  disk.endOne();
  expect(times).toBe(1);
  expect(begin()).toBe(false);
  expect(disk.asked).toEqual([]);
});

test('for a reader that goes from part to part, the next ones are already read', () => {
  const disk = new Disk(30);
  const begin = (part: number): boolean => disk.readAhead.begin(spans(part), () => undefined);
  expect(begin(1)).toBe(true);
  expect(disk.endAll()).toEqual([1]);
  expect(begin(2)).toBe(true);
  expect(disk.endAll()).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10]);
  expect(begin(3)).toBe(false);
  expect(begin(10)).toBe(false);
  expect(disk.endAll()).toEqual([11, 12, 13, 14, 15, 16, 17, 18]);
});

test('nothing else is read while reading ahead is switched off', () => {
  const disk = new Disk(30);
  disk.isAhead = false;
  for (const part of [1, 2, 3]) {
    expect(disk.readAhead.begin(spans(part), () => undefined)).toBe(true);
    expect(disk.endAll()).toEqual([part]);
  }
});

test('parts that a reader waits for are read before those read ahead', () => {
  const disk = new Disk(200);
  const begin = (part: number): boolean => disk.readAhead.begin(spans(part), () => undefined);
  begin(1);
  disk.endAll();
  begin(2);
  begin(100);
  disk.endOne();
  expect(disk.asked).toContain(100);
});

test('no reader waits after the end of the log or when its file cannot be loaded', () => {
  const disk = new Disk(3);
  const never = (): never => {
    throw new Error('nobody waits');
  };
  expect(disk.readAhead.begin(spans(7), never)).toBe(false);
  disk.isBroken = true;
  expect(disk.readAhead.begin(spans(1, 2), never)).toBe(false);
});

test('no callback is called after the stop', () => {
  const disk = new Disk(3);
  let times = 0;
  disk.readAhead.begin(spans(1), () => times++);
  disk.readAhead.stop();
  disk.endAll();
  expect(times).toBe(0);
});

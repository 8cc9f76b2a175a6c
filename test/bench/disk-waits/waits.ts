/**
 * Watches the main thread of a process from outside. Linux shows a thread that waits for the disk
 * in the state `D`. Waits that follow each other without a sample in between count as one.
 */
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';

const SAMPLE_MS = 0.5;
const GOAL_MS = 5;

export interface Waits {
  longestMs: number;
  /** The kernel's functions in the longest wait; empty without the right to see them. */
  longestIn: string;
  aboveGoal: number;
  totalMs: number;
}

export async function watchWaits<T>(pid: number, work: Promise<T>): Promise<[T, Waits]> {
  const folder = `/proc/${pid}/task/${pid}`;
  const file = openSync(`${folder}/stat`, 'r');
  const text = Buffer.alloc(64);
  const pause = new Int32Array(new SharedArrayBuffer(4));
  const waits: Waits = { longestMs: 0, longestIn: '', aboveGoal: 0, totalMs: 0 };
  const state = { isDone: false };
  const ended = work.finally(() => {
    state.isDone = true;
  });
  ended.catch(() => undefined);
  const isWaiting = (): boolean => {
    Atomics.wait(pause, 0, 0, SAMPLE_MS);
    readSync(file, text, 0, text.length, 0);
    return text.includes(') D ');
  };
  for (; !state.isDone; await nextTurn()) {
    if (!isWaiting()) continue;
    const startMs = performance.now();
    const place = readStack(folder);
    let waitMs = SAMPLE_MS;
    while (isWaiting()) waitMs = performance.now() - startMs + SAMPLE_MS;
    waits.totalMs += waitMs;
    if (waitMs > GOAL_MS) waits.aboveGoal++;
    if (waitMs > waits.longestMs) Object.assign(waits, { longestMs: waitMs, longestIn: place });
  }
  closeSync(file);
  return [await ended, waits];
}

function readStack(folder: string): string {
  try {
    const names = readFileSync(`${folder}/stack`, 'utf8').match(/\w+(?=\+0x)/g) ?? [];
    return names.filter((name) => !/syscall/i.test(name)).join(' < ');
  } catch {
    return '';
  }
}

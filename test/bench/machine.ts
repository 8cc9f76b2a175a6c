/** Reads the kernel's statistics about processes and the whole machine; Linux only. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { freemem } from 'node:os';

const TICKS_PER_SECOND = 100;

/**
 * CPU seconds used by all processes except `ours`. Ended processes are counted in the parents that
 * waited for them. Each process is read separately, because the machine's own totals are sampled at
 * ticks and show a core as busy that only wakes often.
 */
export function othersCpuSeconds(ours: ReadonlySet<number>): number {
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && !ours.has(pid))
    .reduce((sum, pid) => sum + cpuOf(pid, [UTIME, STIME, CUTIME, CSTIME]), 0);
}

/** CPU seconds that a process has used; 0 if it has ended. */
export function cpuSecondsOf(pid: number): number {
  return cpuOf(pid, [UTIME, STIME]);
}

/** Fields of /proc/PID/stat, counted from the field after the name. */
const UTIME = 11;
const STIME = 12;
const CUTIME = 13;
const CSTIME = 14;

function cpuOf(pid: number, fields: readonly number[]): number {
  const text = readOrEmpty(`/proc/${pid}/stat`);
  const values = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return fields.reduce((sum, field) => sum + Number(values[field] ?? 0), 0) / TICKS_PER_SECOND;
}

export interface Memory {
  /** All resident pages, including those of mapped files. */
  readonly residentMiB: number;
  /** Only the pages of the process itself: its cost, independent of the page cache. */
  readonly anonymousMiB: number;
}

export function memoryOf(pid: number): Memory {
  const text = readOrEmpty(`/proc/${pid}/status`);
  const mib = (key: string): number =>
    Number(new RegExp(`${key}:\\s+(\\d+)`).exec(text)?.[1] ?? 0) / 1024;
  return { residentMiB: mib('VmRSS'), anonymousMiB: mib('RssAnon') };
}

/** Waits for `work`, and returns with its result the highest sums of memory meanwhile. */
export async function peakMemoryDuring<T>(
  pids: readonly number[],
  work: Promise<T>,
): Promise<[T, Memory]> {
  const peak = { residentMiB: 0, anonymousMiB: 0 };
  const sample = (): void => {
    const all = pids.map(memoryOf);
    for (const key of ['residentMiB', 'anonymousMiB'] as const) {
      const sum = all.reduce((total, memory) => total + memory[key], 0);
      peak[key] = Math.max(peak[key], sum);
    }
  };
  const timer = setInterval(sample, 100);
  const result = await work.finally(() => clearInterval(timer));
  sample();
  return [result, peak];
}

/** How many files the process may have open. */
export function openFilesMax(pid: number): number {
  const limit = /^Max open files\s+(\d+)/m.exec(readOrEmpty(`/proc/${pid}/limits`))?.[1];
  return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit);
}

/** Waits until the data of earlier runs is on disk, so that it does not disturb the next run. */
export function settleDisk(): void {
  execFileSync('sync');
}

const GIB = 1024 ** 3;
const TOUCHED_GIB_MAX = 4;
const TOUCH = `const kept = []; for (let count = Number(process.argv[1]); count > 0; count--)
  kept.push(Buffer.alloc(${GIB}, 1));`;

/**
 * Writes to free memory once. The host of a virtual machine takes back memory that earlier runs
 * have freed, and the next process that writes to it pays for getting it again: up to a third of a
 * broker's CPU.
 */
export async function settleMemory(pauseSeconds: number, gibMax = TOUCHED_GIB_MAX): Promise<void> {
  const count = Math.min(gibMax, Math.floor(freemem() / 2 / GIB));
  execFileSync(process.execPath, ['-e', TOUCH, String(count)]);
  await new Promise((resolve) => setTimeout(resolve, pauseSeconds * 1000));
}

export function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

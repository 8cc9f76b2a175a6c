/**
 * What must stay flat in a soak, and the rule for it. The samples are divided into quarters. In the
 * first, heaps and disks fill. The last may exceed the second only by the tolerance of the gauge.
 */
import { globSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const MIB = 1 << 20;

export interface Gauge {
  readonly name: string;
  readonly read: () => number;
  readonly tolerance: Tolerance;
  readonly samples: number[];
}

interface Tolerance {
  /** Stands for the samples of a quarter. */
  readonly summary: (sorted: readonly number[]) => number | undefined;
  readonly factor: number;
  readonly plus: number;
}

/** A broker needs more as a master, so its usual value depends on the elections, and its peak does not. */
const peak = (sorted: readonly number[]) => sorted.at(-1);
const median = (sorted: readonly number[]) => sorted[Math.floor(sorted.length / 2)];

export const tolerances = {
  memory: { summary: peak, factor: 1.1, plus: 10 },
  count: { summary: peak, factor: 1.1, plus: 8 },
  disk: { summary: peak, factor: 1.1, plus: 1 },
  latency: { summary: median, factor: 1.5, plus: 2 },
} as const satisfies Readonly<Record<string, Tolerance>>;

export function gauge(name: string, tolerance: Tolerance, read: () => number): Gauge {
  return { name, read, tolerance, samples: [] };
}

export function processGauges(name: string, pid: number): Gauge[] {
  const anonymousKiB = (): number =>
    Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  return [
    gauge(`${name}: memory, MiB`, tolerances.memory, () => anonymousKiB() / 1024),
    gauge(`${name}: open files`, tolerances.count, () => readdirSync(`/proc/${pid}/fd`).length),
  ];
}

/** Unlike `readdirSync`, a glob does not fail if the server removes a folder meanwhile. */
function listFiles(folder: string): string[] {
  return globSync('**/*', { cwd: folder }).toSorted();
}

function usedBytes(folder: string, path: string): number {
  return 512 * (lstatSync(join(folder, path), { throwIfNoEntry: false })?.blocks ?? 0);
}

/** One line for each file: its bytes on disk, and its path. */
export function describeFiles(folder: string): string[] {
  return listFiles(folder).map((path) => `${usedBytes(folder, path)} ${path}`);
}

/** A leak on the disk makes the log shorter, so the files beside the log have a gauge of their own. */
export function diskGauges(name: string, folder: string): Gauge[] {
  const list = (): string[] => listFiles(folder);
  const mebibytes = (paths: readonly string[]): number =>
    paths.reduce((sum, path) => sum + usedBytes(folder, path), 0) / MIB;
  const besideLog = (): string[] => list().filter((path) => !path.includes('commitlog/'));
  return [
    gauge(`${name}: files on disk`, tolerances.count, () => list().length),
    gauge(`${name}: disk, MiB`, tolerances.disk, () => mebibytes(list())),
    gauge(`${name}: disk without the log, MiB`, tolerances.disk, () => mebibytes(besideLog())),
  ];
}

/** NaN for a quarter without samples. */
export function quartersOf({ samples, tolerance }: Gauge): number[] {
  return [0, 1, 2, 3].map((quarter) => {
    const own = samples.filter((_, index) => Math.floor((4 * index) / samples.length) === quarter);
    return tolerance.summary(own.toSorted((left, right) => left - right)) ?? Number.NaN;
  });
}

export function isFlat(measured: Gauge): boolean {
  const [, second = 0, , last = 0] = quartersOf(measured);
  return last <= second * measured.tolerance.factor + measured.tolerance.plus;
}

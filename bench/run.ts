/**
 * The code that the parts of the benchmark share: their sizes, and loads whose totals are checked.
 */

import { storedByQueue } from './admin.ts';
import type { Figures } from './figures.ts';
import { PULL_MESSAGES } from './frames.ts';
import { type Load, type Shape, sendLoad } from './load.ts';
import type { Bench, SideOptions } from './sides.ts';

const EVERY_HOUR = Array.from({ length: 24 }, (_, hour) => hour).join(';');

/** The options of brokers. Parts with the same session share a broker. */
export const sessions = {
  plain: {},
  sync: { options: { flushDiskType: 'SYNC_FLUSH' } },
  quorum: { replicas: 3, options: { allAckInSyncStateSet: 'true' } },
  async: { replicas: 3, options: { allAckInSyncStateSet: 'false' } },
  features: { options: { enablePropertyFilter: 'true' } },
  proxy: { hasProxy: true },
  pending: {},
  topics: {},
  create: {},
  connections: {},
  stored: {},
  huge: {},
  // Messages count as on disk if more than a twentieth of memory follows them, for both brokers.
  backlog: { options: { accessMessageInMemoryMaxRatio: 5 } },
  // An hour writes 90 GB, so full files are removed at once.
  long: { options: { fileReservedTime: 0, deleteWhen: EVERY_HOUR } },
} as const satisfies Readonly<Record<string, SideOptions>>;

export interface Size {
  /** Duration of each measured run. */
  readonly seconds: number;
  readonly warmSeconds: number;
  /** Time between a start and the measurement of idle memory. */
  readonly idleSeconds: number;
  readonly repeats: number;
  /** Leaves out what is only needed for figures, not to prove that the benchmark runs. */
  readonly brief: boolean;
  /** Duration of the long run. */
  readonly minutes: number;
  /** Size of the backlog that is read from disk. */
  readonly backlogGiB: number;
  /** Pause before each part: the host of a virtual machine may need it to handle freed memory. */
  readonly pauseSeconds: number;
}

export const sizes = {
  smoke: {
    seconds: 0.5,
    warmSeconds: 0.5,
    idleSeconds: 0,
    repeats: 1,
    brief: true,
    minutes: 0,
    backlogGiB: 3,
    pauseSeconds: 0,
  },
  full: {
    seconds: 5,
    warmSeconds: 10,
    idleSeconds: 5,
    repeats: 5,
    brief: false,
    minutes: 5,
    backlogGiB: 8,
    pauseSeconds: 10,
  },
} as const satisfies Readonly<Record<string, Size>>;

export interface Run {
  readonly bench: Bench;
  readonly size: Size;
  readonly folder: string;
  /** Called after every load, so that its totals are checked. */
  ran(load: Totals): void;
}

/** Totals of one load: requests sent, answers received, messages that the broker accepted. */
export interface Totals {
  readonly sent: number;
  readonly answered: number;
  readonly accepted: number;
  /** Number of refusals by response code. */
  readonly refused?: Readonly<Record<string, number>>;
  /** Number of refused messages that may be stored nevertheless. */
  readonly uncertain?: number;
}

export interface Part {
  readonly session: keyof typeof sessions;
  /** Needs more of a broker than the send path, so prototypes skip this part. */
  readonly whole: boolean;
  /** Takes minutes, so it runs only if it is named. */
  readonly isLong?: true;
  /** Runs before the warm-up. */
  readonly isCold?: true;
  run(run: Run): Promise<Figures>;
}

export const closed = ({ size }: Run, connections: number, depth: number): Shape => ({
  connections,
  depth,
  seconds: size.seconds,
  warmSeconds: Math.min(1, size.warmSeconds),
});
export const open = ({ size }: Run, connections: number, ratePerSecond: number): Shape => ({
  connections,
  ratePerSecond,
  seconds: size.seconds * 2,
  warmSeconds: Math.min(2, size.warmSeconds),
});

export async function send(run: Run, shape: Shape): Promise<Load> {
  const load = await sendLoad(run.bench, shape, run.folder);
  run.ran(load);
  return load;
}

/** The offset up to which loads pull each queue. */
export async function backlogEnd({ bench }: Run): Promise<number> {
  const stored = Math.min(...(await storedByQueue(bench.address)));
  return Math.min(40_000, stored - (stored % PULL_MESSAGES));
}

/** Limit of the warm-up run. More would only fill memory that a virtual machine gets on demand. */
const WARM_ANSWERS_MAX = 1_000_000;

/** A run before the measured ones, the same for every side: a JVM compiles, a page cache fills. */
export async function warmUp(run: Run): Promise<void> {
  await send(run, {
    ...closed(run, 16, 16),
    seconds: run.size.warmSeconds,
    warmSeconds: 0,
    answersMax: WARM_ANSWERS_MAX,
  });
}

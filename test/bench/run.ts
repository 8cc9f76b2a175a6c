/** What the parts of the benchmark share: sessions, sizes, and loads whose totals are checked. */
import type { Figures } from './figures.ts';
import type { Load, Shape } from './load.ts';
import type { Bench, Family, Setup, System } from './sides/system.ts';
import type { Totals } from './totals.ts';

export interface Session extends Setup {
  /**
   * By default all sides start and warm up once, and take turns.
   * `apart`: one side after the other, because they cannot be frozen.
   * `fresh`: each run has new servers, because the part measures a start or changes them for good.
   */
  readonly schedule?: 'apart' | 'fresh';
  /** Loads last this many times as long as usual. */
  readonly timeFactor?: number;
  /** For the stores, instead of the temporary folder. */
  readonly folder?: string;
  readonly warmSecondsMax?: number;
}

const EVERY_HOUR = Array.from({ length: 24 }, (_, hour) => hour).join(';');
const GROWING = { schedule: 'fresh', timeFactor: 2.5 } as const;
/** A longer warm-up would fill the memory. */
const TMPFS = { folder: '/dev/shm', warmSecondsMax: 150 };
const FILTERING = { options: { enablePropertyFilter: 'true' } };

/** Parts with the same session share the servers. */
export const sessions = {
  production: { copies: 3, security: 'production' },
  'production-tmpfs': { ...TMPFS, copies: 3, security: 'production' },
  'production-gathering': {
    ...TMPFS,
    copies: 3,
    security: 'production',
    options: { requestGatheringMicros: 3000 },
  },
  tmpfs: TMPFS,
  plain: FILTERING,
  // Like `plain`. Together they would write too much for one disk.
  features: FILTERING,
  copy: { hasController: true },
  // Long enough for a checkpoint of all queues.
  'many-topics': { timeFactor: 2 },
  start: { schedule: 'fresh' },
  sync: { options: { flushDiskType: 'SYNC_FLUSH' } },
  tls: { security: 'tls' },
  users: { security: 'users' },
  proofs: { security: 'users', hasProofs: true },
  quorum: { copies: 3, options: { allAckInSyncStateSet: 'true', minInSyncReplicas: 2 } },
  async: { copies: 3, options: { allAckInSyncStateSet: 'false' } },
  dledger: { copies: 3, isDledger: true, schedule: 'apart' },
  pending: GROWING,
  topics: GROWING,
  create: GROWING,
  connections: GROWING,
  stored: GROWING,
  huge: GROWING,
  // Messages count as on disk if more than a twentieth of memory follows them, for both brokers.
  backlog: { ...GROWING, options: { accessMessageInMemoryMaxRatio: 5 } },
  // An hour writes 90 GB, so full files are removed at once.
  long: { ...GROWING, options: { fileReservedTime: 0, deleteWhen: EVERY_HOUR } },
} as const satisfies Readonly<Record<string, Session>>;

export type SessionName = keyof typeof sessions;

export interface Size {
  /** Duration of each measured load. */
  readonly seconds: number;
  /** Each load runs this long before it is measured. */
  readonly leadSeconds: number;
  /** No warm-up takes longer, whether the rate is flat or not. */
  readonly warmSecondsMax: number;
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
    seconds: 0.25,
    leadSeconds: 0,
    warmSecondsMax: 0,
    idleSeconds: 0,
    repeats: 1,
    brief: true,
    minutes: 0,
    backlogGiB: 3,
    pauseSeconds: 0,
  },
  full: {
    seconds: 2,
    leadSeconds: 0.3,
    warmSecondsMax: Number.POSITIVE_INFINITY,
    idleSeconds: 5,
    repeats: 5,
    brief: false,
    minutes: 5,
    backlogGiB: 8,
    pauseSeconds: 1,
  },
} as const satisfies Readonly<Record<string, Size>>;

export interface Run {
  readonly family: Family;
  readonly system: System;
  /** The same, with what only RocketMQ's protocol offers. Throws for other sides. */
  readonly bench: Bench;
  readonly size: Size;
  readonly folder: string;
  /** What earlier parts have measured in the run with the same number. */
  readonly earlier: Figures;
  /** Called after every load, so that its totals are checked. */
  ran(load: Totals): void;
}

/** Something that a side does once in a session, before the first part that needs it. */
export interface Preparation {
  readonly title: string;
  before?(run: Run): Promise<void>;
  /** One window of a warm-up. It returns the rate that must become flat. */
  window?(run: Run): Promise<number>;
  /** Whether this is the first load of a process. A JVM then needs a minute or more. */
  readonly isFirstLoad?: true;
}

export interface Part {
  readonly session: SessionName;
  readonly families: readonly Family[];
  /** `main` runs by default, `more` also with `--all` and in the smoke run, `long` only by name. */
  readonly tier: 'main' | 'more' | 'long';
  readonly needs: readonly Preparation[];
  /** A second run would not measure the same. */
  readonly runsOnce?: true;
  run(run: Run): Promise<Figures>;
}

export const ROCKETMQ = ['gantry', 'java'] as const;
export const ALL_BROKERS = [...ROCKETMQ, 'kafka', 'nats'] as const;

export const closed = ({ size }: Run, connections: number, depth: number): Shape => ({
  connections,
  depth,
  seconds: size.seconds,
  warmSeconds: size.leadSeconds,
});
export const open = ({ size }: Run, connections: number, ratePerSecond: number): Shape => ({
  connections,
  ratePerSecond,
  seconds: size.seconds * 1.5,
  warmSeconds: size.leadSeconds,
});

export async function send(run: Run, shape: Shape): Promise<Load> {
  const load = await run.system.send(shape);
  run.ran(load);
  return load;
}

export async function deliver(run: Run, shape: Shape): Promise<Load> {
  const load = await run.system.deliver(shape);
  run.ran(load);
  return load;
}

/** Refusals are answers too, but do not count. */
export const acceptedPerSecond = ({ accepted, answered, perSecond }: Load): number =>
  answered > 0 ? (perSecond * accepted) / answered : 0;

/** For a load at a fixed rate, where only the CPU time shows whether a side is warm. */
export const perCpuSecond = ({ brokerCpuUs }: Load): number =>
  brokerCpuUs > 0 ? 1e6 / brokerCpuUs : 0;

/** The figures of `used` in figures.ts. */
export function usageFigures({ family }: Run, name: string, { brokerCpuUs, usage }: Load): Figures {
  const [busier, other] = usage.replicasUs;
  const isNode = family === 'gantry' || family === 'prototype';
  return {
    [`${name}Cpu`]: brokerCpuUs,
    ...(isNode && { [`${name}MainCpu`]: usage.mainThreadUs }),
    ...(other !== undefined && {
      [`${name}MasterCpu`]: usage.masterUs,
      [`${name}BusierCpu`]: busier,
      [`${name}OtherCpu`]: other,
    }),
    [`${name}WakeUps`]: usage.wakeUps,
    [`${name}Calls`]: usage.calls,
  };
}

export const SENDS: Preparation = {
  title: 'sends',
  isFirstLoad: true,
  async window(run) {
    const seconds = run.size.seconds / 2;
    const one = await send(run, { ...closed(run, 1, 64), seconds });
    const many = await send(run, { ...closed(run, 16, 16), seconds });
    return (acceptedPerSecond(one) + acceptedPerSecond(many)) / 2;
  },
};

/** Sends until there are so many messages to read. */
export const backlogOf = (full: number, brief: number): Preparation => ({
  title: 'a backlog',
  async before(run) {
    const missing = (run.size.brief ? brief : full) - (await run.system.storedCount());
    if (missing <= 0) return;
    await send(run, { ...closed(run, 16, 16), seconds: 600, answersMax: missing });
  },
});

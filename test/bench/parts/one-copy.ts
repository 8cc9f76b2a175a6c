/** Sends and pulls with one broker, from the load generators. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Figures } from '../figures.ts';
import { consumeLoad, type Load, type Shape, sendLoad } from '../load.ts';
import { memoryOf, peakMemoryDuring } from '../machine.ts';
import {
  ALL_BROKERS,
  acceptedPerSecond,
  backlogOf,
  closed,
  deliver,
  open,
  type Part,
  type Preparation,
  perCpuSecond,
  ROCKETMQ,
  type Run,
  SENDS,
  send,
  usageFigures,
} from '../run.ts';
import { usersIn } from '../sides/sign-in.ts';

export const BACKLOG = backlogOf(400_000, 2000);
export const PULLS: Preparation = {
  title: 'pulls',
  window: async (run) => (await run.system.read(closed(run, 8, 4))).messagesPerSecond,
};
const DELIVERIES: Preparation = {
  title: 'deliveries',
  window: async (run) => (await deliver(run, closed(run, 16, 16))).messagesPerSecond,
};
const WAITING: Preparation = {
  title: 'waiting consumers',
  window: async (run) => perCpuSecond(await deliverToMany(run)),
};
const BINARY: Preparation = {
  title: 'binary headers',
  window: async (run) => (await send(run, { ...closed(run, 16, 16), header: 'binary' })).perSecond,
};
const SIGNED_TLS: Preparation = {
  title: 'TLS',
  window: async (run) => (await sendByTls(run, closed(run, 16, 16))).perSecond,
};
/** Sends at full speed would fill a memory file system. */
const PACED: Preparation = {
  title: 'sends at a fixed rate',
  isFirstLoad: true,
  window: async (run) => perCpuSecond(await send(run, paced(run))),
};

const paced = (run: Run): Shape => open(run, 16, run.size.brief ? 1000 : 20_000);

const SENDERS = [...ROCKETMQ, 'prototype'] as const;
const plain = { session: 'plain', needs: [SENDS] } as const;

export const oneCopyParts = {
  start: {
    session: 'start',
    tier: 'more',
    families: ROCKETMQ,
    needs: [],
    async run(run) {
      await sleep(run.size.idleSeconds * 1000);
      const idle = memoryOf(run.bench.pid);
      const seconds = run.size.brief ? run.size.seconds : 3;
      const cold = await send(run, { connections: 1, depth: 64, seconds, warmSeconds: 0 });
      return {
        ready: run.bench.readyMs,
        cold: cold.perSecond,
        idleResident: idle.residentMiB,
        idleAnonymous: idle.anonymousMiB,
      };
    },
  },
  send: {
    ...plain,
    tier: 'main',
    families: [...ALL_BROKERS, 'prototype'],
    run: (run) => sendBothShapes(run, 'send'),
  },
  pull: {
    session: 'plain',
    tier: 'main',
    families: ALL_BROKERS,
    needs: [SENDS, BACKLOG, PULLS],
    run: (run) => pullBacklog(run, 'pull'),
  },
  memory: {
    session: 'plain',
    tier: 'main',
    families: ALL_BROKERS,
    needs: [SENDS, DELIVERIES],
    async run(run) {
      const loading = deliver(run, closed(run, 16, 16));
      const [load, peak] = await peakMemoryDuring(run.system.pids, loading);
      return {
        loaded: load.messagesPerSecond,
        loadedResident: peak.residentMiB,
        loadedAnonymous: peak.anonymousMiB,
      };
    },
  },
  binary: {
    session: 'plain',
    tier: 'more',
    families: SENDERS,
    needs: [SENDS, BINARY],
    async run(run) {
      const one = await send(run, { ...closed(run, 1, 64), header: 'binary' });
      const many = await send(run, { ...closed(run, 16, 16), header: 'binary' });
      return { binary64: acceptedPerSecond(one), binary256: acceptedPerSecond(many) };
    },
  },
  open: {
    ...plain,
    tier: 'more',
    families: SENDERS,
    async run(run) {
      // A cold JVM would need many seconds to catch up with the full rates.
      const slow = await send(run, paced(run));
      const fast = await send(run, open(run, 16, run.size.brief ? 2500 : 50_000));
      return { ...openLoopFigures(slow, 'open20'), ...openLoopFigures(fast, 'open50') };
    },
  },
  'open-tmpfs': {
    session: 'tmpfs',
    tier: 'long',
    families: SENDERS,
    needs: [PACED],
    async run(run) {
      const load = await send(run, paced(run));
      return {
        openTmpfs: acceptedPerSecond(load),
        openTmpfsP50: load.p50Ms,
        openTmpfsP99: load.p99Ms,
        openTmpfsWithin: load.percentWithin1Ms,
        ...usageFigures(run, 'openTmpfs', load),
      };
    },
  },
  push: {
    session: 'plain',
    tier: 'more',
    families: ALL_BROKERS,
    needs: [SENDS, DELIVERIES],
    async run(run) {
      const load = await deliver(run, open(run, 4, run.size.brief ? 500 : 10_000));
      return { pushP50: load.p50Ms, pushP99: load.p99Ms, pushCpu: load.brokerCpuUs };
    },
  },
  tail: {
    session: 'features',
    tier: 'main',
    families: ROCKETMQ,
    needs: [SENDS, WAITING],
    async run(run) {
      const load = await deliverToMany(run);
      return { tail: load.messagesPerSecond, tailP99: load.p99Ms, tailCpu: load.brokerCpuUs };
    },
  },
  'many-connections': {
    session: 'features',
    tier: 'main',
    families: ROCKETMQ,
    needs: [SENDS],
    async run(run) {
      const load = await send(run, closed(run, run.size.brief ? 100 : 1000, 1));
      return { manyConnections: acceptedPerSecond(load), manyConnectionsCpu: load.brokerCpuUs };
    },
  },
  sync: {
    session: 'sync',
    tier: 'more',
    families: SENDERS,
    needs: [SENDS],
    run: (run) => sendBothShapes(run, 'sync'),
  },
  tls: {
    session: 'tls',
    tier: 'long',
    families: ROCKETMQ,
    needs: [SENDS],
    run: (run) => sendBothShapes(run, 'tls'),
  },
  auth: {
    session: 'users',
    tier: 'long',
    families: ROCKETMQ,
    needs: [SENDS],
    run: (run) => sendBothShapes(run, 'auth'),
  },
  'auth-pull': {
    session: 'users',
    tier: 'long',
    families: ROCKETMQ,
    needs: [SENDS, BACKLOG, PULLS],
    run: (run) => pullBacklog(run, 'authPull'),
  },
  'auth-tls': {
    session: 'users',
    tier: 'long',
    families: ROCKETMQ,
    needs: [SENDS, SIGNED_TLS],
    run: (run) => sendBothShapes(run, 'authTls', sendByTls),
  },
  'sign-in': {
    session: 'proofs',
    tier: 'long',
    families: ['gantry'],
    needs: [SENDS, SIGNED_TLS],
    async run(run) {
      const figures: Record<string, number> = {};
      for (const [name, user] of Object.entries(usersIn(run.folder))) {
        const load = await sendByTls(run, closed(run, 16, 16), user);
        figures[`by${name}`] = acceptedPerSecond(load);
        figures[`by${name}Cpu`] = load.brokerCpuUs;
      }
      return figures;
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

async function pullBacklog(run: Run, name: 'pull' | 'authPull'): Promise<Figures> {
  const load = await run.system.read(closed(run, 8, 4));
  return { [name]: load.messagesPerSecond, [`${name}Cpu`]: load.brokerCpuUs };
}

/** The figures of `bothShapes` in figures.ts. */
export async function sendBothShapes(run: Run, name: string, sendOne = send): Promise<Figures> {
  const figuresOf = (prefix: string, load: Load) => ({
    [prefix]: acceptedPerSecond(load),
    ...usageFigures(run, prefix, load),
    [`${prefix}P50`]: load.p50Ms,
    [`${prefix}P99`]: load.p99Ms,
  });
  return {
    ...figuresOf(`${name}64`, await sendOne(run, closed(run, 1, 64))),
    ...figuresOf(`${name}256`, await sendOne(run, closed(run, 16, 16))),
  };
}

async function sendByTls(run: Run, shape: Shape, user = run.bench.user): Promise<Load> {
  const { address, pid } = run.bench;
  const load = await sendLoad({ address, pid, user, hasTls: true }, shape, run.folder);
  run.ran(load);
  return load;
}

/** A hundred consumers wait on each queue. */
async function deliverToMany(run: Run): Promise<Load> {
  const waiting = { perQueue: run.size.brief ? 5 : 100, from: 'newest' } as const;
  const load = await consumeLoad(run.bench, open(run, 4, 500), waiting, run.folder);
  run.ran(load);
  return load;
}

function openLoopFigures(load: Load, prefix: 'open20' | 'open50'): Figures {
  return {
    [`${prefix}Rate`]: acceptedPerSecond(load),
    [`${prefix}P50`]: load.p50Ms,
    [`${prefix}P99`]: load.p99Ms,
    [`${prefix}P999`]: load.p999Ms,
    [`${prefix}Cpu`]: load.brokerCpuUs,
  };
}

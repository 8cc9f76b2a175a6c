/**
 * The parts of the benchmark: the loads that run against a broker and the figures they produce.
 * Parts of one session share a broker process and run in the order of this table.
 */
import { featureParts } from './features.ts';
import type { Figures } from './figures.ts';
import { growthParts } from './growth.ts';
import {
  type ClientLoad,
  clientLoad,
  clientPullLoad,
  consumeLoad,
  type Load,
  pullLoad,
  type Shape,
} from './load.ts';
import { cpuSecondsOf, memoryOf } from './machine.ts';
import { proxyParts } from './proxy.ts';
import { backlogEnd, closed, open, type Part, type Run, send } from './run.ts';

async function client(run: Run, shape: Shape): Promise<ClientLoad & { brokerCpuUs: number }> {
  const before = cpuSecondsOf(run.bench.pid);
  const load = await clientLoad(run.bench.nameServer, shape, run.folder);
  const brokerCpuUs = ((cpuSecondsOf(run.bench.pid) - before) * 1e6) / load.answered;
  const { sent, failed, answered } = load;
  run.ran({ sent, answered: answered + failed, accepted: answered });
  return { ...load, brokerCpuUs };
}

/** Sends to waiting consumers, `perQueue` for each queue. */
async function deliver(run: Run, perQueue: number, ratePerSecond: number): Promise<Load> {
  const waiting = { perQueue, from: 'newest' } as const;
  const load = await consumeLoad(run.bench, open(run, 4, ratePerSecond), waiting, run.folder);
  run.ran(load);
  return load;
}

function openLoopFigures(load: Load, prefix: 'open20' | 'open50'): Figures {
  const acceptedShare = load.answered > 0 ? load.accepted / load.answered : 0;
  return {
    [`${prefix}Rate`]: load.perSecond * acceptedShare,
    [`${prefix}P50`]: load.p50Ms,
    [`${prefix}P99`]: load.p99Ms,
    [`${prefix}P999`]: load.p999Ms,
    [`${prefix}Cpu`]: load.brokerCpuUs,
  };
}

export const parts = {
  start: {
    session: 'plain',
    whole: true,
    isCold: true,
    async run(run) {
      await new Promise((resolve) => setTimeout(resolve, run.size.idleSeconds * 1000));
      const idle = memoryOf(run.bench.pid);
      const seconds = Math.min(3, run.size.seconds);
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
    session: 'plain',
    whole: false,
    async run(run) {
      const one = await send(run, closed(run, 1, 64));
      const many = await send(run, closed(run, 16, 16));
      return {
        send64: one.perSecond,
        send64Cpu: one.brokerCpuUs,
        send64P99: one.p99Ms,
        send256: many.perSecond,
        send256Cpu: many.brokerCpuUs,
        send256P99: many.p99Ms,
      };
    },
  },
  binary: {
    session: 'plain',
    whole: false,
    async run(run) {
      if (run.size.brief) return {};
      const one = await send(run, { ...closed(run, 1, 64), header: 'binary' });
      const many = await send(run, { ...closed(run, 16, 16), header: 'binary' });
      return { binary64: one.perSecond, binary256: many.perSecond };
    },
  },
  open: {
    session: 'plain',
    whole: false,
    async run(run) {
      const slow = await send(run, open(run, 16, 20_000));
      const fast = await send(run, open(run, 16, 50_000));
      return { ...openLoopFigures(slow, 'open20'), ...openLoopFigures(fast, 'open50') };
    },
  },
  pull: {
    session: 'plain',
    whole: true,
    async run(run) {
      const end = await backlogEnd(run);
      const load = await pullLoad(run.bench, { ...closed(run, 8, 4), end }, run.folder);
      return { pull: load.messagesPerSecond, pullCpu: load.brokerCpuUs };
    },
  },
  'client-pull': {
    session: 'plain',
    whole: true,
    async run(run) {
      const shape = { ...run.size, end: await backlogEnd(run) };
      const load = await clientPullLoad(run.bench.nameServer, shape, run.folder);
      return { clientPull: load.perSecond, clientPullCores: load.cores };
    },
  },
  push: {
    session: 'plain',
    whole: true,
    async run(run) {
      const load = await deliver(run, 1, 10_000);
      return { pushP50: load.p50Ms, pushP99: load.p99Ms, pushCpu: load.brokerCpuUs };
    },
  },
  tail: {
    session: 'plain',
    whole: true,
    async run(run) {
      const load = await deliver(run, 100, 500);
      return { tail: load.messagesPerSecond, tailP99: load.p99Ms, tailCpu: load.brokerCpuUs };
    },
  },
  memory: {
    session: 'plain',
    whole: true,
    run: (run) => {
      const loaded = memoryOf(run.bench.pid);
      return Promise.resolve({
        loadedResident: loaded.residentMiB,
        loadedAnonymous: loaded.anonymousMiB,
      });
    },
  },
  client: {
    session: 'plain',
    whole: true,
    async run(run) {
      // The client's own JVM starts cold each time.
      const warmSeconds = run.size.warmSeconds;
      const one = await client(run, { ...closed(run, 1, 64), warmSeconds });
      const first = {
        client64: one.perSecond,
        client64P99: one.p99Ms,
        client64Cpu: one.brokerCpuUs,
      };
      if (run.size.brief) return first;
      const many = await client(run, { ...closed(run, 16, 16), warmSeconds });
      const paced = await client(run, { ...open(run, 4, 5000), warmSeconds });
      return {
        ...first,
        client256: many.perSecond,
        client256P99: many.p99Ms,
        clientOpenP99: paced.p99Ms,
      };
    },
  },
  sync: {
    session: 'sync',
    whole: false,
    async run(run) {
      const one = await send(run, closed(run, 1, 64));
      const many = await send(run, closed(run, 16, 16));
      return {
        sync64: one.perSecond,
        sync64P99: one.p99Ms,
        sync256: many.perSecond,
        sync256P99: many.p99Ms,
      };
    },
  },
  quorum: {
    session: 'quorum',
    whole: true,
    isLong: true,
    async run(run) {
      const one = await send(run, closed(run, 1, 64));
      return { quorum64: one.perSecond, quorum64P50: one.p50Ms, quorum64Cpu: one.brokerCpuUs };
    },
  },
  async: {
    session: 'async',
    whole: true,
    isLong: true,
    async run(run) {
      const one = await send(run, closed(run, 1, 64));
      return { async64: one.perSecond, async64P50: one.p50Ms, async64Cpu: one.brokerCpuUs };
    },
  },
  ...featureParts,
  ...proxyParts,
  ...growthParts,
} as const satisfies Readonly<Record<string, Part>>;

export type PartName = keyof typeof parts;
export const partNames = Object.keys(parts) as PartName[];

/** Parts for messages that a broker handles twice: delayed, timed, transactional and filtered. */

import { setTimeout as sleep } from 'node:timers/promises';
import { storedByQueue, storedCount } from '../admin.ts';
import { BENCH_QUEUES, type Kind } from '../frames.ts';
import { consumeLoad, pullLoad } from '../load.ts';
import { cpuSecondsOf, memoryOf } from '../machine.ts';
import { closed, type Part, type Preparation, ROCKETMQ, type Run, SENDS, send } from '../run.ts';
import { backlogRange } from '../sides/system.ts';
import { BACKLOG } from './one-copy.ts';

/** A million timers, all sent before the first is due. */
const PENDING = { ratePerSecond: 30_000, seconds: 33.4, warmSeconds: 0, kind: 'late' } as const;
const DELAY_MS = 1000;
const POLL_MS = 20;
const TIMEOUT_MS = 120_000;

const FILTERS: Preparation = {
  title: 'filters',
  window: async (run) => (await pullFiltered(run)).messagesPerSecond,
};

function storedTwice(
  name: 'delayed' | 'timed' | 'transactions',
  kind: Kind,
  delayMs: number,
): Part {
  const window = async (run: Run) => (await deliverOnce(run, kind, delayMs)).perSecond;
  return {
    session: 'features',
    tier: 'main',
    families: ROCKETMQ,
    needs: [SENDS, { title: `${kind} messages`, window }],
    async run(run) {
      const { perSecond, cpuUs } = await deliverOnce(run, kind, delayMs);
      return { [name]: perSecond, [`${name}Cpu`]: cpuUs };
    },
  };
}

/** Sends, and waits until consumers can see every message. */
async function deliverOnce(run: Run, kind: Kind, delayMs: number) {
  const stored = (): Promise<number> => storedCount(run.bench.address);
  const before = await stored();
  const cpuBefore = cpuSecondsOf(run.bench.pid);
  const startedMs = performance.now();
  // Timers are due in whole seconds, which a short load would show as noise.
  const seconds = run.size.seconds * 1.5;
  const load = await send(run, { ...closed(run, 16, 16), kind, seconds, warmSeconds: 0 });
  while ((await stored()) < before + load.accepted) {
    const isLate = performance.now() - startedMs > TIMEOUT_MS;
    if (isLate) throw new Error(`Messages are missing: ${kind}`);
    await sleep(POLL_MS);
  }
  return {
    perSecond: (load.accepted * 1000) / (performance.now() - startedMs - delayMs),
    cpuUs: ((cpuSecondsOf(run.bench.pid) - cpuBefore) * 1e6) / load.accepted,
  };
}

async function pullFiltered(run: Run) {
  const range = backlogRange(Math.min(...(await storedByQueue(run.bench.address))), BENCH_QUEUES);
  return pullLoad(run.bench, { ...closed(run, 8, 4), ...range, filters: true }, run.folder);
}

export const featureParts = {
  filtered: {
    session: 'features',
    tier: 'main',
    families: ROCKETMQ,
    needs: [SENDS, BACKLOG, FILTERS],
    async run(run) {
      const load = await pullFiltered(run);
      return { filtered: load.messagesPerSecond, filteredCpu: load.brokerCpuUs };
    },
  },
  delayed: storedTwice('delayed', 'delayed', DELAY_MS),
  timed: storedTwice('timed', 'timed', DELAY_MS),
  transactions: storedTwice('transactions', 'half', 0),
  pending: {
    session: 'pending',
    tier: 'long',
    families: ROCKETMQ,
    needs: [SENDS],
    async run(run) {
      const waiting = { perQueue: 1, from: 'newest' } as const;
      const load = await consumeLoad(
        run.bench,
        { ...PENDING, connections: 4 },
        waiting,
        run.folder,
      );
      run.ran(load);
      return {
        pending: load.accepted,
        pendingP50: load.p50Ms,
        pendingMax: load.maxMs,
        pendingMemory: memoryOf(run.bench.pid).anonymousMiB,
      };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

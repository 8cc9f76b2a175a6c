/** Parts for messages that a broker handles twice: delayed, timed, transactional and filtered. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Kind } from './frames.ts';
import { consumeLoad, pullLoad } from './load.ts';
import { memoryOf } from './machine.ts';
import { closed, type Part, type Run, send } from './run.ts';
import { storedByQueue } from './sides.ts';

/** A million timers, sent before the first is due. */
const PENDING = { ratePerSecond: 30_000, seconds: 33.4, warmSeconds: 0, kind: 'late' } as const;
const DELAY_MS = 1000;
const POLL_MS = 20;
const PATIENCE_MS = 120_000;

/** Measures the second of two loads: during the first, both brokers compile the code for this kind. */
async function delivered(run: Run, kind: Kind, delayMs: number): Promise<number> {
  if (!run.size.brief) await deliverOnce(run, kind, delayMs);
  return deliverOnce(run, kind, delayMs);
}

/** Sends, and waits until consumers can see every message; returns messages a second, all in all. */
async function deliverOnce(run: Run, kind: Kind, delayMs: number): Promise<number> {
  const stored = async (): Promise<number> =>
    (await storedByQueue(run.bench.address)).reduce((sum, count) => sum + count, 0);
  const before = await stored();
  const startedMs = performance.now();
  const load = await send(run, { ...closed(run, 16, 16), kind });
  while ((await stored()) < before + load.accepted) {
    const isLate = performance.now() - startedMs > PATIENCE_MS;
    if (isLate) throw new Error(`Messages are missing: ${kind}`);
    await sleep(POLL_MS);
  }
  return (load.accepted * 1000) / (performance.now() - startedMs - delayMs);
}

export const featureParts = {
  delayed: {
    session: 'features',
    whole: true,
    run: async (run) => ({ delayed: await delivered(run, 'delayed', DELAY_MS) }),
  },
  timed: {
    session: 'features',
    whole: true,
    run: async (run) => ({ timed: await delivered(run, 'timed', DELAY_MS) }),
  },
  transactions: {
    session: 'features',
    whole: true,
    run: async (run) => ({ transactions: await delivered(run, 'half', 0) }),
  },
  pending: {
    session: 'pending',
    whole: true,
    isLong: true,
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
  filtered: {
    session: 'features',
    whole: true,
    async run(run) {
      const stored = Math.min(...(await storedByQueue(run.bench.address)));
      const end = Math.min(40_000, stored - (stored % 32));
      const shape = { ...closed(run, 8, 4), end, filters: true };
      const load = await pullLoad(run.bench, shape, run.folder);
      return { filtered: load.messagesPerSecond, filteredCpu: load.brokerCpuUs };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

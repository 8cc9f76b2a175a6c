/** Parts for messages that a broker handles twice: delayed, timed, transactional and filtered. */

import { setTimeout as sleep } from 'node:timers/promises';
import { storedCount } from './admin.ts';
import type { Kind } from './frames.ts';
import { consumeLoad, pullLoad } from './load.ts';
import { cpuSecondsOf, memoryOf } from './machine.ts';
import { backlogEnd, closed, type Part, type Run, send } from './run.ts';

/** A million timers, all sent before the first is due. */
const PENDING = { ratePerSecond: 30_000, seconds: 33.4, warmSeconds: 0, kind: 'late' } as const;
const DELAY_MS = 1000;
const POLL_MS = 20;
const TIMEOUT_MS = 120_000;

/** Measures the second of two loads: during the first, both brokers compile the code for this kind. */
function storedTwice(
  name: 'delayed' | 'timed' | 'transactions',
  kind: Kind,
  delayMs: number,
): Part {
  return {
    session: 'features',
    whole: true,
    async run(run) {
      if (!run.size.brief) await deliverOnce(run, kind, delayMs);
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
  const load = await send(run, { ...closed(run, 16, 16), kind });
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

export const featureParts = {
  delayed: storedTwice('delayed', 'delayed', DELAY_MS),
  timed: storedTwice('timed', 'timed', DELAY_MS),
  transactions: storedTwice('transactions', 'half', 0),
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
      const end = await backlogEnd(run);
      const shape = { ...closed(run, 8, 4), end, filters: true };
      const load = await pullLoad(run.bench, shape, run.folder);
      return { filtered: load.messagesPerSecond, filteredCpu: load.brokerCpuUs };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

/** Groups of brokers without TLS and authentication, and a replica that joins with an empty store. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Wire } from '../../processes/wire.ts';
import { storedCount, storedInFirstQueue } from '../admin.ts';
import type { Figures } from '../figures.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, memoryOf } from '../machine.ts';
import { ALL_BROKERS, backlogOf, type Part, ROCKETMQ, type Run, SENDS, send } from '../run.ts';
import { recordBytesOf } from './growth.ts';
import { sendBothShapes } from './one-copy.ts';

const POLL_MS = 10;
const COPY_MS_MAX = 180_000;
const CATCH_UP_MS = 2000;
/** A slow replica stands still again and again, and runs for a moment in between. */
const SLOW_MS = 50;
const RUNNING_MS = 10;

const common = { tier: 'long', needs: [SENDS] } as const;

export const replicaParts = {
  copy: {
    session: 'copy',
    tier: 'main',
    families: ['gantry'],
    needs: [backlogOf(1_000_000, 5000)],
    run: copyToEmptyReplica,
  },
  quorum: {
    ...common,
    session: 'quorum',
    families: ALL_BROKERS,
    run: (run) => sendBothShapes(run, 'quorum'),
  },
  'quorum-frozen': {
    ...common,
    session: 'quorum',
    families: ['gantry'],
    run: async (run) => ({
      quorumMax: (await sendPaced(run)).maxMs,
      quorumFrozenMax: (await sendBesideFrozenSlave(run)).maxMs,
      quorumSlowMax: (await sendBesideFrozenSlave(run, SLOW_MS)).maxMs,
    }),
  },
  async: {
    ...common,
    session: 'async',
    families: ROCKETMQ,
    run: (run) => sendBothShapes(run, 'async'),
  },
  dledger: {
    ...common,
    session: 'dledger',
    families: ROCKETMQ,
    run: async (run) => ({
      ...(await sendBothShapes(run, 'dledger')),
      dledgerMemory: memoryOf(run.bench.pid).anonymousMiB,
    }),
  },
  'dledger-frozen': {
    ...common,
    session: 'dledger',
    families: ROCKETMQ,
    run: async (run) => ({
      dledgerMax: (await sendPaced(run)).maxMs,
      dledgerFrozenMax: (await sendBesideFrozenSlave(run)).maxMs,
    }),
  },
} as const satisfies Readonly<Record<string, Part>>;

/**
 * The time runs from the replica's first answer until consumers could read everything from it. What
 * it has copied before that answer does not count.
 */
async function copyToEmptyReplica({ bench }: Run): Promise<Figures> {
  using master = await Wire.connect(bench.address);
  const [inQueue, inAll] = [await storedInFirstQueue(master), await bench.storedCount()];
  await using replica = await bench.addReplica();
  using wire = await Wire.connect(replica.address);
  const cpu = (): number => cpuSecondsOf(bench.pid) + cpuSecondsOf(replica.pid);
  const [early, startedMs, cpuBefore] = [await storedInFirstQueue(wire), performance.now(), cpu()];
  while (
    (await storedInFirstQueue(wire)) < inQueue ||
    (await storedCount(replica.address)) < inAll
  ) {
    if (performance.now() - startedMs > COPY_MS_MAX) throw new Error('The replica stays behind');
    await sleep(POLL_MS);
  }
  const messages = inAll * (1 - early / inQueue);
  const bytes = messages * recordBytesOf(bench.storeFolder);
  return {
    copy: bytes / 1000 / (performance.now() - startedMs),
    copyCpu: ((cpu() - cpuBefore) * 1e6) / messages,
  };
}

const sendPaced = (run: Run): Promise<Load> =>
  send(run, { connections: 4, ratePerSecond: 5000, seconds: 6 * run.size.seconds, warmSeconds: 0 });

/** The slave stops in periods of `frozenMs` for five sixths of the load, and catches up in the rest. */
async function sendBesideFrozenSlave(run: Run, frozenMs = run.size.seconds * 5000): Promise<Load> {
  const [slave] = run.bench.slaves;
  if (slave === undefined) throw new Error('The group has no slave');
  const freeze = async (): Promise<void> => {
    await sleep(run.size.seconds * 250);
    for (
      const untilMs = performance.now() + run.size.seconds * 5000;
      performance.now() < untilMs;
    ) {
      process.kill(slave.pid, 'SIGSTOP');
      await sleep(frozenMs);
      process.kill(slave.pid, 'SIGCONT');
      await sleep(RUNNING_MS);
    }
    await sleep(CATCH_UP_MS);
  };
  const freezing = freeze();
  try {
    return await sendPaced(run);
  } finally {
    await freezing;
  }
}

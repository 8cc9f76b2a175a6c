/** The path that users run: three copies, TLS and authentication, producers and consumers at once. */
import type { Figures } from '../figures.ts';
import type { Load, Shape } from '../load.ts';
import { peakMemoryDuring } from '../machine.ts';
import {
  ALL_BROKERS,
  acceptedPerSecond,
  closed,
  deliver,
  open,
  type Part,
  type Preparation,
  perCpuSecond,
  type Run,
  usageFigures,
} from '../run.ts';

const full = (run: Run): Shape => closed(run, 16, 16);
const paced = (run: Run): Shape => open(run, 4, run.size.brief ? 500 : 10_000);
const gathered = (run: Run): Shape => ({ ...closed(run, 1, 8192), batch: 'default' });

const DELIVERIES: Preparation = {
  title: 'deliveries',
  isFirstLoad: true,
  window: async (run) => (await deliver(run, full(run))).messagesPerSecond,
};
/** Full speed would fill a memory file system. But a cold JVM would fall far behind the fixed rate. */
const PACED: Preparation = {
  title: 'deliveries',
  isFirstLoad: true,
  async window(run) {
    const isJvm = run.family === 'java' || run.family === 'kafka';
    return perCpuSecond(await deliver(run, isJvm ? full(run) : paced(run)));
  },
};
const GATHERED: Preparation = {
  title: 'deliveries in batches',
  window: async (run) => (await deliver(run, gathered(run))).messagesPerSecond,
};
const RELAYS: Preparation = {
  title: 'deliveries through slaves',
  window: async (run) => perCpuSecond(await deliverThroughSlaves(run, full(run))),
};

const common = { session: 'production', tier: 'main' } as const;

export const productionParts = {
  production: {
    ...common,
    families: ALL_BROKERS,
    needs: [DELIVERIES],
    async run(run) {
      const [load, peak] = await peakMemoryDuring(run.system.pids, deliver(run, full(run)));
      return {
        production: load.messagesPerSecond,
        ...usageFigures(run, 'production', load),
        productionMemory: peak.anonymousMiB,
      };
    },
  },
  'production-latency': {
    ...common,
    families: ALL_BROKERS,
    needs: [DELIVERIES],
    run: (run) => deliverPaced(run, 'paced'),
  },
  'production-tmpfs': {
    session: 'production-tmpfs',
    tier: 'long',
    families: ALL_BROKERS,
    needs: [PACED],
    run: (run) => deliverPaced(run, 'pacedTmpfs'),
  },
  'production-gathering': {
    session: 'production-gathering',
    tier: 'long',
    families: ['gantry'],
    needs: [PACED],
    run: (run) => deliverPaced(run, 'pacedGathering'),
  },
  'production-batches': {
    ...common,
    families: ['kafka'],
    needs: [DELIVERIES, GATHERED],
    async run(run) {
      const load = await deliver(run, gathered(run));
      return {
        productionGathered: load.messagesPerSecond,
        productionGatheredCpu: load.brokerCpuUs,
      };
    },
  },
  hop: {
    ...common,
    families: ['gantry'],
    needs: [DELIVERIES, RELAYS],
    async run(run) {
      const direct = await deliver(run, full(run));
      const relayed = await deliverThroughSlaves(run, full(run));
      return {
        hop: relayed.messagesPerSecond,
        hopShare: relayed.messagesPerSecond / direct.messagesPerSecond,
        hopCpuShare: relayed.brokerCpuUs / direct.brokerCpuUs,
        hopP99: (await deliverThroughSlaves(run, paced(run))).p99Ms,
      };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

async function deliverPaced(
  run: Run,
  name: `paced${'' | 'Tmpfs' | 'Gathering'}`,
): Promise<Figures> {
  const load = await deliver(run, paced(run));
  return {
    [name]: acceptedPerSecond(load),
    [`${name}P50`]: load.p50Ms,
    [`${name}P99`]: load.p99Ms,
    ...usageFigures(run, name, load),
  };
}

/** The connections go to the group ports of both slaves, which pass them on to the master. */
function deliverThroughSlaves(run: Run, shape: Shape): Promise<Load> {
  const hosts = run.bench.slaves.map(({ address }) => address.replace(/:\d+$/, ''));
  return deliver(run, { ...shape, hosts });
}

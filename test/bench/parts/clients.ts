/** Loads through client libraries: Gantry's own, and the unmodified Java client. */
import { makeRecentGroup, storedByQueue } from '../admin.ts';
import { type ClientLoad, clientLoad, clientPullLoad, type Shape } from '../load.ts';
import { cpuSecondsOf } from '../machine.ts';
import { closed, open, type Part, type Preparation, ROCKETMQ, type Run, SENDS } from '../run.ts';
import { BACKLOG, PULLS } from './one-copy.ts';

const IN_FLIGHT = 1024;
const CONSUMED_MAX = 400_000;
/** The JVM of the Java client starts cold for each load. */
const JAVA_WARM_SECONDS = 10;

const OUR_SENDS: Preparation = {
  title: "our client's sends",
  isFirstLoad: true,
  window: async (run) => (await sendByOurClient(run)).perSecond,
};
const OUR_READS: Preparation = {
  title: "our client's consumer",
  isFirstLoad: true,
  window: async (run) => (await consumeByOurClient(run)).perSecond,
};

export const ourClientParts = {
  'our-consumer': {
    session: 'plain',
    tier: 'main',
    families: ['gantry'],
    needs: [SENDS, BACKLOG, OUR_READS],
    async run(run) {
      const load = await consumeByOurClient(run);
      return { ourConsumer: load.perSecond, ourConsumerCpu: load.clientCpuUs };
    },
  },
  'our-producer': {
    session: 'plain',
    tier: 'main',
    families: ['gantry'],
    needs: [SENDS, OUR_SENDS],
    async run(run) {
      const load = await sendByOurClient(run);
      return {
        gathered: load.perSecond,
        gatheredCpu: load.brokerCpuUs,
        gatheredClientCpu: load.clientCpuUs,
      };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

export const javaClientParts = {
  // It reads the oldest messages, so it runs before the parts that write much.
  'client-pull': {
    session: 'plain',
    tier: 'more',
    families: ROCKETMQ,
    needs: [SENDS, BACKLOG, PULLS],
    async run(run) {
      const end = Math.min(40_000, ...(await storedByQueue(run.bench.address))) - 32;
      const shape = { ...withJavaWarmUp(run, closed(run, 8, 1)), end };
      const load = await clientPullLoad(run.bench.nameServer, shape, run.folder);
      return { clientPull: load.perSecond, clientPullCores: load.cores };
    },
  },
  client: {
    session: 'plain',
    tier: 'more',
    families: ROCKETMQ,
    needs: [SENDS],
    async run(run) {
      const one = await sendByJavaClient(run, closed(run, 1, 64));
      const first = {
        client64: one.perSecond,
        client64P99: one.p99Ms,
        client64Cpu: one.brokerCpuUs,
      };
      if (run.size.brief) return first;
      const many = await sendByJavaClient(run, closed(run, 16, 16));
      const paced = await sendByJavaClient(run, open(run, 4, 5000));
      return {
        ...first,
        client256: many.perSecond,
        client256P99: many.p99Ms,
        clientOpenP99: paced.p99Ms,
      };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

async function sendByOurClient(run: Run) {
  const { bench } = run;
  const load = await bench.ourClient().run({ do: 'send' }, closed(run, 1, IN_FLIGHT), bench.pids);
  run.ran(load);
  return load;
}

async function consumeByOurClient(run: Run) {
  const { bench } = run;
  const { group, backlog } = await makeRecentGroup(bench.address, CONSUMED_MAX);
  const shape = { ...closed(run, 1, 1), answersMax: backlog };
  return bench.ourClient().run({ do: 'read', group }, shape, bench.pids);
}

const withJavaWarmUp = ({ size }: Run, shape: Shape): Shape => ({
  ...shape,
  warmSeconds: size.brief ? 0.5 : JAVA_WARM_SECONDS,
});

async function sendByJavaClient(
  run: Run,
  shape: Shape,
): Promise<ClientLoad & { brokerCpuUs: number }> {
  const before = cpuSecondsOf(run.bench.pid);
  const load = await clientLoad(run.bench.nameServer, withJavaWarmUp(run, shape), run.folder);
  const brokerCpuUs = ((cpuSecondsOf(run.bench.pid) - before) * 1e6) / load.answered;
  const { sent, failed, answered } = load;
  // A send that timed out in the client may still be stored.
  run.ran({ sent, answered: answered + failed, accepted: answered, uncertain: failed });
  return { ...load, brokerCpuUs };
}

/** The parts that reach the broker through the gRPC port of a proxy. */
import { setTimeout as sleep } from 'node:timers/promises';
import { consumedCount, makeRecentGroup } from '../admin.ts';
import type { Figures } from '../figures.ts';
import { PULL_MESSAGES } from '../frames.ts';
import { grpcLoad, type Load, type Shape } from '../load.ts';
import { memoryOf } from '../machine.ts';
import { closed, open, type Part, type Preparation, ROCKETMQ, type Run } from '../run.ts';
import { BACKLOG } from './one-copy.ts';

/** Up to 256 acks are in flight, as many as the sends of 16 × 16. */
const CONSUMERS = { connections: 4, depth: 2 };
const RECEIVED_MAX = 400_000;
const BRIEF_RECEIVED_MAX = 1000;
/** Limit of waits that take a moment, unless the machine is very busy. */
const TIMEOUT_MS = 120_000;

const PROXY_SENDS: Preparation = {
  title: 'gRPC sends',
  isFirstLoad: true,
  /** On a slow machine, the first calls of a cold JVM time out. */
  async before(run) {
    await run.bench.proxy();
    const deadline = performance.now() + TIMEOUT_MS;
    while ((await send(run, { ...closed(run, 1, 8), answersMax: 100 })).accepted === 0) {
      if (performance.now() > deadline) throw new Error('The proxy accepts no messages');
    }
  },
  window: async (run) => (await send(run, closed(run, 16, 16))).messagesPerSecond,
};
const RECEIVES: Preparation = {
  title: 'gRPC receives',
  window: async (run) => (await receive(run)).messagesPerSecond,
};

const common = { session: 'features', tier: 'more', families: ROCKETMQ } as const;

export const proxyParts = {
  'grpc-idle': {
    ...common,
    needs: [],
    runsOnce: true,
    async run(run) {
      const { pid } = await run.bench.proxy();
      await sleep(run.size.idleSeconds * 1000);
      const idle = memoryOf(pid);
      return { proxyResident: idle.residentMiB, proxyAnonymous: idle.anonymousMiB };
    },
  },
  'grpc-send': {
    ...common,
    needs: [PROXY_SENDS],
    async run(run) {
      const one = await send(run, closed(run, 1, 64));
      const many = await send(run, closed(run, 16, run.size.brief ? 2 : 16));
      return { ...figuresOf('grpc64', one), ...figuresOf('grpc256', many) };
    },
  },
  'grpc-latency': {
    ...common,
    needs: [PROXY_SENDS],
    async run(run) {
      // A cold JVM would need many seconds to catch up with the full rate.
      const load = await send(run, open(run, 4, run.size.brief ? 200 : 10_000));
      return {
        grpcOpen: load.messagesPerSecond,
        grpcOpenP50: load.p50Ms,
        grpcOpenP99: load.p99Ms,
      };
    },
  },
  // The last part, because a broker goes on working on acks after it has answered them.
  'grpc-receive': {
    ...common,
    needs: [PROXY_SENDS, BACKLOG, RECEIVES],
    run: async (run) => figuresOf('grpcReceive', await receive(run)),
  },
} as const satisfies Readonly<Record<string, Part>>;

function figuresOf(name: 'grpc64' | 'grpc256' | 'grpcReceive', load: Load): Figures {
  return {
    [name]: load.messagesPerSecond,
    [`${name}Cpu`]: load.proxyCpuUs,
    [`${name}BothCpu`]: load.proxyCpuUs + load.brokerCpuUs,
    ...(load.proxyCpuUs > 0 && { [`${name}PerCore`]: 1e6 / load.proxyCpuUs }),
  };
}

async function send(run: Run, shape: Shape): Promise<Load> {
  const load = await grpcLoad(await run.bench.proxy(), run.bench, shape);
  // A send that timed out in the proxy may still be stored.
  run.ran({ ...load, uncertain: reportRefusals(load) });
  return load;
}

/** A new group reads a backlog. Its offsets must agree with what it acknowledged. */
async function receive(run: Run): Promise<Load> {
  const { address } = run.bench;
  const { brief } = run.size;
  const { group, skipped, backlog } = await makeRecentGroup(address, RECEIVED_MAX);
  const messagesMax = brief ? BRIEF_RECEIVED_MAX : RECEIVED_MAX;
  const seconds = brief ? TIMEOUT_MS / 1000 : run.size.seconds;
  // The load stops before the end of the backlog, where a receive would wait for new messages.
  const reserve = 2 * CONSUMERS.connections * CONSUMERS.depth;
  const answersMax = Math.floor(Math.min(backlog, messagesMax) / PULL_MESSAGES) - reserve;
  const shape = { ...CONSUMERS, seconds, warmSeconds: 0, answersMax, group };
  const load = await grpcLoad(await run.bench.proxy(), run.bench, shape);
  run.ran({ sent: load.sent, answered: load.answered, accepted: 0 });

  const most = load.accepted + reportRefusals(load) * PULL_MESSAGES;
  for (const deadline = performance.now() + TIMEOUT_MS; ; await sleep(50)) {
    const consumed = (await consumedCount(address, group)) - skipped;
    if (consumed < load.accepted && performance.now() < deadline) continue;
    if (load.accepted > 0 && consumed >= load.accepted && consumed <= most) return load;
    throw new Error(`${load.accepted} messages were acknowledged, the broker gave out ${consumed}`);
  }
}

/** Prints the refused calls, if there are any, and returns their number. */
function reportRefusals({ refused }: Load): number {
  const count = Object.values(refused).reduce((a, b) => a + b, 0);
  if (count > 0) console.log(`  refused calls by status: ${JSON.stringify(refused)}`);
  return count;
}

/** The parts that reach the broker through the gRPC port of a proxy. */
import { setTimeout as sleep } from 'node:timers/promises';
import { consumedCount, makeGroup, storedCount } from './admin.ts';
import type { Figures } from './figures.ts';
import { PULL_MESSAGES } from './frames.ts';
import { grpcLoad, type Load, type Shape, type Target } from './load.ts';
import { memoryOf } from './machine.ts';
import type { Part, Run } from './run.ts';

const MANY_PRODUCERS = { connections: 16, depth: 16 };
/** Up to 256 acks are in flight, as many as the sends of 16 × 16. */
const CONSUMERS = { connections: 4, depth: 2 };
/** Limit of a warm-up. A side that is fast enough to reach it has compiled its hot path by then. */
const WARM_MESSAGES_MAX = 500_000;
const BACKLOG_MIN = 2000;
/** Limit of waits that take a moment, unless the machine is very busy. */
const TIMEOUT_MS = 120_000;

export const proxyParts = {
  'grpc-idle': {
    session: 'proxy',
    whole: true,
    isCold: true,
    async run(run) {
      await sleep(run.size.idleSeconds * 1000);
      const idle = memoryOf(requireProxy(run).pid);
      return { proxyResident: idle.residentMiB, proxyAnonymous: idle.anonymousMiB };
    },
  },
  'grpc-send': {
    session: 'proxy',
    whole: true,
    async run(run) {
      const one = await send(run, { connections: 1, depth: 64, ...timesOf(run) });
      const many = await send(run, { ...MANY_PRODUCERS, ...timesOf(run) });
      return { ...figuresOf('grpc64', one), ...figuresOf('grpc256', many) };
    },
  },
  'grpc-latency': {
    session: 'proxy',
    whole: true,
    async run(run) {
      // A cold JVM would need many seconds to catch up with the full rate.
      const ratePerSecond = run.size.brief ? 200 : 10_000;
      const load = await send(run, { connections: 4, ratePerSecond, ...timesOf(run) });
      return {
        grpcOpen: load.messagesPerSecond,
        grpcOpenP50: load.p50Ms,
        grpcOpenP99: load.p99Ms,
      };
    },
  },
  // The last part, because a broker goes on working on acks after it has answered them.
  'grpc-receive': {
    session: 'proxy',
    whole: true,
    async run(run) {
      const { brief, warmSeconds } = run.size;
      if (!brief) await receive(run, 'warm', warmSeconds * 1.5, WARM_MESSAGES_MAX / 2);
      const load = brief
        ? await receive(run, 'brief', TIMEOUT_MS / 1000, BACKLOG_MIN / 2)
        : await receive(run, 'measured', timesOf(run).seconds, Infinity);
      return figuresOf('grpcReceive', load);
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

/** Longer than the warm-up of a broker: two JVMs compile. It also leaves a backlog to receive. */
export async function warmUpProxy(run: Run): Promise<void> {
  const seconds = run.size.warmSeconds * 3;
  // On a slow machine, a cold JVM lets most of 256 simultaneous calls time out.
  const producers = run.size.brief ? { connections: 1, depth: 32 } : MANY_PRODUCERS;
  const shape = { ...producers, seconds, warmSeconds: 0, answersMax: WARM_MESSAGES_MAX };
  const deadline = performance.now() + TIMEOUT_MS;
  for (let accepted = 0; accepted < BACKLOG_MIN; ) {
    if (performance.now() > deadline) {
      throw new Error(`The proxy accepted only ${accepted} messages\n${run.bench.stateAndOutput}`);
    }
    accepted += (await send(run, shape)).accepted;
  }
}

function requireProxy({ bench }: Run): Target {
  if (bench.proxy === undefined) throw new Error('This session has no proxy');
  return bench.proxy;
}

/** Short loads leave more of the time for the warm-up. */
const timesOf = ({ size }: Run) => ({ seconds: Math.min(3, size.seconds), warmSeconds: 0.25 });

function figuresOf(name: 'grpc64' | 'grpc256' | 'grpcReceive', load: Load): Figures {
  return {
    [name]: load.messagesPerSecond,
    [`${name}Cpu`]: load.proxyCpuUs,
    [`${name}BothCpu`]: load.proxyCpuUs + load.brokerCpuUs,
    ...(load.proxyCpuUs > 0 && { [`${name}PerCore`]: 1e6 / load.proxyCpuUs }),
  };
}

async function send(run: Run, shape: Shape): Promise<Load> {
  const load = await grpcLoad(requireProxy(run), run.bench, shape);
  // A send that timed out in the proxy may still be stored.
  run.ran({ ...load, uncertain: reportRefusals(load) });
  return load;
}

/** A new group reads from the oldest message. Its offsets must agree with what it acknowledged. */
async function receive(
  run: Run,
  group: string,
  seconds: number,
  messagesMax: number,
): Promise<Load> {
  const { address } = run.bench;
  const backlog = await storedCount(address);
  await makeGroup(address, group);
  // The load stops before the end of the backlog, where a receive would wait for new messages.
  const reserve = 2 * CONSUMERS.connections * CONSUMERS.depth;
  const answersMax = Math.floor(Math.min(backlog, messagesMax) / PULL_MESSAGES) - reserve;
  const shape = { ...CONSUMERS, seconds, warmSeconds: 0, answersMax, group };
  const load = await grpcLoad(requireProxy(run), run.bench, shape);
  run.ran({ sent: load.sent, answered: load.answered, accepted: 0 });

  const most = load.accepted + reportRefusals(load) * PULL_MESSAGES;
  for (const deadline = performance.now() + TIMEOUT_MS; ; await sleep(50)) {
    const consumed = await consumedCount(address, group);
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

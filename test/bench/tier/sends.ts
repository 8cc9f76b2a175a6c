/** Sends to a broker with tiered storage and to one without. They take turns. */
import { FaultyProxy } from '../../s3/faulty-proxy.ts';
import { makeTopics } from '../admin.ts';
import { BENCH_TOPIC, manyTopic } from '../frames.ts';
import type { Load, Shape } from '../load.ts';
import { cpuSecondsOf, settleDisk, settleMemory } from '../machine.ts';
import { ratiosOf } from '../statistics.ts';
import { BODY_BYTES, Broker, DELAY_MS, describe, MIB, type Rig } from './rig.ts';

const BACKLOG_FILES = 16;
/** The first file is closed and its upload has begun by then. */
const WARM_SECONDS = 2;
/** More than a turn writes. */
const TOUCHED_GIB = 2;
const FULL_SPEED = { connections: 16, depth: 16, topics: 1 };
const STEADY = { connections: 16, ratePerSecond: 20_000, topics: 1 };

type Run = (broker: Broker, seconds: number) => Promise<Load>;

const alone =
  (shape: Omit<Shape, 'seconds' | 'warmSeconds'>): Run =>
  (broker, seconds) =>
    broker.send({ ...shape, seconds, warmSeconds: WARM_SECONDS });

const LOADS: Readonly<Record<string, Run>> = {
  'full speed': alone(FULL_SPEED),
  '20,000/s': alone(STEADY),
  'full speed beside a catch-up': (broker, seconds) => broker.catchUp({ ...FULL_SPEED, seconds }),
  '20,000/s beside a catch-up': (broker, seconds) => broker.catchUp({ ...STEADY, seconds }),
};

export async function compareSends(rig: Rig): Promise<void> {
  const fileBytes = rig.bytes / BACKLOG_FILES;
  using proxy = await FaultyProxy.start(rig.s3, { delayMs: DELAY_MS, remembers: true });
  await using tiered = await Broker.start(rig, { fileBytes, endpoint: proxy.endpoint });
  const plain = await Broker.start(rig, { fileBytes });
  for (const broker of [tiered, plain]) {
    await makeTopics(broker.place.address, [BENCH_TOPIC, manyTopic(0)]);
    await broker.fill(rig.bytes);
    await tiered.whenRemoved();
    await broker.catchUp({ seconds: rig.seconds });
  }
  // In production the S3 server has cores of its own. Here it would take more time than the broker.
  proxy.isFromMemory = true;
  for (const [name, run] of Object.entries(LOADS)) {
    const turns = new Map([tiered, plain].map((broker) => [broker, [] as Turn[]]));
    // Idle threads end, so the first turn would measure their compiler.
    for (const broker of turns.keys()) await takeTurn(rig, proxy, broker, run);
    for (let round = 0; round < rig.rounds; round++) {
      for (const broker of round % 2 === 0 ? [tiered, plain] : [plain, tiered]) {
        turns.get(broker)?.push(await takeTurn(rig, proxy, broker, run));
      }
    }
    console.log(`  ${name}`);
    print(turns.get(tiered) ?? [], turns.get(plain) ?? []);
  }
}

type Turn = Awaited<ReturnType<typeof takeTurn>>;

/** A figure that does not apply is NaN. */
async function takeTurn({ seconds }: Rig, proxy: FaultyProxy, broker: Broker, run: Run) {
  settleDisk();
  await settleMemory(0, TOUCHED_GIB);
  const [brokerSeconds, copiedBytes] = [cpuSecondsOf(broker.target.pid), proxy.copiedBytes];
  const startMs = performance.now();
  const load = await run(broker, seconds);
  if (load.accepted !== load.sent) console.log('  refused sends:', load.refused);
  const [after, endMs] = [await broker.readOffsets(), performance.now()];
  const uploadRate = (proxy.copiedBytes - copiedBytes) / 1000 / (endMs - startMs);
  await broker.whenUploaded();
  const eachSend = (usedSeconds: number) => (usedSeconds * 1e6) / load.accepted;
  const ifTiered = (value: number) => (after.waitingBytes > 0 ? value : NaN);
  return {
    'sends a second': load.perSecond,
    'p99, ms': load.p99Ms,
    'consumed MB/s':
      load.consumed === undefined ? NaN : (load.messagesPerSecond * BODY_BYTES) / 1e6,
    'broker, µs a send': eachSend(cpuSecondsOf(broker.target.pid) - brokerSeconds),
    'uploaded during the turn, MB/s': ifTiered(uploadRate),
    'not uploaded at its end, MiB': ifTiered(after.waitingBytes / MIB),
    'uploads after its end, s': ifTiered((performance.now() - endMs) / 1000),
  };
}

function print(tiered: readonly Turn[], plain: readonly Turn[]): void {
  for (const name of Object.keys(tiered[0] ?? {}) as (keyof Turn)[]) {
    const [ours = [], others = []] = [tiered, plain].map((turns) =>
      turns.map((turn) => turn[name]),
    );
    if (ours.every(Number.isNaN)) continue;
    const beside = `, without ${describe(others, 1)}, ratio ${describe(ratiosOf(ours, others), 2)}`;
    console.log(`    ${name}: ${describe(ours, 1)}${others.every(Number.isNaN) ? '' : beside}`);
  }
}

/**
 * One store through a series of power cuts. `main.ts` starts this program in a mount namespace of its
 * own, with an `Order` as its argument. The last line of its output is a `Result`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CONTAINED } from '../../runtime/mod.ts';
import { type BrokerPlace, ready } from '../processes/broker-process.ts';
import { runBroker } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { SHORT_WAITS } from '../simulation/clients/message-kinds.ts';
import { SMALL_FILES } from '../simulation/clusters/servers.ts';
import { Prng } from '../simulation/mod.ts';
import { Clients, type Counts } from './clients.ts';
import { Machine } from './machine.ts';

export interface Order {
  readonly flush: 'SYNC_FLUSH' | 'ASYNC_FLUSH';
  /** False for a broker whose syncs do nothing. */
  readonly syncs: boolean;
  readonly cuts: number;
  readonly seed: number;
  readonly address: string;
  readonly folder: string;
  readonly parentMounts: string;
}

export interface Result extends Partial<Counts> {
  readonly cuts: number;
  readonly complaints: readonly string[];
}

const SETTINGS = [
  ...SHORT_WAITS,
  ...SMALL_FILES,
  'enableLmq=true',
  'flushConsumerOffsetInterval=700',
  'compactionScheduleInternal=1000',
  'compactionMappedFileSize=8192',
  'compactionCqMappedFileSize=1840',
  'mappedFileSizeTimerLog=4096',
];
const WITHOUT_SYNCS = `--import=${new URL('without-syncs.ts', import.meta.url).href}`;
/** Longer than the time between two checkpoints. */
const LONG_RUN_MS = 11_000;

const order = JSON.parse(process.argv[2] ?? '') as Order;
const random = new Prng(order.seed);
const machine = new Machine(order.folder, order.parentMounts);
const clients = new Clients(order.address, order.flush === 'SYNC_FLUSH');
let broker = runBroker(drawPlace());
let startTookMs = 0;
let cuts = 0;
let counts: Counts | undefined;
try {
  await ready(broker, drawPlace());
  await clients.start();
  while (cuts < order.cuts && clients.complaints.size === 0) await runAndCut();
  // The models may wait for ever for what is lost.
  if (clients.complaints.size === 0) counts = await clients.finish();
} catch (error) {
  clients.complaints.add(`${String(error)}${broker.tail()}`);
}
await kill(broker);
machine[Symbol.dispose]();
const result: Result = {
  ...(counts ?? clients.queueCounts),
  cuts,
  complaints: [...clients.complaints],
};
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0));

/** Most cuts come under load; some come during a stop, and some during the recovery from a cut. */
async function runAndCut(): Promise<void> {
  await sleep(random.chance(1, 30) ? LONG_RUN_MS : random.between(100, 1200));
  if (broker.exit !== undefined) throw new Error(`The broker has ended: ${broker.tail()}`);
  if (random.chance(1, 8)) {
    clients.onCut();
    void broker.stop('SIGTERM');
    await sleep(random.below(80));
  }
  await cut();
  while (startTookMs > 0 && cuts < order.cuts && random.chance(1, 5)) {
    broker = runBroker(drawPlace());
    // In the first half of a start, Node only loads the program.
    await sleep((startTookMs * random.between(50, 100)) / 100);
    await cut();
  }
  const [place, startMs] = [drawPlace(), performance.now()];
  broker = runBroker(place);
  await ready(broker, place);
  startTookMs = performance.now() - startMs;
  await clients.audit(startMs);
}

async function cut(): Promise<void> {
  clients.onCut();
  await kill(broker);
  if (random.chance(2, 3)) machine.writeSomePages(random.stream(`pages ${cuts}`));
  machine.cutPower();
  cuts++;
}

async function kill(running: Running): Promise<void> {
  await running.stop('SIGKILL');
  const bug = running.output.split('\n').find((line) => line.includes(CONTAINED));
  if (bug !== undefined) clients.complaints.add(bug);
}

function drawPlace(): BrokerPlace {
  const options = {
    ...(Object.fromEntries(SETTINGS.map((line) => line.split('='))) as Record<string, string>),
    flushDiskType: order.flush,
    // Our default and RocketMQ's, which leaves more to lose.
    flushIntervalCommitLog: random.pick([10, 500]),
    storePathRootDir: `${machine.disk}/store`,
    storePathCommitLog: `${machine.disk}/store/commitlog`,
  };
  const env = order.syncs ? {} : { NODE_OPTIONS: WITHOUT_SYNCS };
  return { address: order.address, folder: order.folder, options, env };
}

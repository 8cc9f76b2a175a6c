/**
 * Measures how long a broker's event loop waits for the disk, with many topics and cold caches:
 * `node test/bench/disk-waits/main.ts [TOPICS] [CHECKOUT]`. It drops the pages of the broker's own files;
 * names of files and folders stay cached, because only the whole machine can drop those.
 */
import { closeSync, mkdtempSync, openSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import koffi from 'koffi';
import type { BrokerProcess } from '../../processes/broker-process.ts';
import { startBroker } from '../../processes/gantry.ts';
import { Wire } from '../../processes/wire.ts';
import { makeTopics } from '../admin.ts';
import { BENCH_QUEUES, manyTopic } from '../frames.ts';
import { buildLoad, type Shape, sendLoad } from '../load.ts';
import { memoryOf } from '../machine.ts';
import { watchWaits } from './waits.ts';

const [topicsText = '10000', checkout] = process.argv.slice(2);
const TOPICS = Number(topicsText);
const SECONDS = 8;
/** Enough for each queue to need its file. */
const FIRST_MESSAGES = 33;
const PULLED_TOPICS_MAX = 1000;
const PULL_MESSAGE = 11;
const HAS_SUBSCRIPTION = 4;
const DONT_NEED = 4;
const FULL_SPEED = { connections: 16, depth: 16, seconds: SECONDS, warmSeconds: 0 };
const STEADY = { connections: 16, ratePerSecond: 20_000, seconds: SECONDS, warmSeconds: 0 };

const library = koffi.load(null);
const advise = library.func('int posix_fadvise(int, long, long, int)');
const syncFileSystem = library.func('int syncfs(int)');

buildLoad(['remoting-load']);
const folder = mkdtempSync(join(tmpdir(), 'gantry-disk-waits-'));
const options = { flushDiskType: 'ASYNC_FLUSH' };
const place = { address: '127.0.98.1:10911', folder, options, ...(checkout && { checkout }) };
const broker = await startBroker(place);
try {
  await measure(broker);
} finally {
  await broker.process.stop('SIGKILL');
  rmSync(folder, { recursive: true });
}

async function measure({ address, process: { pid }, storeFolder }: BrokerProcess): Promise<void> {
  const send = async (shape: Shape): Promise<string> => {
    const load = await sendLoad({ address, pid }, shape, folder);
    const refused = load.answered - load.accepted;
    return `${Math.round(load.perSecond)}/s, ${load.brokerCpuUs} µs of CPU, p99 ${load.p99Ms} ms, ${refused} refused`;
  };
  const report = async (name: string, work: Promise<string>): Promise<void> => {
    const [result, { aboveGoal, longestIn, longestMs, totalMs }] = await watchWaits(pid, work);
    console.log(`${name}: ${result}, ${memoryOf(pid).anonymousMiB.toFixed(0)} MiB`);
    console.log(
      `  waits: longest ${longestMs.toFixed(1)} ms, ${aboveGoal} above 5 ms, ${totalMs.toFixed(0)} ms in all ${longestIn}`,
    );
  };
  const names = Array.from({ length: TOPICS }, (_, index) => manyTopic(index));
  await makeTopics(address, names.slice(0, 10));
  await report('10 topics', send({ ...FULL_SPEED, topics: 10, warmSeconds: 2 }));
  await makeTopics(address, names.slice(10));
  const answersMax = TOPICS * BENCH_QUEUES * FIRST_MESSAGES;
  await report('new queues', send({ ...FULL_SPEED, topics: TOPICS, seconds: 600, answersMax }));
  await report('full speed', send({ ...FULL_SPEED, topics: TOPICS }));
  dropPages(storeFolder);
  await report('cold, 20,000/s', send({ ...STEADY, topics: TOPICS }));
  dropPages(storeFolder);
  await report('cold pulls', pullOldest(address, names.slice(0, PULLED_TOPICS_MAX)));
}

/** Pulls the first message of one queue of each topic. */
async function pullOldest(address: string, topics: readonly string[]): Promise<string> {
  using wire = await Wire.connect(address, 60_000);
  const startMs = performance.now();
  for (const topic of topics) {
    const fields = {
      consumerGroup: 'disk-waits',
      topic,
      queueId: 0,
      queueOffset: 0,
      maxMsgNums: 1,
      sysFlag: HAS_SUBSCRIPTION,
      commitOffset: 0,
      suspendTimeoutMillis: 0,
      subscription: '*',
      subVersion: 0,
      expressionType: 'TAG',
    };
    const { code, remark } = await wire.call({ code: PULL_MESSAGE, fields });
    if (code !== 0) throw new Error(`Cannot pull from ${topic}: ${remark}`);
  }
  return `${((performance.now() - startMs) / topics.length).toFixed(1)} ms a pull`;
}

/** The kernel drops only pages that are on disk. */
function dropPages(storeFolder: string): void {
  useFile(storeFolder, (file) => syncFileSystem(file));
  for (const entry of readdirSync(storeFolder, { recursive: true, withFileTypes: true })) {
    const isStored = /\/(?:consumequeue|commitlog|index)\b/.test(entry.parentPath);
    if (!entry.isFile() || !isStored) continue;
    useFile(join(entry.parentPath, entry.name), (file) => advise(file, 0, 0, DONT_NEED));
  }
}

function useFile(path: string, use: (file: number) => unknown): void {
  const file = openSync(path, 'r');
  use(file);
  closeSync(file);
}

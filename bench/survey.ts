/**
 * What a dashboard costs: a surveyor in a process of its own reads a broker with 10,000 topics and
 * groups, or as many as the argument says. Each group is behind in one of its eight queues. Sends are
 * timed in alternating periods with and without the surveyor.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setPriority } from 'node:os';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { connect, findProblems, Surveyor } from '../admin/mod.ts';
import { limitYoungHeap } from '../cli/young-heap.ts';
import { nodeRuntime } from '../runtime/node/mod.ts';
import { startBroker, startNameServer } from '../test/processes/gantry.ts';
import { pullFields, sendFields } from '../test/processes/message-fields.ts';
import { Scratch } from '../test/processes/scratch.ts';
import { Wire } from '../test/processes/wire.ts';
import { makeTopics } from './admin.ts';
import { cpuSecondsOf } from './machine.ts';

const [NAME_SERVER, ADDRESS] = ['127.0.77.2:9876', '127.0.77.1:10911'];
const [TOPOLOGY_MS, TABLES_MS] = [500, 5000];
const PERIODS = 8;
const [UPDATE_CONSUMER_OFFSET, HEART_BEAT, SEND_MESSAGE, GET_BROKER_SUMMARY] = [
  15, 34, 310, 52_011,
];
/** More topics than this stay empty, because each queue is a file. */
const USED_MAX = 10_000;
const body = Buffer.from('hello');

if (process.argv[2] === 'surveyor') serve();
else await measure(Number(process.argv[2] ?? 10_000));

async function measure(count: number): Promise<void> {
  using scratch = new Scratch();
  await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
  const options = {
    topicsMax: 3 * count,
    consumerGroupsMax: 2 * count,
    channelExpiredTimeout: 3_600_000,
  };
  const place = { address: ADDRESS, folder: scratch.path, nameServer: NAME_SERVER };
  await using broker = await startBroker({ ...place, options });
  const names = Array.from({ length: count }, (_item, at) => `name-${at}`);
  await makeTopics(ADDRESS, names);
  using wire = await Wire.connect(ADDRESS, 60_000);
  for (let first = 0; first < count; first += 100) {
    await use(wire, names.slice(first, first + 100), first < USED_MAX);
  }
  await pause(20_000);
  for (const title of ['First', 'Second', 'Third']) {
    const [cpuSeconds, beginMs] = [cpuSecondsOf(broker.process.pid), performance.now()];
    const bytes = await readSummary(wire);
    const cpuMs = Math.round((cpuSecondsOf(broker.process.pid) - cpuSeconds) * 1000);
    console.log(`${title} summary`, { bytes, cpuMs, ms: Math.round(performance.now() - beginMs) });
  }
  await compareSends(wire);
}

async function use(wire: Wire, names: readonly string[], hasMessages: boolean): Promise<void> {
  const consumerDataSet = names.map((name) => ({
    groupName: name,
    consumeType: 'CONSUME_PASSIVELY',
    messageModel: 'CLUSTERING',
    subscriptionDataSet: [{ topic: name, subString: '*' }],
  }));
  const heartbeat = Buffer.from(JSON.stringify({ clientID: 'bench', consumerDataSet }));
  await wire.success({ code: HEART_BEAT, body: heartbeat });
  const useQueue = async (topic: string): Promise<void> => {
    await wire.success({ code: SEND_MESSAGE, fields: sendFields(topic, 0, 8), body });
    const fields = { ...pullFields(topic, 0, 0), consumerGroup: topic };
    await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
  };
  if (hasMessages) await Promise.all(names.map(useQueue));
}

async function readSummary(wire: Wire): Promise<number> {
  let [bytes, fields] = [0, {}];
  for (;;) {
    const answer = await wire.success({ code: GET_BROKER_SUMMARY, fields });
    bytes += answer.body.length;
    const { cursor } = answer.fields;
    if (cursor === undefined) return bytes;
    fields = { cursor };
  }
}

/** One send after the other, with a pause of a millisecond. */
async function compareSends(wire: Wire): Promise<void> {
  const surveyor = fork(import.meta.filename, ['surveyor']);
  const times = { without: [] as number[], with: [] as number[] };
  try {
    await once(surveyor, 'message');
    for (let period = 0; period < 2 * PERIODS; period++) {
      const side = period % 4 === 0 || period % 4 === 3 ? 'without' : 'with';
      if (side === 'with') surveyor.send('read');
      const work = side === 'with' ? once(surveyor, 'message') : pause(TABLES_MS);
      const state = { isDone: false };
      void work.then(() => Object.assign(state, { isDone: true }));
      while (!state.isDone) {
        const beginMs = performance.now();
        await wire.success({ code: SEND_MESSAGE, fields: sendFields('name-0', 1, 8), body });
        times[side].push(performance.now() - beginMs);
        await pause(1);
      }
    }
  } finally {
    surveyor.kill();
  }
  for (const [side, all] of Object.entries(times)) {
    const sorted = all.toSorted((left, right) => left - right);
    const at = (share: number) => sorted[Math.floor(share * (sorted.length - 1))]?.toFixed(2);
    console.log(`Sends ${side} a surveyor, in ms`, {
      p50: at(0.5),
      p99: at(0.99),
      p999: at(0.999),
    });
  }
}

/** Reads for five seconds whenever it is told to. */
function serve(): void {
  // A dashboard does not usually take processor time from a broker and its producers.
  setPriority(19);
  const runtime = nodeRuntime();
  limitYoungHeap(runtime.clock);
  console.log('Surveyor at its start', { rssMiB: Math.round(process.memoryUsage.rss() / 2 ** 20) });
  const surveyor = new Surveyor(connect(runtime, { nameServers: [NAME_SERVER] }));
  const delay = monitorEventLoopDelay({ resolution: 1 });
  const read = async (): Promise<void> => {
    delay.reset();
    delay.enable();
    const [beginMs, cpu] = [performance.now(), process.cpuUsage()];
    const topology = await surveyor.readTopology();
    const watching = setInterval(() => void surveyor.readTopology(), TOPOLOGY_MS);
    const tables = await surveyor.readTables(topology);
    const ms = Math.round(performance.now() - beginMs);
    const findings = findProblems({ topology, tables }).length;
    await pause(Math.max(0, TABLES_MS - ms));
    clearInterval(watching);
    delay.disable();
    const rows = tables.topics.length + tables.groups.length;
    const cpuMs = Math.round((process.cpuUsage(cpu).user + process.cpuUsage(cpu).system) / 1000);
    const [stallMs, rssMiB] = [delay.max / 1e6, process.memoryUsage.rss() / 2 ** 20].map(
      Math.round,
    );
    const figures = { rows, gaps: tables.gaps.length, findings, ms, cpuMs, stallMs, rssMiB };
    console.log('Surveyor', JSON.stringify(figures));
    process.send?.('done');
  };
  process.on('message', () => void read());
  process.send?.('ready');
}

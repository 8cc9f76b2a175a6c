/**
 * What a scrape costs a broker with 10,000 topics and consumer groups, each of which is behind in
 * two of its eight queues: once while the groups have members, and once after these have left.
 * With the argument `otlp`, it measures an export to a collector instead.
 */
import { get } from 'node:http';
import { gunzipSync } from 'node:zlib';
import { startReceiver } from '../opentelemetry/receiver.ts';
import { startBroker } from '../processes/gantry.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { joinGroups, makeTopics } from './admin.ts';
import { cpuSecondsOf } from './machine.ts';

const HOST = '127.0.0.1';
const ADDRESS = `${HOST}:20911`;
const MANAGEMENT_PORT = 20_090;
const COUNT = 10_000;
const REPEATS = 11;
const [EXPORT_MS, PERIOD_MS, PERIODS] = [4000, 2000, 18];
const IDLE = { ms: 5000, cpuSeconds: 0.1, roundsMax: 36 };
const [PULL_MESSAGE, UPDATE_CONSUMER_OFFSET, SEND_MESSAGE] = [11, 15, 310];

const names = Array.from({ length: COUNT }, (_, at) => `name-${at}`);
const body = Buffer.from('hello');
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;

using scratch = new Scratch();
using receiver = process.argv[2] === 'otlp' ? await startReceiver(HOST) : undefined;
const options = {
  managementPort: MANAGEMENT_PORT,
  channelExpiredTimeout: 3_600_000,
  ...(receiver && {
    metricsExporterType: 'OTLP_GRPC',
    metricsGrpcExporterTarget: `http://${HOST}:4317`,
    metricGrpcExporterIntervalInMills: EXPORT_MS,
  }),
};
await using broker = await startBroker({ address: ADDRESS, folder: scratch.path, options });
await makeTopics(ADDRESS, names);
{
  using members = await Wire.connect(ADDRESS);
  for (let first = 0; first < COUNT; first += 100) {
    await use(members, names.slice(first, first + 100));
  }
  if (receiver === undefined) await untilIdle();
  await (receiver ? measureExports(receiver.requests) : measure('with members'));
}
if (receiver === undefined) await measure('without members');

async function use(wire: Wire, some: readonly string[]): Promise<void> {
  await joinGroups(wire, some);
  const useQueue = async (topic: string, queueId: number): Promise<void> => {
    const send = { code: SEND_MESSAGE, fields: sendFields(topic, queueId, 8), body };
    await Promise.all([wire.success(send), wire.success(send)]);
    const fields = { ...pullFields(topic, queueId, 0), consumerGroup: topic, maxMsgNums: 1 };
    await wire.call({ code: PULL_MESSAGE, fields });
    await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
  };
  await Promise.all(some.flatMap((topic) => [useQueue(topic, 0), useQueue(topic, 5)]));
}

/** Writing and syncing the new queues takes CPU time that is not the scrape's. */
async function untilIdle(): Promise<void> {
  for (let round = 0; round < IDLE.roundsMax; round++) {
    const before = cpuSecondsOf(broker.process.pid);
    await pause(IDLE.ms);
    if (cpuSecondsOf(broker.process.pid) - before < IDLE.cpuSeconds) return;
  }
  console.log('The broker is still busy: the figures include other work');
}

async function measure(title: string): Promise<void> {
  using sender = await Wire.connect(ADDRESS);
  const seconds: number[] = [];
  let page: Buffer = Buffer.alloc(0);
  for (let round = 0; round < REPEATS; round++) {
    await pause(1500);
    const before = cpuSecondsOf(broker.process.pid);
    page = await scrape();
    seconds.push(cpuSecondsOf(broker.process.pid) - before);
  }
  const waits: number[] = [];
  for (let round = 0; round < REPEATS; round++) waits.push(await longestSendMs(sender));
  const text = gunzipSync(page).toString();
  const count = (pattern: RegExp): number => text.match(pattern)?.length ?? 0;
  console.log(title, {
    series: count(/^[a-z]/gm),
    lags: count(/^rocketmq_consumer_lag_messages/gm),
    ages: count(/^rocketmq_consumer_lag_latency/gm),
    bytes: text.length,
    compressedBytes: page.length,
    cpuSeconds: {
      median: median(seconds).toFixed(2),
      all: seconds.map((s) => s.toFixed(2)).join(' '),
    },
    longestSendMs: { median: median(waits).toFixed(1), max: Math.max(...waits).toFixed(1) },
  });
}

/** Periods without requests show how long sends wait for other reasons. */
async function measureExports(requests: Buffer[]): Promise<void> {
  using sender = await Wire.connect(ADDRESS);
  for (let period = 0; period < PERIODS; period++) {
    const [before, endMs] = [cpuSecondsOf(broker.process.pid), performance.now() + PERIOD_MS];
    requests.length = 0;
    const longestMs = await longestSendWhile(sender, () => performance.now() < endMs, 5);
    const figures = {
      requests: requests.length,
      bytes: requests.reduce((sum, { length }) => sum + length, 0),
      cpuSeconds: (cpuSecondsOf(broker.process.pid) - before).toFixed(2),
      longestSendMs: longestMs.toFixed(1),
    };
    console.log(JSON.stringify(figures));
  }
}

/** Sends one message after another during a scrape. */
async function longestSendMs(sender: Wire): Promise<number> {
  await pause(1500);
  const state = { isScraping: true };
  void scrape().finally(() => {
    state.isScraping = false;
  });
  return longestSendWhile(sender, () => state.isScraping, 1);
}

async function longestSendWhile(sender: Wire, goesOn: () => boolean, pauseMs: number) {
  let longestMs = 0;
  while (goesOn()) {
    const startMs = performance.now();
    await sender.success({ code: SEND_MESSAGE, fields: sendFields('name-0', 0, 8), body });
    longestMs = Math.max(longestMs, performance.now() - startMs);
    await pause(pauseMs);
  }
  return longestMs;
}

/** The compressed page, as Prometheus asks for it. */
function scrape(): Promise<Buffer> {
  const headers = { 'accept-encoding': 'gzip' };
  return new Promise((resolve, reject) => {
    get({ host: HOST, port: MANAGEMENT_PORT, path: '/metrics', headers }, (response) => {
      response.toArray().then((parts) => resolve(Buffer.concat(parts as Buffer[])), reject);
    }).on('error', reject);
  });
}

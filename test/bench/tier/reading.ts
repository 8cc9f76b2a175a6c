/** The parts whose requests go through the proxy: how many there are, and how fast a reader gets on. */
import { pullFields } from '../../processes/message-fields.ts';
import { type Answer, Wire } from '../../processes/wire.ts';
import { FaultyProxy } from '../../s3/faulty-proxy.ts';
import { makeTopics } from '../admin.ts';
import { BENCH_QUEUES, BENCH_TOPIC, manyTopic } from '../frames.ts';
import { cpuSecondsOf, settleDisk } from '../machine.ts';
import { BODY_BYTES, Broker, DELAY_MS, describe, MIB, type Rig } from './rig.ts';

const PULL_MESSAGE = 11;
/** With a subscription, and held until there are messages. */
const WAITING = { sysFlag: 6, suspendTimeoutMillis: 15_000 };
const CATCH_UP_FILES = 8;

export async function countRequests(rig: Rig): Promise<void> {
  const perGiB = (count = 0) => ((count * 1024 * MIB) / rig.bytes).toFixed(0);
  for (const topics of [10, 10_000]) {
    using proxy = await FaultyProxy.start(rig.s3, { delayMs: 0 });
    await using broker = await Broker.start(rig, {
      fileBytes: rig.bytes,
      endpoint: proxy.endpoint,
    });
    const { address } = broker.place;
    await makeTopics(
      address,
      Array.from({ length: topics }, (_, number) => manyTopic(number)),
    );
    await broker.fill(rig.bytes, { topics });
    await broker.whenRemoved();
    const { PUT: puts, GET: before = 0, ...others } = proxy.requests;
    const queues = Array.from({ length: BENCH_QUEUES }, (_, queueId) =>
      readQueue(address, queueId),
    );
    const messages = (await Promise.all(queues)).reduce((sum, count) => sum + count);
    const gets = (proxy.requests['GET'] ?? 0) - before;
    console.log(`  ${topics} topics, for each GiB of the log: ${perGiB(puts)} PUTs`);
    console.log(`    other requests so far: ${JSON.stringify({ GET: before, ...others })}`);
    console.log(`    to read the ${messages} messages of one topic: ${gets} GETs`);
  }
}

export async function catchUp(rig: Rig): Promise<void> {
  using proxy = await FaultyProxy.start(rig.s3, { delayMs: DELAY_MS, remembers: true });
  const fileBytes = rig.bytes / CATCH_UP_FILES;
  await using broker = await Broker.start(rig, { fileBytes, endpoint: proxy.endpoint });
  await makeTopics(broker.place.address, [BENCH_TOPIC]);
  const stored = await broker.fill(rig.bytes);
  await broker.whenRemoved();
  settleDisk();
  const firstMs: number[] = [];
  for (let round = 0; round < rig.rounds; round++) firstMs.push(await timeFirstMessage(broker));
  console.log(`  first message after a restart, ms: ${describe(firstMs)}`);
  const pids = { broker: broker.target.pid, proxy: process.pid, 'S3 server': rig.s3.pid };
  for (let round = 0; round <= 2 * rig.rounds; round++) {
    proxy.isFromMemory = round % 2 === 1;
    const [gets, before] = [proxy.requests['GET'] ?? 0, Object.values(pids).map(cpuSecondsOf)];
    const { consumed, messagesPerSecond } = await broker.catchUp({ seconds: 600 });
    if (consumed !== stored) throw new Error(`Read ${consumed} messages, expected ${stored}`);
    const cpu = Object.entries(pids).map(([name, pid], index) => {
      return `${name} ${(((cpuSecondsOf(pid) - (before[index] ?? 0)) * 1e6) / stored).toFixed(1)}`;
    });
    const source = proxy.isFromMemory ? 'from the memory of the proxy' : 'from the S3 server';
    const rate = `${((messagesPerSecond * BODY_BYTES) / 1e6).toFixed(0)} MB/s`;
    const facts = `${(proxy.requests['GET'] ?? 0) - gets} GETs, µs a message: ${cpu.join(', ')}`;
    console.log(`  ${round === 0 ? 'cold process' : source}: ${rate}, ${facts}`);
  }
}

async function timeFirstMessage(broker: Broker): Promise<number> {
  await broker.restart();
  using wire = await Wire.connect(broker.place.address);
  const startMs = performance.now();
  while ((await pull(wire, BENCH_TOPIC, 0, 0)).body.length === 0);
  return performance.now() - startMs;
}

/** Of the first topic. Resolves with the number of its messages. */
async function readQueue(address: string, queueId: number): Promise<number> {
  using wire = await Wire.connect(address);
  for (let count = 0; ;) {
    const { body, fields } = await pull(wire, manyTopic(0), queueId, count);
    for (let at = 0; at < body.length; at += body.readInt32BE(at)) count++;
    if (Number(fields['nextBeginOffset']) !== count) throw new Error(`No message at ${count}`);
    if (count === Number(fields['maxOffset'])) return count;
  }
}

function pull(wire: Wire, topic: string, queueId: number, offset: number): Promise<Answer> {
  const fields = { ...pullFields(topic, queueId, offset), ...WAITING };
  return wire.call({ code: PULL_MESSAGE, fields });
}

/**
 * A group with small disks gets ten times more messages than one disk holds. They go to a real S3
 * server behind a faulty proxy. The Java client and the gRPC client for Go read them back, while the
 * master dies twice. The last master has a new disk, which has had only the newest messages.
 */
import { createHash } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { expect, onTestFailed, test, vi } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import type { ProcessServer } from '../cluster/process-server.ts';
import { addressesOf } from '../cluster/running-cluster.ts';
import { linesOf } from '../cluster/spec.ts';
import { Driver } from '../grpc-clients/driver.ts';
import { POLLING, Topic } from '../grpc-clients/topic.ts';
import { firstSeed } from '../levels/level.ts';
import { peer } from '../processes/java.ts';
import { sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { FaultyProxy } from '../s3/faulty-proxy.ts';
import { startSeaweed } from '../s3/seaweed.ts';
import { NO_LOCAL_HISTORY, tierOptions } from '../s3/tier-options.ts';
import { createTopic } from './pending.ts';

const GROUP = 'broker-a';
const MIB = 1024 * 1024;
const DISK_BYTES = 32 * MIB;
const BODY_BYTES = 32 * 1024;
const MESSAGES = (10 * DISK_BYTES) / BODY_BYTES;
const QUEUES = [0, 1];
const FAULTS = { delayMs: 20, percent: { error: 3, throttling: 3, cut: 3 }, seed: firstSeed };
const REFUSED_FOR = { timeout: 60_000, interval: 50 };
const STORE = {
  mappedFileSizeCommitLog: 2 * MIB,
  mappedFileSizeConsumeQueue: 20_000,
  maxHashSlotNum: 1000,
  maxIndexNum: 4000,
};
const UPDATE_CONSUMER_OFFSET = 15;
const SEND_MESSAGE_V2 = 310;

test('ten disks of messages are read whole and in order, across failovers and a new disk', async () => {
  using scratch = new Scratch();
  const at = (name: string) => `${scratch.path}/${name}`;
  await using s3 = await startSeaweed(at('s3'));
  using faulty = await FaultyProxy.start(s3, FAULTS);
  const options = { ...NO_LOCAL_HISTORY, ...tierOptions(s3, faulty.endpoint), ...STORE };
  await using cluster = await ProcessCluster.start(
    {
      groups: [{ name: GROUP, replication: 'controllers', brokers: 2, settings: linesOf(options) }],
      proxies: 1,
    },
    { diskBytes: DISK_BYTES },
  );
  onTestFailed(() => console.log(cluster.story()));
  const brokers = addressesOf(cluster, 'broker');
  const servers = { nameServer: cluster.nameServers, broker: cluster.requireMaster(GROUP).address };
  const proxy = cluster.server('proxy0').address;
  await using driver = new Driver('go', proxy, scratch.path, { timeoutSeconds: 30 });
  const topic = await Topic.create(driver, servers, { type: 'FIFO' });
  await prepare(servers.broker, topic.name);

  const startMs = performance.now();
  await send(brokers, topic.name, 0, MESSAGES / 2);
  await killMaster(cluster, 'same disk');
  await send(brokers, topic.name, MESSAGES / 2, MESSAGES);
  const sentMs = performance.now();

  writeFileSync(at('pace'), '');
  await using java = peer(
    ['client', `${import.meta.dirname}/PacedConsumer.java`, topic.name, at('pace')],
    {
      folder: at('java'),
      nameServer: cluster.nameServers,
    },
  );
  await topic.start('simple', '*');
  const byJava = () => java.output.match(/(?<=^got ).*(?=\n)/gm) ?? [];
  const byGrpc: string[] = [];
  const readUntil = async (count: number): Promise<void> => {
    writeFileSync(at('pace'), Buffer.alloc(count));
    await receive(driver, topic, byGrpc, count);
    await vi.waitFor(() => expect(new Set(byJava()).size).toBeGreaterThanOrEqual(count), POLLING);
  };
  await readUntil(MESSAGES / 4);
  const replaced = await killMaster(cluster, 'new disk');
  await readUntil(MESSAGES / 2);
  await killMaster(cluster, 'same disk');
  expect(cluster.requireMaster(GROUP)).toBe(replaced);
  await readUntil(MESSAGES);

  const sent = Array.from({ length: MESSAGES }, (_, number) => describe(bodyOf(number)));
  expect(byQueue(byJava())).toEqual(byQueue(sent));
  expect(byQueue(byGrpc)).toEqual(byQueue(sent));
  expect(Object.values(faulty.faults)).not.toContain(0);
  const seconds = {
    sending: (sentMs - startMs) / 1000,
    reading: (performance.now() - sentMs) / 1000,
  };
  const repeats = { java: byJava().length - MESSAGES, grpc: byGrpc.length - MESSAGES };
  console.log({ messages: MESSAGES, seconds, repeats, ...faulty.requests, ...faulty.faults });
}, 1_200_000);

/** Resolves with it when it is back as a replica. */
async function killMaster(
  cluster: ProcessCluster,
  then: 'new disk' | 'same disk',
): Promise<ProcessServer> {
  await cluster.heal();
  const master = cluster.requireMaster(GROUP);
  await master.kill();
  await cluster.until(() => (cluster.findMaster(GROUP) ? undefined : 'no other master'));
  if (then === 'new disk') rmSync(`${master.folder}/store`, { recursive: true });
  await cluster.heal();
  return master;
}

/** A gRPC consumer without an offset would begin with the newest message. */
async function prepare(master: string, topic: string): Promise<void> {
  using wire = await Wire.connect(master);
  await createTopic(wire, topic, '', QUEUES.length);
  for (const queueId of QUEUES) {
    const fields = { consumerGroup: topic, topic, queueId, commitOffset: 0 };
    await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
  }
}

/** A full disk refuses messages until the uploads have made room, and its master may hand over. */
async function send(
  brokers: readonly string[],
  topic: string,
  from: number,
  end: number,
): Promise<void> {
  using stack = new DisposableStack();
  const wires = await Promise.all(brokers.map(async (one) => stack.use(await Wire.connect(one))));
  for (let number = from; number < end; number++) {
    const queueId = number % QUEUES.length;
    const i = `__SHARDINGKEY\u0001${queueId}\u0002`;
    const fields = { ...sendFields(topic, queueId, QUEUES.length), i };
    const request = { code: SEND_MESSAGE_V2, fields, body: Buffer.from(bodyOf(number)) };
    const attempt = () =>
      (wires[0] as Wire).success(request).catch((error: unknown) => {
        wires.reverse();
        throw error;
      });
    await vi.waitFor(attempt, REFUSED_FOR);
  }
}

/** Adds to `got` until it has so many different messages. Calls may fail after a failover. */
async function receive(driver: Driver, topic: Topic, got: string[], count: number): Promise<void> {
  const step = async (): Promise<void> => {
    await topic.run('receive', 30).catch(() => sleep(POLLING.interval));
    const bodies = driver
      .events('got', topic.name)
      .splice(0)
      .map(({ body }) => body);
    got.push(...bodies.map(describe));
    await Promise.allSettled(bodies.map((body) => topic.run('ack', body)));
  };
  await topic.until(() => new Set(got).size >= count, step);
}

function bodyOf(number: number): string {
  const filling = createHash('sha256').update(String(number)).digest('hex');
  return `${number}_`.padEnd(BODY_BYTES, filling);
}

/** As `PacedConsumer.java` prints it. */
function describe(body: string): string {
  return `${Number.parseInt(body, 10)} ${crc32(body)}`;
}

/** In the order of their first delivery: after a failover, a message may come again. */
function byQueue(described: readonly string[]): string[][] {
  return QUEUES.map((queueId) =>
    [...new Set(described)].filter((one) => Number.parseInt(one, 10) % QUEUES.length === queueId),
  );
}

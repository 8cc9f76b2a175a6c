/** A store that RocketMQ has tiered is converted to a real S3 server, and Gantry serves all of it. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { rocketmqTierTable } from '../../../protocol/bodies/mod.ts';
import { gantry, startBroker } from '../../processes/gantry.ts';
import { startJavaBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { BUCKET, type Seaweed, startSeaweed } from '../../s3/seaweed.ts';
import { batchOf, createTopic } from '../pending.ts';
import { JARS, RELEASES } from '../releases.ts';
import { settingsOf } from '../stores.ts';

const PULL_MESSAGE = 11;
const UPDATE_BROKER_CONFIG = 25;
const DELETE_TOPIC = 215;
const SEND_MESSAGE = 310;
const SEND_BATCH_MESSAGE = 320;
const DELETE_EXPIRED_COMMITLOG = 329;
const POLLING = { timeout: 150_000, interval: 1000 };
const ROUNDS = 1000;

/** A topic gets a message in each queue, in its first `rounds`. */
const TOPICS = [
  { topic: 'Orders', queues: 8, rounds: ROUNDS, attributes: '' },
  { topic: 'Prices', queues: 2, rounds: ROUNDS, attributes: '+reserve.time=720' },
  { topic: 'Batches', queues: 1, rounds: ROUNDS, attributes: '+queue.type=BatchCQ' },
  { topic: 'Early', queues: 2, rounds: 2, attributes: '' },
  { topic: '%RETRY%reader', queues: 1, rounds: 300, attributes: '' },
  { topic: '%DLQ%reader', queues: 1, rounds: ROUNDS, attributes: '' },
];
const QUEUES = TOPICS.flatMap(({ queues, ...rest }) =>
  Array.from({ length: queues }, (_, queueId) => ({ ...rest, queueId })),
);

const TIERED = {
  ...settingsOf('pending'),
  enabledAppendPropCRC: true,
  cleanResourceInterval: 1000,
  messageStorePlugIn: 'org.apache.rocketmq.tieredstore.TieredMessageStore',
  tieredBackendServiceProvider: 'org.apache.rocketmq.tieredstore.provider.PosixFileSegment',
  tieredStoreCommitLogMaxSize: 262_144,
  tieredStoreConsumeQueueMaxSize: 6000,
  tieredStoreGroupCommitTimeout: 1,
  tieredStoreIndexFileMaxHashSlotNum: 1000,
  tieredStoreIndexFileMaxIndexNum: 100_000,
};

test.each(RELEASES)(
  'the tiered store of RocketMQ %s is converted and read whole',
  async (release) => {
    using scratch = new Scratch();
    const [folder, tier] = [scratch.path, `${scratch.path}/tier`];
    const options = { ...TIERED, tieredStoreFilePath: tier };
    const place = { address: '127.0.226.1:10911', folder, options };
    await using java = await startJavaBroker(place, undefined, JARS[release]);
    using before = await Wire.connect(java.address);
    await fill(before);
    const sent = await readAll(before);
    await leaveToTier(before, java.storeFolder);
    await java.process.stop('SIGTERM');
    const tierBefore = sumOf(tier);

    await expect(startBroker(place)).rejects.toThrow('gantry migrate tiered-store');
    await using s3 = await startSeaweed(`${folder}/s3`);
    const converted = { ...options, ...bucketOptions(s3), tierRetentionHours: 720 };
    const convert = (settings: object) => {
      const own = { brokerName: 'broker-a', storePathRootDir: java.storeFolder, ...settings };
      const lines = Object.entries(own).map(([key, value]) => `${key}=${value}\n`);
      writeFileSync(`${folder}/convert.conf`, lines.join(''));
      return gantry(['migrate', 'tiered-store', '-c', `${folder}/convert.conf`]);
    };
    const refused = await convert({ ...converted, tierRetentionHours: 72 }).done(3);
    expect(refused).toContain('reserve.time=720 of Prices');
    const startedMs = performance.now();
    const output = await convert(converted).done();
    const tookMs = Math.round(performance.now() - startedMs);
    expect(sumOf(tier)).toBe(tierBefore);

    await using ours = await startBroker({ ...place, options: converted });
    using after = await Wire.connect(ours.address);
    expect(await readAll(after)).toEqual(sent);
    console.log(
      `${release}: ${sent.length} records compared, converted in ${tookMs} ms\n${output}`,
    );

    // The way back, while the log has all that RocketMQ's tier lacks.
    await ours.process.stop('SIGTERM');
    await using again = await startJavaBroker(place, undefined, JARS[release]);
    using back = await Wire.connect(again.address);
    const queues = QUEUES.filter(({ topic }) => topic === 'Prices');
    expect(await readAll(back, queues)).toEqual(sent.filter((line) => line.startsWith('Prices')));
  },
  600_000,
);

function bucketOptions({ credentialsPath, port }: Seaweed) {
  return {
    tierEndpoint: `https://127.0.0.1:${port}`,
    tierBucket: BUCKET,
    tierCredentialsPath: credentialsPath,
    tierTrustCertPath: `${credentialsPath}/ca.crt`,
    tierId: 'first',
  };
}

async function fill(wire: Wire): Promise<void> {
  for (const { attributes, queues, topic } of TOPICS) {
    await createTopic(wire, topic, attributes, queues);
  }
  await createTopic(wire, 'Deleted');
  await send(wire, { topic: 'Deleted', queueId: 0 }, 0);
  for (let round = 0; round < ROUNDS; round++) {
    const queues = QUEUES.filter(({ rounds }) => round < rounds);
    await Promise.all(queues.map((queue) => send(wire, queue, round)));
  }
}

function send(wire: Wire, { queueId, topic }: { topic: string; queueId: number }, round: number) {
  const isBatch = topic === 'Batches';
  const name = `${topic}-${queueId}-${round}`;
  const properties = `UNIQ_KEY\u0001${name}\u0002TAGS\u0001tag${round % 5}\u0002`;
  const usual = { a: 'writer', c: 'TBW102', d: 1, f: 0, g: Date.now(), h: 0, j: 0, k: 'false' };
  return wire.success({
    code: isBatch ? SEND_BATCH_MESSAGE : SEND_MESSAGE,
    fields: { ...usual, b: topic, e: queueId, i: properties, m: String(isBatch), n: 'broker-a' },
    body: isBatch ? batchOf(3) : Buffer.from(name.padEnd((round * 37 + queueId) % 3000, '.')),
  });
}

/** Waits until RocketMQ has tiered all, and has it remove all files of its log but the last one. */
async function leaveToTier(wire: Wire, store: string): Promise<void> {
  const findUnfinished = () => {
    const bytes = readFileSync(`${store}/config/tieredStoreMetadata.json`);
    const table = rocketmqTierTable.decode(bytes).consumeQueueFileSegmentTable;
    return QUEUES.filter(({ queueId, rounds, topic }) => {
      const segments = [...(table.get(`broker-a/${topic}/${queueId}`)?.values() ?? [])];
      const entries = segments.reduce((sum, { size }) => sum + size / 20, 0);
      return entries < (topic === 'Batches' ? 3 : 1) * rounds;
    });
  };
  await expect.poll(findUnfinished, POLLING).toEqual([]);
  await wire.success({ code: DELETE_TOPIC, fields: { topic: 'Deleted' } });
  await wire.success({ code: UPDATE_BROKER_CONFIG, body: Buffer.from('fileReservedTime=0') });
  await wire.success({ code: DELETE_EXPIRED_COMMITLOG });
  // The second file is made in advance.
  const logFiles = () => readdirSync(`${store}/commitlog`).filter((name) => /^\d+$/.test(name));
  await expect.poll(() => logFiles().length, POLLING).toBeLessThan(3);
}

/** A line for each record, with a hash of all its bytes but the log offset. */
async function readAll(wire: Wire, queues = QUEUES): Promise<string[]> {
  const lines: string[] = [];
  const terms = { consumerGroup: 'reader', sysFlag: 6, subscription: '*', subVersion: 0 };
  const usual = { ...terms, maxMsgNums: 32, commitOffset: 0, suspendTimeoutMillis: 15_000 };
  for (const { queueId, topic } of queues) {
    for (let [queueOffset, end] = [0, 1]; queueOffset < end;) {
      const asked = { ...usual, topic, queueId, queueOffset };
      const { body, fields } = await wire.success({ code: PULL_MESSAGE, fields: asked });
      for (let at = 0; at < body.length; at += body.readInt32BE(at)) {
        const record = body.subarray(at, at + body.readInt32BE(at)).fill(0, 28, 36);
        const hash = createHash('sha256').update(record).digest('hex');
        lines.push(`${topic}/${queueId}/${record.readBigInt64BE(20)} ${hash}`);
      }
      [queueOffset, end] = [Number(fields['nextBeginOffset']), Number(fields['maxOffset'])];
    }
  }
  return lines;
}

function sumOf(folder: string): string {
  const hash = createHash('sha256');
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = `${entry.parentPath}/${entry.name}`;
    hash.update(path).update(entry.isFile() ? readFileSync(path) : '');
  }
  return hash.digest('hex');
}

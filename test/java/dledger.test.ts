/** The stores of a DLedger group move between RocketMQ and Gantry, with all ids and offsets. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { decodeRecords } from '../../protocol/mod.ts';
import { isAtLeast } from '../levels/level.ts';
import type { BrokerPlace } from '../processes/broker-process.ts';
import { DledgerGroup } from '../processes/dledger-group.ts';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { batchOf, createTopic } from './pending.ts';

const PULL_MESSAGE = 11;
const SEND_MESSAGE_V2 = 310;
const SEND_BATCH_MESSAGE = 320;
const TOPIC = 'Moved';
/** Each stay fills more than one file. */
const OPTIONS = { mappedFileSizeCommitLog: 1_048_576, slaveReadEnable: true };
const MESSAGES = 120;
const BODY = Buffer.alloc(10_000, 'm');
const PATIENCE_MS = 120_000;

const java = (place: BrokerPlace) => startJavaBroker(place, '-Xmx256m');
const olderJava = (place: BrokerPlace) => startJavaBroker(place, '-Xmx256m', 'older');
const RELEASES = [
  { release: '5.3', start: java },
  ...(isAtLeast('release') ? [{ release: '4.9', start: olderJava }] : []),
];

/** Every acknowledged message, as `queue offset@log offset`. */
class Ledger {
  readonly acknowledged: string[] = [];

  /** Single messages and batches. An election in between costs a retry. */
  async fill(
    findMaster: () => Promise<{ address: string }>,
    count = MESSAGES,
    body = BODY,
  ): Promise<void> {
    const goal = this.acknowledged.length + count;
    for (const untilMs = performance.now() + PATIENCE_MS; performance.now() < untilMs;) {
      using wire = await Wire.connect((await findMaster()).address);
      await createTopic(wire, TOPIC).catch(() => undefined);
      while (await this.#send(wire, body)) if (this.acknowledged.length >= goal) return;
      await sleep(200);
    }
    throw new Error('The master takes no messages');
  }

  async #send(wire: Wire, body: Buffer): Promise<boolean> {
    const isBatch = this.acknowledged.length % 50 === 7;
    const fields = sendFields(TOPIC, 0, 1);
    const answer = await wire.call(
      isBatch
        ? { code: SEND_BATCH_MESSAGE, fields: { ...fields, m: 'true' }, body: batchOf(3) }
        : { code: SEND_MESSAGE_V2, fields, body },
    );
    if (answer.code !== 0) return false;
    for (const [at, id] of (answer.fields['msgId'] ?? '').split(',').entries()) {
      const queueOffset = Number(answer.fields['queueOffset']) + at;
      this.acknowledged.push(`${queueOffset}@${Number.parseInt(id.slice(-16), 16)}`);
    }
    return true;
  }

  /** The acknowledged messages that the master does not serve at their place. */
  async missingAt(findMaster: () => Promise<{ address: string }>): Promise<string[]> {
    const missing = new Set(this.acknowledged);
    let queueOffset = 0;
    for (const untilMs = performance.now() + PATIENCE_MS; performance.now() < untilMs;) {
      using wire = await Wire.connect((await findMaster()).address);
      const fields = pullFields(TOPIC, 0, queueOffset);
      const { body, code } = await wire.call({ code: PULL_MESSAGE, fields });
      if (code !== 0) await sleep(200);
      for (const record of code === 0 ? decodeRecords(body) : []) {
        missing.delete(`${record.queueOffset}@${record.logOffset}`);
        queueOffset = record.queueOffset + 1;
      }
      if (missing.size === 0) break;
    }
    return [...missing];
  }
}

test.for(RELEASES)(
  'RocketMQ $release and Gantry open the stores of each other, after a stop and after kill -9',
  { timeout: 900_000 },
  async ({ start: theirs }) => {
    using scratch = new Scratch();
    await using group = new DledgerGroup('127.0.140', scratch.path, OPTIONS);
    const [ledger, master] = [new Ledger(), () => group.master()];
    const stays = [
      [theirs, 'SIGTERM'],
      [startBroker, 'SIGKILL'],
      [theirs, 'SIGKILL'],
      [startBroker, 'SIGTERM'],
      [theirs, 'SIGKILL'],
    ] as const;
    for (const [start, signal] of stays) {
      await group.start(start);
      await ledger.fill(master);
      expect(await ledger.missingAt(master)).toEqual([]);
      await group.stop(signal);
    }
  },
);

test('RocketMQ serves every message after Gantry was stopped, started and killed', async () => {
  using scratch = new Scratch();
  await using group = new DledgerGroup('127.0.144', scratch.path, OPTIONS);
  const [ledger, master] = [new Ledger(), () => group.master()];
  await group.start(startBroker);
  // After a crash, RocketMQ cuts its queues 48 bytes too early for each entry of the last file.
  await ledger.fill(master, 2000, Buffer.from('m'));
  await group.stop('SIGTERM');
  await group.start(startBroker);
  await group.stop('SIGKILL');
  await group.start(java);
  await ledger.fill(master);
  expect(await ledger.missingAt(master)).toEqual([]);
}, 900_000);

test('a plain store of RocketMQ becomes a DLedger group, which RocketMQ can run', async () => {
  using scratch = new Scratch();
  await using group = new DledgerGroup('127.0.141', scratch.path, OPTIONS);
  const [ledger, master] = [new Ledger(), () => group.master()];
  const [first, second, third] = group.places as [BrokerPlace, BrokerPlace, BrokerPlace];
  await group.start(
    (place) => java({ ...place, options: { ...OPTIONS, brokerName: 'broker-a' } }),
    [first],
  );
  await ledger.fill(() => Promise.resolve(first));
  await group.stop('SIGTERM');

  await group.start(startBroker);
  await ledger.fill(master);
  expect(await ledger.missingAt(master)).toEqual([]);
  for (const broker of group.running) {
    expect(await ledger.missingAt(() => Promise.resolve(broker))).toEqual([]);
  }
  await group.stop('SIGTERM');

  // These two have copied the plain part of the log.
  await group.start(java, [second, third]);
  await ledger.fill(master);
  expect(await ledger.missingAt(master)).toEqual([]);

  await group.start(startBroker, [first]);
  await group.running
    .at(-1)
    ?.process.seen(/cannot have brokers of both RocketMQ and Gantry/, 60_000);
}, 900_000);

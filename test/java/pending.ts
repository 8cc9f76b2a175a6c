/**
 * Messages that wait inside a broker, sent as clients send them: delayed messages, timed messages,
 * half messages of transactions, and popped but not acknowledged messages. Also batch topics, whose
 * queues have their own format.
 */
import { type DecodedRecord, decodeRecords } from '../../protocol/mod.ts';
import type { Wire } from '../processes/wire.ts';

const PULL_MESSAGE = 11;
const CREATE_TOPIC = 17;
const SEND_MESSAGE_V2 = 310;
const SEND_BATCH_MESSAGE = 320;
const END_TRANSACTION = 37;
const POP_MESSAGE = 200_050;
const ACK_MESSAGE = 200_051;

const PREPARED = 4;
/** The values of `commitOrRollback`. */
export const COMMIT = 8;
export const ROLLBACK = 12;

type Properties = Readonly<Record<string, string | number>>;

export async function createTopic(
  wire: Wire,
  topic: string,
  attributes = '',
  queues = 1,
): Promise<void> {
  const fields = {
    topic,
    defaultTopic: 'TBW102',
    readQueueNums: queues,
    writeQueueNums: queues,
    perm: 6,
    topicFilterType: 'SINGLE_TAG',
    topicSysFlag: 0,
    order: 'false',
    attributes,
  };
  await wire.success({ code: CREATE_TOPIC, fields });
}

/** Sends one message to queue 0 of the topic; returns the fields of the answer. */
export async function send(
  wire: Wire,
  topic: string,
  properties: Properties = {},
  sysFlag = 0,
): Promise<Readonly<Record<string, string>>> {
  const fields = sendFields(topic, properties, sysFlag);
  const { fields: stored } = await wire.success({
    code: SEND_MESSAGE_V2,
    fields,
    body: Buffer.from(`for ${topic}`),
  });
  return stored;
}

/** Sends the half message of a transaction, and ends the transaction if there is a decision. */
export async function sendHalf(
  wire: Wire,
  topic: string,
  decision?: number,
): Promise<Readonly<Record<string, string>>> {
  const stored = await send(wire, topic, { TRAN_MSG: 'true', PGROUP: 'writer' }, PREPARED);
  if (decision !== undefined) await endHalf(wire, topic, stored, decision);
  return stored;
}

/** Ends the transaction of the half message with this answer. */
export async function endHalf(
  wire: Wire,
  topic: string,
  stored: Readonly<Record<string, string>>,
  decision: number,
): Promise<void> {
  const [, logOffset = ''] = /^.{16}(.{16})$/.exec(stored['msgId'] ?? '') ?? [];
  await wire
    .call(
      {
        code: END_TRANSACTION,
        fields: {
          topic,
          producerGroup: 'writer',
          tranStateTableOffset: stored['queueOffset'] ?? '',
          commitLogOffset: Number.parseInt(logOffset, 16),
          commitOrRollback: decision,
          fromTransactionCheck: 'false',
          msgId: stored['msgId'] ?? '',
        },
      },
      2000,
    )
    .catch(() => undefined);
}

/** The first messages of queue 0 of the topic; `expression` is a filter in SQL92. */
export async function pull(
  wire: Wire,
  topic: string,
  expression?: string,
): Promise<DecodedRecord[]> {
  const fields = {
    consumerGroup: 'reader',
    topic,
    queueId: 0,
    queueOffset: 0,
    maxMsgNums: 32,
    sysFlag: 4,
    commitOffset: 0,
    suspendTimeoutMillis: 0,
    subscription: expression ?? '*',
    subVersion: 0,
    expressionType: expression === undefined ? 'TAG' : 'SQL92',
  };
  return [...decodeRecords((await wire.call({ code: PULL_MESSAGE, fields })).body)];
}

/** The body of a batch of `count` messages. */
export function batchOf(count: number): Buffer {
  const items = Array.from({ length: count }, (_, n) => {
    const body = Buffer.from(`message ${n}`);
    const head = Buffer.alloc(20);
    head.writeInt32BE(head.length + body.length + 2, 0);
    head.writeInt32BE(body.length, 16);
    return Buffer.concat([head, body, Buffer.alloc(2)]);
  });
  return Buffer.concat(items);
}

/** Sends a batch of `count` messages in one request. */
export async function sendBatch(wire: Wire, topic: string, count: number): Promise<void> {
  const fields = { ...sendFields(topic, {}), m: 'true' };
  await wire.success({ code: SEND_BATCH_MESSAGE, fields, body: batchOf(count) });
}

/** Pops the messages of queue 0 for ten minutes, and acknowledges `acknowledged` of them. */
async function pop(wire: Wire, topic: string, group: string, acknowledged: number): Promise<void> {
  const { fields } = await wire.success({
    code: POP_MESSAGE,
    fields: {
      consumerGroup: group,
      topic,
      queueId: 0,
      maxMsgNums: 8,
      invisibleTime: 600_000,
      pollTime: 0,
      bornTime: Date.now(),
      initMode: 0,
      order: 'false',
    },
  });
  const { popTime, invisibleTime, reviveQid } = fields;
  for (let offset = 0; offset < acknowledged; offset++) {
    const extraInfo = `0 ${popTime} ${invisibleTime} ${reviveQid} 0 broker-a 0 ${offset}`;
    const ack = { consumerGroup: group, topic, queueId: 0, extraInfo, offset };
    await wire.success({ code: ACK_MESSAGE, fields: ack });
  }
}

/**
 * Sends every kind of message that can wait in a broker, and the same kinds that do not wait any
 * more. The broker needs some seconds to deliver the latter and to save its progress.
 */
export async function leavePending(wire: Wire): Promise<void> {
  await createTopic(wire, 'Waiting');
  await send(wire, 'Waiting', { DELAY: 1 });
  await send(wire, 'Waiting', { DELAY: 18 });
  await send(wire, 'Waiting', { TIMER_DELAY_SEC: 2 });
  await send(wire, 'Waiting', { TIMER_DELAY_SEC: 3600 });
  // This delay is longer than one turn of the timer wheel.
  await send(wire, 'Waiting', { TIMER_DELAY_SEC: 250_000 });
  const TIMER_DELIVER_MS = Date.now() + 7_200_000;
  const recalled = await send(wire, 'Waiting', { TIMER_DELIVER_MS });
  const TIMER_DEL_UNIQKEY = `Waiting+${recalled['transactionId']}`;
  await send(wire, 'Waiting', { TIMER_DELIVER_MS, TIMER_DEL_UNIQKEY });
  await sendHalf(wire, 'Waiting', COMMIT);
  await sendHalf(wire, 'Waiting');
  await createTopic(wire, 'Popped');
  for (let count = 0; count < 3; count++) await send(wire, 'Popped');
  await pop(wire, 'Popped', 'poppers', 1);
}

/** Creates topics with special queues: of batches, with and without any, and of newest values. */
export async function makeSpecialTopics(wire: Wire): Promise<void> {
  await createTopic(wire, 'Batches', '+queue.type=BatchCQ');
  await sendBatch(wire, 'Batches', 5);
  await sendBatch(wire, 'Batches', 3);
  await createTopic(wire, 'BatchesToCome', '+queue.type=BatchCQ');
  await send(wire, 'BatchesToCome');
  await createTopic(wire, 'Newest', '+cleanup.policy=COMPACTION');
  await send(wire, 'Newest', { KEYS: 'a' });
}

let sent = 0;

function sendFields(topic: string, properties: Properties, sysFlag = 0) {
  const all = { UNIQ_KEY: `7F0000010BD418B4AAC2128F3C5B${1000 + sent++}`, ...properties };
  return {
    a: 'writer',
    b: topic,
    c: 'TBW102',
    d: 1,
    e: 0,
    f: sysFlag,
    g: Date.now(),
    h: 0,
    i: Object.entries(all)
      .map(([name, value]) => `${name}\u0001${value}\u0002`)
      .join(''),
    j: 0,
    k: 'false',
    m: 'false',
    n: 'broker-a',
  };
}

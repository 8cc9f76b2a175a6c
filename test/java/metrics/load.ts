/**
 * One of everything that a broker counts: messages of each type, transactions that end in each way,
 * producers, consumers, retries, dead letters, and a group that has read only a part.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Wire } from '../../processes/wire.ts';
import { COMMIT, createTopic, ROLLBACK, send, sendBatch, sendHalf } from '../pending.ts';

const CREATE_GROUP = 200;
const HEART_BEAT = 34;
const PULL_MESSAGE = 11;
const UPDATE_CONSUMER_OFFSET = 15;
const CONSUMER_SEND_MSG_BACK = 36;

/** Returns the connection of the clients: they are gone when it is closed. */
export async function load(address: string): Promise<Wire> {
  const wire = await Wire.connect(address);
  const topics = ['Orders', 'Steps', 'Later', 'Deals', 'Refused'];
  for (const topic of topics) await createTopic(wire, topic);
  await wire.success({ code: CREATE_GROUP, body: json({ groupName: 'readers' }) });
  await wire.success({ code: HEART_BEAT, body: json(heartbeat) });
  for (let count = 0; count < 5; count++) await send(wire, 'Orders');
  for (let count = 0; count < 3; count++) await send(wire, 'Steps', { __SHARDINGKEY: 'a' });
  await send(wire, 'Later', { DELAY: 1 });
  await send(wire, 'Later', { DELAY: 18 });
  await sendBatch(wire, 'Orders', 3);
  await sendHalf(wire, 'Deals', COMMIT);
  await sendHalf(wire, 'Deals', COMMIT);
  await sendHalf(wire, 'Deals', ROLLBACK);
  await sendHalf(wire, 'Deals');
  await pull(wire, 'Orders', 4);
  await handBack(wire, 'Orders');
  await waitForMessage(wire, 'Orders', 9);
  return wire;
}

const subscription = (topic: string) => ({
  topic,
  subString: '*',
  subVersion: 1,
  tagsSet: [],
  codeSet: [],
  expressionType: 'TAG',
});

const heartbeat = {
  clientID: '127.0.0.1@1',
  producerDataSet: [{ groupName: 'writer' }],
  consumerDataSet: [
    {
      groupName: 'readers',
      consumeType: 'CONSUME_PASSIVELY',
      messageModel: 'CLUSTERING',
      consumeFromWhere: 'CONSUME_FROM_FIRST_OFFSET',
      subscriptionDataSet: [subscription('Orders'), subscription('%RETRY%readers')],
      unitMode: false,
    },
  ],
};

const pullFields = (topic: string, queueOffset: number, suspendTimeoutMillis: number) => ({
  consumerGroup: 'readers',
  topic,
  queueId: 0,
  queueOffset,
  maxMsgNums: 6,
  sysFlag: suspendTimeoutMillis > 0 ? 6 : 4,
  commitOffset: 0,
  suspendTimeoutMillis,
  subscription: '*',
  subVersion: 1,
  expressionType: 'TAG',
});

/** Reads six messages of queue 0 and commits `read`. */
async function pull(wire: Wire, topic: string, read: number): Promise<void> {
  await wire.success({ code: PULL_MESSAGE, fields: pullFields(topic, 0, 0) });
  const fields = { consumerGroup: 'readers', topic, queueId: 0, commitOffset: read };
  await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
}

/** A pull at the end of the queue waits for a message. */
async function waitForMessage(wire: Wire, topic: string, end: number): Promise<void> {
  const waiting = wire.success({ code: PULL_MESSAGE, fields: pullFields(topic, end, 15_000) });
  await sleep(1000);
  await send(wire, topic);
  await waiting;
}

/** One message is to be delivered again, long after the test; one goes to the dead letters. */
async function handBack(wire: Wire, topic: string): Promise<void> {
  const stored = await send(wire, topic);
  for (const delayLevel of [18, -1]) {
    const back = { offset: offsetIn(stored['msgId'] ?? ''), group: 'readers', delayLevel };
    const request = { ...back, originTopic: topic, originMsgId: 'x', maxReconsumeTimes: 16 };
    await wire.success({ code: CONSUMER_SEND_MSG_BACK, fields: request });
  }
}

function offsetIn(messageId: string): number {
  return Number.parseInt(messageId.slice(-16), 16);
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** The kinds of messages in a soak, one row each. The name of a row is also its topic and its group. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Consumer,
  type ConsumerStartOptions,
  LiteConsumer,
  type OutgoingMessage,
  PopConsumer,
  type ReceivedMessage,
} from '../../client/mod.ts';
import { GROUP } from '../chaos/group.ts';
import type { Place } from '../history/events.ts';
import { type Clients, ON_PURPOSE, QUEUES, type Subject } from './clients.ts';
import { CompactedKeys } from './compacted-keys.ts';
import { type Message, nameIn, numberIn, type Received } from './message.ts';

export interface Kind extends Subject {
  readonly sendsPerSecond: number;
  /** Messages in one send; by default one. */
  readonly batchSize?: number;
  /** A message must not come sooner. */
  readonly delayMs?: (number: number) => number;
  /** Its group must get the messages of one key in their order. */
  readonly keyOf?: (number: number) => string;
  /** Its messages must never come. */
  readonly isRolledBack?: true;
  /** Rejects unless the messages are acknowledged. */
  readonly send: (clients: Clients, first: Message, all: readonly Message[]) => Promise<unknown>;
  /** Resolves when the consumers run. */
  readonly consume?: (clients: Clients, topic: string) => Promise<unknown>;
  /** A check that is repeated from time to time, and at the end. */
  readonly audit?: (clients: Clients, topic: string) => Promise<void>;
}

/** The broker's first two delay levels. Retries use the later ones. */
export const DELAY_LEVELS = '1s 5s 1s 2s 3s';
const INVISIBLE_MS = 10_000;
const laneOf = (number: number): string => `lane-${number % QUEUES}`;
const LITE_TOPICS = Array.from({ length: QUEUES }, (_, lane) => laneOf(lane));
const typed = (type: string) => ({ 'message.type': type });
const timerMs = (number: number): number => 500 + ((number * 7919) % 15_000);
const keys = new CompactedKeys();

export const kinds: Readonly<Record<string, Kind>> = {
  plain: { sendsPerSecond: 50, send: sending(), consume: pull },
  batch: {
    sendsPerSecond: 5,
    batchSize: 8,
    send: ({ producer }, _, all) => producer.sendBatch(all.map(outgoing)),
    consume: pull,
  },
  ordered: {
    sendsPerSecond: 10,
    keyOf: laneOf,
    async send({ producer }, message) {
      const queues = await producer.queues(message.topic);
      const queue = queues.find(({ queueId }) => queueId === message.number % QUEUES);
      if (queue === undefined) throw new Error(`Cannot find all queues of ${message.topic}`);
      await producer.send(outgoing(message), { queue });
    },
    consume: (clients, topic) => pull(clients, topic, { ordered: true }),
  },
  delayed: {
    sendsPerSecond: 5,
    delayMs: (number) => (number % 2 === 0 ? 1000 : 5000),
    send: sending((number) => ({ delayLevel: 1 + (number % 2) })),
    consume: pull,
  },
  timed: {
    sendsPerSecond: 5,
    delayMs: timerMs,
    send: sending((number) => ({ delayMs: timerMs(number) })),
    consume: pull,
  },
  committed: { sendsPerSecond: 5, send: transacting('commit'), consume: pull },
  'rolled-back': {
    sendsPerSecond: 2,
    isRolledBack: true,
    send: transacting('rollback'),
    consume: pull,
  },
  retried: {
    sendsPerSecond: 2,
    send: sending(),
    consume: (clients, topic) =>
      pull(clients, topic, {
        onMessage: (it) => (it.reconsumeTimes < 2 ? fail() : receive(clients, it)),
      }),
  },
  'dead-letters': {
    sendsPerSecond: 1,
    send: sending(),
    async consume(clients, topic) {
      await pull(clients, topic, { retriesMax: 1, onMessage: fail });
      // The members of a group need the same subscriptions, and nobody else uses this group.
      const onMessage = (it: ReceivedMessage) => receive(clients, it);
      await pull(clients, `%DLQ%${topic}`, { group: 'compacted', onMessage });
    },
  },
  popped: { sendsPerSecond: 10, send: sending(), consume: pop },
  priority: {
    sendsPerSecond: 5,
    ofTopic: typed('PRIORITY'),
    send: sending((number) => ({ priority: number % QUEUES })),
    consume: pop,
  },
  lite: {
    sendsPerSecond: 5,
    keyOf: laneOf,
    ofTopic: typed('LITE'),
    ofGroup: { 'lite.bind.topic': 'lite' },
    send: sending((number) => ({ liteTopic: laneOf(number) })),
    consume: (clients, topic) =>
      LiteConsumer.start({
        ...clients.direct,
        group: topic,
        topic,
        liteTopics: LITE_TOPICS,
        invisibleMs: INVISIBLE_MS,
        onMessage: (it) => receive(clients, it),
      }),
  },
  compacted: {
    sendsPerSecond: 5,
    keyOf: (number) => keys.keyOf(number),
    ofTopic: { 'cleanup.policy': 'COMPACTION' },
    async send({ producer }, message) {
      const key = keys.keyOf(message.number);
      const queue = await producer.queueFor(message.topic, key);
      await producer.send({ ...outgoing(message), keys: key }, { queue });
      keys.acknowledge(message.number);
    },
    audit: (clients, topic) => keys.audit(clients, topic),
  },
  'by-proxy': {
    sendsPerSecond: 10,
    send: ({ proxiedProducer }, message) => proxiedProducer.send(outgoing(message)),
    consume: (clients, topic) => pull(clients, topic, clients.proxied),
  },
  'by-http': {
    sendsPerSecond: 5,
    send: (clients, { topic, body }) => clients.post(`${topic}/messages`, body),
    async consume(clients, topic) {
      // The first receive decides where the group begins.
      await receiveByHttp(clients, topic);
      void keepReceivingByHttp(clients, topic);
    },
  },
};

function outgoing({ topic, name, body }: Message): OutgoingMessage {
  return { topic, body, keys: name };
}

function sending(more: (number: number) => Partial<OutgoingMessage> = () => ({})): Kind['send'] {
  return ({ producer }, message) =>
    producer.send({ ...outgoing(message), ...more(message.number) });
}

/** Every third transaction is left to the broker's check. */
function transacting(decision: 'commit' | 'rollback'): Kind['send'] {
  return async (clients, { topic, body, number }) => {
    const producer = await clients.transactionProducer(topic, decision);
    await producer.send({ topic, body }, () => (number % 3 === 0 ? 'unknown' : decision));
  };
}

function pull(clients: Clients, topic: string, more: Partial<ConsumerStartOptions> = {}) {
  return Consumer.start({
    ...clients.direct,
    group: topic,
    subscriptions: { [topic]: '*' },
    startFrom: 'first',
    onMessage: (it) =>
      receive(clients, it, { brokerGroup: GROUP, queueId: it.queueId, offset: it.queueOffset }),
    ...more,
  });
}

/** Every tenth message fails once. */
function pop(clients: Clients, topic: string) {
  return PopConsumer.start({
    ...clients.direct,
    group: topic,
    subscriptions: { [topic]: '*' },
    startFrom: 'first',
    invisibleMs: INVISIBLE_MS,
    retryDelayMs: 1000,
    onMessage: (it) =>
      it.reconsumeTimes === 0 && numberIn(it) % 10 === 0 ? fail() : receive(clients, it),
  });
}

async function keepReceivingByHttp(clients: Clients, topic: string): Promise<never> {
  for (;;) await receiveByHttp(clients, topic).catch(() => sleep(200));
}

async function receiveByHttp(clients: Clients, topic: string): Promise<void> {
  const group = `${topic}/groups/${topic}`;
  const answer = await clients.post(
    `${group}/receive?max=32&waitMs=2000&invisibleMs=${INVISIBLE_MS}`,
  );
  const { messages } = answer as { messages: { body: string; receiptHandle: string }[] };
  if (messages.length === 0) return;
  for (const message of messages) receive(clients, message);
  const receiptHandles = messages.map(({ receiptHandle }) => receiptHandle);
  await clients.post(`${group}/ack`, JSON.stringify({ receiptHandles }));
}

/** Dead letters count for the group of their first topic. */
function receive({ write }: Clients, message: Received, place?: Place): void {
  const id = nameIn(message);
  write({ type: 'delivered', id, group: id.slice(0, id.indexOf(':')), place });
}

function fail(): never {
  throw ON_PURPOSE;
}

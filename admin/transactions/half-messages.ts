/**
 * Reads half messages from the two system topics in which a broker keeps them, in RocketMQ's format.
 * The half topic holds the messages. The operation topic lists the offsets of the messages that were
 * committed or rolled back. The half topic may have several copies of a message. Only the newest copy
 * is valid, and the commit or rollback of one copy also applies to all earlier copies.
 */
import type { ReceivedMessage } from '../../client/mod.ts';
import {
  HALF_TOPIC,
  OPERATION_HALF_TOPIC,
  PROPERTY,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../protocol/mod.ts';
import type { BrokerProcess } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';
import { countMessages } from '../topics/queues.ts';

/** The consumer group under which a broker stores its own offsets in the half and operation topics. */
const GROUP = 'CID_RMQ_SYS_TRANS';
/** Maximum number of messages to read from one topic. This limits time and memory. */
const MESSAGES_MAX = 100_000;
const GIVEN_UP_MAX = 10_000;

/** The message of a transaction, without its body. */
export interface HalfMessage {
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly brokerName: string;
  /** The topic that receives the message on commit. */
  readonly topic: string;
  readonly producerGroup: string;
  readonly bornTimestamp: number;
  /** How often the broker has asked a producer for the outcome. */
  readonly checks: number;
  readonly keys: readonly string[];
}

export interface HalfMessages {
  /** Oldest first. */
  readonly messages: readonly HalfMessage[];
  /** Whether reading stopped at a limit, so that there may be more messages. */
  readonly isCut: boolean;
}

export async function readOpen(
  connection: Connection,
  master: BrokerProcess,
): Promise<HalfMessages> {
  const endedOffsets = new Set<number>();
  const operations = await scan(connection, master, OPERATION_HALF_TOPIC, ({ body }) => {
    for (const offset of body.toString().split(',')) {
      if (offset !== '') endedOffsets.add(Number(offset));
    }
  });
  const newest = new Map<string, HalfMessage>();
  const halves = await scan(connection, master, HALF_TOPIC, (stored) => {
    const half = halfMessage(stored);
    const key = `${half.topic} ${half.messageId}`;
    if (endedOffsets.has(stored.queueOffset)) newest.delete(key);
    else newest.set(key, half);
  });
  return {
    messages: [...newest.values()].toSorted(byAge),
    isCut: operations.isCut || halves.isCut,
  };
}

/** The newest half messages that the broker gave up on because no producer answered its checks. */
export async function readGivenUp(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
): Promise<HalfMessages> {
  const messages: HalfMessage[] = [];
  let isCut = false;
  for (const queue of (await direct.findTopicStatus(address, TRANSACTION_EXPIRED_TOPIC)) ?? []) {
    const from = Math.max(queue.offsetMin, queue.offsetMax - GIVEN_UP_MAX);
    isCut ||= from > queue.offsetMin;
    for await (const stored of inspector.messages(address, queue, { from, to: queue.offsetMax })) {
      messages.push(halfMessage(stored));
    }
  }
  return { messages: messages.toSorted(byAge), isCut };
}

export async function countGivenUp(
  { direct }: Connection,
  { address }: BrokerProcess,
): Promise<number> {
  return countMessages((await direct.findTopicStatus(address, TRANSACTION_EXPIRED_TOPIC)) ?? []);
}

export function byAge(left: HalfMessage, right: HalfMessage): number {
  return left.bornTimestamp - right.bornTimestamp;
}

async function scan(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
  topic: string,
  visit: (message: ReceivedMessage) => void,
): Promise<{ readonly isCut: boolean }> {
  const [queue] = (await direct.findTopicStatus(address, topic)) ?? [];
  if (queue === undefined) return { isCut: false };
  const done = await direct.findOffset(address, { group: GROUP, topic, queueId: queue.queueId });
  const from = Math.max(done ?? 0, queue.offsetMin);
  const to = Math.min(queue.offsetMax, from + MESSAGES_MAX);
  for await (const message of inspector.messages(address, queue, { from, to })) visit(message);
  return { isCut: to < queue.offsetMax };
}

function halfMessage(stored: ReceivedMessage): HalfMessage {
  const { bornTimestamp, brokerName, keys, messageId, offsetMessageId, properties } = stored;
  return {
    messageId,
    offsetMessageId,
    brokerName,
    topic: properties.get(PROPERTY.REAL_TOPIC) ?? '',
    producerGroup: properties.get(PROPERTY.PRODUCER_GROUP) ?? '',
    bornTimestamp,
    checks: Number(properties.get(PROPERTY.TRANSACTION_CHECK_TIMES) ?? 0),
    keys,
  };
}

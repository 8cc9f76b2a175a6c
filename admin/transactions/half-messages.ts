/**
 * Reads half messages from the two system topics in which a broker keeps them, in RocketMQ's format.
 * The half topic holds the messages. The operation topic lists the offsets of the messages that were
 * committed or rolled back. The half topic may have several copies of a sent message, of which only
 * the newest is valid. A Gantry broker keeps the transactions that it has given up there too.
 */
import type { ReceivedMessage } from '../../client/mod.ts';
import {
  HALF_TOPIC,
  OPERATION_HALF_TOPIC,
  PROPERTY,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../protocol/mod.ts';
import type { BrokerProcess } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';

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
  /** The offset in the half topic; null if giving up has ended the transaction, as in RocketMQ. */
  readonly queueOffset: number | null;
}

export interface HalfMessages {
  /** Oldest first. */
  readonly messages: readonly HalfMessage[];
  /** Whether reading stopped at a limit, so that there may be more messages. */
  readonly isCut: boolean;
}

export interface Undecided {
  readonly open: HalfMessages;
  readonly givenUp: HalfMessages;
}

export async function readTransactions(
  connection: Connection,
  master: BrokerProcess,
): Promise<Undecided> {
  const { givenUp, open } = await readUndecided(connection, master);
  const ended = await readEndedByGivingUp(connection, master);
  const messages = [...givenUp.messages, ...ended.messages].toSorted(byAge);
  return { open, givenUp: { messages, isCut: givenUp.isCut || ended.isCut } };
}

/** Leaves out the transactions that the broker has ended by giving them up. */
export async function readUndecided(
  connection: Connection,
  master: BrokerProcess,
): Promise<Undecided> {
  const endedOffsets = new Set<number>();
  const operations = await scan(connection, master, OPERATION_HALF_TOPIC, ({ body }) => {
    for (const offset of body.toString().split(',')) {
      if (offset !== '') endedOffsets.add(Number(offset));
    }
  });
  const open = new Map<string, HalfMessage>();
  const givenUp = new Map<string, HalfMessage>();
  const halves = await scan(connection, master, HALF_TOPIC, (stored) => {
    const half = halfMessage(stored);
    const send = `${half.topic} ${half.messageId} ${half.bornTimestamp}`;
    for (const sends of [open, givenUp]) sends.delete(send);
    if (!endedOffsets.has(stored.queueOffset)) (isKept(stored) ? givenUp : open).set(send, half);
  });
  const isCut = operations.isCut || halves.isCut;
  return {
    open: { messages: [...open.values()].toSorted(byAge), isCut },
    givenUp: { messages: [...givenUp.values()].toSorted(byAge), isCut },
  };
}

/** The newest transactions that were given up in RocketMQ's way, which takes them out of the half topic. */
export async function readEndedByGivingUp(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
): Promise<HalfMessages> {
  const messages: HalfMessage[] = [];
  let isCut = false;
  for (const queue of (await direct.findTopicStatus(address, TRANSACTION_EXPIRED_TOPIC)) ?? []) {
    const from = Math.max(queue.offsetMin, queue.offsetMax - GIVEN_UP_MAX);
    isCut ||= from > queue.offsetMin;
    for await (const stored of inspector.messages(address, queue, { from, to: queue.offsetMax })) {
      if (!isKept(stored)) messages.push({ ...halfMessage(stored), queueOffset: null });
    }
  }
  return { messages, isCut };
}

function isKept({ properties }: ReceivedMessage): boolean {
  return properties.has(PROPERTY.TRANSACTION_GIVEN_UP_MS);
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
    queueOffset: stored.queueOffset,
  };
}

/**
 * Tracks a message: its state in each consumer group, derived from what the broker stores. If a group
 * failed to consume it, the same broker has copies among the group's retries or dead letters.
 * Otherwise the group's offset shows whether the group has passed the message.
 */
import { type GroupMembers, isOwnGroup, type ReceivedMessage } from '../../client/mod.ts';
import {
  deadLetterTopic,
  PROPERTY,
  retryTopic,
  SCHEDULE_TOPIC,
  splitTagExpression,
} from '../../protocol/mod.ts';
import { lookUpMasters } from '../brokers/masters.ts';
import type { BrokerProcess } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';
import { byStoreTime } from './list.ts';
import { type MessageLookup, requireMessages } from './search.ts';

/** The state of a message in one group, with its evidence. */
export type Delivery =
  /** `retry` is null if the group passed the message without a retry. */
  | { readonly state: 'consumed'; readonly retry: number | null }
  | { readonly state: 'not yet'; readonly messagesBefore: number; readonly isOnline: boolean }
  | { readonly state: 'filtered out'; readonly expression: string }
  /** `failedTimestamp` is null once the retry is due. */
  | {
      readonly state: 'to be tried again';
      readonly failures: number;
      readonly failedTimestamp: number | null;
    }
  | { readonly state: 'dead letter'; readonly failures: number; readonly failedTimestamp: number }
  /** The group consumes in broadcast mode, so only its members know their offsets. */
  | { readonly state: 'not known' };

export interface MessageTrack {
  readonly group: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
  readonly delivery: Delivery;
}

interface MessageInGroup {
  readonly master: BrokerProcess;
  readonly message: ReceivedMessage;
  readonly group: string;
}

/** One entry for each stored copy of the message and each group of its topic. */
export async function trackMessage(
  connection: Connection,
  lookup: MessageLookup,
): Promise<MessageTrack[]> {
  const masters = await lookUpMasters(connection);
  const tracks: MessageTrack[] = [];
  for (const message of await requireMessages(connection, lookup)) {
    const { brokerName, queueId, queueOffset, topic } = message;
    const master = masters.all.find((one) => one.brokerName === brokerName);
    if (master === undefined) continue;
    for (const group of await groupsOf(connection, master, topic)) {
      connection.onProgress(`Asking for ${group}`);
      const delivery = await readDelivery(connection, { master, message, group });
      tracks.push({ group, brokerName, queueId, queueOffset, delivery });
    }
  }
  return tracks;
}

/** The groups that consume the topic, or have an offset in it. */
async function groupsOf(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
  topic: string,
): Promise<string[]> {
  const [listed, offsets] = await Promise.all([
    inspector.groupsOf(address, topic),
    direct.consumerOffsets(address, {}),
  ]);
  const committed = offsets.filter((offset) => offset.topic === topic).map(({ group }) => group);
  // RocketMQ 5.3 lists the topic itself among its groups.
  const others = listed.filter((group) => group !== topic);
  return [...new Set([...others, ...committed])].filter((group) => !isOwnGroup(group)).toSorted();
}

async function readDelivery(connection: Connection, tracked: MessageInGroup): Promise<Delivery> {
  const { group, master, message } = tracked;
  const { topic, queueId, queueOffset } = message;
  const [members, offset = -1] = await Promise.all([
    connection.direct.findMembers(master.address, group, {}),
    connection.direct.findOffset(master.address, { group, topic, queueId }, {}),
  ]);
  if (members?.messageModel === 'BROADCASTING') return { state: 'not known' };
  // An unfinished earlier message holds the offset back, even if this one has already failed.
  const afterFailure = await findDeliveryAfterFailure(connection, tracked);
  if (afterFailure !== undefined) return afterFailure;
  if (offset <= queueOffset) {
    const messagesBefore = queueOffset - Math.max(0, offset);
    return { state: 'not yet', messagesBefore, isOnline: members !== undefined };
  }
  const expression = findExcludingExpression(members, message);
  if (expression !== undefined) return { state: 'filtered out', expression };
  return { state: 'consumed', retry: null };
}

/** The group's tag expression, if it does not match the message. */
function findExcludingExpression(
  members: GroupMembers | undefined,
  { tags, topic }: ReceivedMessage,
): string | undefined {
  const found = members?.subscriptions.find((subscription) => subscription.topic === topic);
  if (found === undefined || found.expressionType !== 'TAG') return undefined;
  const wanted = splitTagExpression(found.expression);
  const isWanted = wanted.some((tag) => tag === '*' || tag === '' || tag === tags);
  return isWanted ? undefined : found.expression;
}

/** Looks for the copies that the broker stores when a consumer sends the message back. */
async function findDeliveryAfterFailure(
  { direct, inspector }: Connection,
  { group, master, message }: MessageInGroup,
): Promise<Delivery | undefined> {
  const copiesIn = (topic: string): Promise<ReceivedMessage[]> =>
    inspector.findCopies(master, topic, message.messageId);
  const [dead, retried, delayed] = await Promise.all([
    copiesIn(deadLetterTopic(group)).then(newest),
    copiesIn(retryTopic(group)).then(newest),
    copiesIn(SCHEDULE_TOPIC).then((all) => newest(all.filter((copy) => isRetryOf(copy, group)))),
  ]);
  if (dead !== undefined) return { state: 'dead letter', ...failureOf(dead) };
  const retries = retried?.reconsumeTimes ?? 0;
  if (delayed !== undefined && delayed.reconsumeTimes > retries) {
    return { state: 'to be tried again', ...failureOf(delayed) };
  }
  if (retried === undefined) return undefined;
  const queue = { group, topic: retried.topic, queueId: retried.queueId };
  const offset = (await direct.findOffset(master.address, queue, {})) ?? 0;
  if (offset > retried.queueOffset) return { state: 'consumed', retry: retries };
  return { state: 'to be tried again', failures: retries, failedTimestamp: null };
}

function failureOf({ reconsumeTimes, storeTimestamp }: ReceivedMessage) {
  return { failures: reconsumeTimes, failedTimestamp: storeTimestamp };
}

function isRetryOf({ properties }: ReceivedMessage, group: string): boolean {
  return properties.get(PROPERTY.REAL_TOPIC) === retryTopic(group);
}

function newest(copies: readonly ReceivedMessage[]): ReceivedMessage | undefined {
  return copies.toSorted(byStoreTime).at(-1);
}

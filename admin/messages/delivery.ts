/**
 * The state of a message in one group, derived from what its broker stores. If the group failed to
 * consume it, the broker has copies among the group's retries or dead letters. Otherwise the group's
 * position shows whether the group has passed the message.
 */
import { type GroupMembers, type ReceivedMessage, RemoteRefusal } from '../../client/mod.ts';
import {
  deadLetterTopic,
  PROPERTY,
  popRetryTopic,
  popRetryTopicV1,
  retryTopic,
  SCHEDULE_TOPIC,
  splitTagExpression,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import type { BrokerProcess } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';
import { byStoreTime } from './list.ts';
import { failuresOf } from './origin.ts';

/** The state of a message in one group, with its evidence. */
export type Delivery =
  /** `retry` is null if the group passed the message without a retry. */
  | { readonly state: 'consumed'; readonly retry: number | null }
  | {
      readonly state: 'not yet';
      readonly messagesBefore: number;
      readonly isOnline: boolean;
      /** Set if a POP consumer has received the message and has not acknowledged it. */
      readonly isInFlight?: true;
    }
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

export interface MessageInGroup {
  readonly master: BrokerProcess;
  /** All masters. An ordered Java consumer sends a dead letter to any of them. */
  readonly masters: readonly BrokerProcess[];
  readonly message: ReceivedMessage;
  readonly group: string;
  /** From `readWaitingCopies`. */
  readonly waiting: readonly ReceivedMessage[];
}

/** The copies that failures in one group have left, each list sorted by store time. */
export interface FailureCopies {
  /** Stored at a failure, to wait for the retry. POP groups have none. */
  readonly delayed: readonly ReceivedMessage[];
  /** Stored when a retry was due. */
  readonly retried: readonly ReceivedMessage[];
  readonly dead: readonly ReceivedMessage[];
}

/** The copies that have waited for a delay or a timer: before the first delivery, or for a retry. */
export async function readWaitingCopies(
  connection: Connection,
  master: BrokerProcess,
  message: ReceivedMessage,
): Promise<ReceivedMessage[]> {
  const [delayed, timed] = await Promise.all([
    connection.inspector.findCopies(master, SCHEDULE_TOPIC, message.messageId),
    findCopiesIfAllowed(connection, master, TIMER_TOPIC, message),
  ]);
  return [...delayed, ...timed].toSorted(byStoreTime);
}

/** For topics that the broker may not have, or that the user may not read. */
export async function findCopiesIfAllowed(
  { inspector }: Connection,
  master: BrokerProcess,
  topic: string,
  { messageId }: Pick<ReceivedMessage, 'messageId'>,
): Promise<ReceivedMessage[]> {
  try {
    return (await inspector.findCopies(master, topic, messageId)).toSorted(byStoreTime);
  } catch (error) {
    if (error instanceof RemoteRefusal) return [];
    throw error;
  }
}

export async function readDelivery(
  connection: Connection,
  tracked: MessageInGroup,
): Promise<{ readonly delivery: Delivery; readonly copies: FailureCopies }> {
  const { group, master, message } = tracked;
  const [members, position, copies] = await Promise.all([
    connection.direct.findMembers(master.address, group, {}),
    readPosition(connection, tracked, message),
    readFailureCopies(connection, tracked),
  ]);
  if (members?.messageModel === 'BROADCASTING') return { delivery: { state: 'not known' }, copies };
  // An unfinished earlier message holds the offset back, even if this one has already failed.
  const afterFailure = await findDeliveryAfterFailure(connection, tracked, copies);
  return { delivery: afterFailure ?? deliveryAt(position, members, message), copies };
}

interface Position {
  readonly stage: 'waiting' | 'inFlight' | 'passed';
  readonly messagesBefore: number;
}

/** The offset of a POP group passes a message when it is delivered, so its POP state comes first. */
async function readPosition(
  { direct, inspector }: Connection,
  { group, master: { address } }: MessageInGroup,
  message: ReceivedMessage,
): Promise<Position> {
  const { topic, queueId, queueOffset } = message;
  const [offset = 0, stage] = await Promise.all([
    direct.findOffset(address, { group, topic, queueId }, {}),
    inspector.groups.findPopStage(address, group, message),
  ]);
  return {
    stage: stage ?? (offset > queueOffset ? 'passed' : 'waiting'),
    messagesBefore: Math.max(0, queueOffset - Math.max(0, offset)),
  };
}

async function readFailureCopies(
  connection: Connection,
  { group, master, masters, message, waiting }: MessageInGroup,
): Promise<FailureCopies> {
  const popped = [popRetryTopicV1, popRetryTopic].map((topicOf) => topicOf(group, message.topic));
  const [dead, ...retried] = await Promise.all([
    Promise.all(
      masters.map((one) =>
        connection.inspector.findCopies(one, deadLetterTopic(group), message.messageId),
      ),
    ),
    connection.inspector.findCopies(master, retryTopic(group), message.messageId),
    ...popped.map((topic) => findCopiesIfAllowed(connection, master, topic, message)),
  ]);
  const own = (copies: readonly ReceivedMessage[]): ReceivedMessage[] =>
    copies.filter((copy) => hasSameContent(copy, message)).toSorted(byStoreTime);
  return {
    delayed: own(
      waiting.filter((it) => it.properties.get(PROPERTY.REAL_TOPIC) === retryTopic(group)),
    ),
    retried: own(retried.flat()),
    dead: own(dead.flat()),
  };
}

/** The messages of a batch are stored with one id, so the id alone does not show whose copy it is. */
export function hasSameContent(left: ReceivedMessage, right: ReceivedMessage): boolean {
  return (
    left.tags === right.tags &&
    left.keys.join() === right.keys.join() &&
    left.body.equals(right.body)
  );
}

async function findDeliveryAfterFailure(
  connection: Connection,
  tracked: MessageInGroup,
  copies: FailureCopies,
): Promise<Delivery | undefined> {
  const [dead, delayed, retried] = [copies.dead, copies.delayed, copies.retried].map((all) =>
    all.at(-1),
  );
  if (dead !== undefined) {
    return {
      state: 'dead letter',
      failures: failuresOf(dead),
      failedTimestamp: dead.storeTimestamp,
    };
  }
  const retries = retried?.reconsumeTimes ?? 0;
  if (delayed !== undefined && delayed.reconsumeTimes > retries) {
    const { reconsumeTimes: failures, storeTimestamp: failedTimestamp } = delayed;
    return { state: 'to be tried again', failures, failedTimestamp };
  }
  if (retried === undefined) return undefined;
  const { stage } = await readPosition(connection, tracked, retried);
  if (stage === 'passed') return { state: 'consumed', retry: retries };
  return { state: 'to be tried again', failures: retries, failedTimestamp: null };
}

function deliveryAt(
  { stage, messagesBefore }: Position,
  members: GroupMembers | undefined,
  message: ReceivedMessage,
): Delivery {
  const isOnline = members !== undefined;
  if (stage === 'waiting') return { state: 'not yet', messagesBefore, isOnline };
  if (stage === 'inFlight') {
    return { state: 'not yet', messagesBefore: 0, isOnline, isInFlight: true };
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

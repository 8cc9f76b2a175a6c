/**
 * The state of a message in one group, derived from what the brokers store. A group's offset also moves
 * past messages that the group failed to consume. Such a message has a copy among the group's retries
 * or dead letters. A Java client may send that copy to any broker. So a message counts as consumed only
 * if the offset has passed it and a complete search finds no copy.
 */
import type { GroupMembers, ReceivedMessage } from '../../client/mod.ts';
import { groupAttribute } from '../../protocol/bodies/mod.ts';
import {
  deadLetterTopic,
  PROPERTY,
  popRetryTopic,
  popRetryTopicV1,
  retryTopic,
  splitTagExpression,
} from '../../protocol/mod.ts';
import type { BrokerProcess } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import {
  type Copies,
  requireMasterOf,
  type SearchedCluster,
  searchCopies,
  searchIfAllowed,
  selectSameContent,
} from './copies.ts';
import { failuresOf } from './origin.ts';

export type Delivery =
  /** `retry` is null if the group consumed the message without a retry. */
  | { readonly state: 'consumed'; readonly retry: number | null }
  | {
      readonly state: 'not yet';
      readonly messagesBefore: number;
      readonly isOnline: boolean;
      /** Set if a POP consumer has received the message and has not acknowledged it. */
      readonly isInFlight?: true;
    }
  | { readonly state: 'filtered out'; readonly expression: string }
  /** The group will retry the message. `failedTimestamp` is null once the retry is due. */
  | {
      readonly state: 'to be tried again';
      readonly failures: number;
      readonly failedTimestamp: number | null;
    }
  | { readonly state: 'dead letter'; readonly failures: number; readonly failedTimestamp: number }
  /**
   * The state is unknown in broadcast mode, where only the members know their offsets. It is also
   * unknown if the offset is past the message, but the search for failures was incomplete.
   */
  | { readonly state: 'not known'; readonly isSearchIncomplete?: true };

export interface MessageInGroup {
  readonly master: BrokerProcess;
  readonly cluster: SearchedCluster;
  readonly message: ReceivedMessage;
  readonly group: string;
  /** The message's copies in the delay and timer topics, as `readWaitingCopies` returns them. */
  readonly waiting: Copies;
}

/** The copies of a message that one group's failures have created, each list by store time. */
export interface FailureCopies {
  /** The copies that were stored after a failure, to wait for the retry. POP groups have none. */
  readonly delayed: readonly ReceivedMessage[];
  /** The copies that were stored when a retry was due. */
  readonly retried: readonly ReceivedMessage[];
  readonly dead: readonly ReceivedMessage[];
  /** False if a broker did not answer, or has more copies with this id than it returned. */
  readonly isComplete: boolean;
}

export async function readDelivery(
  connection: Connection,
  tracked: MessageInGroup,
): Promise<{ readonly delivery: Delivery; readonly copies: FailureCopies }> {
  const { group, master, message } = tracked;
  const [members, position, copies] = await Promise.all([
    connection.direct.findMembers(master.address, group),
    readPosition(connection, tracked, message),
    readFailureCopies(connection, tracked),
  ]);
  if (members?.messageModel === 'BROADCASTING') return { delivery: { state: 'not known' }, copies };
  // Check for failures before looking at the offset. The group may have failed on this message while
  // its offset still points to an earlier, unfinished message.
  const afterFailure = await findDeliveryAfterFailure(connection, tracked, copies);
  const delivery = afterFailure ?? deliveryAt(position, members, message);
  if (delivery.state !== 'consumed' || copies.isComplete) return { delivery, copies };
  return { delivery: { state: 'not known', isSearchIncomplete: true }, copies };
}

interface Position {
  readonly stage: 'waiting' | 'inFlight' | 'passed';
  readonly messagesBefore: number;
}

/** Checks the POP state first, because a POP group's offset moves on delivery, before the ack. */
async function readPosition(
  { direct, inspector }: Connection,
  { group, master: { address } }: MessageInGroup,
  message: ReceivedMessage,
): Promise<Position> {
  const { topic, queueId, queueOffset } = message;
  const inLiteTopic = await findLitePosition(inspector, { address, group }, message);
  if (inLiteTopic !== undefined) return inLiteTopic;
  const [offset = 0, stage] = await Promise.all([
    direct.findOffset(address, { group, topic, queueId }),
    inspector.groups.findPopStage(address, group, message),
  ]);
  return {
    stage: stage ?? (offset > queueOffset ? 'passed' : 'waiting'),
    messagesBefore: Math.max(0, queueOffset - Math.max(0, offset)),
  };
}

async function findLitePosition(
  inspector: Connection['inspector'],
  { address, group }: { readonly address: string; readonly group: string },
  { properties, topic }: ReceivedMessage,
): Promise<Position | undefined> {
  const liteTopic = properties.get(PROPERTY.LITE_TOPIC);
  if (liteTopic === undefined) return undefined;
  const { config } = await inspector.groups.entry(address, group);
  if (groupAttribute(config, 'lite.bind.topic') !== topic) return undefined;
  const { liteTopics } = await inspector.lite.lag(address, group, { liteTopic });
  const own = Number(properties.get(PROPERTY.INNER_MULTI_QUEUE_OFFSET)) || 0;
  const messagesBefore = own - (liteTopics[0]?.consumerOffset ?? 0);
  return messagesBefore < 0
    ? { stage: 'passed', messagesBefore: 0 }
    : { stage: 'waiting', messagesBefore };
}

async function readFailureCopies(
  connection: Connection,
  { cluster: { gaps, masters }, group, master, message, waiting }: MessageInGroup,
): Promise<FailureCopies> {
  const popped = [popRetryTopicV1, popRetryTopic].map((topicOf) => topicOf(group, message.topic));
  const [dead, retried, repopped] = await Promise.all([
    searchCopies(connection, masters, [deadLetterTopic(group)], message),
    searchCopies(connection, masters, [retryTopic(group)], message),
    searchIfAllowed(connection, [master], popped, message),
  ]);
  const own = (copies: readonly ReceivedMessage[]) =>
    selectSameContent(connection, copies, message);
  const delayed = waiting.all.filter(
    (it) => it.properties.get(PROPERTY.REAL_TOPIC) === retryTopic(group),
  );
  return {
    delayed: await own(delayed),
    retried: await own([...retried.all, ...repopped.all]),
    dead: await own(dead.all),
    isComplete:
      gaps.length === 0 && [dead, retried, repopped, waiting].every(({ isCut }) => !isCut),
  };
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
  const master = requireMasterOf(tracked.cluster, retried);
  const { stage } = await readPosition(connection, { ...tracked, master }, retried);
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

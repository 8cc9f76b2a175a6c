/**
 * The life of one message, from its producer to each consumer group. It is derived from the copies that
 * the brokers store, so it needs no traces. Traces add hosts and durations.
 *
 * Clients choose the id and origin of their messages, so a search may find other people's messages.
 * Therefore a copy or trace is used only if the caller may see its topic or group.
 */
import { type ReceivedMessage, RemoteRefusal } from '../../client/mod.ts';
import {
  deadLetterTopic,
  HALF_TOPIC,
  HOLDING_TOPICS,
  isDeadLetterTopic,
  isDerivedTopic,
  isRetryTopic,
  PROPERTY,
  retryTopic,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
  TRACE_TOPIC,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../protocol/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Gap } from '../brokers/answering-masters.ts';
import type { BrokerProcess } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { groupsOfMessage } from '../groups/topic-groups.ts';
import { readUndecided } from '../transactions/half-messages.ts';
import {
  type Copies,
  lookUpCluster,
  readWaitingCopies,
  requireMasterOf,
  type SearchedCluster,
  searchIfAllowed,
  selectSameContent,
  targetOf,
} from './copies.ts';
import { type Delivery, readDelivery } from './delivery.ts';
import {
  type BeforeGroups,
  type InGroup,
  type LifeStep,
  stepsBeforeGroups,
  stepsInGroup,
  type TracedRecord,
} from './life-steps.ts';
import { originOf, resendIdOf } from './origin.ts';
import { readTraceRecords } from './trace.ts';
import { askGroups } from './tracking.ts';

/** Maximum number of groups to examine. Each group costs about seven requests. */
const GROUPS_MAX = 100;

export interface LifeQuery {
  readonly traceTopic?: string | undefined;
}

export interface MessageLife {
  /** The steps without a group come first, then the steps of each group, in the order they happened. */
  readonly steps: readonly LifeStep[];
  readonly groups: readonly { readonly group: string; readonly delivery: Delivery }[];
  readonly groupsOmitted: number;
  readonly hasTrace: boolean;
  /** The broker groups that could not be searched. */
  readonly gaps: readonly Gap[];
}

interface MessageAtMaster {
  readonly connection: Connection;
  readonly master: BrokerProcess;
  readonly cluster: SearchedCluster;
  readonly message: ReceivedMessage;
}

/** `message` may be any copy: a dead letter, a retry, a half message or a delayed message. */
export async function readMessageLife(
  connection: Connection,
  message: ReceivedMessage,
  { traceTopic = TRACE_TOPIC }: LifeQuery = {},
): Promise<MessageLife> {
  const cluster = await lookUpCluster(connection);
  const original = await findOriginal({ connection, cluster, message });
  const master = requireMasterOf(cluster, original ?? message);
  const at = { connection, master, cluster, message };
  const [waiting, { all: halves }, trace] = await Promise.all([
    readWaitingCopies(connection, cluster, message),
    searchIfAllowed(connection, [master], [HALF_TOPIC], message),
    readTrace({ ...at, message: original ?? message }, traceTopic),
  ]);
  const topic = original?.topic ?? targetOf(message);
  const found = [
    ...halves,
    ...waiting.all,
    ...(HOLDING_TOPICS.includes(message.topic) ? [message] : []),
  ];
  const held = found.filter((copy) => targetOf(copy) === topic && !isRetryTopic(topic));
  const isRecalled = held.some(({ properties }) =>
    properties.has(PROPERTY.TIMER_DELETE_UNIQUE_KEY),
  );
  const outcome =
    original ??
    (isRecalled
      ? 'recalled'
      : await readOutcome(
          at,
          halves.filter((half) => targetOf(half) === topic),
        ));
  const names = (await selectGroups(at, original)).filter(
    (group) => connection.isVisible?.(group) !== false,
  );
  const groups = await askGroups(connection, names.slice(0, GROUPS_MAX), (group) =>
    readInGroup({ ...at, message: original ?? message }, group, waiting),
  );
  return {
    steps: [
      ...stepsBeforeGroups({ message: original ?? message, held, outcome }, trace),
      ...groups.flatMap((one) => stepsInGroup(one, trace)),
    ],
    groups: groups.map(({ group, delivery }) => ({ group, delivery })),
    groupsOmitted: names.length - groups.length,
    hasTrace: trace.length > 0,
    gaps: cluster.gaps,
  };
}

/** The message in the topic that it was sent to; undefined if it is not there yet, or has expired. */
async function findOriginal({
  connection,
  cluster,
  message,
}: Omit<MessageAtMaster, 'master'>): Promise<ReceivedMessage | undefined> {
  const topics = possibleOrigins(message);
  if (topics[0] === message.topic) return message;
  const isFailure = isDerivedTopic(targetOf(message));
  const masters = isFailure ? cluster.masters : [requireMasterOf(cluster, message)];
  const { all } = await searchIfAllowed(connection, masters, topics, message);
  const firstId = message.properties.get(PROPERTY.ORIGIN_MESSAGE_ID);
  return (
    all.find(({ offsetMessageId }) => offsetMessageId === firstId) ??
    (isFailure ? await selectSameContent(connection, all, message) : all)[0]
  );
}

/**
 * The topics that the message may have come from. There can be several: a POP retry shows its origin
 * only in the name `%RETRY%<group>_<topic>`, and both the group and the topic may contain `_`.
 */
function possibleOrigins(message: ReceivedMessage): string[] {
  const target = targetOf(message);
  if (isDeadLetterTopic(target)) return [originOf(message)];
  if (!isRetryTopic(target)) return [target];
  const named = message.properties.get(PROPERTY.RETRY_TOPIC);
  const endings = Array.from(target.matchAll(/[+_]/g), ({ index }) => target.slice(index + 1));
  return named === undefined || isRetryTopic(named) ? endings : [named];
}

/** Tolerates a trace topic that is missing, forbidden, or on a broker that is down. */
async function readTrace(
  { connection, message }: MessageAtMaster,
  traceTopic: string,
): Promise<TracedRecord[]> {
  try {
    const all = await readTraceRecords(connection, { id: message.messageId, traceTopic });
    return selectRecords(connection, all, possibleOrigins(message));
  } catch (error) {
    if ([AdminError, NetworkError, RemoteRefusal].some((type) => error instanceof type)) return [];
    throw error;
  }
}

function selectRecords(
  { isVisible = () => true }: Connection,
  all: readonly TracedRecord[],
  topics: readonly string[],
): TracedRecord[] {
  const requests = new Set(
    all.flatMap(({ record }) =>
      record.kind === 'begun' && isVisible(record.group) ? record.requestId : [],
    ),
  );
  return all.filter(({ record }) => {
    if (record.kind === 'begun') return isVisible(record.group);
    if (record.kind === 'consumed') return requests.has(record.requestId);
    // A trace may name its topic without the namespace.
    return isVisible(record.topic) && topics.some((one) => `%${one}`.endsWith(`%${record.topic}`));
  });
}

async function readOutcome(
  { connection, master, message }: MessageAtMaster,
  halves: readonly ReceivedMessage[],
): Promise<BeforeGroups['outcome']> {
  const { messageId, properties, storeTimestamp, topic } = message;
  if (topic === SCHEDULE_TOPIC) return isRetryTopic(targetOf(message)) ? 'unknown' : 'waiting';
  if (topic === TIMER_TOPIC) {
    // After the due time, the outcome is unknown, because the message may have been recalled.
    const dueTimestamp = Number(properties.get(PROPERTY.TIMER_OUT_MS) ?? storeTimestamp) + 2000;
    return dueTimestamp > connection.runtime.clock.wallMs() ? 'waiting' : 'unknown';
  }
  if (topic !== HALF_TOPIC) return 'unknown';
  const [{ open, givenUp }, ended] = await Promise.all([
    readUndecided(connection, master),
    searchIfAllowed(connection, [master], [TRANSACTION_EXPIRED_TOPIC], message),
  ]);
  const target = targetOf(message);
  const undecided = [...open.messages, ...givenUp.messages];
  if (undecided.some((half) => half.messageId === messageId && half.topic === target)) {
    return 'waiting';
  }
  const isGivenUp = ended.all.some((copy) => targetOf(copy) === target);
  // No committed copy was found. This proves a rollback only if the index has the half message, because
  // the index would then also have the later, committed copy.
  return open.isCut || isGivenUp || halves.length === 0 ? 'unknown' : 'rolledBack';
}

/** The groups to examine. A retry's or dead letter's own group is first, so no limit drops it. */
async function selectGroups(
  { connection, master, message }: MessageAtMaster,
  original: ReceivedMessage | undefined,
): Promise<string[]> {
  const target = targetOf(message);
  const prefix = [retryTopic(''), deadLetterTopic('')].find((one) => target.startsWith(one));
  const name = prefix === undefined ? undefined : target.slice(prefix.length);
  if (original === undefined) return name === undefined ? [] : [name.split('+')[0] ?? name];
  const all = await groupsOfMessage(connection, master, original);
  const isOwner = (group: string): boolean =>
    [group, `${group}_${original.topic}`, `${group}+${original.topic}`].includes(name ?? '');
  const owner = all.find(isOwner) ?? (isDeadLetterTopic(target) ? name : undefined);
  return owner === undefined ? all : [...new Set([owner, ...all])];
}

async function readInGroup(
  { connection, master, cluster, message }: MessageAtMaster,
  group: string,
  waiting: Copies,
): Promise<InGroup> {
  const { delivery, copies } = await readDelivery(connection, {
    master,
    cluster,
    message,
    group,
    waiting,
  });
  const resent = await Promise.all(
    copies.dead.map((letter) =>
      searchIfAllowed(connection, cluster.masters, [originOf(letter)], {
        messageId: resendIdOf(letter),
      }),
    ),
  );
  return { group, delivery, copies, resent: resent.flatMap(({ all }) => all) };
}

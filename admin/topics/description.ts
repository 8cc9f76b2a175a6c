/** Which topics there are, which brokers have a topic, and what its queues hold. */
import {
  type QueueStatus,
  RemoteRefusal,
  type TopicConfig,
  type TopicRoute,
} from '../../client/mod.ts';
import {
  Failure,
  isDerivedTopic,
  isRetryTopic,
  isSystemTopic,
  replyTopic,
  requireTopicName,
  responseCodes,
} from '../../protocol/mod.ts';
import { findNearest } from '../../runtime/mod.ts';
import { AdminError } from '../admin-error.ts';
import { requireMasters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { type Cleanup, cleanupOf } from './attributes.ts';

export interface RouteEntry {
  readonly cluster: string;
  readonly brokerName: string;
  /** host:port by broker id. */
  readonly addresses: Readonly<Record<string, string>>;
  readonly readQueues: number;
  readonly writeQueues: number;
  /** The permission: 2 is write, 4 is read, 6 is both. */
  readonly perm: number;
}

export interface QueueSummary {
  readonly brokerName: string;
  readonly queueId: number;
  readonly offsetMin: number;
  readonly offsetMax: number;
  readonly messages: number;
  /** 0 if the queue never had a message. */
  readonly lastUpdateTimestamp: number;
}

export interface TopicDescription extends TopicConfig, Cleanup {
  readonly brokerName: string;
  readonly wantedReadQueues?: number;
  readonly hasKeyedSends?: boolean;
  readonly messageType: string;
  readonly attributes: Readonly<Record<string, string>>;
}

export async function describeTopic(
  connection: Connection,
  topic: string,
): Promise<TopicDescription[]> {
  requireTopicName(topic);
  await requireRoute(connection, topic, 'find topic');
  const answers = (await requireMasters(connection)).map(async ({ address, brokerName }) => {
    const found = await connection.direct.findTopic(address, topic);
    if (found === undefined) return [];
    const { attributes, ...config } = found;
    const messageType = attributes.get('message.type') ?? 'NORMAL';
    const all = Object.fromEntries(attributes);
    return { ...config, brokerName, messageType, ...cleanupOf(attributes), attributes: all };
  });
  return (await Promise.all(answers)).flat();
}

export async function describeRoute(connection: Connection, topic: string): Promise<RouteEntry[]> {
  requireTopicName(topic);
  const route = await requireRoute(connection, topic, 'find topic');
  return route.brokers.flatMap(({ brokerName, cluster, addresses }) =>
    route.queues
      .filter((queue) => queue.brokerName === brokerName)
      .map(({ readQueues, writeQueues, perm }) => {
        const byId = Object.fromEntries(addresses);
        return { cluster, brokerName, addresses: byId, readQueues, writeQueues, perm };
      }),
  );
}

export async function describeQueues(
  connection: Connection,
  topic: string,
): Promise<QueueSummary[]> {
  requireTopicName(topic);
  return (await readQueues(connection, topic)).map((queue) => {
    const { brokerName, queueId, offsetMin, offsetMax, lastUpdateTimestamp } = queue;
    const messages = offsetMax - offsetMin;
    return { brokerName, queueId, offsetMin, offsetMax, messages, lastUpdateTimestamp };
  });
}

/** The topic's queues, sorted. If `knownBrokers` is set, queues of silent masters are left out. */
export async function readQueues(connection: Connection, topic: string): Promise<QueueStatus[]> {
  if (connection.knownBrokers === undefined) return connection.admin.topicStatus(topic);
  const { brokers } = await requireRoute(connection, topic, 'find topic');
  const names = brokers.map(({ brokerName }) => brokerName);
  const masters = (await requireMasters(connection)).filter((it) => names.includes(it.brokerName));
  if (masters.length === 0) {
    const message = `Cannot read topic "${topic}": no master of ${names.join(', ')} answers`;
    throw new AdminError('NoMaster', message);
  }
  const answers = masters.map(async ({ address }) => {
    const queues = await connection.direct.findTopicStatus(address, topic);
    return (queues ?? []).toSorted((left, right) => left.queueId - right.queueId);
  });
  return (await Promise.all(answers)).flat();
}

export async function requireRoute(
  { admin }: Connection,
  topic: string,
  action: string,
): Promise<TopicRoute> {
  const route = await admin.findRoute(topic);
  if (route !== undefined) return route;
  throw new Failure('TopicNotFound', `Cannot ${action} "${topic}": no broker has it`);
}

/** Whether the error says that a topic is missing. Also true if the topic's brokers are down. */
export function isTopicMissing(error: unknown): error is Failure | RemoteRefusal {
  if (error instanceof Failure) return error.name === 'TopicNotFound';
  return error instanceof RemoteRefusal && error.code === responseCodes.TOPIC_NOT_EXIST;
}

export interface TopicSummary {
  readonly topic: string;
  readonly kind: 'normal' | 'retry' | 'dead letter' | 'system';
}

export async function listTopics({ admin }: Connection): Promise<TopicSummary[]> {
  const [names, { clusters, brokers }] = await Promise.all([admin.topics(), admin.clusterInfo()]);
  const kindOfTopic = topicKinds(new Set(clusters.keys()), [...brokers.keys()]);
  return names.map((topic) => ({ topic, kind: kindOfTopic(topic) }));
}

export function topicKinds(
  clusters: ReadonlySet<string>,
  brokerNames: readonly string[],
): (topic: string) => TopicSummary['kind'] {
  const own = new Set([...clusters, ...brokerNames, ...Array.from(clusters, replyTopic)]);
  return (topic) => (own.has(topic) ? 'system' : kindOf(topic));
}

export async function findSimilarTopic(
  { admin }: Connection,
  name: string,
): Promise<string | undefined> {
  return findNearest(name, await admin.topics());
}

function kindOf(topic: string): TopicSummary['kind'] {
  if (isSystemTopic(topic)) return 'system';
  if (!isDerivedTopic(topic)) return 'normal';
  return isRetryTopic(topic) ? 'retry' : 'dead letter';
}

/** Checks the light queues that a client's message names. The store assigns the offsets. */
import {
  DELAY_PROPERTIES,
  Failure,
  feedsLightQueues,
  findLightNameProblem,
  findLiteTopicProblem,
  isLiteQueue,
  liteQueueOf,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
} from '../../protocol/mod.ts';
import type { QueueStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Topics } from '../tables/topics/topics.ts';

/** Broker memory per allowed light queue, and per allowed subscription. Each uses about a fifth. */
export const MEMORY_PER_NAME = 512;
/** Bounds the work and the memory for one message. */
const QUEUES_PER_MESSAGE_MAX = 1024;
const OFFSET_BYTES_MAX = 16;
/** Room for the other properties that a broker adds. */
const ADDED_BYTES_MAX = 1024;
/** With one of these properties, a message may wait in another topic first. */
const WAITING = [PROPERTY.TRANSACTION, ...DELAY_PROPERTIES];

export interface RoutingParts {
  readonly config: BrokerConfig;
  readonly memoryBytes: number;
  readonly topics: Topics;
  readonly lightQueues: Pick<QueueStore['light'], 'count' | 'nextOffset'>;
}

/** Checks the light queues, and adds a lite topic's queue to `properties`. Throws a `Failure`. */
export function routeToLightQueues(
  parts: RoutingParts,
  topic: string,
  properties: PropertyList,
): void {
  if (!asksForLightQueues(parts, properties) || !feedsLightQueues(topic)) return;
  const liteTopic = properties.get(PROPERTY.LITE_TOPIC);
  const names =
    liteTopic === undefined
      ? requirePlainNames(parts, properties)
      : [requireLiteName(topic, liteTopic)];
  requireRoom(parts, names);
  if (liteTopic !== undefined) properties.set(PROPERTY.INNER_MULTI_DISPATCH, names[0] as string);
  if (WAITING.some((name) => properties.has(name))) {
    // Remove the offsets. If they stayed, RocketMQ would put a half message into the light queue, and a
    // version without light queues would deliver a delayed message with an outdated offset.
    properties.delete(PROPERTY.INNER_MULTI_QUEUE_OFFSET);
  } else if (liteTopic !== undefined) {
    // Predict the offset. The store checks it, and encodes the message again only if it is wrong.
    const offset = parts.lightQueues.nextOffset(names[0] as string);
    properties.set(PROPERTY.INNER_MULTI_QUEUE_OFFSET, String(offset));
  }
  // Check the size now. A waiting message gets its offsets on delivery, which is too late to refuse it.
  const bytes = properties.bytes().length + ADDED_BYTES_MAX + OFFSET_BYTES_MAX * names.length;
  if (bytes <= PROPERTIES_BYTES_MAX) return;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the message: with its light queues its properties may have ${bytes} bytes, limit is ${PROPERTIES_BYTES_MAX}`,
  );
}

/** Whether the message asks for light queues. `INNER_MULTI_DISPATCH` counts only with `enableLmq`. */
export function asksForLightQueues(
  { config }: Pick<RoutingParts, 'config'>,
  properties: PropertyLookup,
): boolean {
  const isNamed = config.enableLmq && properties.has(PROPERTY.INNER_MULTI_DISPATCH);
  return isNamed || properties.has(PROPERTY.LITE_TOPIC);
}

export function lightQueuesMax({
  config,
  memoryBytes,
}: Pick<RoutingParts, 'config' | 'memoryBytes'>): number {
  const fitting = Math.floor(memoryBytes / MEMORY_PER_NAME);
  return config.enableLmqQuota ? Math.min(fitting, config.maxLmqConsumeQueueNum) : fitting;
}

function requireLiteName(topic: string, liteTopic: string): string {
  const problem = findLiteTopicProblem(liteTopic);
  if (problem !== undefined) throw illegalName('lite topic', liteTopic, problem);
  return liteQueueOf(topic, liteTopic);
}

function requirePlainNames({ topics }: RoutingParts, properties: PropertyLookup): string[] {
  const names = properties.get(PROPERTY.INNER_MULTI_DISPATCH)?.split(',') ?? [];
  if (names.length > QUEUES_PER_MESSAGE_MAX) {
    throw new Failure(
      'IllegalMessage',
      `Cannot store the message: it names ${names.length} light queues, limit is ${QUEUES_PER_MESSAGE_MAX}`,
    );
  }
  const seen = new Set<string>();
  for (const name of names) {
    const lite = isLiteQueue(name)
      ? `only ${PROPERTY.LITE_TOPIC} can name a lite topic`
      : undefined;
    const problem = seen.has(name) ? 'it is named twice' : (lite ?? findLightNameProblem(name));
    if (problem !== undefined) throw illegalName('light queue', name, problem);
    if (topics.find(name) !== undefined) {
      throw illegalName('light queue', name, 'a topic has this name');
    }
    seen.add(name);
  }
  return names;
}

function requireRoom(parts: RoutingParts, names: readonly string[]): void {
  const light = parts.lightQueues;
  const queuesMax = lightQueuesMax(parts);
  if (light.count + names.length <= queuesMax) return;
  const fresh = names.filter((name) => light.nextOffset(name) === 0);
  if (fresh.length === 0 || light.count + fresh.length <= queuesMax) return;
  throw new Failure(
    'LightQueuesExceeded',
    `Cannot create the light queue ${fresh[0]}: the broker has ${light.count}, limit is ${queuesMax}. Give it more memory, or raise maxLmqConsumeQueueNum if enableLmqQuota is set`,
  );
}

function illegalName(kind: string, name: string, problem: string): Failure {
  const shown = name.length > 40 ? `${name.slice(0, 40)}…` : name;
  return new Failure(
    'IllegalMessage',
    `Cannot use "${shown}" as the name of a ${kind}: ${problem}`,
  );
}

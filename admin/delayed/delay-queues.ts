/**
 * Reads delayed messages from the system topics in which a broker keeps them. The schedule topic has
 * one queue for each delay level, sorted by delivery time. The timer topic has a single queue for timed
 * messages, in the order in which they were sent.
 */
import type { QueueStatus, ReceivedMessage } from '../../client/mod.ts';
import {
  PROPERTY,
  parseDelayMs,
  readRecallKey,
  recallKey,
  SCHEDULE_TOPIC,
  splitDelayLevels,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import type { BrokerProcess } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';

export interface DelayedQuery {
  /** Maximum number of messages to return. */
  readonly count: number;
  readonly topic?: string | undefined;
  readonly accepts?: ((topic: string) => boolean) | undefined;
  /** Maximum number of messages to read per delay level, earliest due first. Default: all. */
  readonly levelReadsMax?: number | undefined;
  /** The maximum number of records to read from the end of each timer topic. Default: all. May be 0. */
  readonly timerReadsMax?: number | undefined;
}

/** The delay level of a message. Both fields are null for timed messages. */
interface DelayLevel {
  readonly level: number | null;
  /** The delay of the level, such as `10s`. */
  readonly delay: string | null;
}

export interface DelayQueue extends DelayLevel {
  readonly brokerName: string;
  /** Number of waiting messages in all topics. */
  readonly messages: number;
  /** Whether reading stopped at a limit, so that there may be more messages. */
  readonly isCut: boolean;
  /** The matching messages that are due first. */
  readonly first: readonly DelayedMessage[];
}

export interface DelayedMessage extends DelayLevel {
  readonly dueTimestamp: number;
  /** The topic that receives the message when it is due. */
  readonly topic: string;
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly brokerName: string;
  readonly bornTimestamp: number;
  readonly keys: readonly string[];
}

interface Scan {
  readonly connection: Connection;
  readonly master: BrokerProcess;
  readonly query: DelayedQuery;
  readonly nowMs: number;
}

/** Maximum number of waiting timer messages to hold in memory. Delivered messages do not count. */
const MESSAGES_MAX = 50_000;
const TIMER: DelayLevel = { level: null, delay: null };

export async function readDelayQueues(scan: Scan): Promise<DelayQueue[]> {
  const { admin, direct } = scan.connection;
  const { address } = scan.master;
  const [info, settings, levels = [], timers = []] = await Promise.all([
    admin.runtimeInfo(address),
    admin.brokerConfig(address),
    direct.findTopicStatus(address, SCHEDULE_TOPIC),
    direct.findTopicStatus(address, TIMER_TOPIC),
  ]);
  const delays = splitDelayLevels(settings.get('messageDelayLevel'));
  const queues = await Promise.all([
    ...levels.map((queue) => {
      const level = queue.queueId + 1;
      const delivered = Number(info.get(`scheduleMessageOffset_${level}`)?.split(',')[0] ?? 0);
      const waiting = { ...queue, offsetMin: Math.max(queue.offsetMin, delivered) };
      return readLevel(scan, waiting, { level, delay: delays[level - 1] ?? '' });
    }),
    ...(scan.query.timerReadsMax === 0 ? [] : timers).map((queue) => readTimer(scan, queue, info)),
  ]);
  const rank = ({ level }: DelayQueue): number => level ?? Number.MAX_SAFE_INTEGER;
  return queues
    .filter(({ messages, isCut }) => messages > 0 || isCut)
    .toSorted((left, right) => rank(left) - rank(right));
}

async function readLevel(
  { connection, master, query }: Scan,
  queue: QueueStatus,
  level: { readonly level: number; readonly delay: string },
): Promise<DelayQueue> {
  const { offsetMax, offsetMin: from } = queue;
  const first: DelayedMessage[] = [];
  const isFiltered = query.topic !== undefined || query.accepts !== undefined;
  const to = Math.min(
    offsetMax,
    from + (isFiltered ? (query.levelReadsMax ?? Infinity) : query.count),
  );
  for await (const stored of connection.inspector.messages(master.address, queue, { from, to })) {
    const message = delayedMessage(
      stored,
      level,
      stored.storeTimestamp + parseDelayMs(level.delay),
    );
    if (!matches(message, query)) continue;
    first.push(message);
    if (first.length === query.count) break;
  }
  const messages = Math.max(0, offsetMax - from);
  const isCut = isFiltered && to < offsetMax && first.length < query.count;
  return { brokerName: master.brokerName, ...level, messages, isCut, first };
}

/**
 * Finds the waiting messages in the timer queue. A message is stored several times if its delay exceeds
 * the range of the timer wheel. A recall is a later record that names the recalled message.
 *
 * The result must never be empty by mistake, because administrators stop a broker when no message
 * waits. So the scan stops early only after it has found messages. If the timer is behind, a message
 * that is already due still counts as waiting.
 */
async function readTimer(
  { connection, master, query, nowMs }: Scan,
  queue: QueueStatus,
  info: ReadonlyMap<string, string>,
): Promise<DelayQueue> {
  const { address, brokerName } = master;
  const deliveredMs = nowMs - Number(info.get('timerReadBehind') ?? 0) * 1000;
  const unreadFrom = queue.offsetMax - Number(info.get('timerOffsetBehind') ?? 0);
  const from = Math.max(queue.offsetMin, queue.offsetMax - (query.timerReadsMax ?? Infinity));
  const range = { from, to: queue.offsetMax };
  const waiting = new Map<string, DelayedMessage>();
  let isCut = false;
  for await (const stored of connection.inspector.messages(address, queue, range)) {
    isCut = waiting.size === MESSAGES_MAX;
    if (isCut) break;
    const dueTimestamp = Number(stored.properties.get(PROPERTY.TIMER_OUT_MS) ?? 0);
    const recalled = stored.properties.get(PROPERTY.TIMER_DELETE_UNIQUE_KEY);
    const topic = stored.properties.get(PROPERTY.REAL_TOPIC) ?? '';
    if (recalled !== undefined) waiting.delete(readRecallKey(topic, recalled));
    else if (dueTimestamp > deliveredMs || stored.queueOffset >= unreadFrom) {
      const message = delayedMessage(stored, TIMER, dueTimestamp);
      waiting.set(recallKey(topic, message.messageId), message);
    }
  }
  const all = [...waiting.values()].toSorted(
    (left, right) => left.dueTimestamp - right.dueTimestamp,
  );
  const first = all.filter((message) => matches(message, query)).slice(0, query.count);
  return {
    brokerName,
    ...TIMER,
    messages: all.length,
    isCut: isCut || from > queue.offsetMin,
    first,
  };
}

function delayedMessage(
  stored: ReceivedMessage,
  level: DelayLevel,
  dueTimestamp: number,
): DelayedMessage {
  const { bornTimestamp, brokerName, keys, messageId, offsetMessageId, properties } = stored;
  const topic = properties.get(PROPERTY.REAL_TOPIC) ?? '';
  return {
    dueTimestamp,
    ...level,
    topic,
    messageId,
    offsetMessageId,
    brokerName,
    bornTimestamp,
    keys,
  };
}

function matches(message: DelayedMessage, { accepts, topic }: DelayedQuery): boolean {
  return (topic === undefined || message.topic === topic) && (accepts?.(message.topic) ?? true);
}

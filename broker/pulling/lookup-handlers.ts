/** Requests for single messages: by key, by log offset, or by queue offset. */
import { consumeQueueAnswer } from '../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  decodeRecord,
  Failure,
  MalformedFrame,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Handlers, ServerConnection } from '../../remoting/mod.ts';
import { type MessageStore, QueueEntries } from '../../store/mod.ts';
import type { Consumers } from '../clients/consumers.ts';
import { subscriptionData } from '../clients/subscription.ts';
import type { BrokerConfig } from '../config.ts';
import type { Topics } from '../topics/topics.ts';

type Names = 'QUERY_MESSAGE' | 'VIEW_MESSAGE_BY_ID' | 'QUERY_CONSUME_QUEUE';

export interface LookupParts {
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly consumers: Consumers;
  readonly store: Pick<MessageStore, 'findRecord' | 'keys' | 'missingFromIndex'>;
}

/** Maximum size of an answer, below the limit of a frame. */
const ANSWER_BYTES_MAX = 8_388_608;
const ENTRIES_MAX = 1000;

export function lookupHandlers(parts: LookupParts): Pick<Handlers<typeof brokerRequests>, Names> {
  const { config, topics, store } = parts;
  return {
    QUERY_MESSAGE: ({ connection, header }) => {
      const isUnique = header._UNIQUE_KEY_QUERY === true;
      const offsets = store.keys.find({
        topic: header.topic,
        key: header.key,
        hitsMax: isUnique
          ? config.defaultQueryMaxNum
          : Math.min(Math.max(header.maxNum, 0), config.maxMsgsNumBatch),
        beginMs: header.beginTimestamp,
        endMs: header.endTimestamp,
      });
      const records = readAll(store, header.topic, offsets);
      const { logOffset, timestamp } = store.keys.end;
      const answer = {
        header: { indexLastUpdateTimestamp: timestamp, indexLastUpdatePhyoffset: logOffset },
      };
      if (records.length > 0) return { ...answer, body: bodyOf(records, connection) };
      // The answer has a header, so that the client can see whether the index already covers the
      // message.
      return { ...answer, code: responseCodes.QUERY_NOT_FOUND, remark: notFound(store) };
    },

    VIEW_MESSAGE_BY_ID: ({ connection, header: { offset } }) => {
      const record = store.findRecord(offset);
      if (record !== undefined) return { body: bodyOf([record], connection) };
      throw new Failure('InternalError', `can not find message by the offset, ${offset}`);
    },

    QUERY_CONSUME_QUEUE: ({ header }) => {
      const { topic: name = '', queueId, index, count, consumerGroup } = header;
      const topic = topics.find(name);
      if (topic === undefined || queueId < 0 || queueId >= topic.queuesMax) {
        throw new Failure('InternalError', `${queueId}@${name} is not exist!`);
      }
      const queue = topic.stored.queue(queueId);
      const first = Math.max(index, queue.minOffset);
      const run = new QueueEntries();
      queue.entries(first, Math.min(Math.max(count, 0), ENTRIES_MAX), run);
      const queueData = Array.from({ length: run.count }, (_, entry) => ({
        physicOffset: run.logOffset(entry),
        physicSize: run.size(entry),
        tagsCode: run.tagsCode(entry),
        eval: false,
      }));
      const answer = { minQueueIndex: queue.minOffset, maxQueueIndex: queue.maxOffset, queueData };
      const filter = consumerGroup === undefined ? {} : filterIn(parts, consumerGroup, name);
      return { body: consumeQueueAnswer.encode({ ...answer, ...filter }) };
    },
  };
}

/** While the index is rebuilt, the answer must not suggest that the message does not exist. */
function notFound({ missingFromIndex }: Pick<MessageStore, 'missingFromIndex'>): string {
  const missingMib = Math.ceil(missingFromIndex / 1_048_576);
  return missingMib === 0
    ? 'can not find message, maybe time range not correct'
    : `can not find message yet: the message index is being built, it lacks ${missingMib} MiB of the log. Ask again later`;
}

/** A group's subscription to a topic, or a text if the group has no members. */
function filterIn({ consumers }: LookupParts, group: string, topic: string) {
  const subscription = consumers.find(group)?.subscriptions.get(topic);
  if (subscription === undefined) return { filterData: `${group}@${topic} is not online!` };
  return { filterData: 'null', subscriptionData: subscriptionData(subscription) };
}

/** The index knows only hashes, so it also finds messages of topics that the client may not read. */
function readAll(
  store: Pick<MessageStore, 'findRecord'>,
  topic: string,
  offsets: readonly number[],
): Buffer[] {
  const records: Buffer[] = [];
  let bytes = 0;
  // If they do not fit, the newest are kept.
  for (const offset of offsets.toReversed()) {
    const record = store.findRecord(offset);
    if (record === undefined || !hasTopic(record, topic)) continue;
    bytes += record.length;
    if (bytes > ANSWER_BYTES_MAX && records.length > 0) break;
    records.push(record);
  }
  return records.toReversed();
}

function hasTopic(record: Buffer, topic: string): boolean {
  try {
    return decodeRecord(record).topic === topic;
  } catch (error) {
    if (error instanceof MalformedFrame) return false;
    throw error;
  }
}

/** Throws a `Failure` if the server has no memory for such an answer now. */
function bodyOf(records: readonly Buffer[], { answerBytesMax }: ServerConnection): Buffer {
  const bytes = records.reduce((sum, { length }) => sum + length, 0);
  if (bytes <= answerBytesMax) return Buffer.concat(records);
  throw new Failure(
    'SystemBusy',
    'Cannot send these large messages now: unsent answers fill the memory, ask again',
  );
}

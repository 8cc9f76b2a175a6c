/**
 * Searches messages by key, by unique key or by tag. An answer has the newest ones; a request with
 * a `lastKey` gets those before that message. A client that pages takes the key of the last message
 * in the answer, so the newest comes first in a search that may be paged.
 */
import {
  type brokerRequests,
  type DecodedRecord,
  decodeLastKey,
  decodeRecord,
  Failure,
  INDEX_TYPE,
  MalformedFrame,
  PROPERTY,
  parseProperties,
  type RequestHeader,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Handlers, ServerConnection } from '../../remoting/mod.ts';
import type { KeyQuery, MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { bodyOf } from './lookup-handlers.ts';

type Table = typeof brokerRequests;
type Header = RequestHeader<Table, 'QUERY_MESSAGE'>;

export interface SearchParts {
  readonly config: BrokerConfig;
  readonly store: Pick<
    MessageStore,
    | 'findRecord'
    | 'findServedRecord'
    | 'keys'
    | 'missingFromIndex'
    | 'readEach'
    | 'tags'
    | 'whenLoaded'
  >;
}

/** Maximum size of an answer, below the limit of a frame. */
const ANSWER_BYTES_MAX = 8_388_608;
const TAG_SEARCHES_MAX = 8;
const HOUR_MS = 3_600_000;
const NOT_FOUND = 'can not find message, maybe time range not correct';

export function searchHandlers(parts: SearchParts): Pick<Handlers<Table>, 'QUERY_MESSAGE'> {
  const { store } = parts;
  let tagSearches = 0;
  const findByTag = async (query: KeyQuery): Promise<readonly number[]> => {
    if (tagSearches === TAG_SEARCHES_MAX) {
      const reason = `${TAG_SEARCHES_MAX} such searches are running, ask again`;
      throw new Failure('SystemBusy', `Cannot search by tag now: ${reason}`);
    }
    tagSearches++;
    const { offsets, isCut } = await store.tags.find(query).finally(() => tagSearches--);
    if (offsets.length > 0 || !isCut) return offsets;
    const reason =
      'it takes too long, and the newest messages do not have it. Give a shorter time range';
    throw new Failure('InvalidParameter', `Cannot search for tag "${query.key}": ${reason}`);
  };
  return {
    QUERY_MESSAGE: ({ connection, header }) => {
      const type = requireType(header);
      const isNewestFirst = Boolean(header.lastKey || (header.indexType && type !== INDEX_TYPE.id));
      const answer = (offsets: readonly number[], remark: string) => {
        const records = readNewest(store, header.topic, offsets);
        return answerOf(store, isNewestFirst ? records : records.toReversed(), remark, connection);
      };
      const query = (): KeyQuery => queryOf(parts, header);
      if (type !== INDEX_TYPE.tag) {
        return store.whenLoaded(() => answer(store.keys.find(query()), notInIndex(store)));
      }
      return Promise.resolve(store.whenLoaded(query))
        .then(findByTag)
        .then((offsets) => store.whenLoaded(() => answer(offsets, NOT_FOUND)));
    },
  };
}

/** The flag for unique keys wins, as in RocketMQ. */
function requireType({ _UNIQUE_KEY_QUERY: isUnique, indexType }: Header): string {
  const type = isUnique === true ? INDEX_TYPE.id : indexType || INDEX_TYPE.key;
  if (Object.values<string>(INDEX_TYPE).includes(type)) return type;
  const expected = 'K for a key, U for a unique key or T for a tag';
  throw new Failure(
    'InvalidParameter',
    `Cannot search: indexType is "${type}", expected ${expected}`,
  );
}

function queryOf({ config, store }: SearchParts, header: Header): KeyQuery {
  const query = {
    topic: header.topic,
    key: header.key,
    hitsMax:
      header._UNIQUE_KEY_QUERY === true
        ? config.defaultQueryMaxNum
        : Math.min(Math.max(header.maxNum, 0), config.maxMsgsNumBatch),
    beginMs: header.beginTimestamp,
    endMs: header.endTimestamp,
  };
  if (!header.lastKey) return query;
  const { hourMs, logOffset, messageId } = decodeLastKey(header.lastKey);
  const last = decodeAny(store.findRecord(logOffset));
  if (last?.topic === header.topic && hasId(last, messageId)) {
    return { ...query, before: logOffset };
  }
  // Clients send the key to all brokers. The others know only its hour, and repeat rather than skip.
  return { ...query, endMs: Math.min(query.endMs, hourMs + HOUR_MS) };
}

/** Without a unique key, the id of a message is made from its log offset. */
function hasId({ properties }: DecodedRecord, messageId: string): boolean {
  return (parseProperties(properties).get(PROPERTY.UNIQUE_KEY) ?? messageId) === messageId;
}

/**
 * As many as fit into an answer, the newest first. The index knows only hashes, so it also finds
 * messages of topics that the client may not read.
 */
function readNewest(store: SearchParts['store'], topic: string, offsets: readonly number[]) {
  const records: Buffer[] = [];
  let bytes = 0;
  store.readEach(offsets.toReversed(), (offset) => {
    const record = bytes > ANSWER_BYTES_MAX ? undefined : store.findServedRecord(offset);
    if (record === undefined || decodeAny(record)?.topic !== topic) return;
    bytes += record.length;
    if (bytes <= ANSWER_BYTES_MAX || records.length === 0) records.push(record);
  });
  return records;
}

function decodeAny(record: Buffer | undefined): DecodedRecord | undefined {
  try {
    return record && decodeRecord(record);
  } catch (error) {
    if (error instanceof MalformedFrame) return undefined;
    throw error;
  }
}

function answerOf(
  { keys }: SearchParts['store'],
  records: readonly Buffer[],
  remark: string,
  connection: ServerConnection,
) {
  const { logOffset, timestamp } = keys.end;
  const header = { indexLastUpdateTimestamp: timestamp, indexLastUpdatePhyoffset: logOffset };
  if (records.length > 0) return { header, body: bodyOf(records, connection) };
  // The answer has a header, so that the client can see whether the index already covers the
  // message.
  return { header, code: responseCodes.QUERY_NOT_FOUND, remark };
}

/** While the index is rebuilt, the answer must not suggest that the message does not exist. */
function notInIndex({ missingFromIndex }: SearchParts['store']): string {
  const missingMib = Math.ceil(missingFromIndex / 1_048_576);
  return missingMib === 0
    ? NOT_FOUND
    : `can not find message yet: the message index is being built, it lacks ${missingMib} MiB of the log. Ask again later`;
}

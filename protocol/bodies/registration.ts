/**
 * A broker's registration at a name server, with its topics, as JSON or in a compressed format:
 *
 *     zlib of: i32 length, data version | i32 count, (i32 length, topic)* |
 *              i32 length, filter servers | i32 count, (i32 length, queue mapping)*
 *
 * Here a topic is `name read write perm filterType attributes`, so its system flag and order are
 * lost. The last list was added in version 413. Some brokers send this format although the header
 * says that it is not compressed: `isCompressed` checks the bytes.
 */
import { deflateSync, inflateSync } from 'node:zlib';
import { type BodyOf, body, codec, listOf, tableOf, text } from '../codecs/body.ts';
import { Failure } from '../failures/failures.ts';
import { copyOf, type JsonObject } from '../json/json.ts';
import { splitInnerTable } from '../json/json-split.ts';
import { hasMoreValues, VALUES_MAX } from '../json/json-values.ts';
import {
  type TopicQueueMappingInfo,
  topicQueueMappingDetail,
  topicQueueMappingInfo,
} from './route.ts';
import { dataVersion } from './shared-types.ts';
import { type TopicConfig, topicConfig } from './topics.ts';

const topics = body({
  dataVersion,
  mappingDataVersion: dataVersion,
  topicConfigTable: tableOf(topicConfig),
  topicQueueMappingDetailMap: tableOf(topicQueueMappingDetail),
  topicQueueMappingInfoMap: tableOf(topicQueueMappingInfo),
});

export const registration = body({
  filterServerList: listOf(text),
  topicConfigSerializeWrapper: topics,
});
export type Registration = BodyOf<typeof registration>;

const filterServers = codec(listOf(text));
const attributes = codec(tableOf(text));

/** The size of the parts in which a table of topics is decoded. */
const PART_BYTES = 32 * 1024;
/** For JSON that is decoded at once. Its texts may need four times as much. */
const WHOLE_BYTES_MAX = 4 * 1024 * 1024;
const TABLE_PLACE = ['topicConfigSerializeWrapper', 'topicConfigTable'] as const;
/** A decoded mapping needs at least as much memory as this many bytes of JSON can. */
const MAPPING_BYTES_MIN = 64;
/** Limits of the compressed format: for one topic or mapping, and for all mappings. */
const ITEM_BYTES_MAX = 256 * 1024;
const MAPPINGS_BYTES_MAX = 2 * 1024 * 1024;
/** Senders of this version or later append the queue mappings. */
const MAPPINGS_VERSION = 413;
const DEFLATE_RATIO_MAX = 1032;
const ZLIB_FIRST_BYTE = 0x78;

/**
 * Decodes in parts, so that the caller can drop what it does not need. Each part has some of the
 * topics, and only the last has the other members. `version` is the version in the request's header.
 * Throws `Failure` MalformedRequest.
 */
export function* decodeRegistration(
  bytes: Buffer,
  version: number,
  inflatedBytesMax: number,
): Generator<Registration> {
  if (isCompressed(bytes)) {
    yield* decodeCompressed(new PartReader(inflate(bytes, inflatedBytesMax)), version);
    return;
  }
  for (const part of splitInnerTable(bytes, TABLE_PLACE, PART_BYTES)) {
    yield registration.decode(requireSmall(part));
  }
}

/** Decodes the registration of a broker before 3.0.11, which has only the table of topics. */
export function decodeBareRegistration(bytes: Buffer): Registration {
  const topicConfigSerializeWrapper = topics.decode(requireSmall(bytes));
  return { filterServerList: [], topicConfigSerializeWrapper };
}

export function isCompressed(bytes: Buffer): boolean {
  return bytes[0] === ZLIB_FIRST_BYTE;
}

function requireSmall(json: Buffer): Buffer {
  if (json.length > WHOLE_BYTES_MAX) {
    throw tooLarge(`more than ${WHOLE_BYTES_MAX} bytes in one topic, or beside its topics`);
  }
  if (!hasMoreValues(json, VALUES_MAX)) return json;
  throw tooLarge(`more than ${VALUES_MAX} values of JSON beside its topics`);
}

function tooLarge(what: string): Failure {
  return new Failure('MalformedRequest', `Cannot read the registration: it has ${what}`);
}

function* decodeCompressed(reader: PartReader, version: number): Generator<Registration> {
  const empty = { ...topics.fallback(), dataVersion: dataVersion.decode(reader.part()) };
  let topicConfigTable = new Map<string, TopicConfig>();
  let bytes = 0;
  for (let left = reader.count(); left > 0; left--) {
    const part = reader.part();
    const topic = decodeTopic(part);
    topicConfigTable.set(topic.topicName, topic);
    bytes += part.length;
    if (bytes < PART_BYTES) continue;
    yield { filterServerList: [], topicConfigSerializeWrapper: { ...empty, topicConfigTable } };
    topicConfigTable = new Map();
    bytes = 0;
  }
  const filterServerList = filterServers.decode(reader.part());
  const topicQueueMappingInfoMap = version >= MAPPINGS_VERSION ? decodeMappings(reader) : new Map();
  yield {
    filterServerList,
    topicConfigSerializeWrapper: { ...empty, topicConfigTable, topicQueueMappingInfoMap },
  };
}

function decodeMappings(reader: PartReader): Map<string, TopicQueueMappingInfo> {
  const mappings = new Map<string, TopicQueueMappingInfo>();
  let bytes = 0;
  for (let left = reader.count(); left > 0; left--) {
    const part = reader.part();
    bytes += Math.max(part.length, MAPPING_BYTES_MIN);
    if (bytes > MAPPINGS_BYTES_MAX) {
      throw tooLarge(`more than ${MAPPINGS_BYTES_MAX} bytes of mappings`);
    }
    const info = topicQueueMappingInfo.decode(part);
    mappings.set(info.topic, info);
  }
  return mappings;
}

function inflate(bytes: Buffer, maxOutputLength: number): Buffer {
  try {
    // With a single chunk, the result is not copied again. Its unused pages take no memory.
    const chunkSize = Math.min(maxOutputLength + 1, 1024 + DEFLATE_RATIO_MAX * bytes.length);
    return inflateSync(bytes, { maxOutputLength, chunkSize });
  } catch (error) {
    const reason =
      error instanceof RangeError
        ? `it has more than ${maxOutputLength} bytes; give the name server more memory`
        : 'it is no zlib stream';
    throw new Failure('MalformedRequest', `Cannot inflate the registration: ${reason}`, {
      cause: error,
    });
  }
}

class PartReader {
  readonly #bytes: Buffer;
  #position = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  part(): Buffer {
    const length = this.#int();
    const start = this.#position;
    if (length < 0 || length > this.#bytes.length - start) throw this.#cut();
    if (length > ITEM_BYTES_MAX) throw tooLarge(`an item of more than ${ITEM_BYTES_MAX} bytes`);
    this.#position += length;
    return this.#bytes.subarray(start, this.#position);
  }

  /** The length of a list. */
  count(): number {
    const count = this.#int();
    // Every part has at least its own length field, so a larger count must be wrong.
    if (count < 0 || count > (this.#bytes.length - this.#position) / 4) throw this.#cut();
    return count;
  }

  #int(): number {
    if (this.#bytes.length - this.#position < 4) throw this.#cut();
    const value = this.#bytes.readInt32BE(this.#position);
    this.#position += 4;
    return value;
  }

  #cut(): Failure {
    return new Failure(
      'MalformedRequest',
      `Cannot read the registration: a length at byte ${this.#position} of ${this.#bytes.length} does not fit`,
    );
  }
}

function decodeTopic(part: Buffer): TopicConfig {
  const words = part.toString('utf8').split(' ', 7);
  const [topicName = '', readQueueNums, writeQueueNums, perm, topicFilterType] = words;
  const place = `topic "${topicName}" of the registration`;
  if (topicFilterType === undefined || words.length > 6) {
    throw new Failure(
      'MalformedRequest',
      `Cannot read ${place}: expected 5 or 6 words, are ${words.length}`,
    );
  }
  const members = {
    topicName: copyOf(topicName),
    readQueueNums,
    writeQueueNums,
    perm,
    topicFilterType,
  };
  return {
    ...topicConfig.read(members as JsonObject, place),
    attributes: attributes.decode(Buffer.from(words[5] ?? '{}')),
  };
}

/** Encodes the compressed format. Our brokers do not send it; the tests of name servers use it. */
export function encodeCompressed({
  filterServerList,
  topicConfigSerializeWrapper,
}: Registration): Buffer {
  const { dataVersion: version, topicConfigTable } = topicConfigSerializeWrapper;
  const infos = topicConfigSerializeWrapper.topicQueueMappingInfoMap;
  const parts = [
    withLength(dataVersion.encode(version)),
    count(topicConfigTable.size),
    ...[...topicConfigTable.values()].map((topic) => withLength(encodeTopic(topic))),
    withLength(filterServers.encode(filterServerList)),
    count(infos.size),
    ...[...infos.values()].map((info) => withLength(topicQueueMappingInfo.encode(info))),
  ];
  return deflateSync(Buffer.concat(parts), { level: 9 });
}

function encodeTopic(topic: TopicConfig): Buffer {
  const { topicName, readQueueNums, writeQueueNums, perm, topicFilterType } = topic;
  const words = [topicName, readQueueNums, writeQueueNums, perm, topicFilterType];
  return Buffer.from(`${words.join(' ')} ${attributes.encode(topic.attributes).toString()}`);
}

function count(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(value, 0);
  return bytes;
}

function withLength(part: Buffer): Buffer {
  return Buffer.concat([count(part.length), part]);
}

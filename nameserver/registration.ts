/** Reads the body of a registration in the format of any broker release. */
import {
  type DataVersion,
  decodeBareRegistration,
  decodeRegistration,
  isCompressed,
  type Registration,
  registration,
  type TopicQueueMappingInfo,
} from '../protocol/bodies/mod.ts';
import { crc32, Failure } from '../protocol/mod.ts';
import { entryBytesOf, namesBytesOf, routeLimitsOf, TOPIC_BYTES } from './route-memory.ts';
import type { TopicQueues } from './routes.ts';

/** The version number of V3_0_11. Older brokers send only the topic table. */
const WRAPPED_SINCE = 37;
/** Limits the time for topics that are read in vain. */
const LEFT_OUT_MAX = 250_000;
/** About 32 addresses. Only brokers before 4.3 have any. */
const FILTER_SERVERS_BYTES_MAX = 2048;

export interface RegisteredTopics {
  readonly dataVersion: DataVersion;
  readonly topics: ReadonlyMap<string, TopicQueues>;
  readonly leftOutCount: number;
  readonly mappings: readonly TopicQueueMappingInfo[];
  readonly filterServers: readonly string[];
}

/**
 * Throws `Failure` if the body is damaged, unreadable or too large. A `checksum` of 0 is not checked.
 * Topics that would not even fit into empty routes are left out.
 */
export function readRegistration(
  body: Buffer,
  version: number,
  checksum: number,
  { bytesMax, inflatedBytesMax } = routeLimitsOf(Number.POSITIVE_INFINITY),
): RegisteredTopics {
  if (checksum !== 0 && crc32(body, 0, body.length) !== checksum) {
    throw new Failure('InternalError', 'crc32 not match');
  }
  const topics = new Map<string, TopicQueues>();
  let last = registration.fallback();
  let queues: TopicQueues | undefined;
  let bytes = 0;
  let count = 0;
  for (last of partsOf(body, version, inflatedBytesMax)) {
    for (const [name, config] of last.topicConfigSerializeWrapper.topicConfigTable) {
      bytes += TOPIC_BYTES + entryBytesOf(name);
      queues = queuesOf(config, queues);
      if (bytes <= bytesMax) topics.set(name, queues);
      else if (++count > LEFT_OUT_MAX) refuse('it has far more topics than fit into the routes');
    }
  }
  const { filterServerList, topicConfigSerializeWrapper: table } = last;
  if (namesBytesOf(filterServerList) > FILTER_SERVERS_BYTES_MAX) {
    refuse('it has too many filter servers');
  }
  return {
    dataVersion: table.dataVersion,
    topics,
    leftOutCount: count,
    mappings: [...table.topicQueueMappingInfoMap.values()],
    filterServers: filterServerList,
  };
}

function partsOf(body: Buffer, version: number, inflatedBytesMax: number): Iterable<Registration> {
  if (body.length === 0) return [];
  if (version < WRAPPED_SINCE && !isCompressed(body)) return [decodeBareRegistration(body)];
  return decodeRegistration(body, version, inflatedBytesMax);
}

/** Most topics are like the one before, and then share its object. */
function queuesOf(config: TopicQueues, before: TopicQueues | undefined): TopicQueues {
  const { perm, readQueueNums, topicSysFlag, writeQueueNums } = config;
  const isSame =
    before?.perm === perm &&
    before.readQueueNums === readQueueNums &&
    before.topicSysFlag === topicSysFlag &&
    before.writeQueueNums === writeQueueNums;
  return isSame ? before : { perm, readQueueNums, topicSysFlag, writeQueueNums };
}

function refuse(reason: string): never {
  throw new Failure('MalformedRequest', `Cannot read the registration: ${reason}`);
}

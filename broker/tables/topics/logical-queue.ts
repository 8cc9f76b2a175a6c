/**
 * A logical queue of a static topic: physical queues, its *parts*, one after another, on one broker or
 * several. Only the last part takes messages. The other parts are kept until their messages expire.
 *
 * Each part holds the offsets from its `logicOffset` on. mqadmin leaves a gap before a new part,
 * because the old part may still get messages while the queue moves. Until mqadmin has chosen the new
 * part's first offset, that offset is -1: the part takes messages, but nobody reads them yet.
 *
 * Invariant: only the last of several parts may be without a first offset (`mapping-rules.ts`).
 */
import type {
  LogicQueueMappingItem,
  TopicQueueMappingDetail,
  TopicQueueMappingInfo,
} from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { assert } from '../../../runtime/mod.ts';

export type QueuePart = LogicQueueMappingItem;
/** The parts, oldest first; at least one can be read. */
export type LogicalQueue = readonly QueuePart[];

/** Returns the logical queue with this id, if this broker hosts the queue's newest part. */
function findLedQueue(
  { bname, hostedQueues }: TopicQueueMappingDetail,
  queueId: number,
): LogicalQueue | undefined {
  const parts = hostedQueues.get(queueId) ?? [];
  return parts.some(hasOffsets) && parts.at(-1)?.bname === bname ? parts : undefined;
}

/** Throws a `Failure` unless this broker takes the messages of the queue. */
export function requireLedQueue(mapping: TopicQueueMappingDetail, queueId: number): LogicalQueue {
  const queue = findLedQueue(mapping, queueId);
  if (queue !== undefined) return queue;
  const leader = mapping.hostedQueues.get(queueId)?.at(-1)?.bname;
  const served = leader === undefined ? 'not served by' : `served by broker ${leader}, not by`;
  throw new Failure(
    'NotLeaderForQueue',
    `Queue ${queueId} of static topic ${mapping.topic} is ${served} ${mapping.bname}`,
  );
}

/** The mapping as name servers show it to clients: the logical queues that this broker can write. */
export function shownMapping(mapping: TopicQueueMappingDetail): TopicQueueMappingInfo {
  const { hostedQueues, ...info } = mapping;
  const led = [...hostedQueues.keys()].flatMap((id) => {
    const queue = findLedQueue(mapping, id);
    return queue === undefined ? [] : [[id, newestPart(queue).queueId] as const];
  });
  return { ...info, currIdMap: new Map(led) };
}

/** The part that a physical queue of this broker holds. */
export function findOwnPart(
  { bname, hostedQueues }: TopicQueueMappingDetail,
  queueId: number,
): QueuePart | undefined {
  const parts = [...hostedQueues.values()].flat();
  return parts.find((part) => part.bname === bname && part.queueId === queueId);
}

export function newestPart(queue: LogicalQueue): QueuePart {
  const part = queue.at(-1);
  assert(part !== undefined, 'a logical queue with a part');
  return part;
}

export function readableParts(queue: LogicalQueue): LogicalQueue {
  return queue.filter(hasOffsets);
}

/** The part that holds `offset`; for an offset before all parts, the first one. */
export function partAt(queue: LogicalQueue, offset: number): QueuePart {
  const parts = readableParts(queue);
  const part = parts.findLast(({ logicOffset }) => logicOffset <= offset) ?? parts[0];
  assert(part !== undefined, 'a logical queue that can be read');
  return part;
}

export function oldestPart(queue: LogicalQueue): QueuePart {
  return partAt(queue, 0);
}

/** The part that a consumer reads after `part`; undefined if there is none yet. */
export function partAfter(queue: LogicalQueue, part: QueuePart): QueuePart | undefined {
  return readableParts(queue).find(({ gen }) => gen > part.gen);
}

export function hasOffsets({ logicOffset }: QueuePart): boolean {
  return logicOffset >= 0;
}

export function logicalOffset({ logicOffset, startOffset }: QueuePart, offset: number): number {
  return logicOffset + Math.max(0, offset - startOffset);
}

/** The reverse of `logicalOffset`. An offset before the part gives a result below `startOffset`. */
export function physicalOffset({ logicOffset, startOffset }: QueuePart, offset: number): number {
  return offset - logicOffset + startOffset;
}

/**
 * Decides whether a new mapping may replace the broker's current mapping. A mapping with a higher epoch
 * is newer. A mapping with the same epoch may only add where a part begins and ends.
 *
 * A logical offset must always lead to the same message, so a part never changes its queue or first
 * offset.
 */
import type { TopicQueueMappingDetail } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import {
  hasOffsets,
  type LogicalQueue,
  logicalOffset,
  type QueuePart,
} from '../../tables/topics/logical-queue.ts';

/**
 * Returns the mapping to use: `next`, plus the queues that only `known` has. `force` accepts any
 * well-formed mapping. Throws a `Failure` if `next` is refused.
 */
export function acceptMapping(
  known: TopicQueueMappingDetail | undefined,
  next: TopicQueueMappingDetail,
  force: boolean,
): TopicQueueMappingDetail {
  for (const [queueId, parts] of next.hostedQueues) requireChain(next.topic, queueId, parts);
  if (known === undefined) return next;
  if (!force) {
    requireNewer(known, next);
    for (const [queueId, parts] of known.hostedQueues) requireKept(known, next, queueId, parts);
  }
  return { ...next, hostedQueues: new Map([...known.hostedQueues, ...next.hostedQueues]) };
}

function requireChain(topic: string, queueId: number, parts: LogicalQueue): void {
  const refuse = (reason: string) => refused(topic, `queue ${queueId} ${reason}`);
  if (queueId < 0) throw refuse('does not exist: ids begin at 0');
  if (!parts.some(hasOffsets)) throw refuse('has no part with a logicOffset of 0 or more');
  for (const [index, part] of parts.entries()) {
    const { gen, queueId: physicalId, startOffset, endOffset } = part;
    if (Math.min(gen, physicalId, startOffset) < 0) {
      throw refuse(`has a part with a gen, queueId or startOffset below 0`);
    }
    if (endOffset !== -1 && endOffset < startOffset) {
      throw refuse(`has a part that ends at ${endOffset}, before its startOffset ${startOffset}`);
    }
    const following = parts[index + 1];
    if (following === undefined) continue;
    if (gen >= following.gen) {
      throw refuse(`has gen ${gen} before gen ${following.gen}: they must grow`);
    }
    if (!hasOffsets(part)) throw refuse('has a logicOffset below 0 in a part that is not the last');
    const end = logicalOffset(part, Math.max(startOffset, endOffset));
    if (hasOffsets(following) && end >= following.logicOffset) {
      const { logicOffset } = following;
      throw refuse(`has a part from ${logicOffset} on, but the one before it ends at ${end}`);
    }
  }
}

function requireNewer(known: TopicQueueMappingDetail, next: TopicQueueMappingDetail): void {
  if (next.epoch < known.epoch) {
    throw refused(next.topic, `epoch ${next.epoch} is older than the known one, ${known.epoch}`);
  }
  if (next.scope === known.scope) return;
  throw refused(next.topic, `scope is "${next.scope}", expected "${known.scope}"`);
}

function requireKept(
  known: TopicQueueMappingDetail,
  next: TopicQueueMappingDetail,
  queueId: number,
  parts: LogicalQueue,
): void {
  const refuse = (reason: string) => refused(next.topic, `queue ${queueId} ${reason}`);
  const isSameEpoch = next.epoch === known.epoch;
  const others = next.hostedQueues.get(queueId);
  if (others === undefined) {
    if (isSameEpoch) throw refuse(`is missing, and epoch ${next.epoch} is known with it`);
    return;
  }
  for (const part of parts) {
    const other = others.find(({ gen }) => gen === part.gen);
    if (other !== undefined && !isSamePart(part, other)) {
      throw refuse(`has another place or another first offset for gen ${part.gen}`);
    }
  }
  if (isSameEpoch && parts.at(-1)?.gen !== others.at(-1)?.gen) {
    throw refuse(`has another last part than the known mapping of the same epoch`);
  }
}

function isSamePart(known: QueuePart, next: QueuePart): boolean {
  return (
    known.bname === next.bname &&
    known.queueId === next.queueId &&
    known.startOffset === next.startOffset &&
    (!hasOffsets(known) || known.logicOffset === next.logicOffset)
  );
}

function refused(topic: string, reason: string): Failure {
  return new Failure('InternalError', `Cannot map the queues of topic ${topic}: ${reason}`);
}

/**
 * Translates the result of a pull from a physical queue into a result for the logical queue. At the end
 * of one part, the consumer continues with the next part.
 */
import { responseCodes } from '../../../protocol/mod.ts';
import {
  type LogicalQueue,
  logicalOffset,
  newestPart,
  oldestPart,
  partAfter,
  type QueuePart,
  readableParts,
} from '../../tables/topics/logical-queue.ts';

export interface PullResult {
  readonly code: number;
  readonly nextOffset: number;
  readonly minOffset: number;
  readonly maxOffset: number;
}

const { PULL_NOT_FOUND, PULL_OFFSET_MOVED, PULL_RETRY_IMMEDIATELY, SUCCESS } = responseCodes;

/** Translates `pulled`, the answer to a pull at `offset`. Both use physical offsets of `part`. */
export function logicalResult(
  queue: LogicalQueue,
  part: QueuePart,
  offset: number,
  pulled: PullResult,
): PullResult & { readonly offsetDelta: number } {
  const { code, nextOffset, minOffset, maxOffset } = pulled;
  // An offset reset, or a lost log tail, may have moved the group back to an offset in this part.
  const isSetBack =
    (code === PULL_OFFSET_MOVED || code === PULL_RETRY_IMMEDIATELY) && nextOffset < maxOffset;
  const isAtEnd = code !== SUCCESS && offset >= maxOffset && !isSetBack;
  const following = isAtEnd ? partAfter(queue, part) : undefined;
  if (following !== undefined) {
    const { logicOffset, startOffset } = following;
    return {
      code: PULL_RETRY_IMMEDIATELY,
      nextOffset: logicOffset,
      minOffset: logicOffset,
      maxOffset: lastStart(queue),
      offsetDelta: logicOffset - startOffset,
    };
  }
  return {
    code:
      isAtEnd && part !== newestPart(queue) ? PULL_NOT_FOUND : codeIn(queue, part, pulled, offset),
    nextOffset: logicalOffset(part, nextOffset),
    minOffset: logicalOffset(part, minOffset),
    maxOffset: Math.max(logicalOffset(part, maxOffset), lastStart(queue)),
    offsetDelta: part.logicOffset - part.startOffset,
  };
}

/** The response code. If the offset has expired in any part but the oldest, the client retries. */
function codeIn(
  queue: LogicalQueue,
  part: QueuePart,
  { code, minOffset }: PullResult,
  offset: number,
): number {
  const hasExpired = code === PULL_OFFSET_MOVED && offset < minOffset;
  return hasExpired && part !== oldestPart(queue) ? PULL_RETRY_IMMEDIATELY : code;
}

/** A lower bound for the end of the logical queue. Only the last part's broker knows the exact end. */
function lastStart(queue: LogicalQueue): number {
  return readableParts(queue).at(-1)?.logicOffset ?? 0;
}

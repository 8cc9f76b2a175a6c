/** Finds places where a record may begin, in a log that has damaged or unreadable parts. */
import { MAGIC_V1, RECORD, RECORD_BYTES_MIN, viewOf } from '../../protocol/mod.ts';
import type { Segments } from '../files/segments.ts';
import { isRecordAt } from './record-layout.ts';

const BLOCK_BYTES = 64 * 1024;
/** The first bytes of both magic numbers. */
const MAGIC_START = Buffer.from([MAGIC_V1 >> 24, MAGIC_V1 >> 16, MAGIC_V1 >> 8]);

type Accepts = (offset: number) => boolean;

export function findFirstPlace(
  segments: Segments,
  from: number,
  end: number,
  accepts: Accepts,
): number | undefined {
  for (let start = from; start < end; start += BLOCK_BYTES) {
    const found = listPlaces(segments, start, Math.min(end, start + BLOCK_BYTES)).find(accepts);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Like `findFirstPlace`, for the last offset before `offset` in the same file. */
export function findLastPlace(
  segments: Segments,
  offset: number,
  accepts: Accepts,
): number | undefined {
  const first = segments.startFor(offset);
  for (let end = offset; end > first; end -= BLOCK_BYTES) {
    const found = listPlaces(segments, Math.max(first, end - BLOCK_BYTES), end).findLast(accepts);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Lists the offsets at which a record may begin. A record contains its own log offset. */
function listPlaces(segments: Segments, start: number, end: number): number[] {
  const block = segments.salvage(start, end - start + RECORD_BYTES_MIN);
  const view = viewOf(block);
  const places: number[] = [];
  for (let at = 0; ; at++) {
    at = block.indexOf(MAGIC_START, at + RECORD.magic) - RECORD.magic;
    if (at < 0 || start + at >= end) return places;
    if (isRecordAt(view, at, start + at)) places.push(start + at);
  }
}

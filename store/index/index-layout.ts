/**
 * The bytes of an index file.
 *
 *     header 40 | slots × i32, the number of the newest entry | entries × 20, entry 0 is not used
 *     header: i64 begin time | i64 end time | i64 begin offset | i64 end offset
 *             i32 slots used | i32 number of the next entry
 *     entry:  i32 key hash | i64 log offset | i32 seconds since begin time | i32 number before
 */
import { SLOT_BYTES } from './index-slots.ts';

export const HEADER_BYTES = 40;
export const ENTRY_BYTES = 20;

export const AT = { beginTime: 0, endTime: 8, beginOffset: 16, endOffset: 24, slots: 32, next: 36 };
export const ENTRY = { hash: 0, logOffset: 4, seconds: 12, previous: 16 };

export interface IndexSize {
  readonly slots: number;
  readonly entries: number;
}

export function indexFileBytes({ slots, entries }: IndexSize): number {
  return HEADER_BYTES + slots * SLOT_BYTES + entries * ENTRY_BYTES;
}

/**
 * The checksum of a queue entry, in the files of a replicated group. It takes the upper half of the
 * tags code, which otherwise only repeats the sign of the hash, and which RocketMQ's filters ignore:
 *
 *     u8 'G' | u24 checksum of the entry and its number | i32 hash of tags
 *
 * Entries in memory do not have it. One that fails it reads as zeros, like one that was never written.
 * A delivery time needs the whole code, so the entries of delay levels have no checksum.
 */
import { viewOf } from '../../protocol/mod.ts';
import { TAGS_AT } from './queue-entries.ts';

const MARK = 0x47;
const HASH_AT = TAGS_AT + 4;

/** Changes and returns `entries`. `first` is the number of the first entry in its queue. */
export function addChecksums(entries: Buffer, entryBytes: number, first: number): Buffer {
  const view = viewOf(entries);
  for (let at = 0, number = first; at < entries.length; at += entryBytes, number++) {
    if (view.getInt32(at + TAGS_AT) !== view.getInt32(at + HASH_AT) >> 31) continue;
    view.setInt32(at + TAGS_AT, checksumOf(view, at, entryBytes, number));
  }
  return entries;
}

/** The reverse of `addChecksums`, for entries that were read. Clears the entries that have changed. */
export function takeChecksums(entries: Buffer, entryBytes: number, first: number): void {
  const view = viewOf(entries);
  for (let at = 0, number = first; at < entries.length; at += entryBytes, number++) {
    const found = view.getInt32(at + TAGS_AT);
    if (found >>> 24 !== MARK) continue;
    view.setInt32(at + TAGS_AT, view.getInt32(at + HASH_AT) >> 31);
    if (found !== checksumOf(view, at, entryBytes, number)) entries.fill(0, at, at + entryBytes);
  }
}

/** Covers whole words only: the last two bytes of a unit with batches are unused. */
function checksumOf(view: DataView, at: number, entryBytes: number, number: number): number {
  let sum = Math.imul(number, 0x85eb_ca6b);
  for (let word = at; word + 4 <= at + entryBytes; word += 4) {
    sum = Math.imul(sum ^ view.getInt32(word), 0x9e37_79b1);
    sum ^= sum >>> 15;
  }
  return (MARK << 24) | (sum >>> 8);
}

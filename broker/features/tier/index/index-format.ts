/**
 * Finds the records of a tiered file by other means than their queue. This is a storage format.
 *
 *     for each kind and slot, the number of its first entry | the number of entries | the entries
 *
 * All numbers have 32 bits. The entries of a slot are in the order of the log.
 *
 *     kind          hash                  detail               position    value
 *     log offset    offset in the file    size                 record      0
 *     key, tag      of topic and text     offset in the file   record      store time in seconds
 *     light queue   of its name           more of that hash    record      offset in the light queue
 */
import { hash as digest } from 'node:crypto';
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';

export const KIND = { logOffset: 0, key: 1, tag: 2, light: 3 } as const;
export type Kind = (typeof KIND)[keyof typeof KIND];

export const WORD_BYTES = 4;
export const ENTRY_BYTES = 4 * WORD_BYTES;
/** The position that is stored for a record whose topic was deleted before the upload. */
export const NOWHERE = 0xffff_ffff;
const KINDS = Object.keys(KIND).length;
/** Each kind of entry has one slot per this many bytes of the log. */
export const LOG_BYTES_A_SLOT = 256 * 1024;

export interface IndexEntry {
  readonly hash: number;
  readonly detail: number;
  /** Position of the record in the file's stream. */
  readonly position: number;
  readonly value: number;
}

export type Indexed = Pick<TieredFile, 'indexSlots'>;

export function countSlots(logBytes: number): number {
  return Math.ceil(logBytes / LOG_BYTES_A_SLOT);
}

export function entriesAt({ indexSlots }: Indexed): number {
  return (KINDS * indexSlots + 1) * WORD_BYTES;
}

/** An entry's slot. Nearby log offsets share a slot, because they are often looked up together. */
export function slotOf({ indexSlots }: Indexed, kind: Kind, hash: number): number {
  const slot =
    kind === KIND.logOffset
      ? hash / LOG_BYTES_A_SLOT
      : ((Math.imul(hash, 0x9e37_79b1) >>> 0) / 2 ** 32) * indexSlots;
  return kind * indexSlots + Math.floor(slot);
}

/** A 64-bit hash of the name. It must not collide, because lookups do not compare the name itself. */
export function lightHashOf(name: string): Pick<IndexEntry, 'hash' | 'detail'> {
  const bytes = digest('sha256', name, 'buffer');
  return { hash: bytes.readUInt32BE(0), detail: bytes.readUInt32BE(WORD_BYTES) };
}

export function decodeEntries(bytes: Buffer, hash: number): IndexEntry[] {
  const entries: IndexEntry[] = [];
  for (let at = 0; at < bytes.length; at += ENTRY_BYTES) {
    if (bytes.readUInt32BE(at) !== hash || bytes.readUInt32BE(at + 2 * WORD_BYTES) === NOWHERE) {
      continue;
    }
    const word = (index: number): number => bytes.readUInt32BE(at + index * WORD_BYTES);
    entries.push({ hash, detail: word(1), position: word(2), value: word(3) });
  }
  return entries;
}

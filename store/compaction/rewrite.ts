/**
 * Compacts a queue by copying the records to keep into new files.
 *
 * Step 1 notes the newest offset of each key in the uncompacted part, until the table is full. Step 2
 * copies all records except replaced and moved records, and old tombstones. A tombstone is old when it
 * has left the log and an earlier pass has removed the values of its key. This delay lets a consumer that
 * has just read a value still get its tombstone. An old tombstone also stays while a group has not read it,
 * unless the disk needs the room. While keys move, it always stays: it may have to stop a copy.
 *
 * The last record always stays, because RocketMQ derives the end of the queue from it.
 */

import { hash } from 'node:crypto';
import { RECORD, readLong } from '../../protocol/mod.ts';
import type { FilePairs } from './file-pairs.ts';
import { KeptRecord } from './kept-record.ts';
import type { MovedKeys } from './moved-keys.ts';
import { type Work, whenLoaded } from './work.ts';

/** The groups that read a queue, as they were when a pass began. */
export interface TombstoneReaders {
  /** The lowest offset of these groups; infinite if there are none. */
  readonly firstUnread: number;
  /** Called for each tombstone that is not copied, although no newer message has replaced it. */
  noteLeftOut(offset: number): void;
  /** Called when the new files are in use. A pass that fails has removed nothing. */
  onRemoved(): void;
}

export interface Rewrite {
  readonly pairs: FilePairs;
  readonly cleanEnd: number;
  /** The first queue offset whose message is in the log. */
  readonly logStart: number;
  readonly readers: TombstoneReaders;
  readonly moved: MovedKeys | undefined;
  /** Whether the messages that have left are removed. */
  readonly sweeps: boolean;
  readonly needsRoom: boolean;
  readonly tableBytesMax: number;
  readonly write: (records: readonly Buffer[]) => Work;
}

/** Returns the new end of the clean part. */
export function* rewrite(plan: Rewrite): Work<number> {
  const { cleanEnd, logStart, moved, needsRoom, pairs, readers, sweeps, write } = plan;
  const readEnd = needsRoom ? Infinity : readers.firstUnread;
  const oldEnd = moved?.isMoving === true ? 0 : Math.min(cleanEnd, logStart, readEnd);
  const records =
    cleanEnd < pairs.end ? (yield* whenLoaded(() => pairs.measureFrom(cleanEnd))).records : 0;
  const newest = new NewestOffsets(records, plan.tableBytesMax);
  const notedEnd = yield* noteKeys(pairs, cleanEnd, newest);
  const record = new KeptRecord();
  const stays = (bytes: Buffer): boolean => {
    const { key, properties, view } = record.read(bytes);
    const offset = view.queueOffset;
    if (offset === pairs.end - 1 || key === '') return true;
    if (sweeps && moved?.placeOf(view.queueId, offset, properties) === 'left') return false;
    if (offset >= notedEnd) return true;
    if (newest.of(key) > offset) return false;
    if (offset >= oldEnd || !record.isTombstone) return true;
    readers.noteLeftOut(offset);
    return false;
  };
  for (let from = 0; from < pairs.end;) {
    const run = yield* whenLoaded(pairs.read.bind(pairs, from));
    from = endOf(run);
    yield* write(run.filter(stays));
  }
  return notedEnd;
}

export function endOf(records: readonly Buffer[]): number {
  return offsetOf(records.at(-1) as Buffer) + 1;
}

export function offsetOf(record: Buffer): number {
  return readLong(record, RECORD.queueOffset);
}

/** Notes each key's newest offset. Returns the offset of the first record that was not noted. */
function* noteKeys(pairs: FilePairs, start: number, newest: NewestOffsets): Work<number> {
  const record = new KeptRecord();
  let from = start;
  while (from < pairs.end) {
    const run = yield* whenLoaded(pairs.read.bind(pairs, from));
    const unnoted = run.find((bytes) => !newest.note(record.read(bytes).key, offsetOf(bytes)));
    if (unnoted !== undefined) return offsetOf(unnoted);
    from = endOf(run);
  }
  return from;
}

const WORDS = 4;
const SLOT_BYTES = 4 * WORDS + 8;
const FILL_MAX = 0.8;

/**
 * The newest queue offset of each key, in a table of fixed size. A key is identified by 128 bits of its
 * SHA-256, so its length does not matter, and no sender can make two keys collide.
 */
export class NewestOffsets {
  readonly #hashes: Int32Array;
  /** For each slot, the offset plus one; 0 in a free slot. */
  readonly #ends: Float64Array;
  readonly #sought = new Int32Array(WORDS);
  readonly #soughtBytes = Buffer.from(this.#sought.buffer);
  #room: number;

  constructor(keys: number, bytesMax: number) {
    const slots = Math.min(Math.ceil(keys / FILL_MAX) + 2, Math.floor(bytesMax / SLOT_BYTES));
    this.#hashes = new Int32Array(slots * WORDS);
    this.#ends = new Float64Array(slots);
    this.#room = Math.floor(slots * FILL_MAX);
  }

  /** Returns false, and changes nothing, if the key is new and the table is full. */
  note(key: string, offset: number): boolean {
    const slot = this.#slotOf(key);
    if (this.#ends[slot] === 0) {
      if (this.#room === 0) return false;
      this.#room--;
      this.#hashes.set(this.#sought, slot * WORDS);
    }
    this.#ends[slot] = offset + 1;
    return true;
  }

  /** The newest offset of `key`, or -1 if the key is unknown. */
  of(key: string): number {
    return (this.#ends[this.#slotOf(key)] as number) - 1;
  }

  #slotOf(key: string): number {
    const sought = this.#sought;
    // Reuse one buffer. A new buffer for each key would cost several times as much as the hash.
    this.#soughtBytes.write(hash('sha256', key, 'binary'), 'binary');
    const slots = this.#ends.length;
    let slot = ((sought[0] as number) >>> 0) % slots;
    const isSame = (word: number, index: number): boolean =>
      word === this.#hashes[slot * WORDS + index];
    while (this.#ends[slot] !== 0 && !sought.every(isSame)) slot = (slot + 1) % slots;
    return slot;
  }
}

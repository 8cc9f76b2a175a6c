/**
 * The entry of a queue with batches, which stands for one record of the log and all messages in it:
 *
 *     i64 log offset | i32 size | i64 tags code | i64 store time
 *     i64 queue offset of the first message | i16 messages | i32 -1 | i32 0
 *
 * The first 20 bytes are those of an entry in any other queue. The last two fields are RocketMQ's,
 * for compacted topics.
 */

import { readViewLong, writeViewLong } from '../../protocol/mod.ts';
import { ENTRY_BYTES, QueueEntries } from './queue-entries.ts';

export const UNIT_BYTES = 46;
/** RocketMQ keeps the number of messages in 16 bits. */
export const BATCH_MESSAGES_MAX = 0x7fff;

const AT = { size: 8, tagsCode: 12, storeTimestamp: 20, first: 28, messages: 36, compacted: 38 };

export interface Unit {
  readonly logOffset: number;
  readonly size: number;
  readonly tagsCode: number;
  readonly storeTimestamp: number;
  /** Queue offset of the first message. */
  readonly first: number;
  readonly messages: number;
}

/** A view of a unit in memory. One object is reused for all units of a queue. */
export class UnitView {
  view: DataView = new DataView(new ArrayBuffer(UNIT_BYTES));
  position = 0;

  get logOffset(): number {
    return readViewLong(this.view, this.position);
  }

  get size(): number {
    return this.view.getInt32(this.position + AT.size);
  }

  get storeTimestamp(): number {
    return readViewLong(this.view, this.position + AT.storeTimestamp);
  }

  get first(): number {
    return readViewLong(this.view, this.position + AT.first);
  }

  get messages(): number {
    return this.view.getInt16(this.position + AT.messages);
  }

  get end(): number {
    return this.first + this.messages;
  }

  /** Whether the fields are plausible. After the last unit, a file has zeros. */
  get isWritten(): boolean {
    const { first, logOffset, messages, size } = this;
    const isPossible = logOffset <= Number.MAX_SAFE_INTEGER && first <= Number.MAX_SAFE_INTEGER;
    return isPossible && logOffset >= 0 && size > 0 && first >= 0 && messages > 0;
  }

  set(unit: Unit): void {
    const { view, position } = this;
    writeViewLong(view, position, unit.logOffset);
    view.setInt32(position + AT.size, unit.size);
    writeViewLong(view, position + AT.tagsCode, unit.tagsCode);
    writeViewLong(view, position + AT.storeTimestamp, unit.storeTimestamp);
    writeViewLong(view, position + AT.first, unit.first);
    view.setInt16(position + AT.messages, unit.messages);
    view.setInt32(position + AT.compacted, -1);
    view.setInt32(position + AT.compacted + 4, 0);
  }

  /** Adds one more message of the same record. */
  grow(): void {
    this.view.setInt16(this.position + AT.messages, this.messages + 1);
  }
}

const ENTRIES_MAX = 64;

/** Converts a batch queue's units to ordinary queue entries, the only format that readers know. */
export class BatchEntries {
  readonly #view = new DataView(new ArrayBuffer(ENTRIES_MAX * ENTRY_BYTES));
  readonly #messages = new Int32Array(ENTRIES_MAX);
  #run = new QueueEntries();
  #max = 0;

  /** Makes `put` write to `run`, at most `entriesMax` entries. */
  begin(run: QueueEntries, entriesMax: number): void {
    run.view = this.#view;
    run.position = 0;
    run.count = 0;
    run.messages = this.#messages;
    this.#run = run;
    this.#max = Math.min(entriesMax, ENTRIES_MAX);
  }

  get isFull(): boolean {
    return this.#run.count >= this.#max;
  }

  /** Adds the entry of the last `messages` messages of the unit. */
  put({ view, position }: UnitView, messages: number): void {
    this.#messages[this.#run.count] = messages;
    const at = this.#run.count++ * ENTRY_BYTES;
    for (let byte = 0; byte < ENTRY_BYTES; byte += 4) {
      this.#view.setInt32(at + byte, view.getInt32(position + byte));
    }
  }
}

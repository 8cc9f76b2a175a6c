/**
 * Reads one stored message after another into the same memory, for code that handles very many.
 * What it returns is valid until the next read.
 */
import { MalformedFrame, PropertyList, RecordView } from '../../protocol/mod.ts';
import { type ConsumeQueue, type MessageStore, QueueEntries } from '../../store/mod.ts';

export type ReadableStore = Pick<
  MessageStore,
  'awaitsRepair' | 'findRecord' | 'queuesOf' | 'topic'
>;

/** Larger records get memory of their own. */
const REUSED_BYTES = 16_384;

export class MessageReader {
  /** The properties of the last message. Changes to them do not affect its record. */
  readonly properties: PropertyList = new PropertyList();
  readonly #store: Pick<MessageStore, 'findRecord'>;
  readonly #record = new RecordView();
  readonly #run = new QueueEntries();
  readonly #memory = Buffer.allocUnsafeSlow(REUSED_BYTES);

  constructor(store: Pick<MessageStore, 'findRecord'>) {
    this.#store = store;
  }

  /** The message at `logOffset`; undefined if there is none. */
  find(logOffset: number): RecordView | undefined {
    const bytes = this.#store.findRecord(logOffset, this.#memory);
    return bytes && this.read(bytes);
  }

  /** The message at the start of `bytes`; undefined if there is none. */
  read(bytes: Buffer): RecordView | undefined {
    try {
      const record = this.#record.read(bytes);
      this.properties.read(bytes, record.propertiesStart, record.propertiesEnd);
      return record;
    } catch (error) {
      if (error instanceof MalformedFrame) return undefined;
      throw error;
    }
  }

  /** The messages of a queue from an offset on. `onMissing` gets the log offsets of the others. */
  *from(
    queue: ConsumeQueue,
    first: number,
    onMissing?: (logOffset: number) => void,
  ): Generator<RecordView> {
    const run = this.#run;
    for (let offset = Math.max(first, queue.minOffset); offset < queue.maxOffset; offset++) {
      // For each message again, because a run is valid only until the next read of any queue.
      queue.entries(offset, queue.maxOffset - offset, run);
      if (run.count === 0 || !run.isMessage(0)) continue;
      const logOffset = run.logOffset(0);
      const record = this.find(logOffset);
      if (record === undefined) onMissing?.(logOffset);
      else yield record;
    }
  }
}

/** Log offset of the queue's first message at or after `from`; infinite if there is none. */
export function logOffsetFrom(queue: ConsumeQueue, from: number): number {
  const first = Math.max(from, queue.minOffset);
  return first < queue.maxOffset ? queue.logOffsetOf(first) : Number.POSITIVE_INFINITY;
}

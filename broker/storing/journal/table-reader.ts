/**
 * Applies the confirmed records of some topics to a table, in the order of the log, a slice in each
 * turn. It waits at a damaged record as long as the record can be repaired.
 */
import type { PropertyList, RecordView } from '../../../protocol/mod.ts';
import {
  continueSoon,
  DiskError,
  FatalError,
  ITEMS_PER_SLICE,
  type Runtime,
  SampledWarning,
  type Slices,
  type Timer,
} from '../../../runtime/mod.ts';
import type { ConsumeQueue, ReplicaStore } from '../../../store/mod.ts';
import { WAITING_MAX } from '../intake.ts';
import { MessageReader } from '../message-reader.ts';

const RETRY_MS = 50;
const RETRY_AFTER_BUG_MS = 5000;
/** The cost of reading a record, in the units of work of a slice. */
const RECORD_ITEMS = 2;
const BYTES_PER_ITEM = 8192;

export interface ReadTable {
  /** Each of these topics has one queue. */
  readonly topics: readonly string[];
  isFollowing(): boolean;
  /**
   * Empties the table. Returns the start offset in each topic, or undefined if these are not known yet.
   * A table without `begin` is loaded from files, and sets the reader's position itself.
   */
  begin?(): readonly number[] | undefined;
  /** Returns the units of work done, or a generator for the rest of this record's work. */
  apply(message: RecordView, properties: PropertyList): number | Slices;
  /** Called after each slice. */
  onRead?(): void;
}

export interface ReaderParts extends Pick<Runtime, 'clock' | 'internalErrors' | 'log'> {
  readonly store: ReplicaStore;
  readonly schedule: () => void;
}

interface Source {
  readonly topic: string;
  readonly reader: MessageReader;
  queue?: ConsumeQueue | undefined;
  next: number;
  /** The message at `next`, if this slice has read it. */
  head?: RecordView | undefined;
}

type Outcome = 'done' | 'more' | 'blocked';

export class TableReader {
  readonly #parts: ReaderParts;
  readonly #table: ReadTable;
  readonly #sources: readonly Source[];
  readonly #warning: SampledWarning;
  /** The table's state is based on the log up to this offset. */
  logEnd = 0;
  #rest: Slices | undefined;
  #state: 'new' | 'loading' | 'loaded' = 'new';
  #isBehind = false;
  #isRunning = false;
  #timer: Timer | undefined;

  constructor(parts: ReaderParts, table: ReadTable) {
    this.#parts = parts;
    this.#table = table;
    this.#warning = new SampledWarning(parts, 'Cannot read a table from the log; trying again');
    const open = (topic: string) => ({ topic, reader: new MessageReader(parts.store), next: 0 });
    this.#sources = table.topics.map(open);
  }

  /** Whether the table has all confirmed records. */
  get isCurrent(): boolean {
    for (const source of this.#sources) if (source.next < this.#endOf(source)) return false;
    return this.#state !== 'new' && this.#rest === undefined;
  }

  /** True once the table has caught up after being emptied. Also true if it does not follow the log. */
  get isInstalled(): boolean {
    return this.#state === 'loaded' || !this.#table.isFollowing();
  }

  nextOf(index: number): number {
    return (this.#sources[index] as Source).next;
  }

  moveTo(index: number, offset: number): void {
    (this.#sources[index] as Source).next = offset;
    this.#rest = undefined;
  }

  /** Call it when a master has changed the table directly, and has appended the matching records. */
  noteAppended(): void {
    this.logEnd = this.#parts.store.appendedEnd;
  }

  start(): void {
    this.#isRunning = true;
    this.wake();
  }

  stop(): void {
    this.#isRunning = false;
    this.#timer?.cancel();
  }

  restart(): void {
    if (this.#table.begin === undefined) return;
    this.#state = 'new';
    this.#isBehind = false;
    this.wake();
  }

  /** For a master: reads new records at once, unless the reader is behind. Returns `isCurrent`. */
  keepUp(): boolean {
    if (this.isCurrent) return true;
    if (!this.#isBehind) this.readSlice(this.#state === 'new' ? undefined : 4 * WAITING_MAX);
    return this.isCurrent;
  }

  /** Reads one slice now, and the rest in later turns. Returns true if more is ready to be read. */
  readSlice(items: number = ITEMS_PER_SLICE): boolean {
    let outcome: Outcome;
    try {
      outcome = this.#read(items);
      if (this.#state !== 'new') this.#table.onRead?.();
    } catch (error) {
      outcome = 'blocked';
      if (error instanceof DiskError) this.#warning.raise({ topic: this.#table.topics[0], error });
      else this.#giveUp(error);
    }
    this.#isBehind = outcome !== 'done';
    if (this.#isBehind) this.wake(outcome === 'blocked' ? RETRY_MS : 0);
    return outcome === 'more';
  }

  /** Reads in one step. Returns false if a record must be repaired first. Throws `DiskError`. */
  readAll(): boolean {
    return this.#read(Number.POSITIVE_INFINITY) === 'done';
  }

  wake(delayMs = 0): void {
    const { clock } = this.#parts;
    if (this.#timer !== undefined || !this.#isRunning || !this.#table.isFollowing()) return;
    this.#timer =
      delayMs > 0 ? clock.after(delayMs, this.#onTime) : continueSoon(clock, this.#onTime);
  }

  readonly #onTime = (): void => {
    this.#timer = undefined;
    if (this.#table.isFollowing()) this.readSlice();
  };

  /**
   * Handles a bug in applying a record: discards the table, which may be half changed, and rereads it
   * later. A crash would hit all brokers of the group, and skipping the record could lose a message.
   */
  #giveUp(error: unknown): void {
    if (this.#table.begin === undefined) throw error;
    // A `FatalError` with a cause means that a change of the table failed, and the broker can survive
    // that. Without a cause, as after a failed sync, the error stays fatal.
    const bug = error instanceof FatalError ? (error.cause ?? error) : error;
    this.#parts.internalErrors.contain('a table in the log', bug, { topic: this.#table.topics[0] });
    this.#state = 'new';
    this.#timer?.cancel();
    this.#timer = undefined;
    this.wake(RETRY_AFTER_BUG_MS);
  }

  #read(items: number): Outcome {
    if (!this.#prepare()) return 'blocked';
    for (let left = items; left > 0;) {
      if (this.#rest?.next().done === false) {
        left -= ITEMS_PER_SLICE;
        continue;
      }
      this.#rest = undefined;
      if (!this.#sources.every(this.#readHead)) return 'blocked';
      const source = this.#sources.reduce(earlierOf);
      if (source.head === undefined) {
        this.#state = 'loaded';
        return 'done';
      }
      left -= this.#apply(source, source.head);
    }
    return 'more';
  }

  #prepare(): boolean {
    for (const source of this.#sources) {
      this.#endOf(source);
      source.head = undefined;
    }
    if (this.#state !== 'new') return true;
    const offsets = this.#table.begin === undefined ? [] : this.#table.begin();
    if (offsets === undefined) return false;
    for (const [index, offset] of offsets.entries()) this.moveTo(index, offset);
    this.#state = 'loading';
    this.logEnd = this.#parts.store.confirmOffset;
    return true;
  }

  /** Returns the queue's end, but creates no topic. Restarts the reader if the queue was deleted. */
  #endOf(source: Source): number {
    const { store } = this.#parts;
    const { next, queue, topic } = source;
    if (queue !== undefined && !queue.isRemoved && next <= queue.nextOffset) return queue.maxOffset;
    if (queue !== undefined && next > 0) this.restart();
    source.queue = store.topicNames.has(topic) ? store.topic(topic).queue(0) : undefined;
    return source.queue?.maxOffset ?? 0;
  }

  /** Returns false if the message must be repaired first. Skips lost messages. */
  readonly #readHead = (source: Source): boolean => {
    const { store } = this.#parts;
    const { queue, reader } = source;
    if (queue === undefined || source.head !== undefined) return true;
    source.next = Math.max(source.next, queue.minOffset);
    for (; source.next < queue.maxOffset; source.next++) {
      source.head = reader.at(queue, source.next);
      if (source.head !== undefined) break;
      if (!store.isIntact(queue, source.next)) return false;
      if (store.awaitsRepair(queue.logOffsetOf(source.next))) return false;
    }
    return true;
  };

  #apply(source: Source, message: RecordView): number {
    const work = this.#table.apply(message, source.reader.properties);
    this.logEnd = Math.max(this.logEnd, message.logOffset + 1);
    source.head = undefined;
    source.next++;
    if (typeof work !== 'number') this.#rest = work;
    return RECORD_ITEMS + message.size / BYTES_PER_ITEM + (typeof work === 'number' ? work : 0);
  }
}

function earlierOf(one: Source, other: Source): Source {
  return (one.head?.logOffset ?? Infinity) < (other.head?.logOffset ?? Infinity) ? one : other;
}

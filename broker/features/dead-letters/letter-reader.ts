/**
 * Reads dead letters for one round of the keeper, without blocking on the disk and with pauses for other
 * work. Every method rejects once the round is aborted.
 */
import {
  type DecodedRecord,
  decodeRecord,
  type FirstLetter,
  firstLetterOf,
  offsetMessageId,
  originOfLetter,
  PROPERTY,
  parseProperties,
} from '../../../protocol/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';
import {
  type ConsumeQueue,
  QueueEntries,
  type QueueStore,
  type SearchStore,
} from '../../../store/mod.ts';
import { findMessage } from '../../storing/store-message.ts';

export interface LetterReaderParts {
  readonly clock: Clock;
  readonly store: QueueStore & SearchStore;
}

/** Enough to find out whether a letter was resent. */
export interface Identity {
  readonly origin: string;
  readonly first: FirstLetter;
}

export interface Letter extends Identity {
  readonly record: DecodedRecord;
}

const READS_A_TURN = 32;
const ENTRIES_A_READ = 1024;
/** Maximum number of messages with the same key hash that are compared with a letter's id. */
const HITS_MAX = 8;

export class LetterReader {
  readonly signal: AbortSignal;
  readonly #parts: LetterReaderParts;
  #reads = 0;

  constructor(parts: LetterReaderParts, signal: AbortSignal) {
    this.#parts = parts;
    this.signal = signal;
  }

  /** `later`: the letter is being repaired, or loaded from the tier. Undefined if it is gone for good. */
  find(queue: ConsumeQueue, offset: number): Promise<Letter | 'later' | undefined> {
    return this.read(() => {
      const record = this.#findRecord(queue, offset);
      return typeof record === 'object' ? letterOf(record) : record;
    });
  }

  /** A resent message has its letter's first offset id as its id, and the index finds that. */
  isResent({ first, origin }: Identity): Promise<boolean> {
    const { store } = this.#parts;
    const id = Buffer.from(first.offsetMessageId);
    const isCopy = (logOffset: number): boolean => {
      const record = findMessage(store, logOffset);
      if (record?.topic !== origin) return false;
      return parseProperties(record.properties).get(PROPERTY.UNIQUE_KEY) === first.offsetMessageId;
    };
    return this.read(() => {
      if (!store.topicNames.has(origin)) return false;
      const hash = store.keys.hashOf(store.topic(origin), id, 0, id.length);
      return store.keys.findNewest(hash, 0, HITS_MAX).some(isCopy);
    });
  }

  /** The size of the queue's letters from `first` on. */
  async measure(queue: ConsumeQueue, first: number): Promise<number> {
    const run = new QueueEntries();
    let offset = first;
    let bytes = 0;
    const measureSome = (): number => {
      queue.entries(offset, Math.min(ENTRIES_A_READ, queue.maxOffset - offset), run);
      let sum = 0;
      for (let index = 0; index < run.count; index++) {
        if (run.isMessage(index)) sum += run.size(index);
      }
      return sum;
    };
    for (; offset < queue.maxOffset; offset += Math.max(1, run.count)) {
      bytes += await this.read(() => (queue.isRemoved ? 0 : measureSome()));
    }
    return bytes;
  }

  async read<T>(read: () => T): Promise<T> {
    const { clock, store } = this.#parts;
    if (++this.#reads % READS_A_TURN === 0) await sleep(clock, 1, this.signal);
    this.signal.throwIfAborted();
    const result = await store.whenLoaded(read);
    this.signal.throwIfAborted();
    return result;
  }

  #findRecord(queue: ConsumeQueue, offset: number): DecodedRecord | 'later' | undefined {
    const { store } = this.#parts;
    if (queue.isRemoved) return 'later';
    if (offset < queue.minOffset) {
      const found = store.findOutsideLog(queue, offset);
      return typeof found === 'string' ? 'later' : found && decodeRecord(found);
    }
    if (!store.isIntact(queue, offset)) return 'later';
    const logOffset = queue.logOffsetOf(offset);
    if (logOffset < store.minOffset) return undefined;
    return findMessage(store, logOffset) ?? (store.awaitsRepair(logOffset) ? 'later' : undefined);
  }
}

function letterOf(record: DecodedRecord): Letter {
  const { logOffset, storeHost, storeTimestamp, topic } = record;
  const properties = parseProperties(record.properties);
  const own = { storeTimestamp, offsetMessageId: offsetMessageId(storeHost, logOffset) };
  const first = firstLetterOf({ ...own, properties });
  return { record, first, origin: originOfLetter({ topic, properties }) };
}

/**
 * Copies compacted messages that have left the log to another store: to a replica that begins with an
 * empty log, or through a backup. These messages and the remaining log together contain the newest
 * message of every key.
 */
import { MalformedFrame } from '../../protocol/mod.ts';
import { StoreError } from '../files/store-error.ts';
import { firstFrom } from '../queues/consume-queue.ts';
import type { Queues } from '../queues/queues.ts';
import type { Repairs } from '../repair/repairs.ts';
import type { CompactedQueue, WriteRecords } from './compacted-queue.ts';
import { compactedOf } from './compacted-topic.ts';
import type { Compaction } from './compaction.ts';
import { splitRecords } from './kept-record.ts';
import { NEW_STATE, type QueueState } from './queue-folders.ts';
import { endOf, offsetOf } from './rewrite.ts';
import { resultOf, type Work } from './work.ts';

/** All numbers except `queueId` are queue offsets; see `QueueState`. */
export interface OfferedQueue {
  readonly topic: string;
  readonly queueId: number;
  /** Queue offset of the queue's first message at or after the offer's `logOffset`. */
  readonly logStart: number;
  readonly copiedEnd: number;
  readonly cleanEnd: number;
  readonly reliedEnd: number;
  readonly lacksKeys: boolean;
}

export interface Offer {
  /** The offset at which the receiver's log begins. */
  readonly logOffset: number;
  readonly queues: readonly OfferedQueue[];
}

export interface OfferSource {
  /** Resolves with consecutive records from `offset` on, or with no bytes at the end. */
  fetch(queue: OfferedQueue, offset: number): Promise<Buffer>;
  /** Throws if the store must no longer be changed. */
  requireWanted(): void;
}

export interface TransferParts {
  readonly compaction: Compaction;
  readonly queues: Queues;
  readonly repair: Pick<Repairs, 'request'>;
  readonly cold: { delays(read: () => void, done: () => void): boolean };
}

export class CompactedTransfer {
  /** The `logOffset` of the offer that this store has copied completely. */
  takenFor: number | undefined;
  readonly #parts: TransferParts;
  /** The queues that still lacked messages after the last offer. */
  #unfilled = new WeakSet<CompactedQueue>();

  constructor(parts: TransferParts) {
    this.#parts = parts;
  }

  /**
   * Describes the compacted queues for a receiver whose log begins at `logOffset`. That offset must be
   * in this log. Every topic gets an entry. Returns undefined while a queue is being repaired, because
   * its `logStart` may be too low, and the receiver would then miss messages.
   */
  offer(logOffset: number): Offer | undefined {
    const { compaction, queues, repair } = this.#parts;
    for (const name of compaction.names) queues.topic(name).queue(0);
    const offered = compaction.all.map(({ logStart, queue, state }) => ({
      topic: queue.topic.name,
      queueId: queue.queueId,
      logStart: firstFrom(queue, logStart, logOffset),
      copiedEnd: state.copiedEnd,
      cleanEnd: state.cleanEnd,
      reliedEnd: state.reliedEnd,
      lacksKeys: state.lacksKeys || state.copiedEnd < logStart,
    }));
    let isCertain = true;
    for (const { logStart, queueId, topic } of logOffset > 0 ? offered : []) {
      const queue = queues.topic(topic).queue(queueId);
      if (logStart >= queue.maxOffset || queue.logOffsetOf(logStart) >= logOffset) continue;
      repair.request(queue, logStart);
      isCertain = false;
    }
    return isCertain ? { logOffset, queues: offered } : undefined;
  }

  /** Implements `OfferSource.fetch`. Undefined if the topic is not compacted, or during a repair. */
  async read(topic: string, queueId: number, offset: number): Promise<Buffer | undefined> {
    const { cold, compaction, queues } = this.#parts;
    const read = (): Buffer[] | undefined => {
      const isKnown = compaction.has(topic) && queues.topic(topic).isOpen(queueId);
      return isKnown ? compactedOf(queues.topic(topic).queue(queueId))?.read(offset) : undefined;
    };
    compaction.lend();
    await new Promise<void>((resolve) => void (cold.delays(read, resolve) || resolve()));
    const records = read();
    return records && Buffer.concat(records);
  }

  get isLacking(): boolean {
    return this.#lacking.length > 0;
  }

  /** Whether a queue lacks messages and has not been compared with an offer yet. */
  get awaitsOffer(): boolean {
    return this.#lacking.some((queue) => !this.#unfilled.has(queue));
  }

  /** The queues whose readers wait for an offer. */
  get awaited(): CompactedQueue[] {
    return this.#lacking.filter(({ awaitsCopy }) => awaitsCopy);
  }

  get #lacking(): CompactedQueue[] {
    return this.#parts.compaction.all.filter(({ state }) => state.lacksKeys);
  }

  /** For a store with an empty log: replaces all compacted queues with the offered ones. */
  async takeAll({ logOffset, queues: offered }: Offer, source: OfferSource): Promise<void> {
    const { compaction, queues } = this.#parts;
    if (this.takenFor === logOffset) return;
    this.takenFor = undefined;
    for (const compacted of compaction.all) compacted.restartAt(0);
    for (const offer of offered) {
      const queue = queues.topic(offer.topic).queue(offer.queueId);
      await this.#take(compaction.use(offer.topic).queueOf(queue), offer, source, offer.logStart);
    }
    this.takenFor = logOffset;
    this.#unfilled = new WeakSet(this.#lacking);
  }

  /** Throws `StoreError` if a log that begins at `logOffset` leaves a gap after the copied records. */
  requireStart(logOffset: number): void {
    if (logOffset <= (this.takenFor ?? logOffset)) return;
    const reason = `its log begins at ${logOffset}, compacted topics were copied for ${this.takenFor}`;
    throw new StoreError('Unreadable', reason);
  }

  /** Replaces each queue that lacks old messages, if the offered queue has those messages. */
  async complete({ queues: offered }: Offer, source: OfferSource): Promise<void> {
    const { compaction, queues } = this.#parts;
    for (const offer of offered) {
      if (offer.lacksKeys || !compaction.has(offer.topic)) continue;
      const compacted = compactedOf(queues.topic(offer.topic).queue(offer.queueId));
      if (compacted?.state.lacksKeys !== true || compacted.logStart > offer.copiedEnd) continue;
      await this.#take(compacted, offer, source, compacted.logStart);
    }
    this.#unfilled = new WeakSet(this.#lacking);
  }

  /** Rejects with `DiskError`, `StoreError`, or an error of `source`. */
  async #take(compacted: CompactedQueue, offer: OfferedQueue, source: OfferSource, end: number) {
    const fetch = (from: number): Promise<Buffer> => source.fetch(offer, from);
    let isTaken = false as boolean;
    function* take(): Work {
      yield* compacted.receive(
        (write) => fill(write, fetch, offer, end),
        () => source.requireWanted(),
      );
      isTaken = true;
    }
    source.requireWanted();
    await this.#parts.compaction.run(compacted, take());
    if (!isTaken) throw new StoreError('Unreadable', `topic ${offer.topic} has changed meanwhile`);
  }
}

function* fill(
  write: WriteRecords,
  fetch: (from: number) => Promise<Buffer>,
  { cleanEnd, lacksKeys, reliedEnd, topic }: OfferedQueue,
  end: number,
): Work<QueueState> {
  let from = 0;
  let takenEnd = 0;
  while (from < end) {
    const records = requireAscending(yield* resultOf(fetch(from)), from, topic);
    if (records.length === 0) break;
    from = endOf(records);
    const taken = records.filter((record) => offsetOf(record) < end);
    if (taken.length > 0) takenEnd = endOf(taken);
    yield* write(taken);
  }
  const ends = { copiedEnd: end, cleanEnd: Math.min(cleanEnd, takenEnd), reliedEnd };
  return { ...NEW_STATE, ...ends, lacksKeys };
}

function requireAscending(bytes: Buffer, from: number, topic: string): Buffer[] {
  try {
    const records = splitRecords(bytes);
    const offsets = [from - 1, ...records.map(offsetOf)];
    if (records.every((record, index) => offsetOf(record) > (offsets[index] as number))) {
      return records;
    }
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error;
  }
  throw new StoreError('Unreadable', `the records of topic ${topic} from ${from} on are damaged`);
}

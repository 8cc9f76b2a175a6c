/**
 * A master's periodic pass over all light queues. It removes a lite topic that has been idle for too
 * long, has no message left, or has no parent. Other light queues are never removed. If all messages of
 * such a queue have expired, the pass writes the queue's next offset to the log, for new replicas.
 *
 * With tiered storage, lite topics outlive their log records. So the pass also writes their next
 * offsets, and the offsets of groups that still read from the tier.
 */
import { isLiteQueue, splitLiteQueue } from '../../../../protocol/mod.ts';
import { DiskError, endOfTurn, SlicedJob, type Slices } from '../../../../runtime/mod.ts';
import type { JournalChange, LightQueue } from '../../../../store/mod.ts';
import { liteExpirationOf } from '../../../tables/topics/attributes.ts';
import type { LightJournal } from './light-journal.ts';
import type { LightParts } from './parts.ts';

const MINUTE_MS = 60_000;

export class Upkeep {
  readonly #parts: LightParts;
  /** Returns false if the store refuses. */
  readonly #append: (changes: readonly JournalChange[]) => boolean;
  readonly #journal: Pick<LightJournal, 'commit' | 'mark' | 'offsetOf'>;
  readonly #job: SlicedJob;
  #startMs = 0;
  /** When the last pass began, and the start of the log then. */
  #last: { readonly ms: number; readonly logStart: number } | undefined;
  /** If the log still starts at this offset, `appendMissingEnds` has nothing to write. */
  #completeFrom = 0;

  constructor(
    parts: LightParts,
    append: (changes: readonly JournalChange[]) => boolean,
    journal: Pick<LightJournal, 'commit' | 'mark' | 'offsetOf'>,
  ) {
    this.#parts = parts;
    this.#journal = journal;
    this.#append = append;
    this.#job = new SlicedJob(parts.clock);
  }

  /** Call it when this broker has become the master. */
  start(): void {
    this.#startMs = this.#parts.clock.monotonicMs();
    this.#last = undefined;
    this.#completeFrom = 0;
  }

  stop(): void {
    this.#job.cancel();
  }

  runIfDue(): void {
    const { admission, clock, config, store } = this.#parts;
    const ms = clock.monotonicMs();
    const isRecent =
      ms - (this.#last?.ms ?? Number.NEGATIVE_INFINITY) < config.liteTtlCheckInterval;
    if (
      (isRecent && this.#last?.logStart === store.minOffset) ||
      admission.whyUnsafe !== undefined ||
      store.light.awaitsRepair
    ) {
      return;
    }
    this.#last = { ms, logStart: store.minOffset };
    if (store.light.count > 0) this.#journal.mark();
    this.#job.start(this.#pass());
  }

  /** Writes the next offset of expired queues to the log. Call it before a replica copies the log. */
  async appendMissingEnds(): Promise<void> {
    const { clock, store } = this.#parts;
    const { minOffset } = store;
    if (this.#completeFrom === minOffset) return;
    for (const queues of store.light.list('')) {
      const kept = queues.filter((queue) => queue.hasMessages || !isLiteQueue(queue.name));
      const changes = kept.flatMap((queue) => this.#endOf(queue));
      if (changes.length > 0 && !this.#append(changes)) return;
      for (const queue of kept) this.#commitAgain(queue);
      await endOfTurn(clock);
    }
    this.#completeFrom = minOffset;
  }

  *#pass(): Slices {
    const { log, store } = this.#parts;
    try {
      for (const queues of store.light.list('')) {
        const leaving = queues.filter((queue) => !queue.isInLog);
        const changes = queues.flatMap((queue) => this.#changeOf(queue));
        if (changes.length > 0 && !this.#append(changes)) {
          this.#last = undefined;
          return;
        }
        for (const queue of leaving) this.#commitAgain(queue);
        yield 'pause';
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.warn('Cannot look for expired lite topics; trying again later', { error });
    }
  }

  #changeOf(queue: LightQueue): JournalChange[] {
    const { name } = queue;
    const parent = splitLiteQueue(name)?.[0];
    if (parent === undefined || !this.#hasExpired(queue, parent)) return this.#endOf(queue);
    return this.#isSettled(queue) ? [['remove', name, '', 0]] : [];
  }

  #endOf(queue: LightQueue): JournalChange[] {
    if (queue.isInLog || !this.#isSettled(queue)) return [];
    const end = ['end', queue.name, '', queue.maxOffset] as const;
    return [queue.hasMessages ? [...end, queue.lastStoreMs] : end];
  }

  /** False if the queue has a message or a removal that is not confirmed yet. */
  #isSettled({ maxOffset, name }: LightQueue): boolean {
    return this.#parts.store.light.nextOffset(name) === maxOffset;
  }

  /** Commits the groups' offsets again, so that they do not expire before the tiered messages. */
  #commitAgain(queue: LightQueue): void {
    if (this.#parts.tiering.light === undefined || !queue.hasMessages) return;
    for (const [group] of queue.listOffsets()) {
      const offset = this.#journal.offsetOf(queue, group);
      if (offset !== undefined && offset <= queue.minOffset) {
        this.#journal.commit(queue.name, group, offset);
      }
    }
  }

  #hasExpired(queue: LightQueue, parent: string): boolean {
    const { clock, config, store, topics } = this.#parts;
    const topic = topics.find(parent);
    if (topic === undefined || !queue.hasMessages) return true;
    const minutes = liteExpirationOf(topic.config.attributes) ?? 0;
    if (minutes <= 0 || clock.monotonicMs() - this.#startMs < config.minLiteTTl) return false;
    const idleMs = Math.max(minutes * MINUTE_MS, config.minLiteTTl);
    return queue.lastStoreMs < store.expiry.cutoffMs(idleMs);
  }
}

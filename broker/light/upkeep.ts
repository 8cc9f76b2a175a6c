/**
 * A master's pass over all light queues. It removes the lite topics that are idle for too long, have no
 * message left, or no parent. Other light queues stay for ever, so when their messages have expired it
 * writes their next offset to the log again: an empty replica learns of them only from there.
 */
import { isLiteQueue, splitLiteQueue } from '../../protocol/mod.ts';
import { DiskError, endOfTurn, SlicedJob, type Slices } from '../../runtime/mod.ts';
import type { JournalChange, LightQueue } from '../../store/mod.ts';
import { liteExpirationOf } from '../topics/attributes.ts';
import type { LightParts } from './parts.ts';

const MINUTE_MS = 60_000;

export class Upkeep {
  readonly #parts: LightParts;
  /** Returns false if the store refuses. */
  readonly #append: (changes: readonly JournalChange[]) => boolean;
  readonly #mark: () => void;
  readonly #job: SlicedJob;
  #startMs = 0;
  /** When the last pass began, and the start of the log then. */
  #last: { readonly ms: number; readonly logStart: number } | undefined;
  /** While the log begins here, it has the next offset of each queue that is no lite topic. */
  #completeFrom = 0;

  constructor(
    parts: LightParts,
    append: (changes: readonly JournalChange[]) => boolean,
    mark: () => void,
  ) {
    this.#parts = parts;
    this.#mark = mark;
    this.#append = append;
    this.#job = new SlicedJob(parts.clock);
  }

  /** This broker has become the master. */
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
    if (store.light.count > 0) this.#mark();
    this.#job.start(this.#pass());
  }

  /** Call it before a replica copies the log: it learns of an expired queue only from its end. */
  async appendMissingEnds(): Promise<void> {
    const { clock, store } = this.#parts;
    const { minOffset } = store;
    if (this.#completeFrom === minOffset) return;
    for (const queues of store.light.list('')) {
      const missing = queues.filter((queue) => !queue.isInLog && !isLiteQueue(queue.name));
      const changes = missing.flatMap((queue) => this.#changeOf(queue));
      if (changes.length > 0 && !this.#append(changes)) return;
      await endOfTurn(clock);
    }
    this.#completeFrom = minOffset;
  }

  *#pass(): Slices {
    const { log, store } = this.#parts;
    try {
      for (const queues of store.light.list('')) {
        const changes = queues.flatMap((queue) => this.#changeOf(queue));
        if (changes.length > 0 && !this.#append(changes)) {
          this.#last = undefined;
          return;
        }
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
    if (parent === undefined ? queue.isInLog : !this.#hasExpired(queue, parent)) return [];
    // It has a message or a removal that is not confirmed yet.
    if (this.#parts.store.light.nextOffset(name) !== queue.maxOffset) return [];
    return [parent === undefined ? ['end', name, '', queue.maxOffset] : ['remove', name, '', 0]];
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

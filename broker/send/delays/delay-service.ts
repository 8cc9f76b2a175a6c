/** Delivers delayed messages, with one `DelayedQueue` for each delay level. */
import { SCHEDULE_TOPIC } from '../../../protocol/mod.ts';
import { firstWaiting } from './delay-topic.ts';
import { DelayedQueue, type DelayedQueueParts } from './delayed-queue.ts';

export class DelayService {
  readonly #parts: DelayedQueueParts;
  readonly #queues = new Map<number, DelayedQueue>();
  #isRunning = false;

  constructor(parts: DelayedQueueParts) {
    this.#parts = parts;
    parts.store.observe({
      topic: SCHEDULE_TOPIC,
      onArrival: ({ queueId }) => {
        if (this.#isRunning) this.#wake(queueId + 1);
      },
    });
  }

  start(): void {
    const { progress, store } = this.#parts;
    this.#isRunning = true;
    // Levels that are no longer configured may still have messages.
    const stored = store.queuesOf(SCHEDULE_TOPIC).map(({ queueId }) => queueId + 1);
    for (const level of new Set([...stored, ...progress.levels()])) this.#wake(level);
  }

  stop(): void {
    this.#isRunning = false;
    for (const queue of this.#queues.values()) queue.stop();
    this.#queues.clear();
  }

  /** Log offset of the oldest undelivered message, or infinity. This also works on a slave. */
  neededFrom(): number {
    const { progress, store } = this.#parts;
    const waiting = store.queuesOf(SCHEDULE_TOPIC).map((queue) => {
      const first = firstWaiting(store, queue, progress.next(queue.queueId + 1));
      if (first >= queue.maxOffset) return Number.POSITIVE_INFINITY;
      return store.isIntact(queue, first) ? queue.logOffsetOf(first) : 0;
    });
    return Math.min(Number.POSITIVE_INFINITY, ...waiting);
  }

  #wake(level: number): void {
    let queue = this.#queues.get(level);
    if (queue === undefined) {
      queue = new DelayedQueue(this.#parts, level);
      this.#queues.set(level, queue);
    }
    queue.wake();
  }
}

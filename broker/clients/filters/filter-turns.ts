/**
 * Schedules waiting consumers, round-robin, to examine new messages. Tag filters are much faster than
 * SQL92 filters, so the two kinds are scheduled separately. Each kind rotates over its lanes. A lane is
 * a topic or a queue.
 */
import { type Clock, DueWork } from '../../../runtime/mod.ts';

export type FilterKind = 'none' | 'tags' | 'properties';

export class FilterTurns<T> {
  readonly #byTags: DueWork<T>;
  readonly #byProperties: DueWork<T>;

  constructor(clock: Clock, examine: (consumer: T) => void) {
    this.#byTags = new DueWork(clock, examine);
    this.#byProperties = new DueWork(clock, examine);
  }

  add(consumer: T, filter: FilterKind, lane: unknown): void {
    (filter === 'properties' ? this.#byProperties : this.#byTags).add(consumer, lane);
  }

  delete(consumer: T, lane: unknown): void {
    this.#byTags.delete(consumer, lane);
    this.#byProperties.delete(consumer, lane);
  }
}

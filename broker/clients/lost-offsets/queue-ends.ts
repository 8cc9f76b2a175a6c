/** The end of each queue at the time when the log's end was lost. Lower offsets are still valid. */
import { firstFrom, type QueueStore, searchQueue } from '../../../store/mod.ts';
import type { ArchivedEnds } from '../../storing/archive.ts';
import type { Queue } from '../../tables/offsets/group-queue.ts';
import type { Topics } from '../../tables/topics/topics.ts';

interface QueueEndsParts {
  readonly tiered: ArchivedEnds | undefined;
  readonly store: QueueStore;
  readonly topics: Pick<Topics, 'find'>;
}

export class QueueEnds {
  readonly #parts: QueueEndsParts;
  readonly #logEnd: number;

  constructor(parts: QueueEndsParts, logEnd: number) {
    this.#parts = parts;
    this.#logEnd = logEnd;
  }

  /** Call it regularly, because the log at the point of the loss may move to tiered storage. */
  prepare(): void {
    if (this.#hasLeftDisk) this.#parts.tiered?.prepare(this.#logEnd);
  }

  /**
   * The queue's next offset at the time of the loss. The result is too low until that part of the log
   * is confirmed. A low result only causes duplicates. Throws `DiskError`.
   */
  atLoss({ topic, queueId }: Queue): number {
    const { store, topics } = this.#parts;
    const logEnd = this.#logEnd;
    const queue = topics.find(topic)?.stored.queue(queueId);
    if (queue !== undefined) {
      const isTiered = this.#hasLeftDisk && queue.topic.cleanup?.tier !== undefined;
      const tiered = isTiered ? this.#parts.tiered?.find(topic, queueId) : undefined;
      return Math.min(tiered ?? Infinity, firstFrom(queue, queue.minOffset, logEnd));
    }
    const light = store.light.find(topic);
    if (light === undefined) return 0;
    const isBefore = (at: number): boolean => (light.read(at, 1)[0]?.logOffset ?? logEnd) < logEnd;
    return searchQueue(light.minOffset, light.maxOffset, isBefore);
  }

  now({ topic, queueId }: Queue): number {
    const { store, topics } = this.#parts;
    return topics.find(topic)?.stored.queue(queueId).nextOffset ?? store.light.nextOffset(topic);
  }

  get #hasLeftDisk(): boolean {
    return this.#parts.store.minOffset > this.#logEnd;
  }
}

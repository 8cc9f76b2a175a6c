/**
 * Adds confirmed messages of the log to their queues and to the index.
 *
 * Invariant: queues and index contain exactly the messages that end at or before `end`, and `end` never
 * exceeds the confirm offset. So messages that consumers have seen are not cut from the log later.
 */

import type { MessageIndex } from '../index/message-index.ts';
import type { LightFeed } from '../light/light-feed.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import type { Extents } from '../queues/extents.ts';
import { NO_QUEUE, PendingRing } from '../queues/pending-ring.ts';

const NONE: readonly number[] = [];

/** A gap or restart in a queue's offsets, at the pending record that begins at `logOffset`. */
interface Jump {
  readonly logOffset: number;
  readonly topic: string;
  /** The queue's next offset before that record. */
  readonly former: number;
  readonly change: (queue: ConsumeQueue) => void;
}

export class Dispatch {
  readonly pending: PendingRing;
  readonly #index: MessageIndex | undefined;
  readonly #extents: Extents;
  readonly #onArrival: (queue: ConsumeQueue) => void;
  /** All queues, by their `reference`. */
  readonly queues: ConsumeQueue[] = [];
  /** Queues with entries that are not yet in a file. */
  readonly dirty: ConsumeQueue[] = [];
  readonly #grown: ConsumeQueue[] = [];
  /** The pending jumps in log order. Each pending record has at most one jump. */
  readonly #jumps: Jump[] = [];
  /** The feed of the light queues. It advances with `end`, and rolls back with pending messages. */
  light: Pick<LightFeed, 'advance' | 'rollBack'> | undefined = undefined;
  /** Log offset after the last message in queues and index. */
  end = 0;
  /** Log offset up to which the log is known to be confirmed. It is at most `end`. */
  confirmedEnd = 0;
  /** Log offset of the last message; -1 if there is none. */
  lastRecord = -1;
  /** Store time of the last message; 0 if there is none. */
  lastTimestamp = 0;

  constructor(
    pendingMax: number,
    index: MessageIndex | undefined,
    extents: Extents,
    onArrival: (queue: ConsumeQueue) => void,
  ) {
    this.pending = new PendingRing(pendingMax);
    this.#index = index;
    this.#extents = extents;
    this.#onArrival = onArrival;
  }

  /** Dispatches messages that end at or before `confirmed`. Calls `onArrival` once per queue. */
  advance(confirmed: number): void {
    const { pending } = this;
    while (pending.firstEnd <= confirmed) {
      if (this.#jumps.length > 0) this.#jumpIfDue();
      this.#move();
    }
    this.confirmedEnd = Math.max(this.confirmedEnd, Math.min(this.end, confirmed));
    this.light?.advance(this.end);
    const grown = this.#grown;
    for (let index = 0; index < grown.length; index++) {
      const queue = grown[index] as ConsumeQueue;
      queue.hasGrown = false;
      this.#onArrival(queue);
    }
    grown.length = 0;
  }

  /**
   * Sets a queue's next offset to the queue offset of a record. That record must be registered next.
   * `change` adapts the queue's entries after the earlier messages have been dispatched.
   */
  jump(
    queue: ConsumeQueue,
    { logOffset, queueOffset }: { readonly logOffset: number; readonly queueOffset: number },
    change: Jump['change'],
  ): void {
    const topic = queue.topic.name;
    const former = queue.nextOffset;
    if (former === queue.maxOffset && !this.hasJump(topic)) change(queue);
    else this.#jumps.push({ logOffset, topic, former, change });
    queue.nextOffset = queueOffset;
  }

  /** Whether a jump is pending. If so, do not compare `nextOffset` and `maxOffset` in this topic. */
  hasJump(topic: string): boolean {
    return this.#jumps.some((jump) => jump.topic === topic);
  }

  /** Log offsets of the pending messages that have a key with this hash, ascending. */
  waitingWith(hash: number): readonly number[] {
    if (!this.pending.hasKey(hash)) return NONE;
    const found = this.pending.withKey(hash);
    return found
      .filter(({ queue }) => queue === NO_QUEUE || this.queues[queue]?.isRemoved === false)
      .map(({ start }) => start);
  }

  clear(): void {
    this.light?.rollBack(-1);
    this.#jumps.length = 0;
    while (this.pending.popAfter(-1) !== undefined);
  }

  /** Forgets the pending messages that end after `offset` and frees their queue offsets. */
  rollBack(offset: number): void {
    this.light?.rollBack(offset);
    for (;;) {
      const reference = this.pending.popAfter(offset);
      if (reference === undefined) return;
      if (reference === NO_QUEUE) continue;
      const queue = this.queues[reference] as ConsumeQueue;
      queue.nextOffset--;
      const jump = this.#jumps.at(-1);
      if (jump === undefined || jump.logOffset <= (this.pending.newestStart ?? -1)) continue;
      queue.nextOffset = jump.former;
      this.#jumps.pop();
    }
  }

  /** Called after queues and index were cut: they hold the messages that end at or before `end`. */
  rewindTo(end: number, lastRecord: number): void {
    this.end = end;
    this.confirmedEnd = Math.min(this.confirmedEnd, end);
    this.lastRecord = lastRecord;
  }

  #jumpIfDue(): void {
    const { change, logOffset } = this.#jumps[0] as Jump;
    if (logOffset >= this.pending.firstEnd) return;
    this.#jumps.shift();
    // Look the queue up again, because the topic's queue type may have changed meanwhile.
    const queue = this.queues[this.pending.firstQueue] as ConsumeQueue;
    const { isRemoved, nextOffset } = queue;
    if (!isRemoved) change(queue);
    queue.nextOffset = nextOffset;
  }

  #move(): void {
    const { pending } = this;
    const end = pending.firstEnd;
    const start = end - pending.firstSize;
    const reference = pending.firstQueue;
    const time = pending.firstTime;
    if (reference !== NO_QUEUE) {
      this.#addEntry(this.queues[reference] as ConsumeQueue, start, time);
    }
    const keys = pending.firstKeyCount;
    for (let key = 0; key < keys; key++) this.#index?.add(pending.takeKey(), start, time);
    pending.shift();
    this.end = end;
    this.lastRecord = start;
    this.lastTimestamp = time;
  }

  #addEntry(queue: ConsumeQueue, start: number, time: number): void {
    if (queue.isRemoved) return;
    this.#extents.note(queue);
    queue.add(start, this.pending.firstSize, this.pending.firstTagsCode, time);
    if (!queue.isDirty) {
      queue.isDirty = true;
      this.dirty.push(queue);
    }
    if (!queue.hasGrown) {
      queue.hasGrown = true;
      this.#grown.push(queue);
    }
  }
}

/**
 * Counts the bytes of queues by topic, in the background. Sizes come from the entries of a
 * queue. Only where messages of all topics wait, each record is read for its real topic.
 */
import { isSystemTopic, PROPERTY } from '../../protocol/mod.ts';
import { type ConsumeQueue, type MessageStore, QueueEntries } from '../../store/mod.ts';
import type { Topics } from '../topics/topics.ts';
import type { Account, Accounts } from './accounts.ts';
import { addSums, QueueSums, type Range } from './queue-sums.ts';

/** It yields how many items it has visited, or a read from the disk that it waits for. */
export type Counting<T = void> = Generator<number | ((done: () => void) => boolean), T>;

/** The work of one turn. */
const STEP = { entries: 4096, records: 128 };
/** A long queue is read in several rounds, so that the others are counted meanwhile. */
const STEPS_A_ROUND = 512;
/** Adding up this many entries takes as long as visiting one item. */
const ENTRIES_AN_ITEM = 32;

export interface QueueCounterParts {
  readonly store: MessageStore;
  readonly topics: Topics;
  readonly accounts: Accounts;
}

type Owner = Account | undefined;

export class QueueCounter {
  readonly #parts: QueueCounterParts;
  readonly #run = new QueueEntries();
  /** The sums hold while the things in `basis` stay the same. */
  #known = new WeakMap<ConsumeQueue, { basis: unknown[]; sums: QueueSums<Owner> }>();

  constructor(parts: QueueCounterParts) {
    this.#parts = parts;
    // Other messages will get the offsets of the lost ones.
    parts.store.observe({ onLost: () => void (this.#known = new WeakMap()) });
  }

  /** Adds what the queue has from `first` on to `totals`. */
  *count(queue: ConsumeQueue, first: number, totals: Map<Owner, number>): Counting {
    const [sums, end] = [this.#sumsOf(queue), queue.maxOffset];
    const isShared = isSystemTopic(queue.topic.name);
    const stepLength = isShared ? STEP.records : STEP.entries;
    for (let step = 0; step < STEPS_A_ROUND; step++) {
      const gap = sums.findGap(first, end);
      if (gap === undefined) break;
      const { from } = gap;
      const count = Math.min(gap.end - from, stepLength);
      const { coldReader } = this.#parts.store;
      yield (done) => coldReader.loadsRange(queue, { from, count, withRecords: isShared }, done);
      if (queue.isRemoved) return;
      const range = isShared
        ? this.#readRecords(queue, from, count)
        : this.#read(queue, from, count);
      // Damaged entries are counted after their repair.
      if (range.end === from && !this.#parts.store.isIntact(queue, from)) break;
      sums.add({ ...range, end: Math.max(range.end, from + 1) }, 4 * stepLength);
      yield isShared ? 2 * count : 1 + count / ENTRIES_AN_ITEM;
    }
    addSums(totals, sums.totals);
  }

  #sumsOf(queue: ConsumeQueue): QueueSums<Owner> {
    const { accounts, topics } = this.#parts;
    const { name } = queue.topic;
    const owners = isSystemTopic(name) ? accounts.ownership : accounts.findOfTopic(queue.topic);
    const basis = [topics.find(name), owners];
    const known = this.#known.get(queue);
    if (known?.basis.every((one, index) => one === basis[index])) return known.sums;
    const sums = new QueueSums<Owner>();
    this.#known.set(queue, { basis, sums });
    return sums;
  }

  #read(queue: ConsumeQueue, from: number, count: number): Range<Owner> {
    const run = this.#run;
    let [end, sum] = [from, 0];
    do {
      queue.entries(end, from + count - end, run);
      for (let index = 0; index < run.count && end < from + count; index++) {
        if (run.isMessage(index)) sum += run.size(index);
        end += queue.topic.hasBatches ? (run.messages[index] as number) : 1;
      }
    } while (run.count > 0 && end < from + count);
    return { from, end, sums: new Map([[this.#parts.accounts.findOfTopic(queue.topic), sum]]) };
  }

  #readRecords(queue: ConsumeQueue, from: number, count: number): Range<Owner> {
    const { accounts, store } = this.#parts;
    const [run, sums] = [this.#run, new Map<Owner, number>()];
    queue.entries(from, count, run);
    for (let index = 0; index < run.count; index++) {
      const [logOffset, size] = [run.logOffset(index), run.size(index)];
      const isInLog = logOffset >= store.minOffset && logOffset + size <= store.writtenEnd;
      if (!run.isMessage(index) || !isInLog) continue;
      const topic = store.properties.find(logOffset, size)?.get(PROPERTY.REAL_TOPIC);
      const owner = accounts.findOwner(topic ?? '');
      sums.set(owner, (sums.get(owner) ?? 0) + size);
    }
    return { from, end: from + run.count, sums };
  }
}

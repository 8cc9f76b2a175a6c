/**
 * Limits the memory for the progress of groups: their offsets, and the POP state of each queue. A group
 * is never refused in a topic that it already reads. If set, `consumerGroupsMax` replaces this limit.
 */
import { Failure, halvesOf, isRetryTopic } from '../../../protocol/mod.ts';
import { HEAP_IS_FULL, type RequireShare, type TableLimitParts } from '../files/table-limit.ts';
import type { ConsumerOffsets } from './consumer-offsets.ts';

/** Memory per offset, including garbage. The POP state of a queue counts as one more offset. */
const MEMORY_PER_OFFSET = 2048;
/** The statistics and metrics of a group in a topic count as this many offsets. */
const READER_OFFSETS = 3;
/** A group that pops from a topic may need a retry topic for it, which counts as this many offsets. */
const RETRY_TOPIC_OFFSETS = 2;
/** A popped topic counts as at least this many offsets per group, which limits the retry topics. */
const POP_READER_OFFSETS_MIN = 16;
/** Groups with few topics may exceed the limit by this factor. */
const RESERVE_FACTOR = 1.125;
const FEW_TOPICS = 16;
const RECOUNT_MS = 250;

/** The queues that are read with POP, by `topic@group`. */
export type OtherReaders = ReadonlyMap<string, { readonly size: number }>;

interface OffsetLimitParts extends TableLimitParts {
  readonly listOtherReaders: () => OtherReaders | undefined;
  readonly requireShare: RequireShare;
}

export class OffsetLimit {
  readonly #parts: OffsetLimitParts;
  readonly #offsets: ConsumerOffsets;
  readonly #allowed: number;
  readonly #count: () => number;

  constructor(parts: OffsetLimitParts, offsets: ConsumerOffsets) {
    this.#offsets = offsets;
    this.#parts = parts;
    this.#allowed = Math.floor(parts.memoryBytes / MEMORY_PER_OFFSET);
    this.#count = recounted(parts.clock, () => this.#countOffsets());
  }

  requireRoomForGroup(group: string): void {
    if (!this.#isAbove(this.#allowed)) return;
    this.#refuse(group, `Cannot create consumer group ${group} by its first use`);
  }

  requireRoomForTopic(topic: string, group: string): void {
    const { config, heap, noteRefusal } = this.#parts;
    const offsets = this.#offsets;
    if (offsets.isReading(topic, group) || isRetryTopic(topic)) return;
    const what = `Group ${group} cannot begin to consume topic ${topic}`;
    const factor = offsets.countTopics(group) < FEW_TOPICS ? RESERVE_FACTOR : 1;
    if (this.#isAbove(this.#allowed * factor)) this.#refuse(group, what);
    if (config.consumerGroupsMax > 0) return;
    const entries = () => this.#offsetsOfGroups();
    this.#parts.requireShare(group, {
      noun: 'offsets',
      size: this.#count(),
      sizeMax: this.#allowed,
      entries,
    });
    if (!heap.isFull) return;
    noteRefusal('heap', { name: group });
    throw new Failure('NoPermission', `${what}: ${HEAP_IS_FULL}`);
  }

  #isAbove(limit: number): boolean {
    return this.#parts.config.consumerGroupsMax === 0 && this.#count() > limit;
  }

  #countOffsets(): number {
    let popped = 0;
    let forPop = 0;
    for (const [key, { size }] of this.#parts.listOtherReaders() ?? []) {
      popped += size + READER_OFFSETS;
      forPop += isRetryTopic(key)
        ? size
        : Math.max(size + RETRY_TOPIC_OFFSETS, POP_READER_OFFSETS_MIN - READER_OFFSETS - size);
    }
    // Count POP's positions too, because they become committed offsets a moment later.
    return Math.max(this.#offsets.count(READER_OFFSETS), popped) + forPop;
  }

  *#offsetsOfGroups(): Generator<[group: string, offsets: number]> {
    for (const [key, { size }] of this.#offsets.readers()) {
      yield [halvesOf(key)[1], size + READER_OFFSETS];
    }
  }

  #refuse(name: string, what: string): never {
    const offsets = this.#count();
    const allowed = this.#allowed;
    this.#parts.noteRefusal('consumerGroupsMax', { name, offsets, allowed });
    throw new Failure(
      'NoPermission',
      `${what}: the groups have ${offsets} offsets, and this broker has memory for ${allowed}. Delete some groups or topics, or give it more memory`,
    );
  }
}

function recounted(clock: TableLimitParts['clock'], count: () => number): () => number {
  let result = 0;
  let untilMs = 0;
  return () => {
    if (clock.monotonicMs() < untilMs) return result;
    result = count();
    untilMs = clock.monotonicMs() + RECOUNT_MS;
    return result;
  };
}

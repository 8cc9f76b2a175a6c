/**
 * One queue of dead letters on the master: which of its letters still wait for a person. A letter is
 * handled when it was resent, or when a group has consumed it.
 *
 * Two positions are stored as offsets of system groups, so they outlast restarts and elections. If a
 * crash sets them back, letters are looked at or written once more, and none is lost.
 */
import { groupOfLetters, isSystemGroup } from '../../../protocol/mod.ts';
import type { ConsumeQueue } from '../../../store/mod.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { Losses } from '../../tables/offsets/losses.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { Identity, LetterReader } from './letter-reader.ts';

export interface LetterQueueParts {
  readonly offsets: Pick<ConsumerOffsets, 'commit' | 'find' | 'groupsOf'>;
  readonly losses: Pick<Losses, 'note'>;
}

/** No letter before this group's offset waits. */
const HANDLED = 'CID_RMQ_SYS_HANDLED_LETTERS';
/** The letters before this group's offset are no longer served. Those that wait have a later copy. */
const MOVED = 'CID_RMQ_SYS_MOVED_LETTERS';
/** So many letters from the first waiting one on are looked at. All later ones count as waiting. */
const EXAMINED_MAX = 64;

export class LetterQueue {
  readonly topic: Topic;
  readonly queue: ConsumeQueue;
  /** The number of letters that wait, as of the last review. */
  waiting = 0;
  readonly #parts: LetterQueueParts;
  /** Where the queue began when this broker became master. It counts until a letter is handled. */
  readonly #start: number;
  /** By offset: the examined letters, so that a review reads each only once. */
  readonly #known = new Map<number, Identity | 'handled'>();

  constructor(parts: LetterQueueParts, topic: Topic, queue: ConsumeQueue) {
    this.#parts = parts;
    this.topic = topic;
    this.queue = queue;
    // The log may have lost its end. The next letters must not count as handled.
    for (const group of [HANDLED, MOVED]) {
      if ((this.#find(group) ?? 0) > queue.nextOffset) this.#commit(group, queue.nextOffset);
    }
    queue.hiddenEnd = this.#find(MOVED) ?? 0;
    this.#start = queue.servedFrom;
  }

  /** Whether the letters are written again. If not, they stay as long as any message of such a topic. */
  get isKept(): boolean {
    const { cleanup, hasBatches } = this.queue.topic;
    return cleanup === undefined && !hasBatches && this.#readers.length === 0;
  }

  /** The offset of the first letter that may still wait. */
  get firstWaiting(): number {
    const passed = [MOVED, ...this.#readers].map((group) => this.#find(group) ?? 0);
    const first = passed.reduce((one, other) => Math.max(one, other), this.#handledEnd);
    return Math.min(first, this.queue.maxOffset);
  }

  async review(reader: LetterReader): Promise<void> {
    const { queue } = this;
    const servedFrom = await reader.read(() => queue.servedFrom);
    let first = this.firstWaiting;
    const gone = Math.max(0, servedFrom - first) - this.#countHandled(first, servedFrom);
    first = Math.max(first, servedFrom);
    this.#noteHandled(first);
    this.noteDropped(gone);
    for (let offset = first; offset < Math.min(queue.maxOffset, first + EXAMINED_MAX); offset++) {
      if ((await this.#isHandled(reader, offset)) && offset === first) this.#noteHandled(++first);
    }
    this.waiting = queue.maxOffset - first - this.#countHandled(first, queue.maxOffset);
  }

  /** Call this when the copies of the waiting letters before `end` are safe. */
  hideBefore(end: number): void {
    if (this.queue.isRemoved) return;
    this.#commit(MOVED, end);
    this.queue.hiddenEnd = end;
  }

  noteDropped(count: number): void {
    const { name } = this.topic;
    if (this.queue.isRemoved) return;
    this.#parts.losses.note({
      group: groupOfLetters(name),
      topic: name,
      cause: 'deadLetters',
      count,
    });
  }

  get #handledEnd(): number {
    return this.#find(HANDLED) ?? this.#start;
  }

  get #readers(): string[] {
    return this.#parts.offsets.groupsOf(this.topic.name).filter((group) => !isSystemGroup(group));
  }

  #find(group: string): number | undefined {
    return this.#parts.offsets.find(this.topic.name, group, this.queue.queueId);
  }

  #commit(group: string, offset: number): void {
    this.#parts.offsets.commit(this.topic.name, group, this.queue.queueId, offset);
  }

  #noteHandled(end: number): void {
    if (end <= this.#handledEnd || this.queue.isRemoved) return;
    this.#commit(HANDLED, end);
    for (const offset of this.#known.keys()) if (offset < end) this.#known.delete(offset);
  }

  #countHandled(first: number, end: number): number {
    const handled = [...this.#known].filter(([, letter]) => letter === 'handled');
    return handled.filter(([offset]) => offset >= first && offset < end).length;
  }

  async #isHandled(reader: LetterReader, offset: number): Promise<boolean> {
    const letter = this.#known.get(offset) ?? (await reader.find(this.queue, offset));
    if (letter === 'later') return false;
    const isHandled =
      letter === undefined || letter === 'handled' || (await reader.isResent(letter));
    this.#known.set(offset, isHandled ? 'handled' : { first: letter.first, origin: letter.origin });
    return isHandled;
  }
}

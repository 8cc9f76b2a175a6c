/**
 * Tracks the offset that may be committed for a queue: every message below it is done. The offset does
 * not move past a message that is being handled, so that this message is delivered again after a
 * restart (at least once).
 *
 * A pull is forgotten when its messages are done. So a message that is never done keeps only its own
 * pull in memory, however many pass it.
 */
import type { ReceivedMessage } from '../messages/message.ts';

type Tracked = Pick<ReceivedMessage, 'queueOffset' | 'body'>;

export class Progress<T extends Tracked = ReceivedMessage> {
  /** The pulls with unfinished messages, oldest first. A broker may move `next` back, so they can overlap. */
  readonly #open = new Set<OpenPull<T>>();
  /** The number of messages so far. */
  #count = 0;
  /** The offset of the next pull. */
  next: number;

  constructor(offset: number) {
    this.next = offset;
  }

  get offset(): number {
    return this.#open.values().reduce((least, { offset }) => Math.min(least, offset), this.next);
  }

  get unfinished(): number {
    return this.#open.values().reduce((sum, { unfinished }) => sum + unfinished, 0);
  }

  get heldBytes(): number {
    return this.#open.values().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  begin(messages: readonly T[], next: number): OpenPull<T> {
    this.next = next;
    this.#count += messages.length;
    const pull: OpenPull<T> = new OpenPull(messages, this.#count, () => this.#open.delete(pull));
    if (messages.length > 0) this.#open.add(pull);
    return pull;
  }

  /** The open pulls after which at least `finishedMin` messages are done. */
  listOvertaken(finishedMin: number): OpenPull<T>[] {
    let unfinishedLater = this.unfinished;
    return [...this.#open].filter(({ countAtEnd, unfinished }) => {
      unfinishedLater -= unfinished;
      return this.#count - countAtEnd - unfinishedLater >= finishedMin;
    });
  }
}

export class OpenPull<T extends Tracked = ReceivedMessage> {
  /** The number of messages in this pull and all before it. */
  readonly countAtEnd: number;
  readonly #messages: readonly T[];
  readonly #onEnd: () => void;
  /** Ascending. The offsets before index `#first` are done. */
  readonly #offsets: readonly number[];
  #first = 0;
  /** The offsets after `#first` that were finished out of order. */
  readonly #early = new Set<number>();
  #bytes: number | undefined;

  constructor(messages: readonly T[], countAtEnd: number, onEnd: () => void) {
    const offsets = messages.map(({ queueOffset }) => queueOffset);
    const isAscending = offsets.every(
      (offset, at) => at === 0 || offset > (offsets[at - 1] as number),
    );
    this.#offsets = isAscending ? offsets : [...new Set(offsets)].sort((a, b) => a - b);
    this.#messages = messages;
    this.countAtEnd = countAtEnd;
    this.#onEnd = onEnd;
  }

  /** The first unfinished offset; infinite if all are done. */
  get offset(): number {
    return this.#offsets[this.#first] ?? Number.POSITIVE_INFINITY;
  }

  get unfinished(): number {
    return this.#offsets.length - this.#first - this.#early.size;
  }

  get bytes(): number {
    this.#bytes ??= this.#messages.reduce((sum, { body }) => sum + body.length, 0);
    return this.#bytes;
  }

  isOpen({ queueOffset }: T): boolean {
    return queueOffset >= this.offset && !this.#early.has(queueOffset);
  }

  listOpen(): T[] {
    return this.#messages.filter((message) => this.isOpen(message));
  }

  done({ queueOffset }: T): void {
    if (queueOffset > this.offset) this.#early.add(queueOffset);
    if (queueOffset !== this.#offsets[this.#first]) return;
    this.#first++;
    while (this.#early.size > 0 && this.#early.delete(this.offset)) this.#first++;
    if (this.#first === this.#offsets.length) this.#onEnd();
  }
}

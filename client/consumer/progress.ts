/**
 * Tracks the offset that may be committed for a queue: every message below it is done. The offset does
 * not move past a message that is being handled, so that this message is delivered again after a
 * restart (at least once).
 */
export class Progress {
  /** The offsets of the last pull, ascending. The offsets before index `#first` are done. */
  #offsets: readonly number[] = [];
  #first = 0;
  /** The offsets after `#first` that were finished out of order. */
  readonly #early = new Set<number>();
  #next: number;

  constructor(offset: number) {
    this.#next = offset;
  }

  get offset(): number {
    return this.#offsets[this.#first] ?? this.#next;
  }

  get unfinished(): number {
    return this.#offsets.length - this.#first - this.#early.size;
  }

  /** Starts tracking the messages of a pull. `next` is the offset of the next pull. */
  begin(offsets: readonly number[], next: number): void {
    const isAscending = offsets.every(
      (offset, at) => at === 0 || offset > (offsets[at - 1] as number),
    );
    this.#offsets = isAscending ? offsets : [...new Set(offsets)].sort((a, b) => a - b);
    this.#first = 0;
    this.#early.clear();
    this.#next = next;
  }

  done(offset: number): void {
    if (offset > this.offset) this.#early.add(offset);
    if (offset !== this.#offsets[this.#first]) return;
    this.#first++;
    while (this.#early.size > 0 && this.#early.delete(this.offset)) this.#first++;
  }

  moveTo(offset: number): void {
    this.begin([], offset);
  }
}

/**
 * The end of a turn of the event loop, when answers are sent.
 *
 * Code that writes into an outbox marks it. After all input of the turn has been handled, four
 * steps follow: `beforeAnswers` runs (a broker writes its log there); every marked outbox is
 * written; `afterAnswers` runs (a broker adds the new messages to their queues); the outboxes that
 * it marked are written. One write per connection instead of one per answer is the largest single
 * gain of the send path.
 */
import type { Clock } from '../runtime/mod.ts';

export interface Flushable {
  flush(): void;
  /** Resumes input that was held back because too much output was waiting. */
  readOn(): void;
}

/** What else happens at the end of a turn. */
export interface TurnHooks {
  /** All input has been handled, nothing is written yet. */
  readonly beforeAnswers?: (() => void) | undefined;
  /** The answers have been sent. Outboxes that this hook marks are written in the same turn. */
  readonly afterAnswers?: (() => void) | undefined;
  /** All output of the turn has been sent. */
  readonly afterTurn?: (() => void) | undefined;
  /** While it returns true, every turn counts as long, and input that was put off waits further. */
  readonly mustBeShort?: (() => boolean) | undefined;
}

export class Turn {
  /** Free output buffers of the smallest size, which all outboxes share. */
  readonly freeOutputs: Buffer[] = [];
  readonly #clock: Clock;
  readonly #hooks: TurnHooks;
  readonly #end: () => void;
  #marked: Flushable[] = [];
  #readingOn = new Set<Flushable>();
  /** They go on only after the event loop has served timers and other connections. */
  #yielding: Flushable[] = [];
  readonly #msMax: number;
  #longFromMs = Number.POSITIVE_INFINITY;
  #scheduled = false;
  /**
   * A hook is running: outboxes that it marks are written in this turn, without scheduling another.
   */
  #isEnding = false;

  /** After `msMax`, a turn is long: connections with much input should `yield`. */
  constructor(clock: Clock, hooks: TurnHooks = {}, msMax = Number.POSITIVE_INFINITY) {
    this.#msMax = msMax;
    this.#clock = clock;
    this.#hooks = hooks;
    this.#end = () => this.#finish();
  }

  /** `outbox` has something to write. Once per outbox and turn: the caller keeps track. */
  mark(outbox: Flushable): void {
    this.#marked.push(outbox);
    if (!this.#isEnding) this.schedule();
  }

  /** `outbox` has room again: its input goes on in the next turn. */
  readOn(outbox: Flushable): void {
    this.#readingOn.add(outbox);
    this.schedule();
  }

  get isLong(): boolean {
    return this.#clock.monotonicMs() > this.#longFromMs || this.#hooks.mustBeShort?.() === true;
  }

  /** `outbox` has paused its input until the next turn. */
  yield(outbox: Flushable): void {
    this.#yielding.push(outbox);
    this.schedule();
  }

  /** Schedules the end of this turn, even if there is nothing to write. */
  schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#longFromMs = this.#clock.monotonicMs() + this.#msMax;
    this.#clock.endOfTurn(this.#end);
  }

  #finish(): void {
    this.#scheduled = false;
    if (this.#readingOn.size > 0 && this.#hooks.mustBeShort?.() === true) this.schedule();
    else if (this.#readingOn.size > 0) {
      const readingOn = this.#readingOn;
      this.#readingOn = new Set();
      for (const outbox of readingOn) outbox.readOn();
    }
    this.#runAndFlush(this.#hooks.beforeAnswers);
    this.#runAndFlush(this.#hooks.afterAnswers);
    this.#hooks.afterTurn?.();
    if (this.#yielding.length === 0) return;
    for (const outbox of this.#yielding) this.readOn(outbox);
    this.#yielding = [];
  }

  #runAndFlush(hook: (() => void) | undefined): void {
    if (hook !== undefined) {
      this.#isEnding = true;
      hook();
      this.#isEnding = false;
    }
    const marked = this.#marked;
    if (marked.length === 0) return;
    this.#marked = [];
    for (const outbox of marked) outbox.flush();
  }
}

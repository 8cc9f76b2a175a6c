/**
 * Sends the answers at the end of each turn of the event loop. One write per connection, not one per
 * answer, is the largest single gain of the send path. After all input is handled:
 * 1. `beforeAnswers` runs. A broker writes its log here.
 * 2. Each marked outbox is written. Code that adds output to an outbox marks the outbox.
 * 3. `afterAnswers` runs, and newly marked outboxes are written. A broker dispatches messages here.
 *
 * A turn has a time limit. In a long turn, connections with much or costly input must wait. In a turn
 * that is too long, all connections must wait. They wait in queues ("lines"), grouped by request cost.
 * Each line gets the same time in a turn, so costly clients delay only each other. Connections with a
 * single cheap request have their own line, so they do not wait behind busy connections.
 */
import type { Clock } from '../../runtime/mod.ts';
import { Backlog } from './limits/backlog.ts';
import { KindCosts } from './limits/request-cost.ts';

/** For each line, the maximum expected time of a request. Line 0 is for single cheap requests. */
const LINE_MS_MAX = [0, 0, 2, 16, Number.POSITIVE_INFINITY];

export interface Flushable {
  flush(): void;
}

export interface PausedInput {
  /** The expected duration of the next request; 0 unless that request is costly. */
  readonly expectedMs: number;
  readonly isSingle?: boolean;
  readOn(): void;
}

export type EndingTurn = Pick<Turn, 'elapsedMs'>;

export interface TurnHooks {
  /** Runs when all input has been read. Requests that this hook serves still belong to this turn. */
  readonly afterInput?: (() => void) | undefined;
  /** Runs when all input has been handled, before anything is written. */
  readonly beforeAnswers?: (() => void) | undefined;
  /** Runs after the answers are sent. Outboxes that it marks are written in the same turn. */
  readonly afterAnswers?: ((turn: EndingTurn) => void) | undefined;
  readonly afterTurn?: (() => void) | undefined;
  /** While this returns true, every turn counts as long, and the waiting lines are not served. */
  readonly mustBeShort?: (() => boolean) | undefined;
  readonly hasBacklog?: (() => boolean) | undefined;
}

export class Turn {
  /** Free output buffers of the smallest size, which all outboxes share. */
  readonly freeOutputs: Buffer[] = [];
  readonly kindCosts = new KindCosts();
  readonly backlog: Backlog<PausedInput>;
  readonly #clock: Clock;
  readonly #hooks: TurnHooks;
  readonly #end: () => void;
  #marked: Flushable[] = [];
  readonly #lines = LINE_MS_MAX.map(() => new Set<PausedInput>());
  #hasWaiting = false;
  #hasCostlyWaiting = false;
  readonly #msMax: number;
  #longFromMs = Number.POSITIVE_INFINITY;
  #tooLongFromMs = Number.POSITIVE_INFINITY;
  #scheduled = false;
  /** The start of the scheduled turn, and the start of the turn that is ending. */
  #startMs = 0;
  #endingStartMs = 0;
  /** Whether a hook is running. Outboxes that it marks are written without scheduling a new turn. */
  #isEnding = false;

  /** A turn counts as long after `msMax`, and as too long after twice that time. */
  constructor(clock: Clock, hooks: TurnHooks = {}, msMax = Number.POSITIVE_INFINITY) {
    this.#msMax = msMax;
    this.#clock = clock;
    this.#hooks = hooks;
    this.#end = () => this.#finish();
    const { hasBacklog = () => false } = hooks;
    this.backlog = new Backlog(clock, hasBacklog, () => this.schedule());
  }

  /** Notes that `outbox` has output. The caller must call it only once for each outbox and turn. */
  mark(outbox: Flushable): void {
    this.#marked.push(outbox);
    if (!this.#isEnding) this.schedule();
  }

  /** Adds the paused `input` to a waiting line. The input is resumed when it reaches the front. */
  readOn(input: PausedInput): void {
    if (this.backlog.has(input)) return;
    const { expectedMs } = input;
    const first = input.isSingle === true ? 0 : 1;
    const line = this.#lines[LINE_MS_MAX.findIndex((ms, at) => at >= first && expectedMs <= ms)];
    if (!this.isInLine(input)) line?.add(input);
    this.#hasWaiting = true;
    this.#hasCostlyWaiting ||= expectedMs > 0;
    this.schedule();
  }

  isInLine(input: PausedInput): boolean {
    return this.#lines.some((line) => line.has(input));
  }

  /** How long this turn has taken so far. The value is valid only in the hooks. */
  get elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#endingStartMs;
  }

  isLongAt(nowMs: number): boolean {
    return nowMs > this.#longFromMs || this.#hooks.mustBeShort?.() === true;
  }

  /** Whether no more input may be handled in this turn. */
  isTooLongAt(nowMs: number): boolean {
    return nowMs > this.#tooLongFromMs;
  }

  /** Whether costly requests must wait. */
  isBusyAt(nowMs: number): boolean {
    return this.#hasCostlyWaiting || this.isLongAt(nowMs);
  }

  /** Schedules the end of this turn, even if there is nothing to write. */
  schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#startMs = this.#clock.monotonicMs();
    this.#countTimeFrom(this.#startMs);
    this.#clock.endOfTurn(this.#end);
  }

  #countTimeFrom(startMs: number): void {
    this.#longFromMs = startMs + this.#msMax;
    this.#tooLongFromMs = this.#longFromMs + this.#msMax;
  }

  #finish(): void {
    this.#hooks.afterInput?.();
    this.#scheduled = false;
    this.#endingStartMs = this.#startMs;
    if (this.#hasWaiting) this.#serveLines();
    this.#serveHeld();
    this.#runAndFlush(this.#hooks.beforeAnswers);
    this.#runAndFlush(this.#hooks.afterAnswers);
    this.#hooks.afterTurn?.();
    this.backlog.planTurn();
  }

  /** Serves at least one input from `backlog` in each turn, so that none starves on a busy server. */
  #serveHeld(): void {
    for (let input = this.backlog.takeNext(); input; input = this.backlog.takeNext()) {
      input.readOn();
      if (this.isLongAt(this.#clock.monotonicMs())) return;
    }
  }

  #serveLines(): void {
    this.schedule();
    if (this.#hooks.mustBeShort?.() === true) return;
    const used = this.#lines.filter(({ size }) => size > 0);
    for (const line of used) this.#serve(line, this.#msMax / used.length);
    this.#countTimeFrom(this.#clock.monotonicMs());
    const last = this.#lines.findLastIndex(({ size }) => size > 0);
    this.#hasWaiting = last >= 0;
    this.#hasCostlyWaiting = last > 1;
  }

  /**
   * Serves a waiting line for `msMax`. Each input is charged at least its `expectedMs`, because its
   * request may still be in the kernel's buffer. That request runs right after this turn.
   */
  #serve(line: Set<PausedInput>, msMax: number): void {
    const sliceMs = msMax / line.size;
    let count = line.size;
    let spentMs = 0;
    for (const input of line) {
      if (count-- === 0 || spentMs >= msMax) return;
      const startMs = this.#clock.monotonicMs();
      const { expectedMs } = input;
      this.#longFromMs = startMs + sliceMs;
      this.#tooLongFromMs = Number.POSITIVE_INFINITY;
      line.delete(input);
      // The request has turned out to be costly while it waited. Move it to a line for costly requests.
      if (expectedMs > 0 && this.#lines.indexOf(line) <= 1) {
        this.readOn(input);
        continue;
      }
      input.readOn();
      spentMs += Math.max(expectedMs, this.#clock.monotonicMs() - startMs);
    }
  }

  #runAndFlush(hook: ((turn: EndingTurn) => void) | undefined): void {
    if (hook !== undefined) {
      this.#isEnding = true;
      hook(this);
      this.#isEnding = false;
    }
    const marked = this.#marked;
    if (marked.length === 0) return;
    this.#marked = [];
    for (const outbox of marked) outbox.flush();
  }
}

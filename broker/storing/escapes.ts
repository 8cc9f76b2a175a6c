/**
 * Records which delayed, timed and half messages a slave has passed on to other broker groups
 * ("escape"). Delayed and timed messages are recorded as ranges. `held` lists the exceptions: messages
 * inside these ranges that have not been passed on yet.
 *
 * Invariant: a message counts as escaped only after another master has acknowledged it. So if this
 * record is lost or out of date, messages are delivered twice, but none is lost.
 */
import type { EscapedMessages } from '../../protocol/bodies/mod.ts';

/** A master keeps this many slave reports. It needs each only until it has skipped those messages. */
const TAKEN_MAX = 16;

export class Escapes {
  /** Ranges of queue offsets, by delay level. */
  readonly delayed = new Map<number, { readonly from: number; end: number }>();
  timed: EscapedMessages['timed'];
  /** The log offsets of messages that are inside the ranges, but have not escaped yet. */
  readonly held: Set<number>;
  readonly halves: Set<number>;

  constructor(content?: EscapedMessages) {
    for (const { level, from, end } of content?.delayed ?? []) {
      this.delayed.set(level, { from, end });
    }
    this.timed = content?.timed;
    this.held = new Set(content?.held);
    this.halves = new Set(content?.halves);
  }

  get isEmpty(): boolean {
    return this.delayed.size + this.halves.size === 0 && this.timed === undefined;
  }

  toBody(): EscapedMessages | undefined {
    if (this.isEmpty) return undefined;
    return {
      delayed: Array.from(this.delayed, ([level, { from, end }]) => ({ level, from, end })),
      timed: this.timed,
      held: [...this.held],
      halves: [...this.halves],
    };
  }

  /** Call this after a truncation. Forgets offsets past the log's end, which will be reused. */
  limitTo(logEnd: number, levelEnd: (level: number) => number): void {
    for (const [level, range] of this.delayed) range.end = Math.min(range.end, levelEnd(level));
    this.timed &&= { ...this.timed, logEnd: Math.min(this.timed.logEnd, logEnd) };
    for (const offsets of [this.held, this.halves]) {
      for (const logOffset of offsets) if (logOffset >= logEnd) offsets.delete(logOffset);
    }
  }
}

/** The messages that a master must skip, because its slaves have passed them on. Not saved to disk. */
export class TakenEscapes {
  #taken: readonly Escapes[] = [];
  /** True while the master waits for its slaves' reports. No delayed or timed message is delivered. */
  isAwaited = false;
  /** The log offset after the last half message that has escaped. */
  halvesEnd = 0;

  take(content: EscapedMessages): void {
    this.#taken = [new Escapes(content), ...this.#taken].slice(0, TAKEN_MAX);
    for (const logOffset of content.halves) {
      this.halvesEnd = Math.max(this.halvesEnd, logOffset + 1);
    }
  }

  hasDelayed(level: number, queueOffset: number, logOffset: number): boolean {
    for (const { delayed, held } of this.#taken) {
      const range = delayed.get(level);
      const isWithin = range !== undefined && queueOffset >= range.from && queueOffset < range.end;
      if (isWithin && !held.has(logOffset)) return true;
    }
    return false;
  }

  hasTimed(dueMs: number, logOffset: number): boolean {
    for (const { timed, held } of this.#taken) {
      if (timed === undefined || held.has(logOffset)) continue;
      if (logOffset < timed.logStart || logOffset >= timed.logEnd) continue;
      if (dueMs > timed.fromMs && dueMs <= timed.untilMs) return true;
    }
    return false;
  }

  hasHalf(logOffset: number): boolean {
    return logOffset < this.halvesEnd && this.#taken.some(({ halves }) => halves.has(logOffset));
  }
}

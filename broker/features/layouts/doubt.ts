/**
 * What a new master keeps until it has compared a layout with the other broker groups. Its store may be
 * an old copy, which lacks the generations that have taken its keys away.
 */
import type { Clock } from '../../../runtime/mod.ts';

/** Less than a send waits for a layout, so that a silent group or name server lets no send fail. */
const HOLD_MS = 900;

export class Doubt {
  /** True once a broker group has answered that would know of a missed generation. */
  isCompared = false;
  readonly #clock: Clock;
  /** Infinity until the first send comes. */
  #heldUntilMs: number;

  constructor(clock: Clock, { holdsSends }: { readonly holdsSends: boolean }) {
    this.#clock = clock;
    this.#heldUntilMs = holdsSends ? Infinity : -Infinity;
  }

  get holdsSends(): boolean {
    return this.#clock.monotonicMs() < this.#heldUntilMs;
  }

  noteWaitingSend(): void {
    this.#heldUntilMs = Math.min(this.#heldUntilMs, this.#clock.monotonicMs() + HOLD_MS);
  }

  releaseSends(): void {
    this.#heldUntilMs = -Infinity;
  }
}

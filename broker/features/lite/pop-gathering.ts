/**
 * Decides when a fully loaded broker answers its waiting pops. The load depends mostly on the number of
 * pops, not of messages. So if very many pops would each get only a message or two, the broker delays
 * them until more messages have arrived. A new pop that finds messages is answered at once.
 */
import type { EndingTurn } from '../../../network/remoting/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';

/** A turn of this length means that the broker is busy: the next requests have already arrived. */
const BUSY_TURN_MS = 10;
/** Delaying fewer pops than this would save too little time. */
const POPS_MIN = 64;
const GATHERING_MS_MAX = 200;

export class PopGathering {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #startMs: number | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Whether these pops, which have messages, should wait for the end of the next turn. */
  goesOn(pops: number, turn: EndingTurn): boolean {
    if (pops >= POPS_MIN && turn.elapsedMs >= BUSY_TURN_MS) {
      const nowMs = this.#clock.monotonicMs();
      this.#startMs ??= nowMs;
      if (nowMs - this.#startMs < GATHERING_MS_MAX) return true;
    }
    this.#startMs = undefined;
    return false;
  }
}

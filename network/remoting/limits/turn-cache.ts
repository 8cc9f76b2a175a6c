/**
 * Shares a large answer among the requests of one turn. The answer may miss a change from the same
 * turn. That is safe, because the change has not been acknowledged yet.
 */
import type { Clock } from '../../../runtime/mod.ts';

export class TurnCache {
  readonly #clock: Pick<Clock, 'endOfTurn'>;
  readonly #bodies = new Map<string, Buffer>();

  constructor(clock: Pick<Clock, 'endOfTurn'>) {
    this.#clock = clock;
  }

  of(key: string, make: () => Buffer): Buffer {
    const known = this.#bodies.get(key);
    if (known !== undefined) return known;
    const body = make();
    if (this.#bodies.size === 0) this.#clock.endOfTurn(() => this.#bodies.clear());
    this.#bodies.set(key, body);
    return body;
  }
}

/**
 * Collects the brokers to remove from the routes during a turn. When several brokers of a group leave
 * at once, the others get one notice.
 *
 * Bound: `capacity` brokers per turn. A refused broker stays until its heartbeat timeout.
 */
import type { Clock } from '../runtime/mod.ts';
import type { BrokerIdentity, MinIdChange, Routes } from './routes.ts';

export class Unregistrations {
  readonly #clock: Clock;
  readonly #routes: Routes;
  readonly #capacity: number;
  readonly #onChange: (change: MinIdChange) => void;
  #waiting: BrokerIdentity[] = [];

  constructor(
    clock: Clock,
    routes: Routes,
    capacity: number,
    onChange: (change: MinIdChange) => void,
  ) {
    this.#clock = clock;
    this.#routes = routes;
    this.#capacity = capacity;
    this.#onChange = onChange;
  }

  submit(broker: BrokerIdentity): boolean {
    if (this.#waiting.length >= this.#capacity) return false;
    if (this.#waiting.push(broker) === 1) this.#clock.endOfTurn(() => this.flush());
    return true;
  }

  /** Removes the brokers now. Call this before a registration, which a queued removal could undo. */
  flush(): void {
    const brokers = this.#waiting;
    if (brokers.length === 0) return;
    this.#waiting = [];
    for (const change of this.#routes.unregister(brokers)) this.#onChange(change);
  }
}

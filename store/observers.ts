/** The observers of a store. Several parts of a broker are notified of its events. */

import type { LogOffset } from './log/offsets.ts';
import type { ConsumeQueue } from './queues/consume-queue.ts';

/** Callbacks for events of the store. They must not append. */
export interface StoreObserver {
  /** The queue has new confirmed messages. Called once per round, however many there are. */
  onArrival?(queue: ConsumeQueue): void;
  /** The light queue has a new confirmed message. Called for each one. */
  onLightArrival?(name: string): void;
  /** A watermark has changed. */
  onWatermark?(): void;
  /** Messages from `from` on are not stored: they could not be written, or the log was cut. */
  onLost?(from: LogOffset): void;
}

export class Observers {
  readonly #observers: StoreObserver[] = [];

  add(observer: StoreObserver): void {
    this.#observers.push(observer);
  }

  arrival(queue: ConsumeQueue): void {
    for (const observer of this.#observers) observer.onArrival?.(queue);
  }

  lightArrival(name: string): void {
    for (const observer of this.#observers) observer.onLightArrival?.(name);
  }

  watermark(): void {
    for (const observer of this.#observers) observer.onWatermark?.();
  }

  lost(from: LogOffset): void {
    for (const observer of this.#observers) observer.onLost?.(from);
  }
}

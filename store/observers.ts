/** The observers of a store. Several parts of a broker are notified of its events. */

import type { LogOffset } from './log/offsets.ts';
import type { ConsumeQueue } from './queues/consume-queue.ts';

type OnArrival = (queue: ConsumeQueue) => void;

/** Callbacks for events of the store. They must not append. */
export interface StoreObserver {
  /** If it is set, `onArrival` is called only for the queues of this topic. */
  readonly topic?: string;
  /** Called when a queue has new confirmed messages: once per dispatch, however many there are. */
  readonly onArrival?: OnArrival;
  /** Called for each new confirmed message of a light queue. */
  readonly onLightArrival?: (name: string) => void;
  readonly onWatermark?: () => void;
  /** Called when the messages from `from` on are lost: their write failed, or the log was cut. */
  readonly onLost?: (from: LogOffset) => void;
}

/** Each event has its own list, so that frequent events visit only the observers that want them. */
export class Observers {
  readonly #onArrival: OnArrival[] = [];
  readonly #byTopic = new Map<string, OnArrival[]>();
  readonly #onLightArrival: ((name: string) => void)[] = [];
  readonly #onWatermark: (() => void)[] = [];
  readonly #onLost: ((from: LogOffset) => void)[] = [];

  add({ topic, onArrival, onLightArrival, onWatermark, onLost }: StoreObserver): void {
    if (onArrival !== undefined) {
      if (topic === undefined) this.#onArrival.push(onArrival);
      else this.#byTopic.set(topic, [...(this.#byTopic.get(topic) ?? []), onArrival]);
    }
    if (onLightArrival !== undefined) this.#onLightArrival.push(onLightArrival);
    if (onWatermark !== undefined) this.#onWatermark.push(onWatermark);
    if (onLost !== undefined) this.#onLost.push(onLost);
  }

  arrival(queue: ConsumeQueue): void {
    for (const notify of this.#onArrival) notify(queue);
    const ofTopic = this.#byTopic.get(queue.topic.name);
    if (ofTopic !== undefined) for (const notify of ofTopic) notify(queue);
  }

  lightArrival(name: string): void {
    for (const notify of this.#onLightArrival) notify(name);
  }

  watermark(): void {
    for (const notify of this.#onWatermark) notify();
  }

  lost(from: LogOffset): void {
    for (const notify of this.#onLost) notify(from);
  }
}

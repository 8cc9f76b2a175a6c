/** The topics for which the application has called `pause`. */
import { Failure } from '../../../protocol/mod.ts';
import { abortable } from '../../session/abortable.ts';

export class Pauses {
  readonly #subscribed: readonly string[];
  readonly #paused = new Set<string>();
  readonly #listeners = new Set<() => void>();
  #isClosed = false;

  constructor(subscribed: readonly string[]) {
    this.#subscribed = subscribed;
  }

  get topics(): string[] {
    return [...this.#paused];
  }

  get isEmpty(): boolean {
    return this.#paused.size === 0;
  }

  /** If all subscribed topics are paused, every topic is. That includes the group's retry topic. */
  has(topic: string): boolean {
    const { size } = this.#paused;
    return size > 0 && (size === this.#subscribed.length || this.#paused.has(topic));
  }

  pause(topics = this.#subscribed): void {
    this.#requireSubscribed('pause', topics);
    for (const topic of topics) this.#paused.add(topic);
    this.#notify();
  }

  resume(topics = this.#subscribed): void {
    this.#requireSubscribed('resume', topics);
    if (this.#isClosed) return;
    for (const topic of topics) this.#paused.delete(topic);
    this.#notify();
  }

  /** Pauses all topics for good. */
  close(): void {
    this.#isClosed = true;
    this.pause();
  }

  /** Calls `listener` after each change, but never inside the application's call. */
  observe(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** Resolves at the next change or abort. The caller must then ask again. */
  async waitForChange(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#listeners.add(resolve);
    await abortable(promise, signal).catch(() => undefined);
    this.#listeners.delete(resolve);
  }

  #notify(): void {
    queueMicrotask(() => {
      for (const notify of this.#listeners) notify();
    });
  }

  #requireSubscribed(what: string, topics: readonly string[]): void {
    const isList: boolean = Array.isArray(topics);
    if (isList && topics.every((topic) => this.#subscribed.includes(topic))) return;
    throw new Failure(
      'InvalidParameter',
      `Cannot ${what} ${JSON.stringify(topics)}: expected a list of topics from ${JSON.stringify(this.#subscribed)}`,
    );
  }
}

/**
 * Passes messages to the application's `for await` loops. To the consumer it looks like a handler:
 * `offer` resolves when a loop has finished the message, and rejects if the loop wants a retry.
 *
 * An iterator cannot tell `break` from an exception. So if a loop exits early, its current message is
 * not finished, and the next loop gets it.
 *
 * Bound: the number of handlers that the consumer runs at the same time, for each paused topic and once
 * for the others.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import type { OpenSpan } from '../messages/tracing.ts';
import { abortable } from '../session/abortable.ts';
import type { Pauses } from './handlers/pauses.ts';
import { timeLimitError } from './handlers/time-limit.ts';

/** The error of `offer` if the signal is aborted before a loop has finished the message. */
export const LEFT = new Error('The message is left to the next consumer');

export interface LoopOptions {
  /** Ends the loop, which then throws the signal's reason. The consumer stays open. */
  readonly signal?: AbortSignal | undefined;
  /**
   * If true (the default), a message is done when the loop asks for the next one. If false, call `ack`
   * or `retry` for each message. Up to `concurrency` messages can then be unfinished at a time.
   */
  readonly autoAck?: boolean;
}

export interface InboxOptions {
  /** How many messages the loops may have at a time. */
  readonly openMax: number;
  /** How long a loop may keep a message after the abort. The loop itself may be waiting for `close`. */
  readonly graceMs: number;
  /** After this time in a loop, a message has failed. */
  readonly timeoutMs?: number | undefined;
  readonly onTake?: (message: ReceivedMessage) => OpenSpan | undefined;
  readonly onPutBack?: (message: ReceivedMessage) => void;
  /** Called when a loop finds no message that it may take. */
  readonly onIdle?: () => void;
}

interface Entry {
  readonly message: ReceivedMessage;
  readonly signal: AbortSignal;
  readonly end: PromiseWithResolvers<void>;
  span?: OpenSpan | undefined;
  /** Ends the time limit or, after the abort, the grace. */
  timer?: Timer;
}

export class Inbox {
  readonly #clock: Clock;
  readonly #pauses: Pauses;
  readonly #options: InboxOptions;
  #waiting: Entry[] = [];
  /** The messages that loops are processing. */
  readonly #open = new Map<ReceivedMessage, Entry>();
  readonly #wakers = new Set<() => void>();
  /** The signals that already have a listener. Many messages share one signal. */
  readonly #watched = new WeakSet<AbortSignal>();
  #isClosed = false;

  constructor(clock: Clock, pauses: Pauses, options: InboxOptions) {
    this.#clock = clock;
    this.#pauses = pauses;
    this.#options = options;
    pauses.observe(() => this.#wake());
  }

  countPaused(): number {
    if (this.#pauses.isEmpty) return 0;
    return this.#waiting.filter(({ message }) => this.#pauses.has(message.topic)).length;
  }

  offer(message: ReceivedMessage, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.reject(LEFT);
    if (!this.#watched.has(signal)) {
      this.#watched.add(signal);
      signal.addEventListener('abort', () => this.#giveUp(signal), { once: true });
    }
    const end = Promise.withResolvers<void>();
    this.#waiting.push({ message, signal, end });
    this.#wake();
    return end.promise;
  }

  async *messages({ signal, autoAck = true }: LoopOptions): AsyncGenerator<ReceivedMessage, void> {
    for (;;) {
      signal?.throwIfAborted();
      if (this.#isClosed) return;
      const entry = this.#takeNext();
      if (entry === undefined) {
        await this.#waitForChange(signal);
        continue;
      }
      const { message } = entry;
      this.#begin(entry);
      try {
        yield message;
        if (autoAck) this.finish(message);
      } finally {
        if (autoAck) this.#putBack(message);
      }
    }
  }

  /** Finishes a message, as failed if `error` is given. Does nothing if no loop has the message. */
  finish(message: ReceivedMessage, error?: Error): void {
    const entry = this.#take(message, error);
    if (error === undefined) entry?.end.resolve();
    else entry?.end.reject(error);
  }

  /** Ends the loops. Pending offers end separately, when their callers abort their signals. */
  close(): void {
    this.#isClosed = true;
    this.#wake();
  }

  #takeNext(): Entry | undefined {
    if (this.#open.size >= this.#options.openMax) return undefined;
    if (this.#pauses.isEmpty) return this.#waiting.shift();
    const index = this.#waiting.findIndex(({ message }) => !this.#pauses.has(message.topic));
    return index < 0 ? undefined : this.#waiting.splice(index, 1)[0];
  }

  #begin(entry: Entry): void {
    const { onTake, timeoutMs } = this.#options;
    const { message } = entry;
    entry.span = onTake?.(message);
    this.#open.set(message, entry);
    if (timeoutMs === undefined) return;
    const fail = (): void => this.finish(message, timeLimitError(timeoutMs));
    entry.timer = this.#clock.after(timeoutMs, fail);
  }

  #take(message: ReceivedMessage, error: Error | undefined): Entry | undefined {
    const entry = this.#open.get(message);
    if (this.#open.size >= this.#options.openMax) this.#wake();
    this.#open.delete(message);
    entry?.timer?.cancel();
    if (error === undefined) entry?.span?.succeed();
    else entry?.span?.fail(error);
    return entry;
  }

  #putBack(message: ReceivedMessage): void {
    const entry = this.#take(message, LEFT);
    if (entry === undefined) return;
    this.#options.onPutBack?.(message);
    if (entry.signal.aborted) entry.end.reject(LEFT);
    else this.#waiting.unshift(entry);
    this.#wake();
  }

  #giveUp(signal: AbortSignal): void {
    for (const entry of this.#waiting) if (entry.signal === signal) entry.end.reject(LEFT);
    this.#waiting = this.#waiting.filter((entry) => entry.signal !== signal);
    for (const [message, entry] of this.#open) {
      if (entry.signal !== signal) continue;
      entry.timer?.cancel();
      entry.timer = this.#clock.after(this.#options.graceMs, () => this.finish(message, LEFT));
    }
  }

  async #waitForChange(signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wakers.add(resolve);
    try {
      this.#options.onIdle?.();
      await abortable(promise, signal);
    } finally {
      this.#wakers.delete(resolve);
    }
  }

  #wake(): void {
    for (const wake of this.#wakers) wake();
  }
}

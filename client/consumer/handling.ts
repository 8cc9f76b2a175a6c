/** Passes messages to the application's handler or, if it has none, to its loops (`inbox.ts`). */
import { AssertionError, type Runtime, sleep } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import type { Tracing } from '../messages/tracing.ts';
import { HandlerPool } from './handler-pool.ts';
import { Inbox, LEFT } from './inbox.ts';
import type { MemberOptions, MessageHandler } from './member-options.ts';

const IN_PLACE_MS = 1000;

/** `left` means that the consumer had to give the message up. That does not count as a retry. */
export type Outcome = 'done' | 'failed' | 'left';

/** The right to consume a queue or some messages. The consumer can lose this right. */
export interface Hold {
  readonly signal: AbortSignal;
  /** May become false before the signal is aborted, for example after the process was paused. */
  readonly isHeld: boolean;
}

export class Handling {
  readonly concurrency: number;
  readonly retriesMax: number;
  readonly pool: HandlerPool<ReceivedMessage>;
  readonly inbox: Inbox | undefined;
  /** Calls the application directly, without waiting for room in the pool. */
  readonly call: MessageHandler;
  readonly #givenObservers: ((message: ReceivedMessage) => void)[] = [];
  readonly #runtime: Runtime;
  readonly #inPlaceMs: number;

  constructor(runtime: Runtime, options: MemberOptions, tracing: Tracing | undefined) {
    const { concurrency = 20, group, retriesMax = 16, retryDelayMs = IN_PLACE_MS } = options;
    this.concurrency = concurrency;
    this.retriesMax = retriesMax;
    this.pool = new HandlerPool(concurrency);
    this.#runtime = runtime;
    this.#inPlaceMs = retryDelayMs;
    const onMessage = options.onMessage?.bind(options);
    if (onMessage === undefined) {
      this.inbox = new Inbox(runtime.clock, (message) => {
        this.#noteGiven(message);
        return tracing?.beginProcess(message, group);
      });
      this.call = this.inbox.offer.bind(this.inbox);
    } else if (tracing === undefined) this.call = onMessage;
    else this.call = (one, signal) => tracing.process(one, group, () => onMessage(one, signal));
  }

  /** Calls `observer` when a message is passed to a loop, or to the handler by `attempt`. */
  observeGiven(observer: (message: ReceivedMessage) => void): void {
    this.#givenObservers.push(observer);
  }

  #noteGiven(message: ReceivedMessage): void {
    for (const notify of this.#givenObservers) notify(message);
  }

  async attempt(message: ReceivedMessage, hold: Hold): Promise<Outcome> {
    const { signal } = hold;
    const isOver = (): boolean => signal.aborted || !hold.isHeld;
    try {
      await this.pool.run([message], async () => {
        if (isOver()) throw LEFT;
        if (this.inbox === undefined) this.#noteGiven(message);
        await this.call(message, signal);
      });
      return 'done';
    } catch (error) {
      if (error !== LEFT) this.noteFailure(message, error);
      return isOver() ? 'left' : 'failed';
    }
  }

  /**
   * Retries an ordered message until it succeeds or `bury` has made it a dead letter. Returns false if
   * the consumer loses its `hold` first.
   */
  async attemptInPlace(
    first: ReceivedMessage,
    hold: Hold,
    bury: (message: ReceivedMessage) => Promise<boolean>,
  ): Promise<boolean> {
    for (let message = first; ; message = retried(message)) {
      const outcome = await this.attempt(message, hold);
      if (outcome !== 'failed') return outcome === 'done';
      if (message.reconsumeTimes >= this.retriesMax && (await bury(message))) return true;
      await sleep(this.#runtime.clock, this.#inPlaceMs, hold.signal).catch(() => undefined);
    }
  }

  noteFailure({ topic, messageId }: ReceivedMessage, error: unknown): void {
    if (error instanceof AssertionError) throw error;
    this.#runtime.log.warn('A message could not be consumed', { topic, messageId, error });
  }
}

export function retried(message: ReceivedMessage): ReceivedMessage {
  return { ...message, reconsumeTimes: message.reconsumeTimes + 1 };
}

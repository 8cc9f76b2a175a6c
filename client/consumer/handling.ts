/** Passes messages to the application's handler or, if it has none, to its loops (`inbox.ts`). */
import { AssertionError, type BackOff, backOffMs, type Runtime, sleep } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { unreadableError, withPlainBody } from '../messages/message-decoding.ts';
import type { Tracing } from '../messages/tracing.ts';
import { guardOnError, inPresentContext, type OnError } from './handlers/callbacks.ts';
import { HandlerPool } from './handlers/handler-pool.ts';
import { Pauses } from './handlers/pauses.ts';
import { withTimeLimit } from './handlers/time-limit.ts';
import { Inbox } from './inbox.ts';
import type { MemberOptions, MessageHandler } from './member-options.ts';
import { Rates } from './status/rates.ts';
import { StuckMessage } from './stuck-message.ts';

const RETRIES_MAX = 16;
const IN_PLACE: BackOff = { firstMs: 1000, maxMs: 30_000 };
/** An ordered message is stuck when this many retries have failed. With `IN_PLACE`, that takes 31 s. */
const STUCK_RETRIES = 5;
/** A little below the longest pause, because a timer may fire a moment early. */
const STUCK_REPORT_MS = 29_000;
const GRACE_MS = 10_000;
/** As long as the lock of a dead member lasts. The next owner would run beside the handler. */
const ORDERED_GRACE_MS = 60_000;

/** `left` means that the consumer had to give the message up. That does not count as a retry. */
export type Outcome = 'done' | 'failed' | 'left';

/** The right to consume a queue or some messages. The consumer can lose this right. */
export interface Hold {
  readonly signal: AbortSignal;
  /** May become false before the signal is aborted, for example after the process was paused. */
  readonly isHeld: boolean;
}

/** What a consumer does when an ordered message fails. */
export interface InPlace {
  readonly onFailure: () => void;
  /** Makes the message a dead letter. Resolves to false if that fails. */
  readonly bury: (message: ReceivedMessage, error: unknown) => Promise<boolean>;
}

export interface HandlingKind {
  readonly mode: 'shared' | 'all' | 'pop';
  readonly isOrdered: boolean;
  readonly filters: object;
}

/** `isGiven` is false if a loop was left, and the message waits for the next one. */
type GivenObserver = (message: ReceivedMessage, isGiven: boolean) => void;

export class Handling {
  readonly concurrency: number;
  readonly retriesMax: number;
  readonly timeoutMs: number | undefined;
  readonly pauses: Pauses;
  readonly rates: Rates;
  readonly pool: HandlerPool<ReceivedMessage>;
  readonly inbox: Inbox | undefined;
  readonly #give: MessageHandler;
  readonly #onError: OnError | undefined;
  readonly #givenObservers: GivenObserver[] = [];
  readonly #runtime: Runtime;
  readonly #options: MemberOptions;
  readonly #isBroadcasting: boolean;
  /** Also for a consumer that did not ask for order, but whose broker orders a topic. */
  readonly #orderedRetriesMax: number;
  #isClosed = false;

  constructor(
    runtime: Runtime,
    options: MemberOptions,
    { filters, isOrdered, mode }: HandlingKind,
    tracing: Tracing | undefined,
  ) {
    const { concurrency = 20, graceMs = GRACE_MS, group, handlerTimeoutMs: timeoutMs } = options;
    const { clock } = runtime;
    this.concurrency = concurrency;
    this.timeoutMs = timeoutMs;
    // Skipping an ordered message would let the later ones of its key overtake it.
    this.#orderedRetriesMax = options.retriesMax ?? Number.POSITIVE_INFINITY;
    this.retriesMax = isOrdered ? this.#orderedRetriesMax : (options.retriesMax ?? RETRIES_MAX);
    this.#runtime = runtime;
    this.#options = options;
    this.#onError = guardOnError(runtime.log, options);
    this.#isBroadcasting = mode === 'all';
    const pauses = new Pauses(Object.keys(filters));
    this.pauses = pauses;
    this.rates = new Rates(clock, Object.keys(filters));
    this.pool = new HandlerPool({
      clock,
      concurrency,
      pauses,
      prepare: (one) => (one.compression === undefined ? undefined : withPlainBody(runtime, one)),
      countIdle: () => this.inbox?.countPaused() ?? 0,
    });
    const onMessage = options.onMessage?.bind(options);
    if (onMessage === undefined) {
      this.inbox = new Inbox(clock, pauses, {
        openMax: concurrency,
        graceMs,
        timeoutMs,
        onTake: (message) => {
          this.#noteGiven(message, true);
          return tracing?.beginProcess(message, group);
        },
        onPutBack: (message) => this.#noteGiven(message, false),
        onIdle: () => this.pool.startMore(),
      });
      this.#give = this.inbox.offer.bind(this.inbox);
      return;
    }
    const give = timeoutMs === undefined ? onMessage : withTimeLimit(clock, timeoutMs, onMessage);
    const traced: MessageHandler = tracing
      ? (one, signal) => tracing.process(one, group, () => give(one, signal))
      : give;
    this.#give = inPresentContext(traced);
  }

  /** Calls the application directly, so only the pool may call this. */
  call(message: ReceivedMessage, signal: AbortSignal): void | Promise<void> {
    if (message.bodyError === undefined) return this.#give(message, signal);
    const error = unreadableError(message);
    this.#onError?.(error);
    // A broadcasting member has no dead letters, and no retry would ever succeed.
    if (!this.#isBroadcasting) throw error;
    return this.noteFailure(message, error);
  }

  /** Call it after aborting the signal of a `Hold`. Limits the wait for its handlers. */
  giveUp(signal: AbortSignal, isOrdered: boolean): void {
    const usualMs = isOrdered && !this.#isClosed ? ORDERED_GRACE_MS : GRACE_MS;
    this.pool.giveUp(signal, this.#options.graceMs ?? usualMs);
  }

  /** No handler begins after this call, and the loops end. */
  close(): void {
    this.#isClosed = true;
    this.pauses.close();
    this.inbox?.close();
    this.pool.shortenGrace(this.#options.graceMs ?? GRACE_MS);
  }

  /** Calls `observer` when a message is passed to a loop, or to the handler by `attempt`. */
  observeGiven(observer: GivenObserver): void {
    this.#givenObservers.push(observer);
  }

  #noteGiven(message: ReceivedMessage, isGiven: boolean): void {
    for (const notify of this.#givenObservers) notify(message, isGiven);
  }

  /** Calls `onFailed` with the handler's error, if the outcome is `failed`. */
  async attempt(
    message: ReceivedMessage,
    hold: Hold,
    onFailed: (error: unknown) => void,
  ): Promise<Outcome> {
    const { signal } = hold;
    let outcome: Outcome = 'left';
    const handle = async (ready: ReceivedMessage): Promise<void> => {
      if (!hold.isHeld) return;
      if (this.inbox === undefined) this.#noteGiven(ready, true);
      const startMs = this.rates.nowMs;
      await this.call(ready, signal);
      this.rates.noteDone(ready.topic, startMs);
      outcome = 'done';
    };
    try {
      await this.pool.run({ messages: [message], signal, handle });
      return outcome;
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      // A POP member that closes aborts its signals only when its last pops have ended.
      if (signal.aborted || !hold.isHeld || this.#isClosed) return 'left';
      this.noteFailure(message, error);
      onFailed(error);
      return 'failed';
    }
  }

  /**
   * Retries an ordered message until it succeeds, or `bury` has made it a dead letter after `retriesMax`
   * retries. Returns false if the consumer loses its `hold` first. That also ends a pause at once.
   */
  async attemptInPlace(
    first: ReceivedMessage,
    hold: Hold,
    { bury, onFailure }: InPlace,
  ): Promise<boolean> {
    const { clock } = this.#runtime;
    let message = first;
    let reportedMs = Number.NEGATIVE_INFINITY;
    let cause: unknown;
    const keepCause = (error: unknown): void => {
      cause = error;
    };
    for (let repeats = 0; !hold.signal.aborted; repeats++) {
      const outcome = await this.attempt(message, hold, keepCause);
      if (outcome !== 'failed') return outcome === 'done';
      onFailure();
      const isLast = message.reconsumeTimes >= this.#orderedRetriesMax;
      if (isLast && (await bury(message, cause))) return true;
      const nowMs = clock.monotonicMs();
      if (message.reconsumeTimes >= STUCK_RETRIES && nowMs - reportedMs >= STUCK_REPORT_MS) {
        reportedMs = nowMs;
        this.#reportStuck(new StuckMessage(message, cause));
      }
      await sleep(clock, this.#pauseMs(repeats), hold.signal).catch(() => undefined);
      message = retried(message);
    }
    return false;
  }

  /** The pause grows only if retries never end. Who limits them wants the queue to go on soon. */
  #pauseMs(repeats: number): number {
    const isEndless = this.#orderedRetriesMax === Number.POSITIVE_INFINITY;
    return this.#options.retryDelayMs ?? backOffMs(IN_PLACE, isEndless ? repeats : 0);
  }

  #reportStuck(stuck: StuckMessage): void {
    const { group } = this.#options;
    if (this.#onError !== undefined) this.#onError(stuck);
    else this.#runtime.log.error('An ordered message is stuck', { group, problem: stuck.message });
  }

  noteFailure({ topic, messageId }: ReceivedMessage, error: unknown): void {
    if (error instanceof AssertionError) throw error;
    this.rates.noteFailed(topic);
    this.#runtime.log.warn('A message could not be consumed', { topic, messageId, error });
  }
}

export function retried(message: ReceivedMessage): ReceivedMessage {
  return { ...message, reconsumeTimes: message.reconsumeTimes + 1 };
}

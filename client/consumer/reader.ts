/**
 * Reads every queue of a topic from a chosen position, without a consumer group and without storing
 * offsets. It is meant for tools: two readers see the same messages, and take none away from consumers.
 *
 * Messages of one queue arrive in order. The reader continues after errors, because brokers recover.
 * Bound: the messages of one pull per queue, and `concurrency` running handlers.
 */

import { SilenceWatch } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  EXACT_NAME,
  Failure,
  MASTER_ID,
  PULL_FLAG,
  requireTopicName,
  responseCodes,
  TOOLS_GROUP,
} from '../../protocol/mod.ts';
import { AssertionError, type Runtime, Semaphore, sleep, type Timer } from '../../runtime/mod.ts';
import { type MessageQueue, type ReceivedMessage, showQueue } from '../messages/message.ts';
import { decodeMessages, unreadableError, withPlainBody } from '../messages/message-decoding.ts';
import { abortable, type StartOptions, started } from '../session/abortable.ts';
import { is, type RulesOf, required } from '../session/option-rules.ts';
import { type ClientOptions, type StartArguments, withRuntime } from '../session/options.ts';
import { findReplica, subscribeQueues } from '../session/route.ts';
import { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { callSafely, guardOnError, inPresentContext, type OnError } from './handlers/callbacks.ts';
import { Pauses } from './handlers/pauses.ts';
import { Inbox, type LoopOptions } from './inbox.ts';
import { READING_RULES } from './member-options.ts';
import {
  BATCH_BYTES_MAX,
  BATCH_MESSAGES,
  PULL_TIMEOUT_MS,
  pauseMsAfter,
  SUSPEND_MS,
} from './pull-limits.ts';
import { requireUsableFilter } from './sql-filter.ts';
import { StartPlace, wire } from './start/start-place.ts';
import {
  type Filter,
  START_RULE,
  type StartFrom,
  type Subscription,
  subscriptionOf,
  wants,
} from './subscription.ts';

const ROUTE_POLL_MS = 10_000;
const CONCURRENCY = 20;

const { PULL_MESSAGE } = brokerRequests;
const { PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED } = responseCodes;

export interface ReaderStartOptions extends ClientOptions, StartOptions {
  readonly topic: string;
  /** `'*'`, `'TagA || TagB'` or `{ sql: 'amount > 100' }`; every message if absent. */
  readonly expression?: Filter;
  /** Where reading begins. The default is `last`, which reads only new messages. */
  readonly startFrom?: StartFrom;
  /**
   * Handles each message. If it throws or rejects, `onError` is told and the reader goes on. If you leave
   * this option out, use `for await`.
   */
  readonly onMessage?: ((message: ReceivedMessage) => unknown) | undefined;
  /** Number of asynchronous handlers that may run at the same time; 20 if absent. They begin in order. */
  readonly concurrency?: number;
  /** Called when a queue could not be read, or a message is skipped. The reader goes on. */
  readonly onError?: (error: Error) => void;
}

/** The options of a reader that has a handler. */
export interface ReaderOptions extends ReaderStartOptions {
  readonly onMessage: (message: ReceivedMessage) => unknown;
}

const READER_RULES: RulesOf<ReaderStartOptions> = {
  ...READING_RULES,
  topic: required(is.text),
  expression: is.checkedLater,
  startFrom: START_RULE,
  concurrency: is.numberFrom(1),
};

/** Reads a topic without a group, and stores no offsets. It is also an async iterable. */
export class Reader implements AsyncDisposable, AsyncIterable<ReceivedMessage> {
  readonly #session: Session;
  readonly #silenceWatch: SilenceWatch;
  readonly #options: ReaderStartOptions;
  readonly #onMessage: ((message: ReceivedMessage) => unknown) | undefined;
  readonly #onError: OnError | undefined;
  readonly #subscription: Subscription;
  readonly #inbox: Inbox;
  readonly #pauses: Pauses;
  /**
   * Whole pulls are passed on in the order of their arrival. So a key that has moved to another queue
   * does not overtake its older values.
   */
  readonly #turns = new Semaphore(1);
  readonly #end = new AbortController();
  readonly #reading = new Map<string, Promise<void>>();
  #routePoll: Timer | undefined;
  #runningCount = 0;
  /** Only the pull whose turn it is waits for a handler. */
  #onHandlerEnd: (() => void) | undefined;

  private constructor(runtime: Runtime, options: ReaderStartOptions) {
    const { topic, expression = '*' } = options;
    requireTopicName(topic);
    this.#options = options;
    this.#onMessage =
      options.onMessage &&
      inPresentContext<ReceivedMessage, void, unknown>(options.onMessage.bind(options));
    this.#onError = guardOnError(runtime.log, options);
    this.#subscription = subscriptionOf(topic, expression, 0);
    this.#pauses = new Pauses([topic]);
    this.#inbox = new Inbox(runtime.clock, this.#pauses, { openMax: Infinity, graceMs: 0 });
    this.#session = new Session(runtime, options, { role: 'consumer', onProblem: this.#onError });
    this.#silenceWatch = new SilenceWatch(runtime.clock, TOOLS_GROUP, options.requestTimeoutMs);
  }

  /**
   * Resolves once the topic and the start offsets are found. Rejects with a `Failure` if the topic does
   * not exist, an option is invalid or a broker refuses the SQL92 filter. Rejects with a `NetworkError`
   * if no name server can be reached.
   */
  static async start(options: ReaderStartOptions): Promise<Reader>;
  static async start(runtime: Runtime, options: ReaderStartOptions): Promise<Reader>;
  static async start(...given: StartArguments<ReaderStartOptions>): Promise<Reader> {
    const reader = new Reader(...withRuntime(given, READER_RULES));
    return started(reader, reader.#options, () => reader.#begin());
  }

  /** Iterates over the messages, for a reader without `onMessage`. `close` ends the loop. */
  messages({ signal }: Pick<LoopOptions, 'signal'> = {}): AsyncGenerator<ReceivedMessage, void> {
    if (this.#options.onMessage === undefined) return this.#inbox.messages({ signal });
    throw new Failure('IllegalOperation', 'Cannot use a loop: the reader has onMessage');
  }

  /** After this call, `onMessage` and the loops get no message until `resume`. */
  pause(): void {
    this.#pauses.pause();
  }

  resume(): void {
    this.#pauses.resume();
  }

  /** Closes the reader at once. Messages that have not arrived yet are dropped. */
  async close(): Promise<void> {
    this.#end.abort(new Error('The reader is closed'));
    this.#routePoll?.cancel();
    this.#inbox.close();
    await Promise.all(this.#reading.values());
    await this.#session.close();
  }

  [Symbol.asyncIterator](): AsyncGenerator<ReceivedMessage, void> {
    return this.messages();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #begin(): Promise<void> {
    const { topic, startFrom = 'last' } = this.#options;
    const queues = await this.#queues();
    if (queues === undefined) {
      throw new Failure('TopicNotFound', `Cannot read "${topic}": no broker has the topic`);
    }
    await requireUsableFilter(this.#session, TOOLS_GROUP, this.#subscription);
    const place = new StartPlace(this.#session, startFrom);
    const offsets = await Promise.all(
      // Errors are ignored here: the queue's read loop tries again and reports them.
      queues.map((queue) => unlessRefused(this.#firstOffset(queue, place))),
    );
    if (this.#end.signal.aborted) return;
    place.settle();
    for (const [at, queue] of queues.entries()) this.#add(queue, place, offsets[at]);
    // Queues found later start at the same position, not at their end. Their broker may have been down,
    // so they may already have messages to read.
    this.#routePoll = this.#session.runtime.clock.every(ROUTE_POLL_MS, () => {
      void this.#queues().then((later = []) => {
        for (const queue of later) this.#add(queue, place, undefined);
        return undefined;
      }, this.#reportError);
    });
  }

  async #queues(): Promise<MessageQueue[] | undefined> {
    const route = await this.#session.routes.find(this.#options.topic);
    return route && subscribeQueues(route);
  }

  #add(queue: MessageQueue, place: StartPlace, offset: number | undefined): void {
    const name = showQueue(queue);
    if (this.#end.signal.aborted || this.#reading.has(name)) return;
    this.#reading.set(name, this.#read(queue, place, offset));
  }

  async #read(queue: MessageQueue, place: StartPlace, first: number | undefined): Promise<void> {
    const { signal } = this.#end;
    let offset = first;
    while (!signal.aborted) {
      try {
        offset ??= await this.#firstOffset(queue, place);
        offset = await this.#pullOnce(queue, offset);
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        await this.#backOff(error);
      }
    }
  }

  async #firstOffset(queue: MessageQueue, place: StartPlace): Promise<number> {
    return place.offsetIn(queue, await this.#requireBroker(queue));
  }

  async #pullOnce(queue: MessageQueue, offset: number): Promise<number> {
    const { signal } = this.#end;
    const address = await this.#requireBroker(queue);
    const reply = await this.#session.remoting.request(address, PULL_MESSAGE, {
      header: {
        consumerGroup: TOOLS_GROUP,
        ...wire(queue),
        queueOffset: offset,
        maxMsgNums: BATCH_MESSAGES,
        maxMsgBytes: BATCH_BYTES_MAX,
        sysFlag: PULL_FLAG.suspend | PULL_FLAG.subscription,
        commitOffset: 0,
        suspendTimeoutMillis: SUSPEND_MS,
        subscription: this.#subscription.expression,
        subVersion: this.#subscription.version,
        expressionType: this.#subscription.type,
      },
      fields: EXACT_NAME,
      outcomes: [PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED],
      what: `read "${queue.topic}"`,
      timeoutMs: PULL_TIMEOUT_MS,
      silenceWatch: this.#silenceWatch,
      signal,
    });
    const { minOffset, offsetDelta = 0 } = reply.header;
    // `first` begins at 0, also in a queue whose first messages are long gone.
    if (reply.code === PULL_OFFSET_MOVED && offset > 0 && offset < minOffset) {
      const what = `${minOffset - offset} messages of ${showQueue(queue)}`;
      this.#session.problems.noteRemoved(`Cannot read ${what}: they were removed`);
    }
    const messages = decodeMessages(reply.body, queue.brokerName)
      .map((one) =>
        offsetDelta === 0 ? one : { ...one, queueOffset: one.queueOffset + offsetDelta },
      )
      // Skip messages before `offset`: the broker returns a whole batch, even if `offset` is inside it.
      .filter(({ queueOffset, tags }) => queueOffset >= offset && wants(this.#subscription, tags));
    const offers: Promise<void>[] = [];
    await this.#turns.run(() => this.#passOn(messages, offers));
    if (offers.length > 0) await abortable(Promise.all(offers), signal);
    return reply.header.nextBeginOffset;
  }

  async #passOn(messages: readonly ReceivedMessage[], offers: Promise<void>[]): Promise<void> {
    const { signal } = this.#end;
    const { concurrency = CONCURRENCY } = this.#options;
    for (const stored of messages) {
      if (this.#runningCount >= concurrency) await this.#waitForHandler();
      let message = stored;
      if (stored.compression !== undefined) {
        // Keeps at most one large body of this pull in memory.
        await abortable(Promise.all(offers.splice(0)), signal);
        message = await withPlainBody(this.#session.runtime, stored);
      }
      while (!this.#pauses.isEmpty && !signal.aborted) await this.#pauses.waitForChange(signal);
      if (signal.aborted) return;
      if (message.bodyError !== undefined) this.#reportSkipped(unreadableError(message));
      else if (this.#onMessage !== undefined) callSafely(this.#call, message, this.#skip);
      // An offer rejects only if the reader is closed.
      else offers.push(this.#inbox.offer(message, signal).catch(() => undefined));
    }
  }

  #waitForHandler(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onHandlerEnd = resolve;
    return abortable(promise, this.#end.signal);
  }

  readonly #call = (message: ReceivedMessage): Promise<unknown> | undefined => {
    const result = this.#onMessage?.(message);
    if (typeof result !== 'object') return undefined;
    this.#runningCount++;
    return Promise.resolve(result).finally(() => {
      this.#runningCount--;
      this.#onHandlerEnd?.();
    });
  };

  readonly #skip = (cause: unknown, { messageId }: ReceivedMessage): void => {
    this.#reportSkipped(new Error(`Cannot handle message ${messageId}`, { cause }));
  };

  #reportSkipped(error: Error): void {
    const { topic } = this.#options;
    if (this.#onError !== undefined) this.#onError(error);
    else this.#session.runtime.log.warn('A reader has skipped a message', { topic, error });
  }

  async #requireBroker({ topic, brokerName }: MessageQueue): Promise<string> {
    const route = await this.#session.routes.find(topic);
    const address = route && findReplica(route, brokerName, MASTER_ID);
    if (address !== undefined) return address;
    const message = `Cannot read "${topic}": broker "${brokerName}" is gone`;
    throw new Failure('BrokerNotFound', message);
  }

  async #backOff(error: unknown): Promise<void> {
    const { signal } = this.#end;
    if (signal.aborted) return;
    this.#reportError(error);
    const { runtime, routes } = this.#session;
    await sleep(runtime.clock, pauseMsAfter(error), signal).catch(() => undefined);
    await unlessRefused(routes.refresh(this.#options.topic));
  }

  readonly #reportError = (error: unknown): void => {
    if (error instanceof Error) this.#onError?.(error);
  };
}

/**
 * Consumes topics as a member of a group: the queues are shared among the members (`rebalance.ts`),
 * each message is passed to `onMessage`, and the group's offsets are committed at its brokers.
 *
 * At least once: a message whose handler failed is handed back to its broker and delivered again
 * later. Messages that were being handled when a member died are delivered to another member.
 */
import { type ConsumerData } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  clientRequests,
  requireGroupName,
  requireTopicName,
  retryTopic,
} from '../../protocol/mod.ts';
import { AssertionError, type Runtime, sleep, type Timer } from '../../runtime/mod.ts';
import { type MessageQueue, type ReceivedMessage } from '../messages/message.ts';
import type { ClientOptions } from '../session/options.ts';
import { findMaster } from '../session/route.ts';
import { type Membership, Session } from '../session/session.ts';
import { type StartArguments, withRuntime } from '../session/start-arguments.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { HandlerPool } from './handler-pool.ts';
import { type Delivery, QueueConsumer, type StartFrom } from './queue-consumer.ts';
import { Rebalancer } from './rebalance.ts';
import { runningInfo } from './running-info.ts';
import { requireUsableFilter } from './sql-filter.ts';
import {
  type Filter,
  type Subscription,
  subscriptionData,
  subscriptionOf,
} from './subscription.ts';

const REBALANCE_MS = 20_000;
const COMMIT_MS = 5000;
/** Time between two deliveries of a message that could not be handed back. */
const REDELIVER_MS = 5000;
const HAND_BACK_TIMEOUT_MS = 5000;

const { CONSUMER_SEND_MSG_BACK } = brokerRequests;

export interface ConsumerOptions extends ClientOptions {
  readonly group: string;
  /** Filter by topic: `'*'`, `'TagA || TagB'` or `{ sql: 'amount > 100' }`. */
  readonly subscriptions: Readonly<Record<string, Filter>>;
  /** A rejection hands the message back: any member of the group gets it again later. */
  readonly onMessage: (message: ReceivedMessage, signal: AbortSignal) => void | Promise<void>;
  /** Called when a queue could not be read; the consumer tries again. Must not throw. */
  readonly onError?: (error: Error) => void;
  /** @deprecated Use `onError`. */
  readonly onTrouble?: (error: Error) => void;
  /** Where a group begins in a queue that it has never consumed; `last` if absent. */
  readonly startFrom?: StartFrom;
  /**
   * `shared`: the queues are divided among the members. `all`: this member consumes every queue,
   * hands nothing back, and keeps its offsets in memory only: a new member begins at `startFrom`.
   */
  readonly assignment?: 'shared' | 'all';
  /** How often a message is redelivered before it becomes a dead letter; 16 if absent. */
  readonly retriesMax?: number;
  /** Number of handlers that may run at the same time. */
  readonly concurrency?: number;
  /** Number of messages to ask for in one pull. If absent 32, and 256 while handlers are fast. */
  readonly batchMessages?: number;
}

export class Consumer implements AsyncDisposable {
  readonly #session: Session;
  readonly #options: ConsumerOptions;
  readonly #subscriptions: readonly Subscription[];
  readonly #handlers: HandlerPool<ReceivedMessage>;
  readonly #startTimestamp: number;
  readonly #rebalancer: Rebalancer;
  /** Offsets by queue, for queues that are assigned again. Bound: the number of queues. */
  readonly #ownOffsets: Map<string, number> | undefined;
  readonly #end = new AbortController();
  readonly #timers: readonly Timer[];

  private constructor(runtime: Runtime, options: ConsumerOptions) {
    requireGroupName(options.group);
    const version = runtime.clock.wallMs();
    this.#startTimestamp = version;
    const topics = Object.entries(options.subscriptions);
    for (const [topic] of topics) requireTopicName(topic);
    const retries = options.assignment === 'all' ? [] : [[retryTopic(options.group), '*'] as const];
    this.#options = options;
    this.#ownOffsets = options.assignment === 'all' ? new Map() : undefined;
    this.#subscriptions = [...topics, ...retries].map(([topic, expression]) =>
      subscriptionOf(topic, expression, version),
    );
    this.#handlers = new HandlerPool(options.concurrency ?? 20);
    this.#session = new Session(runtime, options, {
      membership: () => this.#membership(),
      onRequest: (command) => this.#onRequest(command),
    });
    this.#rebalancer = new Rebalancer({
      session: this.#session,
      group: options.group,
      subscriptions: this.#subscriptions,
      isBroadcasting: options.assignment === 'all',
      signal: this.#end.signal,
      startQueue: (subscription, queue) => this.#startQueue(subscription, queue),
    });
    const { clock } = runtime;
    this.#timers = [
      clock.every(REBALANCE_MS, () => void this.#rebalancer.rebalance()),
      clock.every(COMMIT_MS, () => void this.#commit()),
    ];
  }

  /**
   * Resolves after the first assignment of queues. Queues whose brokers could not be reached are
   * assigned later. Throws a `Failure` if an option is wrong, or a broker refuses an SQL92 filter.
   */
  static async start(options: ConsumerOptions): Promise<Consumer>;
  static async start(runtime: Runtime, options: ConsumerOptions): Promise<Consumer>;
  static async start(...given: StartArguments<ConsumerOptions>): Promise<Consumer> {
    const consumer = new Consumer(...withRuntime(given));
    try {
      await consumer.#begin();
    } catch (error) {
      await consumer.close();
      throw error;
    }
    return consumer;
  }

  get clientId(): string {
    return this.#session.clientId;
  }

  /** The queues that this member consumes now. */
  get assigned(): MessageQueue[] {
    return this.#rebalancer.queues.map(({ queue }) => queue);
  }

  /** Stops pulling, waits for the handlers, commits, and leaves the group. */
  async close(): Promise<void> {
    if (this.#end.signal.aborted) return;
    this.#end.abort(new Error('The consumer is closed'));
    for (const timer of this.#timers) timer.cancel();
    await this.#rebalancer.stop();
    await this.#session.leave({ consumerGroup: this.#options.group });
    await this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #begin(): Promise<void> {
    const lookups = this.#subscriptions.map(({ topic }) => this.#session.routes.find(topic));
    await Promise.allSettled(lookups);
    // Before the heartbeat, so that a wrong filter does not disturb the other members.
    const { group } = this.#options;
    await Promise.all(
      this.#subscriptions.map((one) => requireUsableFilter(this.#session, group, one)),
    );
    await this.#session.heartbeat();
    await this.#rebalancer.rebalance();
  }

  #membership(): Membership {
    const { group, startFrom = 'last' } = this.#options;
    const consumer: ConsumerData = {
      consumeFromWhere: fromWhere(startFrom),
      consumeType: 'CONSUME_PASSIVELY',
      groupName: group,
      messageModel: this.#options.assignment === 'all' ? 'BROADCASTING' : 'CLUSTERING',
      subscriptionDataSet: this.#subscriptions.map(subscriptionData),
      unitMode: false,
    };
    return { producerDataSet: [], consumerDataSet: [consumer] };
  }

  #onRequest({ code }: Command): Buffer | boolean {
    if (code === clientRequests.GET_CONSUMER_RUNNING_INFO.code) return this.#runningInfo();
    if (code !== clientRequests.NOTIFY_CONSUMER_IDS_CHANGED.code) return false;
    void this.#rebalancer.rebalance();
    return true;
  }

  #runningInfo(): Buffer {
    return runningInfo({
      startTimestamp: this.#startTimestamp,
      nameServers: this.#session.nameServers.addresses,
      subscriptions: this.#subscriptions.map(subscriptionData),
      queues: this.#rebalancer.queues.map(({ work }) => work),
    });
  }

  #startQueue(subscription: Subscription, queue: MessageQueue): QueueConsumer {
    const {
      group,
      startFrom = 'last',
      batchMessages,
      onTrouble,
      onError = onTrouble,
    } = this.#options;
    return new QueueConsumer({
      session: this.#session,
      group,
      queue,
      subscription,
      startFrom,
      batchMessages,
      ownOffsets: this.#ownOffsets,
      deliver: (messages, delivery) =>
        this.#handlers.run(messages, (message) => this.#deliver(message, delivery)),
      onError,
    });
  }

  /** Returns no promise if the handler has succeeded without one. */
  #deliver(message: ReceivedMessage, delivery: Delivery): Promise<void> | undefined {
    if (delivery.signal.aborted) return undefined;
    let result: void | Promise<void>;
    try {
      result = this.#options.onMessage(message, delivery.signal);
    } catch (error) {
      return this.#redeliver(message, delivery, error);
    }
    if (result === undefined) {
      delivery.onDone(message);
      return undefined;
    }
    return Promise.resolve(result).then(
      () => delivery.onDone(message),
      (error: unknown) => this.#redeliver(message, delivery, error),
    );
  }

  /** Hands a failed message back. While that is not possible, the handler gets it again. */
  async #redeliver(failed: ReceivedMessage, delivery: Delivery, error: unknown): Promise<void> {
    const { queue, signal } = delivery;
    this.#noteFailure(failed, error);
    let message = failed;
    while (!(await this.#handBack(message, queue))) {
      await sleep(this.#session.runtime.clock, REDELIVER_MS, signal).catch(() => undefined);
      if (signal.aborted) return;
      message = { ...message, reconsumeTimes: message.reconsumeTimes + 1 };
      try {
        await this.#options.onMessage(message, signal);
        break;
      } catch (nextError) {
        this.#noteFailure(message, nextError);
      }
    }
    delivery.onDone(message);
  }

  #noteFailure({ topic, messageId }: ReceivedMessage, error: unknown): void {
    if (error instanceof AssertionError) throw error;
    this.#session.runtime.log.warn('A message could not be consumed', { topic, messageId, error });
  }

  /**
   * Asks the broker of the queue to deliver the message again later; returns false if that failed.
   * The route gives the broker's address, because the address in the message may belong to another
   * broker by now.
   */
  async #handBack(message: ReceivedMessage, queue: MessageQueue): Promise<boolean> {
    const { logOffset, topic, messageId } = message;
    const { group, assignment } = this.#options;
    if (assignment === 'all') return false;
    const { routes } = this.#session;
    const route = await unlessRefused(routes.find(queue.topic));
    const address = route && findMaster(route, queue.brokerName);
    const header = {
      offset: logOffset,
      group,
      delayLevel: 0,
      originMsgId: messageId,
      originTopic: topic,
      maxReconsumeTimes: this.#options.retriesMax ?? 16,
      bname: queue.brokerName,
    };
    const request = { header, timeoutMs: HAND_BACK_TIMEOUT_MS };
    if (address !== undefined) {
      const asked = this.#session.ask(address, CONSUMER_SEND_MSG_BACK, request);
      if ((await unlessRefused(asked)) !== undefined) return true;
    }
    // The broker may have moved: the next try uses its current address.
    await unlessRefused(routes.refresh(queue.topic));
    return false;
  }

  async #commit(): Promise<void> {
    await Promise.allSettled(this.#rebalancer.queues.map((queue) => queue.commit()));
  }
}

function fromWhere(startFrom: StartFrom): ConsumerData['consumeFromWhere'] {
  if (startFrom === 'last') return 'CONSUME_FROM_LAST_OFFSET';
  return startFrom === 'first' ? 'CONSUME_FROM_FIRST_OFFSET' : 'CONSUME_FROM_TIMESTAMP';
}

/**
 * Consumes topics as a member of a group. The queues are divided among the members (`rebalance.ts`),
 * each message is passed to the application, and the group's offsets are committed at the brokers.
 *
 * Delivery is at least once. If a handler fails, the message is sent back to its broker and delivered
 * again later. If a member dies, its unfinished messages are delivered to another member.
 */
import { resetOffsets } from '../../protocol/bodies/mod.ts';
import { type Command, clientRequests, Failure } from '../../protocol/mod.ts';
import type { Runtime, Timer } from '../../runtime/mod.ts';
import { type MessageQueue, showQueue } from '../messages/message.ts';
import { started } from '../session/abortable.ts';
import { is, type Rule, type RulesOf } from '../session/option-rules.ts';
import { type StartArguments, withRuntime } from '../session/options.ts';
import { BaseConsumer } from './base-consumer.ts';
import { Member } from './member.ts';
import { MEMBER_RULES, type MemberOptions, type MessageHandler } from './member-options.ts';
import { type OffsetStore, QueueConsumer } from './queue-consumer.ts';
import { QueueLock } from './queue-lock.ts';
import { QueueOrders } from './queue-orders.ts';
import { Rebalancer } from './rebalance.ts';
import { StartPlace } from './start/start-place.ts';
import { watchOffsets } from './start/watched-offsets.ts';
import {
  type Filter,
  START_RULE,
  type StartFrom,
  SUBSCRIPTIONS_RULE,
  type Subscription,
} from './subscription.ts';

const REBALANCE_MS = 20_000;
const COMMIT_MS = 5000;

export interface ConsumerStartOptions extends MemberOptions {
  /** The topics to consume, each with a filter: `'*'`, `'TagA || TagB'` or `{ sql: 'amount > 100' }`. */
  readonly subscriptions: Readonly<Record<string, Filter>>;
  /** Where a new group begins. If absent, like `last`, but a topic younger than half an hour is read whole. */
  readonly startFrom?: StartFrom;
  /**
   * Whether the messages of a queue are handled one at a time, in order. The member then locks its
   * queues, and retries a failed message before it moves on. If absent, the group's setting decides. By
   * default, that orders only FIFO and compacted topics. With RocketMQ's brokers, absent means false.
   */
  readonly ordered?: boolean;
  /**
   * With `shared` (the default), the queues are divided among the members. `all` is broadcasting: this
   * member consumes every queue, retries a failed message until it succeeds, and keeps its own
   * `offsets`.
   */
  readonly assignment?: 'shared' | 'all';
  /**
   * Where this member stores its offsets if `assignment` is `all`. Without it, you must give
   * `startFrom`, where the member then begins after each restart.
   */
  readonly offsets?: OffsetStore;
  /** Number of messages to ask for in one pull. The default is 32, or 256 while handlers are fast. */
  readonly batchMessages?: number;
}

/** The options of a consumer that has a handler. */
export interface ConsumerOptions extends ConsumerStartOptions {
  readonly onMessage: MessageHandler;
}

const OFFSETS_RULE: Rule = {
  expected: 'an object with get and set, such as a Map',
  accepts: (value) =>
    is.object.accepts(value) &&
    ['get', 'set'].every((name) => is.callback.accepts(Reflect.get(value as object, name))),
};

const CONSUMER_RULES: RulesOf<ConsumerStartOptions> = {
  ...MEMBER_RULES,
  subscriptions: SUBSCRIPTIONS_RULE,
  startFrom: START_RULE,
  ordered: is.flag,
  assignment: is.oneOf('shared', 'all'),
  offsets: OFFSETS_RULE,
  batchMessages: is.numberFrom(1),
};

/** A member of a group that owns queues and pulls from them, like Java's push consumer. */
export class Consumer extends BaseConsumer {
  readonly #member: Member;
  readonly #options: ConsumerStartOptions;
  readonly #startPlace: StartPlace;
  readonly #orders: QueueOrders;
  /** Handlers wait for this promise, because they often use the consumer that `start` returns. */
  readonly #started = Promise.withResolvers<void>();
  readonly #rebalancer: Rebalancer;
  /** The offsets of a broadcasting member; undefined for other members. */
  readonly #ownOffsets: OffsetStore | undefined;
  readonly #end = new AbortController();
  readonly #timers: readonly Timer[];

  private constructor(runtime: Runtime, options: ConsumerStartOptions) {
    const isBroadcasting = options.assignment === 'all';
    if (options.offsets !== undefined && !isBroadcasting) {
      const message = `Cannot use the option offsets: it needs assignment "all", brokers keep the offsets of other groups`;
      throw new Failure('InvalidParameter', message);
    }
    if (isBroadcasting && (options.offsets ?? options.startFrom) === undefined) {
      const message = `Cannot broadcast without offsets or startFrom: a restart would skip messages. Give offsets to continue after a restart, or startFrom "last" to skip them`;
      throw new Failure('InvalidParameter', message);
    }
    const member = new Member(runtime, options, {
      mode: isBroadcasting ? 'all' : 'shared',
      isOrdered: options.ordered === true,
      filters: options.subscriptions,
      startFrom: options.startFrom ?? 'last',
      queues: () => this.#rebalancer.queues.map(({ work }) => work),
      onNotice: (command) => this.#onNotice(command),
    });
    super(member);
    this.#member = member;
    this.#options = options;
    const offsets = options.offsets && watchOffsets(options.offsets, member.session.problems);
    this.#startPlace = new StartPlace(member.session, options.startFrom, offsets);
    this.#orders = new QueueOrders(member.session, options.group, options.ordered);
    this.#ownOffsets = isBroadcasting ? (offsets ?? new Map()) : undefined;
    this.#rebalancer = new Rebalancer({
      session: member.session,
      group: options.group,
      subscriptions: member.subscriptions,
      isBroadcasting,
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
   * Resolves after the first assignment of queues, and before the first message. Queues on unreachable
   * brokers are assigned later. Throws a `Failure` if an option is invalid, or if a broker refuses an
   * SQL92 filter.
   */
  static async start(options: ConsumerStartOptions): Promise<Consumer>;
  static async start(runtime: Runtime, options: ConsumerStartOptions): Promise<Consumer>;
  static async start(...given: StartArguments<ConsumerStartOptions>): Promise<Consumer> {
    const consumer = new Consumer(...withRuntime(given, CONSUMER_RULES));
    return started(consumer, consumer.#options, async () => {
      await consumer.#startPlace.remember(Object.keys(consumer.#options.subscriptions));
      await consumer.#member.join();
      await consumer.#rebalancer.rebalance();
      await Promise.all(consumer.#rebalancer.queues.map(({ placed }) => placed));
      consumer.#startPlace.settle();
      consumer.#started.resolve();
    });
  }

  /** The queues that are assigned to this member now. */
  get assigned(): MessageQueue[] {
    return this.#rebalancer.queues.map(({ queue }) => queue);
  }

  protected override async stop(): Promise<void> {
    this.#end.abort(new Error('The consumer is closed'));
    for (const timer of this.#timers) timer.cancel();
    await this.#rebalancer.stop();
  }

  #onNotice(command: Command): boolean {
    const { NOTIFY_CONSUMER_IDS_CHANGED, RESET_CONSUMER_CLIENT_OFFSET } = clientRequests;
    if (command.code === NOTIFY_CONSUMER_IDS_CHANGED.code) void this.#rebalancer.rebalance();
    else if (command.code !== RESET_CONSUMER_CLIENT_OFFSET.code) return false;
    else void this.#reset(command).catch(this.#member.report);
    return true;
  }

  /** RocketMQ's broker leaves a reset to the members if it has `useServerSideResetOffset=false`. */
  async #reset({ body, fields }: Command): Promise<void> {
    if (fields['group'] !== this.#member.group) return;
    const { offsetTable } = resetOffsets.decode(body);
    const offsets = new Map(Array.from(offsetTable, ([queue, at]) => [showQueue(queue), at]));
    await Promise.all(
      this.#rebalancer.queues.map(async (consumer) => {
        const offset = offsets.get(showQueue(consumer.queue));
        if (offset !== undefined && offset >= 0) await consumer.resetTo(offset);
      }),
    );
  }

  #startQueue(subscription: Subscription, queue: MessageQueue): QueueConsumer {
    const member = this.#member;
    const { batchMessages, ordered } = this.#options;
    const mayLock = ordered !== false && this.#ownOffsets === undefined;
    return new QueueConsumer({
      session: member.session,
      silenceWatch: member.silenceWatch,
      group: member.group,
      queue,
      subscription,
      startPlace: this.#startPlace,
      started: this.#started.promise,
      batchMessages,
      ownOffsets: this.#ownOffsets,
      orders: this.#orders,
      lock: mayLock ? new QueueLock(member, queue, this.#end.signal) : undefined,
      member,
      closed: this.#end.signal,
      onError: member.onError ?? member.warnIfLasting,
    });
  }

  async #commit(): Promise<void> {
    const { queues } = this.#rebalancer;
    await Promise.allSettled(queues.flatMap((queue) => [queue.commit(), queue.relieve()]));
  }
}

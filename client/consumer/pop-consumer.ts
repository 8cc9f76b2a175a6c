/** Consumes topics by POP: the broker distributes single messages, and no member owns a queue. */
import { brokerRequests } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { started } from '../session/abortable.ts';
import { is, type RulesOf } from '../session/option-rules.ts';
import { type StartArguments, withRuntime } from '../session/options.ts';
import { BaseConsumer } from './base-consumer.ts';
import { Member } from './member.ts';
import { type Popped, readPopped } from './popped.ts';
import {
  POPPING_RULES,
  type PopCall,
  Popping,
  type PoppingOptions,
  requirePoppingOptions,
} from './popping.ts';
import { EMPTY_POPS } from './pull-limits.ts';
import { StartPlace } from './start/start-place.ts';
import { type Filter, START_RULE, type StartFrom, SUBSCRIPTIONS_RULE } from './subscription.ts';

const ALL_QUEUES = -1;

export interface PopConsumerOptions extends PoppingOptions {
  /** The topics to consume, each with a filter: `'*'`, `'TagA || TagB'` or `{ sql: 'amount > 100' }`. */
  readonly subscriptions: Readonly<Record<string, Filter>>;
  /** Where a new group begins. If absent, like `last`, but a topic younger than half an hour is read whole. */
  readonly startFrom?: StartFrom;
  /**
   * Whether messages are handled in order. All members must use the same value. If absent, the group's
   * setting decides. By default, that orders only FIFO and compacted topics.
   */
  readonly ordered?: boolean;
}

const POP_RULES: RulesOf<PopConsumerOptions> = {
  ...POPPING_RULES,
  subscriptions: SUBSCRIPTIONS_RULE,
  startFrom: START_RULE,
  ordered: is.flag,
};

/** A group member that owns no queues. Each message is acknowledged separately. */
export class PopConsumer extends BaseConsumer {
  readonly #member: Member;
  readonly #options: PopConsumerOptions;
  readonly #popping: Popping;
  readonly #startPlace: StartPlace;

  private constructor(runtime: Runtime, options: PopConsumerOptions) {
    const { ordered: isOrdered = false, startFrom = 'last', subscriptions: filters } = options;
    requirePoppingOptions(options);
    const member = new Member(runtime, options, { mode: 'pop', isOrdered, filters, startFrom });
    super(member);
    this.#member = member;
    this.#options = options;
    this.#startPlace = new StartPlace(member.session, options.startFrom);
    this.#startPlace.settle();
    this.#popping = new Popping(member, options, (call) => this.#pop(call));
  }

  /**
   * Resolves when all reachable brokers know the member. Throws a `Failure` if an option is invalid, or
   * if a broker refuses an SQL92 filter.
   */
  static async start(options: PopConsumerOptions): Promise<PopConsumer>;
  static async start(runtime: Runtime, options: PopConsumerOptions): Promise<PopConsumer>;
  static async start(...given: StartArguments<PopConsumerOptions>): Promise<PopConsumer> {
    const consumer = new PopConsumer(...withRuntime(given, POP_RULES));
    return started(consumer, consumer.#options, async () => {
      await consumer.#member.join();
      consumer.#popping.start();
    });
  }

  /** Hides a message for `invisibleMs` from now. Rejects if it is done or already visible again. */
  extend(message: ReceivedMessage, invisibleMs: number): Promise<void> {
    return this.#popping.extend(message, invisibleMs);
  }

  protected override stop(): Promise<void> {
    return this.#popping.stop();
  }

  async #pop({ header, limits, messagesMax, place, subscription }: PopCall): Promise<Popped[]> {
    const { group, ordered } = this.#options;
    const start = await this.#startPlace.findPopStart(group, place);
    const answer = await this.#member.askMaster(place, brokerRequests.POP_MESSAGE, {
      header: {
        ...header,
        queueId: ALL_QUEUES,
        maxMsgNums: messagesMax,
        ...start,
        expType: subscription.type,
        exp: subscription.expression,
        order: ordered ?? false,
        followsGroup: ordered === undefined,
        keyedMax: messagesMax,
        asksRemoved: true,
      },
      outcomes: EMPTY_POPS,
      what: `pop from "${place.topic}"`,
      ...limits,
    });
    this.#member.noteRemoved(place, answer.header.removedCount);
    return readPopped(place, answer);
  }
}

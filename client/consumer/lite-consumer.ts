/** Consumes lite topics. Each lite topic is popped in order, like a queue of an ordered POP group. */
import { brokerRequests, type Command, clientRequests } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { started } from '../session/abortable.ts';
import { is, type Rule, type RulesOf, required } from '../session/option-rules.ts';
import { type StartArguments, withRuntime } from '../session/options.ts';
import { BaseConsumer } from './base-consumer.ts';
import { type LiteStart, LiteSubscription } from './lite-subscription.ts';
import { Member } from './member.ts';
import { type Popped, readLitePopped } from './popped.ts';
import {
  POPPING_RULES,
  type PopCall,
  Popping,
  type PoppingOptions,
  requirePoppingOptions,
} from './popping.ts';
import { EMPTY_POPS } from './pull-limits.ts';

export interface LiteConsumerOptions extends PoppingOptions {
  /** The parent topic. The group's attribute `lite.bind.topic` must name this topic. */
  readonly topic: string;
  /** The lite topics to subscribe to at the start. */
  readonly liteTopics?: readonly string[];
  /** Called when another member of an exclusive group has taken a lite topic. Must not throw. */
  readonly onEvicted?: (liteTopic: string) => void;
}

const NAMES_RULE: Rule = {
  expected: 'a list of names',
  accepts: (value) => Array.isArray(value) && value.every((name) => is.text.accepts(name)),
};

const LITE_RULES: RulesOf<LiteConsumerOptions> = {
  ...POPPING_RULES,
  topic: required(is.text),
  liteTopics: NAMES_RULE,
  onEvicted: is.callback,
};

/** A member of a group that subscribes to lite topics. Each lite topic is consumed in order. */
export class LiteConsumer extends BaseConsumer {
  readonly #member: Member;
  readonly #options: LiteConsumerOptions;
  readonly #subscription: LiteSubscription;
  readonly #popping: Popping;

  private constructor(runtime: Runtime, options: LiteConsumerOptions) {
    requirePoppingOptions(options);
    const member = new Member(runtime, options, {
      mode: 'pop',
      isOrdered: true,
      filters: { [options.topic]: '*' },
      startFrom: 'first',
      onNotice: (command) => this.#onNotice(command),
    });
    super(member);
    this.#member = member;
    this.#options = options;
    this.#subscription = new LiteSubscription(member, options.topic);
    const pop = (call: PopCall) => this.#pop(call);
    this.#popping = new Popping(member, options, pop);
  }

  /** Resolves once it has subscribed to `liteTopics`. Rejects like `subscribe`, or for a bad option. */
  static async start(options: LiteConsumerOptions): Promise<LiteConsumer>;
  static async start(runtime: Runtime, options: LiteConsumerOptions): Promise<LiteConsumer>;
  static async start(...given: StartArguments<LiteConsumerOptions>): Promise<LiteConsumer> {
    const consumer = new LiteConsumer(...withRuntime(given, LITE_RULES));
    const { liteTopics = [] } = consumer.#options;
    return started(consumer, consumer.#options, async () => {
      await consumer.#member.join();
      if (liteTopics.length > 0) await consumer.#subscription.add(liteTopics, undefined);
      consumer.#popping.start();
    });
  }

  /** The lite topics that this member is subscribed to now. */
  get liteTopics(): string[] {
    return [...this.#subscription.liteTopics];
  }

  /**
   * Subscribes to a lite topic. Rejects if the name is invalid or a broker refuses. By default, the
   * group continues at its offset. `startFrom` moves the offset of the whole group, and requires that
   * every broker group has a master.
   */
  subscribe(liteTopic: string, options: { readonly startFrom?: LiteStart } = {}): Promise<void> {
    return this.#subscription.add([liteTopic], options.startFrom);
  }

  /** Unsubscribes. Messages that were received but not handled yet are returned to the broker. */
  async unsubscribe(liteTopic: string): Promise<void> {
    await this.#subscription.remove(liteTopic);
    this.#popping.interrupt(liteTopic, 'The lite topic is unsubscribed');
  }

  /** Hides a message for `invisibleMs` from now. Rejects if it is done or already visible again. */
  extend(message: ReceivedMessage, invisibleMs: number): Promise<void> {
    return this.#popping.extend(message, invisibleMs);
  }

  protected override async stop(): Promise<void> {
    await Promise.all([this.#subscription.close(), this.#popping.stop()]);
  }

  #onNotice({ code, fields }: Command): boolean {
    if (code !== clientRequests.NOTIFY_UNSUBSCRIBE_LITE.code) return false;
    const { liteTopic = '' } = fields;
    this.#popping.interrupt(liteTopic, 'Another member has taken the lite topic');
    if (this.#subscription.liteTopics.delete(liteTopic)) this.#options.onEvicted?.(liteTopic);
    return true;
  }

  async #pop({ header, limits, messagesMax, place }: PopCall): Promise<Popped[]> {
    const { clientId } = this.#member.session;
    await this.#subscription.inform(place.brokerName);
    const answer = await this.#member.askMaster(place, brokerRequests.POP_LITE_MESSAGE, {
      header: {
        ...header,
        clientId,
        maxMsgNum: messagesMax,
        hasSubscribed: true,
        asksRemoved: true,
      },
      outcomes: EMPTY_POPS,
      what: `pop from the lite topics of "${place.topic}"`,
      ...limits,
    });
    if (answer.header.lacksSubscription === true) await this.#subscription.repeat(place.brokerName);
    this.#member.noteRemoved(place, answer.header.removedCount);
    return readLitePopped(place, answer);
  }
}

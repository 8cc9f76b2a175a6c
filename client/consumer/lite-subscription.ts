/**
 * The lite topics that a member consumes. Brokers keep subscriptions only in memory, and drop them
 * after three minutes without contact. So the whole list is sent to each broker group on every new
 * connection, and every 30 s. Requests run one at a time, so that an older list cannot undo a change.
 *
 * Bound: brokers limit the number of subscriptions.
 */

import { type ClientConnection, RemoteRefusal } from '../../network/remoting/mod.ts';
import {
  type LiteSubscription as Change,
  liteSubscriptions,
  type OffsetOption,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure, findLiteTopicProblem } from '../../protocol/mod.ts';
import { Semaphore, type Timer } from '../../runtime/mod.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import type { Member } from './member.ts';
import { requireRange } from './member-options.ts';
import { brokerNamesOf } from './popping.ts';

const REPEAT_MS = 30_000;
const POLICIES = { first: 1, last: 2 } as const;

/** A position in a lite topic: its beginning, its end, a time or an offset. */
export type LiteStart = 'first' | 'last' | Date | number;

type Order = Pick<Change, 'action' | 'liteTopicSet' | 'offsetOption'>;

export class LiteSubscription {
  readonly liteTopics = new Set<string>();
  readonly #member: Member;
  readonly #topic: string;
  readonly #turns = new Semaphore(1);
  readonly #informed = new WeakSet<ClientConnection>();
  readonly #repeats: Timer;
  #isClosed = false;

  constructor(member: Member, topic: string) {
    this.#member = member;
    this.#topic = topic;
    this.#repeats = member.session.runtime.clock.every(REPEAT_MS, () => {
      for (const name of brokerNamesOf(member, topic)) void this.repeat(name).catch(member.report);
    });
  }

  async add(liteTopics: readonly string[], start: LiteStart | undefined): Promise<void> {
    for (const liteTopic of liteTopics) requireLiteTopic(liteTopic);
    const offsetOption = start === undefined ? undefined : offsetOptionOf(start);
    await this.#turns.run(async () => {
      if (this.#isClosed) {
        throw new Failure('IllegalOperation', 'Cannot subscribe: the consumer is closed');
      }
      const added = liteTopics.filter((name) => !this.liteTopics.has(name));
      for (const name of added) this.liteTopics.add(name);
      try {
        await this.#tellAll({ action: 'PARTIAL_ADD', liteTopicSet: [...liteTopics], offsetOption });
      } catch (error) {
        for (const name of added) this.liteTopics.delete(name);
        await unlessRefused(this.#tellAll(this.#wholeList()));
        throw error;
      }
    });
  }

  remove(liteTopic: string): Promise<void> {
    return this.#turns.run(async () => {
      if (!this.liteTopics.delete(liteTopic) || this.#isClosed) return;
      await this.#tellAll({ action: 'PARTIAL_REMOVE', liteTopicSet: [liteTopic] });
    });
  }

  /** Sends the whole list, unless it was already sent on the current connection to the broker group. */
  async inform(brokerName: string): Promise<void> {
    const address = await this.#member.requireMaster({ topic: this.#topic, brokerName });
    const connection = await this.#member.session.remoting.connect(address);
    if (this.#informed.has(connection)) return;
    await this.repeat(brokerName);
    this.#informed.add(connection);
  }

  repeat(brokerName: string): Promise<void> {
    return this.#turns.run(async () => {
      if (!this.#isClosed) await this.#tell(brokerName, this.#wholeList());
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#repeats.cancel();
    const order: Order = { action: 'COMPLETE_REMOVE', liteTopicSet: [] };
    await unlessRefused(this.#turns.run(() => this.#tellAll(order)));
  }

  #wholeList(): Order {
    return { action: 'COMPLETE_ADD', liteTopicSet: [...this.liteTopics] };
  }

  /** Tells all broker groups. Unreachable groups are told later, but make a `startFrom` fail. */
  async #tellAll(order: Order): Promise<void> {
    const names = [...brokerNamesOf(this.#member, this.#topic)];
    const needsAll = order.offsetOption !== undefined;
    if (needsAll && names.length === 0) {
      const message = `Cannot subscribe in "${this.#topic}": no broker is known to have the topic`;
      throw new Failure('TopicNotFound', message);
    }
    const results = await Promise.allSettled(names.map((name) => this.#tell(name, order)));
    for (const result of results) {
      if (result.status === 'fulfilled') continue;
      if (needsAll || result.reason instanceof RemoteRefusal) throw result.reason;
      this.#member.report(result.reason);
    }
  }

  async #tell(brokerName: string, order: Order): Promise<void> {
    const { group, session } = this.#member;
    const topic = this.#topic;
    const version = session.runtime.clock.wallMs();
    const change = { ...order, clientId: session.clientId, group, topic, version };
    await this.#member.askMaster({ topic, brokerName }, brokerRequests.LITE_SUBSCRIPTION_CTL, {
      header: {},
      body: liteSubscriptions.encode({ subscriptionSet: [change] }),
      what: `change the lite topics of "${group}"`,
    });
  }
}

function requireLiteTopic(name: string): void {
  const problem = findLiteTopicProblem(name);
  if (problem === undefined) return;
  throw new Failure('InvalidParameter', `Cannot subscribe to "${name.slice(0, 40)}": ${problem}`);
}

function offsetOptionOf(start: LiteStart): OffsetOption {
  if (start === 'first' || start === 'last') return { type: 'POLICY', value: POLICIES[start] };
  requireRange('startFrom', start, 0, Number.MAX_SAFE_INTEGER);
  return { type: start instanceof Date ? 'TIMESTAMP' : 'OFFSET', value: Math.floor(Number(start)) };
}

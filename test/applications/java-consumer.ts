/** Consumes as Java's `DefaultMQPushConsumer` does, with its timers and without order. */
import { consumerIdList, heartbeatData } from '../../protocol/bodies/mod.ts';
import { brokerRequests, clientRequests, retryTopic } from '../../protocol/mod.ts';
import type { Timer } from '../../runtime/mod.ts';
import {
  type Access,
  type ConsumingClient,
  expressionOf,
  type Handler,
  type Membership,
} from './client.ts';
import { JavaPuller, type Subscription } from './java-puller.ts';
import { JavaSession, type Queue } from './java-session.ts';

const HEARTBEAT_MS = 30_000;
const REBALANCE_MS = 20_000;
const COMMIT_MS = 5000;

export class JavaConsumer implements ConsumingClient {
  readonly #session: JavaSession;
  readonly #id: string;
  readonly #subscriptions: readonly Subscription[];
  readonly #group: string;
  readonly #pullers = new Map<string, JavaPuller>();
  readonly #timers: readonly Timer[];
  #rebalancing = Promise.resolve();
  #isClosed = false;

  private constructor(access: Access, membership: Membership, handle: Handler) {
    const { clock, random } = access.runtime;
    const { group } = membership;
    this.#session = new JavaSession(access, ({ code }) => {
      if (code === clientRequests.NOTIFY_CONSUMER_IDS_CHANGED.code) void this.#rebalance();
    });
    this.#id = `java@${random.below(2 ** 30)}`;
    this.#group = group;
    const retries = { group, topic: retryTopic(group), from: 'first' } as const;
    const version = clock.wallMs();
    this.#subscriptions = [membership, retries].map((it) => ({ ...it, version, handle }));
    this.#timers = [
      clock.every(HEARTBEAT_MS, () => void this.#sendHeartbeats()),
      clock.every(REBALANCE_MS, () => void this.#rebalance()),
      clock.every(COMMIT_MS, () => {
        for (const puller of this.#pullers.values()) void puller.commit();
      }),
    ];
  }

  static async start(access: Access, membership: Membership, handle: Handler) {
    const consumer = new JavaConsumer(access, membership, handle);
    await consumer.#session.refresh(membership.topic);
    await consumer.#sendHeartbeats();
    await consumer.#rebalance();
    return consumer;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const timer of this.#timers) timer.cancel();
    await this.#rebalancing;
    await Promise.all(Array.from(this.#pullers.values(), (puller) => puller.drop()));
    await this.#session.close();
  }

  async #sendHeartbeats(): Promise<void> {
    const subscriptionDataSet = this.#subscriptions.map((it) => ({
      classFilterMode: false,
      topic: it.topic,
      subString: expressionOf(it),
      tagsSet: [...(it.tags ?? [])],
      codeSet: (it.tags ?? []).map(hashOf),
      subVersion: it.version,
      expressionType: 'TAG',
    }));
    const isFirst = this.#subscriptions[0]?.from === 'first';
    const consumer = {
      groupName: this.#group,
      consumeType: 'CONSUME_PASSIVELY',
      messageModel: 'CLUSTERING',
      consumeFromWhere: isFirst ? 'CONSUME_FROM_FIRST_OFFSET' : 'CONSUME_FROM_LAST_OFFSET',
      subscriptionDataSet,
      unitMode: false,
    } as const;
    const data = { ...heartbeatData.fallback(), clientID: this.#id, consumerDataSet: [consumer] };
    const request = { header: {}, body: heartbeatData.encode(data) };
    const { masters, remoting } = this.#session;
    await Promise.allSettled(
      masters.map((master) => remoting.request(master, brokerRequests.HEART_BEAT, request)),
    );
  }

  #rebalance(): Promise<void> {
    this.#rebalancing = this.#rebalancing.then(async () => {
      for (const subscription of this.#subscriptions) {
        if (!this.#isClosed) await this.#rebalanceTopic(subscription).catch(() => undefined);
      }
    });
    return this.#rebalancing;
  }

  async #rebalanceTopic(subscription: Subscription): Promise<void> {
    const own = await this.#findShare(await this.#session.queuesOf(subscription.topic, 'read'));
    const wanted = new Map(own.map((queue) => [JSON.stringify(queue), queue]));
    for (const [key, puller] of this.#pullers) {
      if (puller.queue.topic !== subscription.topic) continue;
      if (wanted.has(key) && !puller.isDropped) continue;
      this.#pullers.delete(key);
      await puller.drop();
    }
    const before = this.#pullers.size;
    for (const [key, queue] of wanted) {
      if (this.#pullers.has(key)) continue;
      const started = JavaPuller.start(this.#session, subscription, queue);
      await started.then((puller) => this.#pullers.set(key, puller)).catch(() => undefined);
    }
    if (this.#pullers.size > before) await this.#sendHeartbeats();
  }

  /** The members come from any one broker group. Rejects if that does not answer. */
  async #findShare(queues: readonly Queue[]): Promise<Queue[]> {
    const { remoting, runtime } = this.#session;
    const any = queues[runtime.random.below(Math.max(1, queues.length))];
    const address = this.#session.findBroker(any?.bname ?? '') ?? '';
    const row = brokerRequests.GET_CONSUMER_LIST_BY_GROUP;
    const { body } = await remoting.request(address, row, {
      header: { consumerGroup: this.#group },
    });
    const members = consumerIdList.decode(body).consumerIdList.toSorted();
    const place = members.indexOf(this.#id);
    if (place < 0) return [];
    const endOf = (count: number): number => Math.ceil((queues.length * count) / members.length);
    return queues.slice(endOf(place), endOf(place + 1));
  }
}

/** Java's `String.hashCode`. */
function hashOf(text: string): number {
  return Buffer.from(text).reduce((hash, byte) => (Math.imul(hash, 31) + byte) | 0, 0);
}

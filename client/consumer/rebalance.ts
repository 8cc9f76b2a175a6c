/**
 * Keeps one `QueueConsumer` running for each queue that belongs to this member. For each topic, a
 * rebalance asks a broker for the members of the group and computes this member's share of the queues,
 * as every other member does. Then it stops consuming the lost queues and starts the new ones.
 *
 * Invariant: one rebalance runs at a time. Requests that arrive meanwhile cause one more rebalance. A
 * rebalance never waits for handlers. A lost queue stops in the background, and can be started again
 * only after it has stopped. A rebalance that fails is repeated soon, with another broker.
 */
import { consumerIdList } from '../../protocol/bodies/mod.ts';
import { averageShare, brokerRequests, responseCodes } from '../../protocol/mod.ts';
import { type BackOff, backOffMs, type Timer } from '../../runtime/mod.ts';
import { type MessageQueue, showQueue } from '../messages/message.ts';
import { subscribeQueues, type TopicRoute } from '../session/route.ts';
import type { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import type { QueueConsumer } from './queue-consumer.ts';
import type { Subscription } from './subscription.ts';

const { GET_CONSUMER_LIST_BY_GROUP } = brokerRequests;
const REPEAT: BackOff = { firstMs: 250, maxMs: 20_000 };
const TURNS = 2 ** 20;

export interface RebalancerParts {
  readonly session: Session;
  readonly group: string;
  readonly subscriptions: readonly Subscription[];
  readonly isBroadcasting: boolean;
  /** After this signal is aborted, the rebalancer starts no more rebalances or queue consumers. */
  readonly signal: AbortSignal;
  readonly startQueue: (subscription: Subscription, queue: MessageQueue) => QueueConsumer;
}

export class Rebalancer {
  readonly #parts: RebalancerParts;
  readonly #queues = new Map<string, QueueConsumer>();
  /** The lost queues whose handlers are still running. */
  readonly #stopping = new Map<string, { readonly end: Promise<void>; isWanted: boolean }>();
  #running: Promise<void> | undefined;
  #isRequested = false;
  /** By topic: picks the broker that is asked for the members. It moves on if that one is of no use. */
  readonly #turns = new Map<string, number>();
  #hasFailed = false;
  #failuresInRow = 0;
  #repeat: Timer | undefined;

  constructor(parts: RebalancerParts) {
    this.#parts = parts;
  }

  get queues(): QueueConsumer[] {
    return [...this.#queues.values()];
  }

  async rebalance(): Promise<void> {
    this.#isRequested = true;
    this.#running ??= this.#runWhileRequested().finally(() => {
      this.#running = undefined;
    });
    await this.#running;
  }

  /** Stops all queues at once, because a running rebalance may wait for a broker. Abort the signal first. */
  async stop(): Promise<void> {
    const lost = Array.from(this.#stopping.values(), ({ end }) => end);
    await Promise.all([this.#running, ...lost, ...this.queues.map((queue) => queue.stop())]);
    this.#repeat?.cancel();
  }

  async #runWhileRequested(): Promise<void> {
    const { signal, subscriptions } = this.#parts;
    while (this.#isRequested && !signal.aborted) {
      this.#isRequested = false;
      this.#hasFailed = false;
      for (const subscription of subscriptions) {
        // If the brokers of a topic do not answer, this member keeps its queues of the topic.
        const queues = await unlessRefused(this.#findShare(subscription.topic));
        if (queues !== undefined) this.#assign(subscription, queues);
      }
      this.#planRepeat();
    }
  }

  #planRepeat(): void {
    const { clock } = this.#parts.session.runtime;
    this.#repeat?.cancel();
    this.#failuresInRow = this.#hasFailed ? this.#failuresInRow + 1 : 0;
    if (!this.#hasFailed) return;
    const pauseMs = backOffMs(REPEAT, this.#failuresInRow - 1);
    this.#repeat = clock.after(pauseMs, () => void this.rebalance());
  }

  /** Computes this member's queues of a topic. Undefined (no route) means "keep the current queues". */
  async #findShare(topic: string): Promise<MessageQueue[] | undefined> {
    const { isBroadcasting, session } = this.#parts;
    const route = await session.routes.find(topic);
    if (route === undefined) return undefined;
    const queues = subscribeQueues(route);
    if (isBroadcasting) return queues;
    const turn = this.#turns.getOrInsertComputed(topic, () => session.runtime.random.below(TURNS));
    let members: string[] = [];
    try {
      members = await this.#listMembers(route, turn);
      if (!members.includes(session.clientId)) {
        // The brokers do not know this member (yet), so register with a heartbeat and ask again.
        await session.heartbeat();
        members = await this.#listMembers(route, turn);
      }
    } finally {
      if (!members.includes(session.clientId)) {
        this.#turns.set(topic, turn + 1);
        this.#hasFailed = true;
      }
    }
    this.#noteMembers(topic, members);
    return averageShare(queues, members, session.clientId);
  }

  /** A broker accepts the heartbeat for a group that it may not create, and then ignores it. */
  #noteMembers(topic: string, members: readonly string[]): void {
    const { group, session } = this.#parts;
    const key = `members of ${topic}`;
    if (members.length > 0) session.problems.clear(key);
    else if (!session.problems.hasFailures) {
      const detail = `Cannot join "${group}": a broker of "${topic}" lists no member after a heartbeat`;
      session.problems.raise('GroupMissing', { key, detail });
    }
  }

  /** Returns the client ids of the group's members, or an empty list if the broker refuses. */
  async #listMembers({ brokers }: TopicRoute, turn: number): Promise<string[]> {
    const { group, session } = this.#parts;
    const addresses = brokers.flatMap((broker) => [...broker.addresses.values()]);
    const address = addresses[turn % addresses.length] ?? '';
    const reply = await session.ask(address, GET_CONSUMER_LIST_BY_GROUP, {
      header: { consumerGroup: group },
      outcomes: [responseCodes.SYSTEM_ERROR],
      what: `list the members of "${group}"`,
    });
    return reply.code === 0 ? [...consumerIdList.decode(reply.body).consumerIdList] : [];
  }

  #assign(subscription: Subscription, queues: readonly MessageQueue[]): void {
    const { signal, startQueue } = this.#parts;
    if (signal.aborted) return;
    const wanted = new Map(queues.map((queue) => [showQueue(queue), queue]));
    const lost = [...this.#queues].filter(([name, { queue }]) => {
      return queue.topic === subscription.topic && !wanted.has(name);
    });
    for (const [name, queue] of lost) this.#giveUp(name, queue);
    for (const [name, queue] of wanted) {
      const stopping = this.#stopping.get(name);
      if (stopping !== undefined) stopping.isWanted = true;
      else if (!this.#queues.has(name)) this.#queues.set(name, startQueue(subscription, queue));
    }
  }

  #giveUp(name: string, queue: QueueConsumer): void {
    this.#queues.delete(name);
    const end = queue.stop().finally(() => {
      this.#stopping.delete(name);
      if (stopping.isWanted) void this.rebalance();
    });
    const stopping = { end, isWanted: false as boolean };
    this.#stopping.set(name, stopping);
  }
}

/** Where a producer can send: the routes of its topics, their queues, and the brokers to avoid. */
import { Failure, MASTER_ID } from '../../protocol/mod.ts';
import type { MessageQueue } from '../messages/message.ts';
import {
  findGroupWithoutMaster,
  findMaster,
  publishQueues,
  type TopicRoute,
} from '../session/route.ts';
import type { Session } from '../session/session.ts';
import { BrokerFaults } from './broker-faults.ts';
import { QueueChoice } from './queue-choice.ts';

/** Maximum number of queues for a topic that is created by its first message. */
export const DEFAULT_TOPIC_QUEUES = 4;

export class Destinations {
  readonly faults: BrokerFaults;
  readonly #session: Session;
  readonly #choice: QueueChoice;
  readonly #queuesByRoute = new WeakMap<TopicRoute, readonly MessageQueue[]>();
  readonly #predictions = new Map<string, Promise<TopicRoute>>();

  constructor(session: Session) {
    const { clock, random } = session.runtime;
    this.#session = session;
    this.#choice = new QueueChoice(random);
    this.faults = new BrokerFaults(clock, {
      isWanted: (address) => session.isInUse(address),
      answers: (address) => this.#answers(address),
    });
  }

  /** Returns the topic's route. For a missing topic, predicts the route that the first send creates. */
  async find(topic: string): Promise<TopicRoute> {
    const known = await this.#session.routes.find(topic);
    if (known !== undefined) return known;
    // All sends share one prediction, so that they go on in their order.
    return this.#predictions.getOrInsertComputed(topic, () =>
      this.#predict(topic).finally(() => this.#predictions.delete(topic)),
    );
  }

  countQueues(topic: string): number {
    const route = this.#session.routes.peek(topic);
    return route === undefined ? 0 : this.#queuesOf(route).length;
  }

  /** Whether the route still lets producers use the queue. */
  isOpen(route: TopicRoute, { brokerName, queueId }: MessageQueue): boolean {
    return this.#queuesOf(route).some(
      (it) => it.brokerName === brokerName && it.queueId === queueId,
    );
  }

  async #predict(topic: string): Promise<TopicRoute> {
    const { routes } = this.#session;
    const model = await this.#session.findModelRoute(topic);
    if (model === undefined) {
      throw new Failure('TopicNotFound', `Cannot send to "${topic}": no broker has the topic`);
    }
    const queues = model.queues.map((data) => {
      const count = Math.min(DEFAULT_TOPIC_QUEUES, data.readQueues);
      return { ...data, readQueues: count, writeQueues: count };
    });
    const route = { ...model, topic, queues, isPredicted: true };
    routes.adopt(topic, route);
    return route;
  }

  #queuesOf(route: TopicRoute): readonly MessageQueue[] {
    const known = this.#queuesByRoute.get(route);
    if (known !== undefined) return known;
    const queues = publishQueues(route);
    this.#queuesByRoute.set(route, queues);
    return queues;
  }

  requireQueue(route: TopicRoute, tried: ReadonlySet<string>, pin?: string): MessageQueue {
    const all = this.#queuesOf(route);
    const queues = pin === undefined ? all : all.filter(({ brokerName }) => brokerName === pin);
    const chosen = this.#choice.choose(queues, tried, this.#faultyIn(route));
    if (chosen !== undefined) return chosen;
    const { topic } = route;
    const group = pin ?? findGroupWithoutMaster(route);
    throw group === undefined ? noQueue(topic) : noMaster(topic, group);
  }

  hasAnother(route: TopicRoute, tried: ReadonlySet<string>): boolean {
    const faulty = this.#faultyIn(route);
    return this.#queuesOf(route).some(
      ({ brokerName }) => !tried.has(brokerName) && !faulty.has(brokerName),
    );
  }

  /** Whether the sends of some topic avoid a broker group, and have another one. */
  hasDetour(): boolean {
    return Iterator.from(this.#session.routes.all()).some((route) => {
      const faulty = this.#faultyIn(route);
      return faulty.size > 0 && this.hasAnother(route, faulty);
    });
  }

  #faultyIn({ brokers }: TopicRoute): ReadonlySet<string> {
    const names = new Set<string>();
    for (const { brokerName, addresses } of brokers) {
      const master = addresses.get(MASTER_ID);
      if (master !== undefined && this.faults.isFaulty(master)) names.add(brokerName);
    }
    return names;
  }

  requireMaster(route: TopicRoute, { topic, brokerName }: MessageQueue): string {
    const address = findMaster(route, brokerName);
    if (address !== undefined) return address;
    throw noMaster(topic, brokerName);
  }

  /** A repeat waits for a probe or a new master, because a silent broker would only use up its tries. */
  requireAnswering(address: string, { topic }: MessageQueue): void {
    if (!this.faults.isUnreachable(address)) return;
    const message = `Cannot send to "${topic}": the broker at ${address} does not answer`;
    throw new Failure('ServiceNotAvailable', message);
  }

  /** Probes a broker. If it is silent, refreshes the routes, because the master may have changed. */
  async #answers(address: string): Promise<boolean> {
    const isAlive = await this.#session.answers(address);
    if (!isAlive) this.#session.routes.refreshAllWith(address);
    return isAlive;
  }
}

export function noQueue(topic: string): Failure {
  return new Failure('TopicNotFound', `Cannot send to "${topic}": no queue takes messages now`);
}

function noMaster(topic: string, group: string): Failure {
  const message = `Cannot send to "${topic}": broker group "${group}" has no master now`;
  return new Failure('ServiceNotAvailable', message);
}

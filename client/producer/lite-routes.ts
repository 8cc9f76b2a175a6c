/**
 * Chooses the broker group of a lite topic, as a proxy does. A group that vanishes from the route keeps
 * its lite topics for a while: on another group, new messages would overtake waiting ones.
 */
import type { Clock } from '../../runtime/mod.ts';
import type { MessageQueue } from '../messages/message.ts';
import { type QueueRoute, queueForKey, type TopicRoute } from '../session/route.ts';

/** Counts from the last send whose route had the group. */
const ABSENCE_MS_MAX = 600_000;

interface Seen {
  readonly queues: QueueRoute;
  readonly ms: number;
}

export class LiteRoutes {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** By parent topic and broker group. */
  readonly #seen = new Map<string, Map<string, Seen>>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  brokerFor(route: TopicRoute, liteTopic: string): string | undefined {
    return this.queueFor(route, liteTopic)?.brokerName;
  }

  /** The queue of a message group is chosen by the same rule. */
  queueFor(route: TopicRoute, key: string): MessageQueue | undefined {
    const ms = this.#clock.monotonicMs();
    const groups = this.#seen.get(route.topic) ?? new Map<string, Seen>();
    this.#seen.set(route.topic, groups);
    for (const queues of route.queues) groups.set(queues.brokerName, { queues, ms });
    for (const [name, seen] of groups) if (ms - seen.ms >= ABSENCE_MS_MAX) groups.delete(name);
    const queues = Array.from(groups.values(), (seen) => seen.queues);
    return queueForKey({ ...route, queues }, key);
  }
}

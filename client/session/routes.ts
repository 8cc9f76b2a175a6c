/**
 * The routes of the topics in use. A route is looked up when first needed and then every `pollMs`, or
 * more often after a broker group has lost its master. If a refresh fails, the old route stays in use,
 * because brokers keep working without name servers.
 *
 * Bound: the number of topics that the application uses.
 */

import { NameServerClient } from '../../network/remoting/mod.ts';
import { type Clock, sleep, type Timer } from '../../runtime/mod.ts';
import { findMaster, groupsThatLostMaster, routeOf, type TopicRoute } from './route.ts';
import { unlessRefused } from './unless-refused.ts';

/** The first pause between lookups while a master is missing, and the factor by which it grows. */
const MASTER_PAUSE_MS = 200;
const MASTER_PAUSE_GROWTH = 1.5;

export class Routes {
  readonly #clock: Clock;
  readonly #nameServers: Pick<NameServers, 'findRoute'>;
  readonly #routes = new Map<string, TopicRoute>();
  readonly #lookups = new Map<string, Promise<TopicRoute | undefined>>();
  readonly #pollMs: number;
  readonly #poll: Timer;
  readonly #end = new AbortController();

  constructor(clock: Clock, nameServers: Pick<NameServers, 'findRoute'>, pollMs: number) {
    this.#clock = clock;
    this.#pollMs = pollMs;
    this.#nameServers = nameServers;
    this.#poll = clock.every(pollMs, () => {
      for (const topic of this.#routes.keys()) void unlessRefused(this.refresh(topic));
    });
  }

  /** The last known route, looked up if there is none. Undefined if no broker has the topic. */
  async find(topic: string): Promise<TopicRoute | undefined> {
    return this.#routes.get(topic) ?? this.refresh(topic);
  }

  peek(topic: string): TopicRoute | undefined {
    return this.#routes.get(topic);
  }

  /** Looks the route up now. Simultaneous calls for one topic share one request. */
  refresh(topic: string): Promise<TopicRoute | undefined> {
    const known = this.#lookups.get(topic);
    if (known !== undefined) return known;
    const lookup = this.#lookUp(topic).finally(() => this.#lookups.delete(topic));
    this.#lookups.set(topic, lookup);
    return lookup;
  }

  refreshAllWith(address: string): void {
    for (const [topic, { brokers }] of this.#routes) {
      const isIn = brokers.some(({ addresses }) => [...addresses.values()].includes(address));
      if (isIn) void unlessRefused(this.refresh(topic));
    }
  }

  /** Stores a predicted `route` for a topic that does not exist until the first message is sent. */
  adopt(topic: string, route: TopicRoute): void {
    this.#routes.set(topic, route);
  }

  all(): Iterable<TopicRoute> {
    return this.#routes.values();
  }

  close(): void {
    this.#poll.cancel();
    this.#end.abort();
  }

  async #lookUp(topic: string): Promise<TopicRoute | undefined> {
    const route = await this.#nameServers.findRoute(topic);
    if (route === undefined) return undefined;
    const groups = groupsThatLostMaster(route, this.#routes.get(topic));
    this.#routes.set(topic, route);
    if (groups.length > 0) void this.#awaitMasters(topic, groups);
    return route;
  }

  /**
   * Refreshes the route at growing intervals until the groups have a master again. Gives up when the
   * interval reaches `pollMs`, because a master is no longer expected soon.
   */
  async #awaitMasters(topic: string, groups: readonly string[]): Promise<void> {
    const { signal } = this.#end;
    for (let pauseMs = MASTER_PAUSE_MS; pauseMs < this.#pollMs; pauseMs *= MASTER_PAUSE_GROWTH) {
      await sleep(this.#clock, pauseMs, signal).catch(() => undefined);
      if (signal.aborted) return;
      const route = await unlessRefused(this.refresh(topic));
      if (route && groups.every((name) => findMaster(route, name) !== undefined)) return;
    }
  }
}

/** The name servers of a cluster, with routes in the form that this library uses. */
export class NameServers extends NameServerClient {
  /** Undefined if no broker has the topic. */
  async findRoute(topic: string, signal?: AbortSignal): Promise<TopicRoute | undefined> {
    const data = await this.findRouteData(topic, signal);
    return data && routeOf(topic, data);
  }
}

/**
 * The routes of the topics in use. A route is looked up when first needed and then every `pollMs`, or
 * more often after a broker group has lost its master or an answer has become uncertain. If a refresh
 * fails, the old route stays in use, because brokers keep working without name servers.
 *
 * Bound: the number of topics that the application uses.
 */

import {
  KeptRoutes,
  NameServerClient,
  type RemotingClient,
  type RouteLookup,
} from '../../network/remoting/mod.ts';
import { type Clock, type Random, sleep, type Timer } from '../../runtime/mod.ts';
import { findMaster, groupsThatLostMaster, routeOf, type TopicRoute } from './route.ts';
import { unlessRefused } from './unless-refused.ts';
import type { Watch } from './watch.ts';

/** The first pause between lookups while something is missing, and the factor by which it grows. */
const FIRST_PAUSE_MS = 200;
const PAUSE_GROWTH = 1.5;

export class Routes {
  readonly #clock: Clock;
  readonly #nameServers: Pick<NameServers, 'lookUpRoute'>;
  readonly #routes = new Map<string, TopicRoute>();
  readonly #kept = new KeptRoutes();
  /** The topics whose last route was not certain. */
  readonly #uncertain = new Set<string>();
  readonly #lookups = new Map<string, Promise<TopicRoute | undefined>>();
  readonly #pollMs: number;
  readonly #poll: Timer;
  readonly #end = new AbortController();

  constructor(clock: Clock, nameServers: Pick<NameServers, 'lookUpRoute'>, pollMs: number) {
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
    const lookup = await this.#nameServers.lookUpRoute(topic);
    const data = this.#kept.complete(topic, lookup, this.#clock.monotonicMs());
    if (data === undefined) return undefined;
    const route = routeOf(topic, data);
    const groups = groupsThatLostMaster(route, this.#routes.get(topic));
    const isNewDoubt = lookup.certainty !== 'certain' && !this.#uncertain.has(topic);
    if (lookup.certainty === 'certain') this.#uncertain.delete(topic);
    else this.#uncertain.add(topic);
    this.#routes.set(topic, route);
    const isWhole = (later: TopicRoute): boolean =>
      groups.every((name) => findMaster(later, name) !== undefined) &&
      !(isNewDoubt && this.#uncertain.has(topic));
    if (!isWhole(route)) void this.#lookAgainUntil(topic, isWhole);
    return route;
  }

  /**
   * Refreshes the route at growing intervals. Gives up when the interval reaches `pollMs`, because what
   * is missing is no longer expected soon.
   */
  async #lookAgainUntil(topic: string, isWhole: (route: TopicRoute) => boolean): Promise<void> {
    const { signal } = this.#end;
    for (let pauseMs = FIRST_PAUSE_MS; pauseMs < this.#pollMs; pauseMs *= PAUSE_GROWTH) {
      await sleep(this.#clock, pauseMs, signal).catch(() => undefined);
      if (signal.aborted) return;
      const route = await unlessRefused(this.refresh(topic));
      if (route && isWhole(route)) return;
    }
  }
}

/** The name servers of a cluster, with routes in the form that this library uses. */
export class NameServers extends NameServerClient {
  readonly #watch: Watch | undefined;

  constructor(
    remoting: RemotingClient,
    random: Random,
    addresses: readonly string[],
    watch?: Watch,
  ) {
    super(remoting, random, addresses);
    this.#watch = watch;
  }

  override lookUpRoute(topic: string, signal?: AbortSignal): Promise<RouteLookup> {
    const lookup = super.lookUpRoute(topic, signal);
    this.#watch?.observeLookup(topic, lookup);
    return lookup;
  }

  /** Undefined if no broker has the topic. */
  async findRoute(topic: string, signal?: AbortSignal): Promise<TopicRoute | undefined> {
    const data = await this.findRouteData(topic, signal);
    return data && routeOf(topic, data);
  }
}

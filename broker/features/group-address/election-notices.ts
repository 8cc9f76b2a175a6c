/**
 * Makes consumers leave a former master that has gone silent. Their pulls would wait there for 30 s.
 * But consumers also know the other brokers of the group, under their own addresses. A notice on such a
 * connection makes a consumer rebalance. For that it calls the group's address, gets no answer, and
 * connects again (ADR 57).
 *
 * Every broker sends one notice, because a new master that has just started knows no consumers yet. The
 * master repeats it for those that have not arrived: a rebalance may ask another broker group, and a
 * load balancer may lead the new connection to the silent broker again.
 */
import type { Clock, Timer } from '../../../runtime/mod.ts';
import { isOfGroupPort } from '../../clients/client-paths.ts';
import type { ConsumerGroup, Consumers } from '../../clients/consumers.ts';
import type { RebalanceNotices } from '../../clients/rebalance-notices.ts';
import type { BrokerConfig } from '../../config.ts';

/**
 * If the former master has ended, connections close around the election. A Java client that makes a
 * call at that moment can overlook its failed pulls, so the first notice comes later.
 */
const FIRST_MS = 500;
/** A Java client rebalances at most once a second. */
const REPEAT_MS = 1000;
/** After 30 s, a consumer's own heartbeat has found the master silent. */
const REPEATS_MAX = 30;

export interface ElectionNoticeParts {
  readonly clock: Clock;
  readonly role: { readonly isMaster: boolean };
  readonly config: Pick<BrokerConfig, 'groupListenPort'>;
  readonly consumers: Pick<Consumers, 'all'>;
  readonly rebalances: Pick<RebalanceNotices, 'changed'>;
}

export class ElectionNotices {
  readonly #parts: ElectionNoticeParts;
  #timer: Timer | undefined;

  constructor(parts: ElectionNoticeParts) {
    this.#parts = parts;
  }

  /** Call it when the group has a new master, which may be this broker. */
  onElected(): void {
    const { clock, consumers } = this.#parts;
    const groups = [...consumers.all()];
    this.stop();
    this.#timer = clock.after(FIRST_MS, () => this.#notify(groups, REPEATS_MAX));
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #notify(groups: readonly ConsumerGroup[], repeatsLeft: number): void {
    const { clock, rebalances, role } = this.#parts;
    const awaited = groups.filter((group) => this.#awaitsMember(group));
    for (const group of awaited) rebalances.changed(group);
    if (awaited.length === 0 || repeatsLeft === 0 || !role.isMaster) return;
    this.#timer = clock.after(REPEAT_MS, () => this.#notify(awaited, repeatsLeft - 1));
  }

  #awaitsMember(group: ConsumerGroup): boolean {
    const members = [...group.members.values()];
    const arrived = new Set(
      members
        .filter(({ connection }) => isOfGroupPort(connection, this.#parts.config.groupListenPort))
        .map(({ clientId }) => clientId),
    );
    return members.some(({ clientId }) => !arrived.has(clientId));
  }
}

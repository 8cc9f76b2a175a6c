/**
 * Notifies the members of a group of changes, so that they rebalance.
 *
 * The notice is sent after a short delay, so that one notice covers many members that join at once. The
 * delay also lets a new client get the answer to its heartbeat first. Until then, the Java client holds
 * a lock, and would skip the heartbeat that must follow a rebalance.
 *
 * After a notice each member asks for the list of all members, so a notice costs the square of their
 * number. The pause between two notices grows in the same way: 0.1 s for 100 members, 10 s for 1,000.
 * So notices cost a few MB a second at most, and a change after a quiet time is told at once.
 */
import { clientRequests } from '../../protocol/mod.ts';
import type { Clock, Timer } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { SubscriptionGroups } from '../tables/groups/subscription-groups.ts';
import type { ConsumerGroup } from './consumers.ts';

const DELAY_MS = 20;
/** How many entries of member lists the notices of one group may cause in a millisecond. */
const LISTED_PER_MS = 100;
/** Clients rebalance this often without a notice, so a later notice would tell them nothing. */
const OWN_REBALANCE_MS = 20_000;

export interface NoticeParts {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly groups: SubscriptionGroups;
}

export class RebalanceNotices {
  readonly #parts: NoticeParts;
  readonly #due = new Map<ConsumerGroup, Timer>();
  readonly #notifiedMs = new WeakMap<ConsumerGroup, number>();

  constructor(parts: NoticeParts) {
    this.#parts = parts;
  }

  changed(group: ConsumerGroup): void {
    const { clock } = this.#parts;
    const { size } = group.members;
    if (size === 0) {
      this.#due.get(group)?.cancel();
      this.#due.delete(group);
    }
    if (size === 0 || this.#due.has(group)) return;
    const quietMs = clock.monotonicMs() - (this.#notifiedMs.get(group) ?? Number.NEGATIVE_INFINITY);
    const delayMs = Math.max(DELAY_MS, Math.ceil(size ** 2 / LISTED_PER_MS - quietMs));
    if (delayMs > OWN_REBALANCE_MS) return;
    this.#due.set(
      group,
      clock.after(delayMs, () => this.#notify(group)),
    );
  }

  #notify(group: ConsumerGroup): void {
    this.#due.delete(group);
    if (!this.#needsNotice(group)) return;
    this.#notifiedMs.set(group, this.#parts.clock.monotonicMs());
    const { code } = clientRequests.NOTIFY_CONSUMER_IDS_CHANGED;
    for (const connection of group.members.keys()) {
      connection.notify({ code, fields: { consumerGroup: group.name } });
    }
  }

  /** Members of a broadcasting group do not share queues, so they need no notice. */
  #needsNotice({ name, messageModel }: ConsumerGroup): boolean {
    const { config, groups } = this.#parts;
    const isEnabled = groups.peek(name)?.notifyConsumerIdsChangedEnable ?? true;
    return config.notifyConsumerIdsChangedEnable && messageModel !== 'BROADCASTING' && isEnabled;
  }
}

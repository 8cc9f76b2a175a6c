/**
 * Enforces tenants' limits on topics, queues, groups and locks. The counts include every change to
 * these tables, but only client requests are refused.
 *
 * A group's retry and dead-letter topics do not count, and neither does their first queue. So a broker
 * can always create them. To bound their number, a deleted group counts until these topics are deleted.
 */

import {
  Failure,
  isDerivedTopic,
  isRetryTopic,
  requireTopicName,
  retryTopic,
} from '../../../protocol/mod.ts';
import type { QueueLocks } from '../../tables/groups/queue-locks.ts';
import type { SubscriptionGroups, WantedGroup } from '../../tables/groups/subscription-groups.ts';
import type { Topics, WantedTopic } from '../../tables/topics/topics.ts';
import { isTiering, type RetentionOptions, usualRetentionHours } from '../tier/options.ts';
import type { Accounts, Use } from './accounts.ts';
import { ClusterNames, type Key } from './cluster-names.ts';

const HOUR_MS = 3_600_000;
/** Maximum forbidden topics of a tenant's group. Each change writes the whole list to the journal. */
const FORBIDDEN_MAX = 64;

export interface TableLimitParts {
  readonly config: RetentionOptions;
  readonly accounts: Accounts;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly locks: QueueLocks;
}

type Wanted = readonly [key: Key, amount: number, what: string];

export class TableLimits {
  readonly names: ClusterNames;
  readonly #parts: TableLimitParts;
  /** The group of each retry or dead-letter topic, and how many such topics each group has. */
  readonly #groupOf = new Map<string, string>();
  readonly #derivedCounts = new Map<string, number>();
  #ownership = 0;

  constructor(parts: TableLimitParts) {
    const { accounts, groups, locks, topics } = parts;
    this.#parts = parts;
    this.names = new ClusterNames(accounts);
    topics.listen((changed, removed) => {
      for (const { name } of [...changed, ...removed]) this.#countTopic(name);
    });
    groups.onChange((name) => this.#countGroup(name));
    locks.onResize((group, change) => this.#countLocks(group, change));
  }

  requireTopics(wanted: readonly WantedTopic[]): void {
    this.#require(wanted, (one) => this.#ofTopic(one));
  }

  requireGroups(wanted: readonly WantedGroup[]): void {
    this.#require(wanted, ofGroup);
  }

  /** Recounts if names have new owners. Call it before reading a count. */
  followOwners(): void {
    if (this.#ownership !== this.#parts.accounts.ownership) this.recount();
  }

  recount(): void {
    const { accounts, groups, locks, topics } = this.#parts;
    this.#ownership = accounts.ownership;
    this.names.reset();
    this.#groupOf.clear();
    this.#derivedCounts.clear();
    if (accounts.all.size === 0) return;
    for (const { name } of topics.all()) this.#countTopic(name);
    for (const name of groups.keys()) this.#countGroup(name);
    for (const account of accounts.all.values()) account.locks.counted = 0;
    for (const [group, { size }] of locks.toBody().groups) this.#countLocks(group, size);
  }

  roomForLocks(group: string): number {
    this.followOwners();
    const use = this.#parts.accounts.findOwner(group)?.locks;
    return use === undefined ? Infinity : use.max - use.counted;
  }

  noteMissingLocks(group: string): void {
    const { accounts } = this.#parts;
    const use = accounts.findOwner(group)?.locks;
    if (use !== undefined && use.counted >= use.max) accounts.noteRefusal(use, use.counted);
  }

  #require<T>(entries: readonly T[], wantedBy: (entry: T) => readonly Wanted[]): void {
    if (this.#parts.accounts.all.size === 0) return;
    this.followOwners();
    const planned = new Map<Key, number>();
    const added = new Map<Use, number>();
    for (const [key, amount, what] of entries.flatMap(wantedBy)) {
      const use = this.names.findUse(key);
      const growth = amount - (planned.get(key) ?? this.names.amountOf(key));
      if (use === undefined || growth <= 0) continue;
      const more = (added.get(use) ?? 0) + growth;
      if (use.counted + more > use.max) {
        this.#parts.accounts.refuse(what, use, use.counted, `. This needs ${more} more`);
      }
      planned.set(key, amount);
      added.set(use, more);
    }
  }

  requireForbiddable(group: string, topic: string): void {
    const { accounts, groups } = this.#parts;
    if (accounts.findOwner(group) === undefined || !groups.mayRead(group, topic)) return;
    requireTopicName(topic);
    const what = `Cannot forbid topic ${topic} for group ${group}`;
    // Require an existing group, so that the limit on groups also bounds the lists of forbidden topics.
    if (groups.find(group) === undefined) {
      throw new Failure('NoPermission', `${what}: the group does not exist. Create it first`);
    }
    const count = groups.entryOf(group)?.forbidden?.size ?? 0;
    if (count < FORBIDDEN_MAX) return;
    throw new Failure(
      'NoPermission',
      `${what}: it has ${count} forbidden topics, limit for a group of a tenant is ${FORBIDDEN_MAX}`,
    );
  }

  #ofTopic([name, queues, keptMs = 0]: WantedTopic): Wanted[] {
    const what = `set topic ${name}`;
    this.#requireRetention(name, keptMs);
    const isDerived = isDerivedTopic(name);
    return [
      [isDerived ? `groups ${this.#findGroup(name)}` : `topics ${name}`, 1, what],
      [`queues ${name}`, queues - Number(isDerived), what],
    ];
  }

  #requireRetention(name: string, keptMs: number): void {
    const { accounts, config } = this.#parts;
    const tenant = accounts.findOwner(name)?.topics.tenant;
    const maxMs = Math.max(
      usualRetentionHours(config) * HOUR_MS,
      this.names.amountOf(`keptMs ${name}`),
    );
    if (tenant === undefined || keptMs <= maxMs) return;
    const reason = isTiering(config)
      ? 'That is tierRetentionHours'
      : 'More than fileReservedTime would keep the messages of all tenants';
    throw new Failure(
      'NoPermission',
      `Cannot set topic ${name} of tenant ${tenant}: retention.hours is ${keptMs / HOUR_MS}, limit is ${maxMs / HOUR_MS}. ${reason}`,
    );
  }

  #countTopic(name: string): void {
    if (this.#parts.accounts.findOwner(name) === undefined) return;
    const topic = this.#parts.topics.find(name);
    this.names.set(`keptMs ${name}`, topic?.keptMs ?? 0);
    this.#countQueues(name);
    if (!isDerivedTopic(name)) this.names.set(`topics ${name}`, topic ? 1 : 0);
    else if (this.#groupOf.has(name) === !topic) this.#countDerived(name, topic ? 1 : -1);
  }

  #countDerived(name: string, change: 1 | -1): void {
    const group = this.#findGroup(name);
    const count = (this.#derivedCounts.get(group) ?? 0) + change;
    if (change > 0) this.#groupOf.set(name, group);
    else this.#groupOf.delete(name);
    if (count > 0) this.#derivedCounts.set(group, count);
    else this.#derivedCounts.delete(group);
    this.#countGroup(group);
  }

  #countGroup(name: string): void {
    if (this.#parts.accounts.findOwner(name) === undefined) return;
    const exists = this.#parts.groups.entryOf(name) !== undefined || this.#derivedCounts.has(name);
    this.names.set(`groups ${name}`, Number(exists));
    this.#countQueues(retryTopic(name));
  }

  #countQueues(name: string): void {
    const { groups, topics } = this.#parts;
    const group = isRetryTopic(name) ? groups.peek(withoutMark(name)) : undefined;
    const queues = Math.max(topics.find(name)?.queuesMax ?? 0, group?.retryQueueNums ?? 0);
    this.names.set(`queues ${name}`, Math.max(0, queues - Number(isDerivedTopic(name))));
  }

  #countLocks(group: string, change: number): void {
    const use = this.#parts.accounts.findOwner(group)?.locks;
    if (use !== undefined) use.counted += change;
  }

  /** The group of a retry or dead-letter topic. In POP, a topic name follows the group name. */
  #findGroup(derived: string): string {
    const { accounts, groups, topics } = this.#parts;
    const rest = withoutMark(derived);
    const isGroup = (name: string): boolean =>
      accounts.findOwner(name) !== undefined &&
      (groups.peek(name) !== undefined || this.names.amountOf(`groups ${name}`) > 0);
    const isOfPop = (group: string, topic: string): boolean =>
      isRetryTopic(derived) &&
      !isRetryTopic(topic) &&
      topics.find(topic) !== undefined &&
      isGroup(group) &&
      accounts.reaches(group, topic);
    const separator = [...rest.matchAll(/[+_]/g)].find(({ index }) =>
      isOfPop(rest.slice(0, index), rest.slice(index + 1)),
    );
    return this.#groupOf.get(derived) ?? rest.slice(0, separator?.index);
  }
}

function ofGroup({ groupName, retryQueueNums }: WantedGroup): Wanted[] {
  const what = `set consumer group ${groupName}`;
  return [
    [`groups ${groupName}`, 1, what],
    [`queues ${retryTopic(groupName)}`, retryQueueNums - 1, what],
  ];
}

function withoutMark(derived: string): string {
  return derived.slice(derived.indexOf('%', 1) + 1);
}

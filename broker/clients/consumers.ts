/**
 * The connected consumers: the members of each group and the group's subscriptions.
 *
 * The data is kept only in memory; after a restart, heartbeats restore it within 30 s. Each member is
 * one connection. It leaves the group when the connection closes, when the client unregisters, or when
 * heartbeats stop. When the members or topics of a group change, `onChanged` is called, because the
 * members must then rebalance.
 */

import type { ServerConnection } from '../../network/remoting/mod.ts';
import type { ConsumerData } from '../../protocol/bodies/mod.ts';
import { CLIENT_ID, type WireFields } from '../../protocol/mod.ts';
import { BoundedMap } from '../../runtime/mod.ts';
import { isSameFilter, type Subscription } from './subscription.ts';
import { type SubscriptionSet, SubscriptionSets } from './subscription-sets.ts';

export interface Member {
  readonly clientId: string;
  readonly connection: ServerConnection;
  readonly language: number;
  readonly version: number;
  seenMs: number;
}

type ConsumeType = ConsumerData['consumeType'];
type MessageModel = ConsumerData['messageModel'];
type ConsumeFromWhere = ConsumerData['consumeFromWhere'];

export interface ConsumerGroup {
  readonly name: string;
  consumeType: ConsumeType;
  messageModel: MessageModel;
  consumeFromWhere: ConsumeFromWhere;
  readonly members: Map<ServerConnection, Member>;
  readonly subscriptions: Map<string, Subscription>;
  /** Fingerprint of each connection's last full heartbeat. A brief heartbeat must match it. */
  readonly fingerprints: Map<ServerConnection, number>;
  /** Those of each member. `subscriptions` has the topics of the last heartbeat, for tools. */
  readonly sets: SubscriptionSets;
  /** The members that broadcast. `messageModel` shows only the model of the last heartbeat. */
  readonly broadcasting: Set<ServerConnection>;
}

export function topicsOfMembers({
  sets,
  subscriptions,
}: ConsumerGroup): ReadonlySet<string> | ReadonlyMap<string, unknown> {
  if (sets.size === 0) return subscriptions;
  const topics = new Set(subscriptions.keys());
  for (const { byTopic } of sets.all()) for (const topic of byTopic.keys()) topics.add(topic);
  return topics;
}

/** The group's newest subscription, unless it is of a member that has left or changed it. */
export function findSubscription(group: ConsumerGroup, topic: string): Subscription | undefined {
  const newest = group.subscriptions.get(topic);
  let ofMember: Subscription | undefined;
  for (const { byTopic } of group.sets.all()) {
    const own = byTopic.get(topic);
    if (own !== undefined && newest !== undefined && isSameFilter(own, newest)) return newest;
    ofMember ??= own;
  }
  return ofMember ?? newest;
}

/** A member has got other subscriptions, or is gone. */
export interface MemberChange {
  readonly group: string;
  readonly clientId: string;
  /** Set if its connection has ended, although it has not unregistered. */
  readonly lost?: SubscriptionSet | undefined;
}

type LeaveListener = (group: string, connection: ServerConnection) => void;

export interface Joining {
  readonly group: string;
  readonly consumeType: ConsumeType;
  readonly messageModel: MessageModel;
  readonly consumeFromWhere: ConsumeFromWhere;
  /** Undefined if the subscriptions have not changed since the last heartbeat. */
  readonly subscriptions: readonly Subscription[] | undefined;
}

/** Number of groups without members to remember; beyond that, the oldest are forgotten. */
const LEFT_MAX = 1000;

export class Consumers {
  readonly #groups = new Map<string, ConsumerGroup>();
  /** The groups of each connection. When a connection closes, only these groups need a visit. */
  readonly #joined = new Map<ServerConnection, Set<ConsumerGroup>>();
  readonly #left = new BoundedMap<string, ReadonlySet<string>>(LEFT_MAX);
  readonly #onChanged: (group: ConsumerGroup) => void;
  readonly #listeners: ((change: MemberChange) => void)[] = [];
  readonly #leaveListeners: LeaveListener[] = [];
  /** Increases with each heartbeat, and with `noteChange`. Callers use it to renew caches. */
  changes = 0;

  constructor(onChanged: (group: ConsumerGroup) => void) {
    this.#onChanged = onChanged;
  }

  observe(listener: (change: MemberChange) => void): void {
    this.#listeners.push(listener);
  }

  noteChange(): void {
    this.changes++;
  }

  find(group: string): ConsumerGroup | undefined {
    return this.#groups.get(group);
  }

  /** Undefined if neither a proxy nor a heartbeat has named the client. */
  findClientId(
    group: string,
    connection: ServerConnection,
    fields: WireFields,
  ): string | undefined {
    return fields[CLIENT_ID] ?? this.find(group)?.members.get(connection)?.clientId;
  }

  all(): Iterable<ConsumerGroup> {
    return this.#groups.values();
  }

  /** The groups that have lost all members, with their last topics. The oldest comes first. */
  left(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#left;
  }

  /** Registers a heartbeat; returns true if it changed the members or topics of the group. */
  join(joining: Joining, member: Member): boolean {
    this.changes++;
    const group = this.#groupOf(joining);
    const known = group.members.get(member.connection);
    const isNew = known === undefined || known.clientId !== member.clientId;
    group.members.set(member.connection, member);
    if (joining.messageModel === 'BROADCASTING') group.broadcasting.add(member.connection);
    else group.broadcasting.delete(member.connection);
    if (known === undefined) this.#noteJoined(member.connection, group);
    const { subscriptions } = joining;
    const moved =
      subscriptions !== undefined && updateSubscriptions(group.subscriptions, subscriptions);
    if (subscriptions !== undefined) this.#putSet(group, member, setOf(joining, subscriptions));
    if (isNew || moved) this.#onChanged(group);
    return isNew || moved;
  }

  /** Takes some subscriptions of a member. Those of the group are replaced only by newer versions. */
  renew(name: string, member: Member, subscriptions: readonly Subscription[]): void {
    const group = this.#groups.get(name);
    if (group === undefined) return;
    this.changes++;
    const former = group.sets.find(member.connection);
    const byTopic = new Map(former?.byTopic);
    for (const next of subscriptions) {
      const old = group.subscriptions.get(next.topic);
      if (old === undefined || next.version > old.version) {
        group.subscriptions.set(next.topic, next);
      }
      byTopic.set(next.topic, next);
    }
    const isBinding = !group.broadcasting.has(member.connection);
    this.#putSet(group, member, { isBinding, isWhole: false, ...former, byTopic });
  }

  /** Calls `listener` when a member unregisters. Its connection stays open. */
  observeLeaving(listener: LeaveListener): void {
    this.#leaveListeners.push(listener);
  }

  leave(group: string, connection: ServerConnection): void {
    const found = this.#groups.get(group);
    if (found !== undefined) this.#drop(found, connection, undefined);
    for (const listener of this.#leaveListeners) listener(group, connection);
  }

  disconnect(connection: ServerConnection): void {
    for (const group of this.#joined.get(connection) ?? []) {
      this.#drop(group, connection, group.sets.find(connection));
    }
  }

  /** The members of all groups. A client appears once for each of its groups. */
  *members(): Generator<Member> {
    for (const { members } of this.#groups.values()) yield* members.values();
  }

  joinedBy(connection: ServerConnection): Iterable<ConsumerGroup> {
    return this.#joined.get(connection) ?? [];
  }

  findMember(group: string, clientId: string): Member | undefined {
    const members = this.#groups.get(group)?.members.values() ?? [];
    return [...members].find((member) => member.clientId === clientId);
  }

  groupsOf(topic: string): string[] {
    return [...this.#groups.values()]
      .filter(({ subscriptions }) => subscriptions.has(topic))
      .map(({ name }) => name);
  }

  #groupOf({ group, consumeType, messageModel, consumeFromWhere }: Joining): ConsumerGroup {
    const found = this.#groups.get(group);
    if (found !== undefined) {
      found.consumeType = consumeType;
      found.messageModel = messageModel;
      found.consumeFromWhere = consumeFromWhere;
      return found;
    }
    const created: ConsumerGroup = {
      name: group,
      consumeType,
      messageModel,
      consumeFromWhere,
      members: new Map(),
      subscriptions: new Map(),
      fingerprints: new Map(),
      sets: new SubscriptionSets(),
      broadcasting: new Set(),
    };
    this.#groups.set(group, created);
    this.#left.delete(group);
    return created;
  }

  #noteJoined(connection: ServerConnection, group: ConsumerGroup): void {
    const joined = this.#joined.get(connection);
    if (joined === undefined) this.#joined.set(connection, new Set([group]));
    else joined.add(group);
  }

  #putSet(group: ConsumerGroup, { clientId, connection }: Member, set: SubscriptionSet): void {
    if (group.sets.put(connection, set)) this.#tell({ group: group.name, clientId });
  }

  #tell(change: MemberChange): void {
    for (const listener of this.#listeners) listener(change);
  }

  #drop(group: ConsumerGroup, connection: ServerConnection, lost: MemberChange['lost']): void {
    const member = group.members.get(connection);
    group.fingerprints.delete(connection);
    group.sets.delete(connection);
    group.broadcasting.delete(connection);
    if (member === undefined) return;
    group.members.delete(connection);
    const joined = this.#joined.get(connection);
    joined?.delete(group);
    if (joined?.size === 0) this.#joined.delete(connection);
    if (group.members.size === 0) this.#end(group);
    this.#tell({ group: group.name, clientId: member.clientId, lost });
    this.#onChanged(group);
  }

  #end({ name, subscriptions }: ConsumerGroup): void {
    this.changes++;
    this.#groups.delete(name);
    this.#left.set(name, new Set(subscriptions.keys()));
  }
}

function setOf(joining: Joining, subscriptions: readonly Subscription[]): SubscriptionSet {
  // Java's `DefaultMQPullConsumer` registers `*` with version 0, whatever filters its pulls have.
  const isNominal =
    joining.consumeType === 'CONSUME_ACTIVELY' &&
    subscriptions.every(({ version }) => Number(version) === 0);
  return {
    byTopic: new Map(subscriptions.map((one) => [one.topic, one])),
    isBinding: joining.messageModel !== 'BROADCASTING' && !isNominal,
    isWhole: true,
  };
}

/** Returns true if the set of topics changed. A new expression for a known topic does not count. */
function updateSubscriptions(
  current: Map<string, Subscription>,
  next: readonly Subscription[],
): boolean {
  const topics = new Set(next.map(({ topic }) => topic));
  const gone = [...current.keys()].filter((topic) => !topics.has(topic));
  for (const topic of gone) current.delete(topic);
  let hasNew = false;
  for (const subscription of next) {
    const old = current.get(subscription.topic);
    hasNew ||= old === undefined;
    if (old === undefined || subscription.version > old.version) {
      current.set(subscription.topic, subscription);
    }
  }
  return hasNew || gone.length > 0;
}

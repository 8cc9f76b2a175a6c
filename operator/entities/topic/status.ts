/**
 * The status fields that only a `Topic` has, from its plan. Pure.
 *
 * `brokerStatus` also records which broker groups got the topic. An entry stays until the topic is gone
 * from that group or is no longer managed. It stays even if the broker does not answer.
 */
import type { TopicStatus } from '../../../manifest/mod.ts';
import type { TopicSettings } from '../../admin/mod.ts';
import type { Seen } from '../core/observe.ts';
import { isManaging, type LiveTopic, listedGroups } from './observe.ts';
import type { TopicPlan } from './plan.ts';

export interface TopicFacts {
  readonly object: LiveTopic;
  /** Name of the topic for clients. */
  readonly name: string;
  readonly seen: Seen<TopicSettings>;
  readonly isClaimed: boolean;
}

type BrokerEntry = NonNullable<TopicStatus['brokerStatus']>[number];

const ENTRIES_MAX = 128;

export function topicStatus(
  facts: TopicFacts,
  plan: TopicPlan,
  awaited: readonly string[],
): object {
  const { name, seen } = facts;
  const { shrink, actions, leaving } = plan;
  const isOurs = facts.isClaimed || actions.some((action) => action.kind === 'Claim');
  // Record broker groups only for a managed topic, because the record permits deleting it there.
  const brokers = isOurs ? brokerEntries(facts, plan) : [];
  return {
    ...(isOurs ? { topicName: name } : {}),
    ...(shrink === undefined ? {} : { shrink }),
    brokers: seen.observed.brokers.filter(({ found }) => typeof found === 'object').length,
    // Omit empty lists. The API server drops them, so the status would look changed every time.
    ...(brokers.length === 0 ? {} : { brokerStatus: brokers }),
    ...(awaited.length === 0 ? {} : { awaitedGroups: awaited.slice(0, ENTRIES_MAX) }),
    ...(leaving.status.length === 0 ? {} : { leaving: leaving.status }),
  };
}

export function departedGroups({ object, seen }: TopicFacts): readonly string[] {
  const { groups } = seen.cluster;
  // An empty list of groups means that the cluster's state is unknown, not that all have left.
  if (!isManaging(seen) || groups.length === 0) return [];
  return listedGroups(object).filter((name) => !groups.some(({ group }) => group === name));
}

function brokerEntries(facts: TopicFacts, { actions, leaving }: TopicPlan): BrokerEntry[] {
  const { object, seen } = facts;
  const gone = [
    ...departedGroups(facts),
    ...leaving.released,
    ...leaving.removed,
    ...leaving.status.map(({ name }) => name),
  ];
  const entries = new Map(
    (object.status?.brokerStatus ?? [])
      .filter(({ name }) => !gone.includes(name))
      .map((entry) => [entry.name, entry]),
  );
  for (const { group, found } of seen.observed.brokers) {
    const put = actions.find((action) => action.kind === 'Put' && action.group === group);
    const made = put?.kind === 'Put' && put.why === 'create' ? put.settings : undefined;
    const is = typeof found === 'object' ? found : made;
    if (is !== undefined) entries.set(group, entryOf(group, is));
  }
  return [...entries.values()]
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
    .slice(0, ENTRIES_MAX);
}

function entryOf(name: string, { readQueues, writeQueues }: TopicSettings): BrokerEntry {
  return { name, readQueues, writeQueues };
}

/**
 * Decides which undrained groups a broker set runs although its spec does not ask for them, as after a
 * new installation with fewer groups. They are then removed like any other group. Pure.
 */
import { type BrokerSet, groupPrefix } from '../../../manifest/mod.ts';
import type { Caches, Stall } from '../../kube/mod.ts';
import { type UndrainedGroup, undrainedGroups } from './undrained.ts';
import { findUnusedStall } from './unused.ts';

export function undrainedOfSet({ metadata }: BrokerSet, caches: Caches): UndrainedGroup[] {
  const all = undrainedGroups(metadata.namespace, caches);
  return all.filter(({ owner }) => owner.set === metadata.name);
}

/**
 * How many brokers a group starts with; undefined if the set cannot use its claims. An empty broker
 * could be elected, so none starts beyond the claims. Without the first claim, the others may be old
 * copies that were left when the group lost replicas.
 */
export function findBrokersToAdopt(
  { owner, claims }: UndrainedGroup,
  brokerSet: BrokerSet,
  wantedOwner: string,
): number | undefined {
  const { replicas, storage } = brokerSet.spec;
  const isUsable = owner.text === wantedOwner && storage.ephemeral === undefined;
  if (!isUsable || claims[0]?.ordinal !== 0) return undefined;
  return Math.min(replicas, (claims.at(-1)?.ordinal ?? 0) + 1);
}

/** Reports the set's undrained groups that are not among those that it runs. */
export function findNotAdopted(
  undrained: readonly UndrainedGroup[],
  running: readonly { readonly name: string }[],
  brokerSet: BrokerSet,
): Stall | undefined {
  const { metadata, spec } = brokerSet;
  const using = spec.storage.ephemeral === undefined ? running.map(({ name }) => name) : [];
  const unused = undrained.filter(({ owner }) => !using.includes(owner.group));
  const fits = unused.every(
    ({ owner }) => owner.group.replace(/-\d+$/, '') === groupPrefix(brokerSet),
  );
  const advice =
    fits && spec.storage.ephemeral === undefined
      ? 'raise groups until the set has these groups'
      : 'create the set again with its former groupPrefix and storage';
  return findUnusedStall(unused, metadata.namespace, advice);
}

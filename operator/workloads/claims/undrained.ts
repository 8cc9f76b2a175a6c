/**
 * Finds the broker groups whose claims may hold unread messages, from the claims alone. Pure.
 *
 * Invariant: such a group runs, or a status reports it. A drain ends by marking the
 * claims or by handing them to the garbage collector. So all other claims count, whatever the spec says.
 */
import { annotations, type BrokerSet, DATA_VOLUME, groupPrefix } from '../../../manifest/mod.ts';
import { type Caches, type KubeObject, resources, type Stall } from '../../kube/mod.ts';
import type { LiveClaim } from '../core/claim-facts.ts';

/** Whose data a claim of a broker holds. */
export interface DataOwner {
  /** The annotation as it is written. */
  readonly text: string;
  readonly set: string;
  readonly group: string;
  readonly clusterName: string;
}

export interface UndrainedGroup {
  readonly owner: DataOwner;
  /** Sorted by ordinal. */
  readonly claims: readonly { readonly name: string; readonly ordinal: number }[];
}

function undrainedGroups(namespace: string, caches: Caches): UndrainedGroup[] {
  const claims = caches.of<LiveClaim>(resources.claims).all(namespace).filter(isKept);
  const byOwner = Map.groupBy(claims, (claim) => findDataOwner(claim)?.text);
  return [...byOwner.values()]
    .flatMap((some) => findUndrained(some) ?? [])
    .toSorted((one, other) => one.owner.text.localeCompare(other.owner.text));
}

/** Undefined for the claims of other components. The reverse of `dataOwner`. */
export function findDataOwner({ metadata }: Pick<LiveClaim, 'metadata'>): DataOwner | undefined {
  const text = metadata.annotations?.[annotations.owner.name] ?? '';
  const [, set, group, clusterName] = /^BrokerSet\/[^/]+\/([^/]+)\/([^/]+)\/(.+)$/.exec(text) ?? [];
  return set && group && clusterName ? { text, set, group, clusterName } : undefined;
}

/** Whether the claim has had a volume, and is not about to be deleted with its pod or StatefulSet. */
function isKept({ metadata, status }: LiveClaim): boolean {
  const { deletionTimestamp, ownerReferences = [] } = metadata;
  const isCollected = ownerReferences.some(({ kind }) => kind === 'Pod' || kind === 'StatefulSet');
  return (status?.phase ?? 'Pending') !== 'Pending' && !deletionTimestamp && !isCollected;
}

/** The first claim decides. Those of brokers that were removed before the drain have no mark. */
function findUndrained(all: readonly LiveClaim[]): UndrainedGroup | undefined {
  const owner = all[0] && findDataOwner(all[0]);
  if (owner === undefined) return undefined;
  const start = `${DATA_VOLUME}-${owner.group}-`;
  const claims = all
    .filter(({ metadata: { name } }) => name.startsWith(start))
    .map(({ metadata: { name, annotations: marks } }) => ({
      name,
      ordinal: Number(name.slice(start.length)),
      isDrained: marks?.[annotations.drainedAt.name] !== undefined,
    }))
    .filter(({ ordinal }) => Number.isInteger(ordinal))
    .toSorted((one, other) => one.ordinal - other.ordinal);
  return claims[0]?.isDrained === false ? { owner, claims } : undefined;
}

// Reports the claims that were never drained, and that no broker can use.

/** Keeps the command short enough for a condition. The other claims are named after it has run. */
const GROUPS_SHOWN = 64;

/** The claims of a cluster's broker sets that neither exist nor are `wanted`. */
export function findSetsLeftOut(
  { metadata: { name, namespace = '' } }: KubeObject,
  wanted: readonly string[],
  caches: Caches,
): Stall | undefined {
  const sets = caches.of(resources.brokerSets);
  const left = undrainedGroups(namespace, caches).filter(
    ({ owner: { clusterName, set } }) =>
      clusterName === name && !wanted.includes(set) && !sets.find({ namespace, name: set }),
  );
  const advice = [...new Set(left.map(({ owner }) => owner.set))].map((set) =>
    set.startsWith(`${name}-`)
      ? `add the set "${set.slice(name.length + 1)}" to spec.brokerSets again (with groups: 0 it is then drained)`
      : `create the BrokerSet ${set} again`,
  );
  return findUnusedStall(left, namespace, advice.join(', and '));
}

/** `advice` says how to read the messages. The other way out deletes nothing. */
function findUnusedStall(
  groups: readonly UndrainedGroup[],
  namespace: string,
  advice: string,
): Stall | undefined {
  if (groups.length === 0) return undefined;
  const shown = groups.slice(0, GROUPS_SHOWN);
  const names = shown.map(({ owner }) => owner.group).join(', ');
  const claims = shown.flatMap((group) => group.claims.map(({ name }) => name)).join(' ');
  const command = `kubectl annotate pvc ${claims} -n ${namespace} --overwrite ${annotations.drainedAt.name}=given-up`;
  const message = `the claims of ${names} may hold unread messages, and no broker uses them. To read the messages, ${advice}. To leave them unread, run \`${command}\``;
  return { reason: 'UnusedClaims', message };
}

// Decides which undrained groups a broker set runs although its spec does not ask for them, as after a
// new installation with fewer groups. They are then removed like any other group.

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

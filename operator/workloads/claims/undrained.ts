/**
 * Finds the broker groups whose claims may hold unread messages, from the claims alone. Pure.
 *
 * Invariant: such a group runs, or a status reports it (`unused.ts`). A drain ends by marking the
 * claims or by handing them to the garbage collector. So all other claims count, whatever the spec says.
 */
import { annotations, DATA_VOLUME } from '../../../manifest/mod.ts';
import { type Caches, resources } from '../../kube/mod.ts';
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

export function undrainedGroups(namespace: string, caches: Caches): UndrainedGroup[] {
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

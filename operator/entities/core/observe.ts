/** Observes a topic or consumer group: in the caches, and on the brokers. */
import { annotations, type ClusterReference, type StalledReason } from '../../../manifest/mod.ts';
import type { Found } from '../../admin/mod.ts';
import type { Context, Stall } from '../../kube/mod.ts';
import { hasFinalizer, isTerminating } from '../../workloads/core/deletion.ts';
import { type ClusterView, clusterView, type GroupPlace } from './cluster-view.ts';
import { findOlderDuplicate } from './duplicates.ts';
import { annotationOf, type EntityKind, isClaimed, type LiveEntity } from './kind.ts';
import { NO_SCOPE, observeScope, type Scope } from './scope.ts';

export type Wanted =
  | {
      readonly name: string;
      readonly clusterRef: ClusterReference;
      /** The names of the broker sets that get the entity. An empty list means all sets. */
      readonly brokerSets: readonly string[];
      readonly deletionPolicy: 'Retain' | 'Delete';
      /** Broker groups outside the spec that still have the entity. A deletion covers them too. */
      readonly left?: (cluster: ClusterView) => readonly GroupPlace[];
      readonly tenant?: string | undefined;
      /** Whether access has to end with the object, even if the brokers keep the entity. */
      readonly endsAccess?: boolean;
      /** Returns a refusal if the spec names a topic or group that the namespace may not access. */
      readonly whyOutside?: (scope: Scope) => Stall | undefined;
    }
  | { readonly unusable: { readonly reason: StalledReason; readonly message: string } };

export interface Seen<Settings> {
  readonly observed: Observed<Settings>;
  readonly cluster: ClusterView;
  readonly scope: Scope;
}

export async function observeEntity<Settings>(
  kind: EntityKind<Settings>,
  object: LiveEntity,
  wanted: Wanted,
  context: Context,
): Promise<Seen<Settings>> {
  const { metadata, spec, status } = object;
  const { caches, clock } = context;
  const { namespace = '', deletionTimestamp } = metadata;
  const cluster = clusterView(caches, namespace, spec.clusterRef);
  const deletedForMs =
    deletionTimestamp === undefined ? undefined : clock.wallMs() - Date.parse(deletionTimestamp);
  const facts = {
    cluster,
    olderDuplicate: findOlderDuplicate(caches, kind.resource, object),
    isManaged: annotationOf(object, annotations.managed.name) !== 'false',
    mayAdopt: mayAdopt(object),
    isClaimed: isClaimed(object, kind),
    wasSynced: status?.syncedAt !== undefined && status.observedGeneration === metadata.generation,
    hasFinalizer: hasFinalizer(object, kind.finalizer),
    deletedForMs,
    isNamespaceTerminating: deletedForMs !== undefined && (await isTerminating(namespace, context)),
  };
  if ('unusable' in wanted) {
    const { unusable } = wanted;
    const nothing = { wantsFinalizer: false, missingSets: [], brokers: [] };
    return { cluster, scope: NO_SCOPE, observed: { ...facts, ...nothing, unusable } };
  }
  const scope = await observeScope(cluster, { namespace, tenant: wanted.tenant }, context);
  const { awaited } = scope;
  const unusable = refusalOf(scope, wanted);
  const { places, missingSets } = placesOf(cluster, wanted, deletedForMs !== undefined);
  const asksBrokers =
    facts.isManaged && (facts.olderDuplicate ?? unusable ?? awaited) === undefined;
  const asked = scope.isUnknown ? { find: () => Promise.resolve(undefined) } : kind;
  const brokers = asksBrokers ? await askAll(asked, places, wanted.name, context) : [];
  const observed = { ...facts, ...deletionOf(wanted), unusable, awaited, missingSets, brokers };
  return { cluster, scope, observed };
}

/** Whether an existing entity may be adopted. A former standby may: the other site managed it. */
function mayAdopt(object: LiveEntity): boolean {
  return (
    annotationOf(object, annotations.adopt.name) === 'true' || object.status?.wasStandby === true
  );
}

type Usable = Extract<Wanted, { readonly name: string }>;

function deletionOf({ deletionPolicy, endsAccess = false }: Usable) {
  const isRetained = deletionPolicy !== 'Delete';
  return { isRetained, wantsFinalizer: endsAccess || !isRetained };
}

function refusalOf(scope: Scope, { whyOutside }: Usable): Stall | undefined {
  return scope.refusal ?? (scope.isUnknown || scope.awaited ? undefined : whyOutside?.(scope));
}

function placesOf(cluster: ClusterView, { brokerSets, left }: Usable, isDeleting: boolean) {
  const places = cluster.groups.filter(
    ({ set, isServing }) =>
      (isServing || isDeleting) && (brokerSets.length === 0 || brokerSets.includes(set)),
  );
  return {
    places: [...places, ...((isDeleting && left?.(cluster)) || [])],
    missingSets: brokerSets.filter((name) => !places.some(({ set }) => set === name)),
  };
}

export function askAll<Settings>(
  { find }: Pick<EntityKind<Settings>, 'find'>,
  places: readonly GroupPlace[],
  name: string,
  { access, signal }: Context,
): Promise<BrokerView<Settings>[]> {
  return Promise.all(
    places.map(async ({ group, address }) => {
      const found =
        address === undefined ? undefined : await find(access, { address, name, signal });
      return { group, address, found };
    }),
  );
}

export interface BrokerView<Settings> {
  readonly group: string;
  readonly address: string | undefined;
  readonly found: Found<Settings>;
}

export interface Observed<Settings> {
  readonly cluster: {
    readonly state: ClusterView['state'];
    readonly shown: string;
  };
  /** Why the object's spec is invalid. */
  readonly unusable?: { readonly reason: StalledReason; readonly message: string } | undefined;
  /** Why the object has to wait for its tenant. */
  readonly awaited?: string | undefined;
  /** An older object that uses the same topic or group name. */
  readonly olderDuplicate?: string | undefined;
  readonly isManaged: boolean;
  readonly mayAdopt: boolean;
  /** Whether this object manages the topic or group. */
  readonly isClaimed: boolean;
  /** Whether, at the last check, the entity matched the current spec on all brokers. */
  readonly wasSynced: boolean;
  readonly hasFinalizer: boolean;
  readonly wantsFinalizer: boolean;
  /** Whether the brokers keep the entity after the object's deletion. */
  readonly isRetained?: boolean;
  /** The time since the object's deletion; undefined if it is not deleted. */
  readonly deletedForMs?: number | undefined;
  readonly isNamespaceTerminating: boolean;
  /** Why a deleted entity stays on the brokers for now. */
  readonly kept?: string;
  /** The broker sets that the spec names and that have no serving group. */
  readonly missingSets: readonly string[];
  readonly brokers: readonly BrokerView<Settings>[];
}

export function silentBrokers(brokers: readonly BrokerView<unknown>[]): string[] {
  return brokers
    .filter(({ address, found }) => address === undefined || found === undefined)
    .map(({ group }) => group);
}

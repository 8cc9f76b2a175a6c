/**
 * Topics, consumer groups, users and tenants are called entities here. An `EntityKind` describes what
 * is special about one kind of entity. All other code is shared.
 */
import type { ClusterReference, FinalizerName, Metadata } from '../../../manifest/mod.ts';
import type { ChangeAnswer, ClusterAccess, Found } from '../../admin/mod.ts';
import type { KubeObject, Resource } from '../../kube/mod.ts';
import type { EntityPlan } from './actions.ts';
import type { EntityObject } from './duplicates.ts';

/** The object with its defaults. */
export interface EntityManifest {
  readonly metadata: Metadata;
  readonly spec: {
    readonly clusterRef: ClusterReference;
    readonly deletionPolicy: 'Retain' | 'Delete';
  };
}

/** The status fields that the next reconcile reads. */
export interface EntityStatus {
  readonly observedGeneration?: number;
  readonly syncedAt?: string;
  readonly topicName?: string;
  readonly groupName?: string;
  readonly userName?: string;
  readonly tenantName?: string;
  readonly wasStandby?: boolean;
  /** The tenant of a user. Other kinds do not have this field. */
  readonly tenant?: string;
  readonly passwordRequest?: { readonly hash: string; readonly pendingSince?: string };
}

export interface LiveEntity extends EntityObject {
  readonly status?: EntityStatus;
}

export interface CallTarget {
  readonly address: string;
  readonly name: string;
  readonly signal: AbortSignal;
}

export interface EntityKind<Settings> {
  readonly noun: 'topic' | 'consumer group' | 'user' | 'tenant';
  readonly resource: Resource;
  readonly finalizer: FinalizerName;
  /** The status field with the name of the managed topic or group. */
  readonly claimField: 'topicName' | 'groupName' | 'userName' | 'tenantName';
  readonly find: (access: ClusterAccess, asked: CallTarget) => Promise<Found<Settings>>;
  readonly put: (
    access: ClusterAccess,
    asked: CallTarget,
    settings: Settings,
  ) => Promise<ChangeAnswer | undefined>;
  readonly remove: (access: ClusterAccess, asked: CallTarget) => Promise<ChangeAnswer | undefined>;
  /** Describes the data that is lost if the entity is deleted: `12 messages`. */
  readonly describeLoss?: (access: ClusterAccess, asked: CallTarget) => Promise<string | undefined>;
  /** Removes the entity from the routes of a name server. */
  readonly forget?: (
    access: ClusterAccess,
    asked: CallTarget,
    clusterName: string,
  ) => Promise<unknown>;
}

export function isClaimed<Settings>(
  { status }: LiveEntity,
  { claimField }: EntityKind<Settings>,
): boolean {
  return status?.[claimField] !== undefined;
}

/** Whether the object manages the entity once `plan` is carried out. */
export function isClaimedAfter<Settings>(
  plan: EntityPlan<Settings>,
  object: LiveEntity,
  kind: EntityKind<Settings>,
): boolean {
  return isClaimed(object, kind) || plan.actions.some((action) => action.kind === 'Claim');
}

export function annotationOf({ metadata }: KubeObject, name: string): string | undefined {
  return metadata.annotations?.[name];
}

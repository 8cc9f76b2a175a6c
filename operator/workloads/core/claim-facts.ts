/**
 * The facts about a claim that plans need: whose data it holds, its size and its requested size.
 * Pure.
 */
import { annotations, findBytes, leftByArgoCd, type StorageSpec } from '../../../manifest/mod.ts';
import type { KubeObject } from '../../kube/mod.ts';

export interface LiveClaim extends KubeObject {
  readonly spec: {
    readonly storageClassName?: string;
    readonly volumeAttributesClassName?: string;
    readonly volumeName?: string;
    readonly resources?: { readonly requests?: { readonly storage?: string } };
  };
  readonly status?: {
    readonly phase?: string;
    readonly capacity?: { readonly storage?: string };
    readonly allocatedResourceStatuses?: { readonly storage?: string };
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly message?: string;
      readonly lastTransitionTime?: string;
    }[];
  };
}

export interface ClaimFacts {
  readonly name: string;
  readonly uid: string;
  /** The value of the owner annotation; undefined for a claim that no pod of ours has used. */
  readonly owner: string | undefined;
  readonly drainedAt: string | undefined;
  /** Present if the claim's group was restored from a backup. */
  readonly restoredAt?: string | undefined;
  /** The annotated tier id. Absent if the annotation names another UID, as on a copied claim. */
  readonly tierId?: string;
  /** Whether the claim has the annotations that keep Argo CD from deleting it. */
  readonly isGuarded: boolean;
  readonly phase: 'Pending' | 'Bound' | 'Lost';
  /** The PersistentVolume; undefined before there is one. */
  readonly volume: string | undefined;
  readonly requestedBytes: number;
  /** The actual size; undefined before there is a volume. */
  readonly capacityBytes: number | undefined;
  readonly storageClass: string | undefined;
  /** Whether the claim needs a storage class that does not exist; absent if this was not checked. */
  readonly isClassMissing?: boolean;
  readonly volumeAttributesClass: string | undefined;
  /** Since when the file system has been waiting to grow to the size of its volume. */
  readonly fileSystemPendingSinceMs: number | undefined;
  /** Why the volume cannot grow. */
  readonly failure: string | undefined;
  /** The UIDs of the claim's owners. The claim is deleted with its owners. */
  readonly owners: readonly string[];
  readonly createdAtMs: number;
  readonly isDeleting: boolean;
}

export function claimFacts({ metadata, spec, status = {} }: LiveClaim): ClaimFacts {
  const { phase, capacity } = status;
  const { annotations: marks = {}, ownerReferences = [] } = metadata;
  return {
    name: metadata.name,
    uid: metadata.uid,
    owner: marks[annotations.owner.name],
    drainedAt: marks[annotations.drainedAt.name],
    restoredAt: marks[annotations.restoredAt.name],
    ...tierIdOf(marks, metadata.uid),
    // Check only that the annotations exist, because a person may have chosen other values.
    isGuarded: Object.keys(leftByArgoCd).every((name) => marks[name] !== undefined),
    phase: phase === 'Bound' || phase === 'Lost' ? phase : 'Pending',
    volume: spec.volumeName,
    requestedBytes: findBytes(spec.resources?.requests?.storage) ?? 0,
    capacityBytes: findBytes(capacity?.storage),
    storageClass: spec.storageClassName,
    volumeAttributesClass: spec.volumeAttributesClassName,
    fileSystemPendingSinceMs: fileSystemPendingSince(status),
    failure: failureOf(status),
    owners: ownerReferences.map(({ uid }) => uid),
    createdAtMs: timeOf(metadata.creationTimestamp),
    isDeleting: metadata.deletionTimestamp !== undefined,
  };
}

function tierIdOf(marks: Readonly<Record<string, string>>, uid: string): { tierId?: string } {
  const [tierId, markedUid] = marks[annotations.tierId.name]?.split(' ') ?? [];
  return tierId !== undefined && markedUid === uid ? { tierId } : {};
}

export function isMoving({ storageClass }: ClaimFacts, storage: StorageSpec): boolean {
  return storage.migrate && (storage.storageClassName ?? storageClass) !== storageClass;
}

function timeOf(text: string | undefined): number {
  return text === undefined ? 0 : Date.parse(text);
}

function fileSystemPendingSince({ conditions = [] }: ClaimStatus): number | undefined {
  const pending = conditions.find(
    ({ type, status: is }) => type === 'FileSystemResizePending' && is === 'True',
  );
  const since = pending?.lastTransitionTime;
  return since === undefined ? undefined : Date.parse(since);
}

type ClaimStatus = NonNullable<LiveClaim['status']>;

const FAILURES: readonly string[] = ['ControllerResizeError', 'NodeResizeError'];
const INFEASIBLE: readonly string[] = ['ControllerResizeInfeasible', 'NodeResizeInfeasible'];

function failureOf(status: ClaimStatus): string | undefined {
  const condition = status.conditions?.find(
    ({ type, status: is }) => FAILURES.includes(type) && is === 'True',
  );
  if (condition !== undefined) return condition.message ?? condition.type;
  const resize = status.allocatedResourceStatuses?.storage;
  return resize !== undefined && INFEASIBLE.includes(resize) ? resize : undefined;
}

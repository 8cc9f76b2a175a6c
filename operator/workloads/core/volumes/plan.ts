/**
 * Plans the growth of volumes, for one StatefulSet at a time.
 *
 * The set's claims grow first. Then the set is deleted without its pods and created again, because its
 * claim templates are immutable. The status records this step in advance, so that the operator knows
 * why the set is missing. Pods always keep running. A volume that cannot grow is only reported.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  annotations,
  type ClaimTemplate,
  findBytes,
  leftByArgoCd,
  type ReasonOf,
  requireBytes,
  type StorageSpec,
} from '../../../../manifest/mod.ts';
import { type Context, type KubeObject, resources } from '../../../kube/mod.ts';
import { type ClaimFacts, isMoving } from '../claim-facts.ts';
import type { SetFacts } from '../stateful-set-facts.ts';

export interface VolumeOwner {
  readonly name: string;
  readonly set: SetFacts | undefined;
  readonly claims: readonly ClaimFacts[];
  /** The expected value of the owner annotation on its claims. */
  readonly dataOwner: string;
  /** The size of its volumes, if they grow or have grown by themselves beyond `storage.size`. */
  readonly grownSize?: string | undefined;
}

export interface ChangeClaim {
  readonly kind: 'ChangeClaim';
  readonly claim: string;
  readonly uid: string;
  /** A merge patch for the spec of the claim. */
  readonly spec: Readonly<Record<string, unknown>>;
  readonly message: string;
}

export interface OrphanStatefulSet {
  readonly kind: 'OrphanStatefulSet';
  readonly set: string;
  readonly uid: string;
}

export interface VolumeProblem {
  readonly reason: ReasonOf<'VolumesReady'>;
  readonly message: string;
}

export interface VolumePlan {
  readonly guard: readonly GuardClaim[];
  readonly change: ChangeClaim | undefined;
  /** By name, the UIDs of the StatefulSets to recreate. The status records them in advance. */
  readonly recreate: ReadonlyMap<string, string>;
  /** Sets whose pods must restart for their file systems to grow. */
  readonly restart: ReadonlySet<string>;
  readonly problems: readonly VolumeProblem[];
  readonly floorBytes: number | undefined;
}

export interface VolumeOptions {
  readonly storage: StorageSpec;
  readonly nowMs: number;
  /** Whether the storage class lets volumes grow; undefined if that is unknown. */
  readonly isExpandable: boolean | undefined;
}

interface WantedChange {
  readonly owner: VolumeOwner;
  readonly claim: ClaimFacts;
  readonly size: string;
  readonly change: ChangeClaim;
}

/** After this time, assume that the storage driver can grow a file system only while it is unused. */
const ONLINE_RESIZE_MS = 120_000;

export function planVolumes(owners: readonly VolumeOwner[], options: VolumeOptions): VolumePlan {
  const { storage, nowMs, isExpandable } = options;
  const none = { guard: [], change: undefined, recreate: new Map(), restart: new Set<string>() };
  if (storage.ephemeral !== undefined) return { ...none, problems: [], floorBytes: undefined };

  const claims = owners.flatMap((owner) => owner.claims.filter(({ isDeleting }) => !isDeleting));
  const wanted = owners.flatMap((owner) => wantedChanges(owner, storage));
  const small = wanted.filter(({ claim, size }) => claim.requestedBytes < requireBytes(size));
  const isBlocked = isExpandable === false && small.length > 0;
  const growing = owners.find((owner) => owner.claims.some(isGrowing));
  // Grow one set at a time, so that a problem in the storage driver affects only the first set. A set
  // that grows by itself cannot wait for that, because its disk is filling.
  const next = wanted.find(
    ({ owner }) => growing === undefined || growing === owner || owner.grownSize !== undefined,
  );
  return {
    guard: claimsToGuard(owners),
    change: isBlocked ? undefined : next?.change,
    recreate: new Map(
      owners.flatMap((owner) => {
        const { name, set, claims: own } = owner;
        return set !== undefined &&
          !set.isDeleting &&
          mustRecreate(set, own, storageOf(owner, storage))
          ? [[name, set.uid] as const]
          : [];
      }),
    ),
    restart: new Set(
      owners.filter((owner) => owner.claims.some(waitsForRestart(nowMs))).map(({ name }) => name),
    ),
    problems: [
      ...(isBlocked ? [notExpandable(small)] : []),
      ...owners.flatMap((owner) =>
        owner.claims
          .filter((claim) => !isMoving(claim, storage))
          .flatMap((claim) => problemsOf(claim, owner)),
      ),
    ],
    floorBytes: claims.length === 0 ? undefined : Math.min(...claims.map(sizeOf)),
  };
}

function wantedChanges(owner: VolumeOwner, spec: StorageSpec): WantedChange[] {
  const storage = storageOf(owner, spec);
  return owner.claims.flatMap((claim) => {
    const change = claim.isDeleting ? undefined : changeOf(claim, storage);
    return change === undefined ? [] : [{ owner, claim, size: storage.size, change }];
  });
}

function storageOf({ grownSize }: VolumeOwner, storage: StorageSpec): StorageSpec {
  return { ...storage, size: grownSize ?? storage.size };
}

/** Kubernetes refuses to change a claim that is not bound. */
function changeOf(claim: ClaimFacts, storage: StorageSpec): ChangeClaim | undefined {
  if (claim.phase !== 'Bound' || isMoving(claim, storage)) return undefined;
  const { requestedBytes, volumeAttributesClass } = claim;
  const requestBytes = requestFor(claim, requireBytes(storage.size));
  const attributes = storage.volumeAttributesClassName;
  const spec = {
    ...(requestBytes !== requestedBytes && {
      resources: { requests: { storage: showBytes(requestBytes, storage.size) } },
    }),
    ...(attributes !== undefined &&
      attributes !== volumeAttributesClass && { volumeAttributesClassName: attributes }),
  };
  if (Object.keys(spec).length === 0) return undefined;
  const message = `claim ${claim.name}: ${showBytes(requestedBytes)} to ${showBytes(requestBytes, storage.size)}`;
  return { kind: 'ChangeClaim', claim: claim.name, uid: claim.uid, spec, message };
}

/**
 * The size that the claim should request. Kubernetes allows lowering a request only before the volume
 * has grown, and only to a value above the current size. So to cancel an expansion, the claim requests
 * the current size plus one byte.
 */
function requestFor({ requestedBytes, capacityBytes }: ClaimFacts, wantedBytes: number): number {
  if (requestedBytes <= wantedBytes) return wantedBytes;
  if (capacityBytes === undefined || capacityBytes >= requestedBytes) return requestedBytes;
  return Math.min(requestedBytes, Math.max(wantedBytes, capacityBytes + 1));
}

function isGrowing({ capacityBytes, requestedBytes, failure }: ClaimFacts): boolean {
  return capacityBytes !== undefined && capacityBytes < requestedBytes && failure === undefined;
}

function waitsForRestart(nowMs: number): (claim: ClaimFacts) => boolean {
  return ({ fileSystemPendingSinceMs: since }) =>
    since !== undefined && nowMs - since >= ONLINE_RESIZE_MS;
}

function mustRecreate(
  { claimTemplates }: SetFacts,
  claims: readonly ClaimFacts[],
  storage: StorageSpec,
): boolean {
  const [template] = claimTemplates;
  if (template === undefined || isDeepStrictEqual(shapeOf(template), shapeWanted(storage))) {
    return false;
  }
  return claims.every((claim) => changeOf(claim, storage) === undefined);
}

/** The fields of a claim template that matter for future claims. */
function shapeOf(template: ClaimTemplate): object {
  const { spec } = template;
  return {
    bytes: templateBytes(template),
    attributes: spec['volumeAttributesClassName'],
    modes: spec['accessModes'],
    storageClass: spec['storageClassName'],
  };
}

export function templateBytes({ spec }: ClaimTemplate): number {
  const resources = spec['resources'] as { requests?: { storage?: string } } | undefined;
  return findBytes(resources?.requests?.storage) ?? 0;
}

function shapeWanted(storage: StorageSpec): object {
  const { size, volumeAttributesClassName, accessModes, storageClassName } = storage;
  return {
    bytes: requireBytes(size),
    attributes: volumeAttributesClassName,
    modes: accessModes,
    storageClass: storageClassName,
  };
}

function problemsOf(claim: ClaimFacts, { dataOwner }: VolumeOwner): VolumeProblem[] {
  const { name, owner, phase, failure, requestedBytes, capacityBytes } = claim;
  if (owner !== undefined && owner !== dataOwner) {
    return [{ reason: 'ForeignClaim', message: foreignClaim(name, owner, dataOwner) }];
  }
  if (phase === 'Lost') return [{ reason: 'Lost', message: `the volume of claim ${name} is gone` }];
  if (phase === 'Pending') return [pendingProblem(claim)];
  if (failure !== undefined) {
    const size = showBytes(requestedBytes);
    return [
      { reason: 'ExpansionFailed', message: `claim ${name} cannot grow to ${size}: ${failure}` },
    ];
  }
  if (claim.fileSystemPendingSinceMs !== undefined) {
    const message = `the file system of claim ${name} has not grown yet`;
    return [{ reason: 'FileSystemResizePending', message }];
  }
  if (!isGrowing(claim)) return [];
  const sizes = `${showBytes(capacityBytes ?? 0)} to ${showBytes(requestedBytes)}`;
  return [{ reason: 'Expanding', message: `claim ${name} grows from ${sizes}` }];
}

/** Explains why a claim is pending. It has no class if no default class existed at its creation. */
function pendingProblem({ name, storageClass, isClassMissing }: ClaimFacts): VolumeProblem {
  if (isClassMissing === true) {
    const message = `claim ${name} waits for the storage class ${storageClass}, which does not exist`;
    return { reason: 'NoStorageClass', message };
  }
  if (storageClass !== undefined) {
    return { reason: 'Pending', message: `claim ${name} is not bound yet (class ${storageClass})` };
  }
  const message = `claim ${name} waits: there is no default storage class, name one or mark one`;
  return { reason: 'NoStorageClass', message };
}

export function foreignClaim(name: string, owner: string, wanted: string): string {
  return `claim ${name} holds the data of ${owner}, not of ${wanted}: delete it, or remove its annotation ${annotations.owner.name} if the data is to be used here`;
}

function notExpandable(small: readonly WantedChange[]): VolumeProblem {
  const names = small.map(({ claim }) => `${claim.name} (class ${claim.storageClass ?? 'none'})`);
  const message = `the storage class does not allow volumes to grow to ${small[0]?.size}: ${names.join(', ')}`;
  return { reason: 'NotExpandable', message };
}

/** The size that the claim both requests and has. */
export function sizeOf({ requestedBytes, capacityBytes }: ClaimFacts): number {
  return capacityBytes === undefined ? requestedBytes : Math.min(requestedBytes, capacityBytes);
}

const UNITS = ['Ti', 'Gi', 'Mi', 'Ki'] as const;

/** Formats `bytes` as a Kubernetes quantity. Returns `usual` if it stands for the same amount. */
export function showBytes(bytes: number, usual?: string): string {
  if (usual !== undefined && requireBytes(usual) === bytes) return usual;
  const unit = UNITS.find((name) => bytes > 0 && bytes % requireBytes(`1${name}`) === 0);
  return unit === undefined ? String(bytes) : `${bytes / requireBytes(`1${unit}`)}${unit}`;
}

// Annotates the claims of a workload so that Argo CD never deletes them: see `leftByArgoCd`.

export interface GuardClaim {
  readonly kind: 'GuardClaim';
  readonly claim: string;
  readonly uid: string;
}

interface Claims {
  readonly claims: readonly ClaimFacts[];
  /** The expected value of the owner annotation on the claims. */
  readonly dataOwner: string;
}

export function claimsToGuard(owners: readonly Claims[]): GuardClaim[] {
  return owners.flatMap(({ claims, dataOwner }) =>
    claims
      .filter(
        ({ isDeleting, isGuarded, owner }) => !isDeleting && !isGuarded && owner === dataOwner,
      )
      .map(({ name, uid }) => ({ kind: 'GuardClaim', claim: name, uid })),
  );
}

export async function guardClaim(
  { client }: Pick<Context, 'client'>,
  owner: KubeObject,
  { claim, uid }: GuardClaim,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace, name: claim };
  await client.patch(resources.claims, key, { metadata: { annotations: leftByArgoCd } }, { uid });
}

/** Whether the storage class of a claim exists, and whether it lets volumes grow. */
import type { StorageSpec } from '../../../manifest/mod.ts';
import { type Context, KubeError, type KubeObject, resources } from '../../kube/mod.ts';
import { type ClaimFacts, isMoving } from './claim-facts.ts';

interface StorageClass extends KubeObject {
  readonly allowVolumeExpansion?: boolean;
  readonly reclaimPolicy?: string;
}

type Asking = Pick<Context, 'client'>;

/** Whether the class lets volumes grow; undefined if unknown. The operator then tries anyway. */
export async function findExpandable(
  context: Asking,
  name: string | undefined,
): Promise<boolean | undefined> {
  if (name === undefined) return undefined;
  const found = await findClass(context, name);
  return found === undefined || found === 'Unknown'
    ? undefined
    : found.allowVolumeExpansion === true;
}

/** Whether the volumes of the class are known to outlive their claims. */
export async function keepsVolumes(context: Asking, name: string): Promise<boolean> {
  const found = await findClass(context, name);
  return typeof found === 'object' && found.reclaimPolicy === 'Retain';
}

/** Adds `isClassMissing`, for the storage class that the claim waits for or has to move to. */
export async function withClass(
  context: Asking,
  claim: ClaimFacts,
  storage: StorageSpec,
): Promise<ClaimFacts> {
  const awaited = claim.phase === 'Pending' ? claim.storageClass : undefined;
  const name = isMoving(claim, storage) ? storage.storageClassName : awaited;
  if (name === undefined) return claim;
  const isClassMissing = (await findClass(context, name)) === undefined;
  return { ...claim, isClassMissing };
}

async function findClass(
  { client }: Asking,
  name: string,
): Promise<StorageClass | 'Unknown' | undefined> {
  try {
    return await client.find<StorageClass>(resources.storageClasses, { name });
  } catch (error) {
    // An operator with only namespaced Roles cannot read storage classes.
    if (error instanceof KubeError && error.status === 403) return 'Unknown';
    throw error;
  }
}

/**
 * Applies the children of an object, and deletes those that should not exist.
 *
 * A child is not written if two checks pass. First, its annotation has the hash of the wanted object.
 * This check detects fields that are no longer wanted. Second, all wanted fields still have their
 * values. This check detects changes by others.
 */
import { annotations, MANAGED_BY } from '../../../manifest/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import { ForeignObjectError, KubeError } from '../errors.ts';
import { canonicalHash } from '../objects/canonical-json.ts';
import {
  controllerOf,
  controllerReference,
  type Desired,
  type KubeObject,
  keyOf,
} from '../objects/object.ts';
import { MANAGED_BY_LABEL, type Resource, resourceOf } from '../objects/resources.ts';
import { findDrift } from './drift.ts';
import type { Context } from './reconciler.ts';

const APPLIED_ANNOTATION = annotations.applied.name;

type Part = Pick<Context, 'client' | 'caches' | 'expectations' | 'log'>;

/** Applies `desired` as a child of `owner`. Returns false if nothing had to be changed. */
export async function applyChild(
  context: Part,
  owner: KubeObject,
  desired: Desired,
): Promise<boolean> {
  const resource = resourceOf(desired);
  const child = childOf(owner, desired);
  requireLabel(resource, child);
  const live = await findLive(context, resource, desired);
  const made = live === undefined ? await createChild(context, owner, child) : undefined;
  if (made !== undefined) return noted(context, child, made);
  if (live !== undefined) {
    refuseForeign(owner, live, resource);
    // Skip a child that is being deleted. The owner is reconciled again when the child is gone.
    if (live.metadata.deletionTimestamp !== undefined) return false;
    if (isAsDesired(live, child)) return false;
  }
  return noted(context, child, await context.client.apply(resource, child));
}

/** Whether `applyChild` would leave `live` as it is. */
export function isApplied(owner: KubeObject, live: KubeObject, desired: Desired): boolean {
  return isAsDesired(live, childOf(owner, desired));
}

/**
 * Creates a child that is not in the cache. If the name is taken, returns undefined for our own object
 * and throws for a foreign one. A plain apply would merge into a foreign object, which is never cached.
 */
async function createChild(
  { client }: Part,
  owner: KubeObject,
  child: Desired,
): Promise<KubeObject | undefined> {
  const resource = resourceOf(child);
  try {
    return await client.apply(resource, child, { mustBeNew: true });
  } catch (error) {
    if (!(error instanceof KubeError && error.status === 409)) throw error;
    const live = await client.find(resource, keyOf(child));
    // The object was deleted meanwhile, or the creation was refused for another reason.
    if (live === undefined) throw error;
    refuseUnseen(owner, live);
    return undefined;
  }
}

function noted({ log }: Part, child: Desired, applied: KubeObject): true {
  const drift = findDrift(child, applied);
  if (drift !== undefined) {
    // This is a bug in comparing or rendering. It makes every reconcile apply this child again.
    log.warn('The API server stores something else than was applied', {
      child: `${child.kind} ${child.metadata.name}`,
      path: drift,
    });
  }
  return true;
}

/** Deletes the children of `owner` that are not in `wanted`, and returns their number. */
export async function sweep(
  { client, caches }: Pick<Context, 'client' | 'caches'>,
  owner: KubeObject,
  resource: Resource,
  wanted: readonly string[],
): Promise<number> {
  const { uid, namespace } = owner.metadata;
  const children =
    resource.watched === 'no'
      ? await client.list(resource, {
          ...(namespace === undefined ? {} : { namespace }),
          labels: { [MANAGED_BY_LABEL]: MANAGED_BY },
        })
      : caches.of(resource).ownedBy(owner.metadata);
  const superfluous = children.filter((child) => {
    const { name, deletionTimestamp } = child.metadata;
    const isOurs = controllerOf(child)?.uid === uid;
    return isOurs && deletionTimestamp === undefined && !wanted.includes(name);
  });
  for (const child of superfluous) {
    await client.remove(resource, keyOf(child), { uid: child.metadata.uid });
  }
  return superfluous.length;
}

function childOf(owner: KubeObject, desired: Desired): Desired {
  const { namespace = owner.metadata.namespace, ...rest } = desired.metadata;
  const metadata = {
    ...rest,
    ...(namespace === undefined ? {} : { namespace }),
    ownerReferences: desired.metadata.ownerReferences ?? [controllerReference(owner)],
  };
  const hash = canonicalHash({ ...desired, metadata });
  const annotated = { ...metadata.annotations, [APPLIED_ANNOTATION]: hash };
  return { ...desired, metadata: { ...metadata, annotations: annotated } };
}

function isAsDesired(live: KubeObject, child: Desired): boolean {
  const hash = child.metadata.annotations?.[APPLIED_ANNOTATION];
  const stored = live.held === undefined ? live : { ...live, spec: live.held.spec };
  return (
    live.metadata.annotations?.[APPLIED_ANNOTATION] === hash &&
    findDrift(child, stored) === undefined
  );
}

async function findLive(
  { client, caches, expectations }: Part,
  resource: Resource,
  desired: Desired,
): Promise<KubeObject | undefined> {
  const key = keyOf(desired);
  if (resource.watched === 'no') return client.find(resource, key);
  expectations.requireSeen(resource, key);
  return caches.of(resource).find(key);
}

/** Throws if `live` belongs to somebody else, or to a deleted owner. */
function refuseForeign(owner: KubeObject, live: KubeObject, { watched }: Resource): void {
  // Adopt an ownerless object only if it is cached, because then it is known to have our label.
  if (watched === 'no') return refuseUnseen(owner, live);
  const other = controllerOf(live);
  if (other === undefined || other.uid === owner.metadata.uid) return;
  const { kind, metadata } = live;
  throw new ForeignObjectError(
    `Cannot apply ${kind} "${metadata.name}": it belongs to ${other.kind} "${other.name}" (uid ${other.uid})`,
    other,
  );
}

function refuseUnseen(owner: KubeObject, live: KubeObject): void {
  const other = controllerOf(live);
  if (other?.uid === owner.metadata.uid) return;
  const { kind, metadata } = live;
  const whose =
    other === undefined
      ? 'nobody: remove it, or choose another name'
      : `${other.kind} "${other.name}" (uid ${other.uid})`;
  throw new ForeignObjectError(
    `Cannot make ${kind} "${metadata.name}": it exists and belongs to ${whose}`,
    other,
  );
}

/** Asserts our label. An unlabelled child would never be cached, and would be applied endlessly. */
function requireLabel(resource: Resource, { kind, metadata }: Desired): void {
  const isLabelled = metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY;
  assert(
    resource.watched !== 'managed' || isLabelled,
    `${kind} "${metadata.name}" to have the label ${MANAGED_BY_LABEL}`,
  );
}

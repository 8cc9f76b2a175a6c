/** Finds the objects to reconcile after a change in the caches. */
import type { Caches } from '../cache/caches.ts';
import type { Change } from '../cache/store.ts';
import { canonicalJson } from '../objects/canonical-json.ts';
import { type Key, type KubeObject, keyOf } from '../objects/object.ts';
import type { Resource } from '../objects/resources.ts';
import { type Priority, priorities } from '../scheduling/fair-queue.ts';
import type { Reconciler } from './reconciler.ts';

export type Enqueue = (key: Key, priority: Priority) => void;

/** The resources to watch for a kind, each with a handler that queues the affected objects. */
export function triggersOf(
  { resource, owns, follows = [] }: Reconciler,
  caches: Caches,
  enqueue: Enqueue,
): readonly { readonly resource: Resource; readonly onChange: (change: Change) => void }[] {
  const own = (change: Change): void => {
    if (isForUs(change)) enqueue(keyOf(change.object), priorities.urgent);
  };
  const owned = ({ object }: Change): void => {
    for (const key of ownersOf(object, resource)) enqueue(key, priorities.child);
  };
  return [
    { resource, onChange: own },
    ...owns.map((child) => ({ resource: child, onChange: owned })),
    ...follows.map(({ resource: followed, keysOf, matter }) => ({
      resource: followed,
      onChange: ({ kind, object, before }: Change): void => {
        if (kind === 'Modified' && before !== undefined && matter !== undefined) {
          if (canonicalJson(matter(object)) === canonicalJson(matter(before))) return;
        }
        for (const key of keysOf(object, caches)) enqueue(key, priorities.child);
        // Also reconcile the objects that were related to the previous version of the changed object.
        for (const key of before ? keysOf(before, caches) : []) enqueue(key, priorities.child);
      },
    })),
  ];
}

/** Whether the change needs a reconcile. Status changes need none: they are our own writes. */
function isForUs({ kind, object, before }: Change): boolean {
  if (kind !== 'Modified' || before === undefined) return true;
  return canonicalJson(withoutStatus(object)) !== canonicalJson(withoutStatus(before));
}

function withoutStatus({ metadata, held }: KubeObject): object {
  const { generation, labels, annotations, ownerReferences, finalizers, deletionTimestamp } =
    metadata;
  return { generation, labels, annotations, ownerReferences, finalizers, deletionTimestamp, held };
}

/** The object's owners of one kind. An object may have several owners, so all are checked. */
function ownersOf({ metadata }: KubeObject, owner: Resource): Key[] {
  const { namespace, ownerReferences = [] } = metadata;
  return ownerReferences
    .filter(({ apiVersion, kind }) => kind === owner.kind && apiVersion === owner.apiVersion)
    .map(({ name }) => (namespace === undefined ? { name } : { namespace, name }));
}

/**
 * A Kubernetes object as the API server sends it: raw JSON, never a model class. Readers must not
 * change an object, because caches return their objects without copying.
 */

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

export interface ObjectMeta {
  readonly name: string;
  /** Absent on cluster-wide objects. */
  readonly namespace?: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation?: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
  readonly creationTimestamp: string;
  readonly deletionTimestamp?: string;
}

/** Any Kubernetes object. The type of each kind narrows `spec`, `status` and similar fields. */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  readonly spec?: unknown;
  readonly status?: unknown;
  readonly data?: unknown;
  /** Present if the API server has an edit or a deletion that this object does not show yet. */
  readonly held?: HeldChange;
}

/** The type of the condition that shows a `HeldChange`. */
export const HELD = 'ChangeHeld';

export interface HeldChange {
  /** The spec and the generation that the API server has. */
  readonly spec: unknown;
  readonly generation: number;
  readonly reason: 'WouldLose' | 'Protected';
  readonly message: string;
}

export function isKubeObject(value: unknown): value is KubeObject {
  const { metadata } = (value ?? {}) as { readonly metadata?: Partial<ObjectMeta> | null };
  return typeof metadata?.name === 'string' && typeof metadata.resourceVersion === 'string';
}

/** An object to be written. It lacks the fields that the API server adds. */
export interface Desired {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly OwnerReference[];
    readonly finalizers?: readonly string[];
  };
}

export interface Key {
  readonly namespace?: string | undefined;
  readonly name: string;
}

export function keyOf({ metadata: { namespace, name } }: KubeObject | Desired): Key {
  return namespace === undefined ? { name } : { namespace, name };
}

/** `namespace/name`, as in `kubectl` and log lines. */
export function keyText({ namespace, name }: Key): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

/** The owner reference that makes `owner` an object's controller, for garbage collection. */
export function controllerReference(owner: KubeObject): OwnerReference {
  const { apiVersion, kind, metadata } = owner;
  const { name, uid } = metadata;
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

export function controllerOf({ metadata }: KubeObject): OwnerReference | undefined {
  return metadata.ownerReferences?.find((reference) => reference.controller === true);
}

// Compares resource versions of one resource. Versions are increasing decimal numbers, according to
// KEP-5504 and in practice since the first etcd. Versions in any other format cannot be ordered.

const form = /^\d+$/;

/** Whether `seen` includes the write with `version`; undefined if the versions cannot be compared. */
export function includesVersion(seen: string, version: string): boolean | undefined {
  if (seen === version) return true;
  if (!form.test(seen) || !form.test(version)) return undefined;
  return seen.length === version.length ? seen > version : seen.length > version.length;
}

/**
 * Caches of the watched objects of the API server. Readers get the cached object itself and may not
 * change it. It may be slightly old: code that depends on the newest version uses `Expectations` or
 * the API server.
 */
import type { Key, KubeObject } from '../objects/object.ts';
import type { Resource } from '../objects/resources.ts';

export interface Cache<T extends KubeObject> {
  find(key: Key): Readonly<T> | undefined;
  all(namespace?: string): readonly T[];
  /** The children of `owner` in its namespace. Owner references elsewhere could be forged. */
  ownedBy(owner: Pick<KubeObject['metadata'], 'uid' | 'namespace'>): readonly T[];
  labelled(label: string, value: string): readonly T[];
  /** Whether the operator watches the namespace. It must not write to any other. */
  watches(namespace: string): boolean;
  /** Whether a complete list has been received since the start. */
  readonly hasSynced: boolean;
}

export interface Caches {
  of<T extends KubeObject>(resource: Resource): Cache<T>;
}

/**
 * The cached objects of one resource, with indexes. Each scope (one namespace, or all) has a reflector
 * that writes the objects of that scope. Readers see all scopes together.
 *
 * Invariant: the store has all changes up to the version of a scope, and no later ones. Versions never
 * decrease: older events are repetitions and are ignored.
 */

import { includesVersion, type Key, type KubeObject, keyOf, keyText } from '../objects/object.ts';
import type { Cache } from './caches.ts';

/** A namespace, or `ALL`. */
export type Scope = string;
export const ALL: Scope = '';

export interface Change<T extends KubeObject = KubeObject> {
  readonly kind: 'Added' | 'Modified' | 'Deleted';
  /** For `Deleted`, this is the last known state of the object. */
  readonly object: T;
  /** The previous state of the object. Set only for `Modified`. */
  readonly before?: T;
}

export type OnChange<T extends KubeObject> = (change: Change<T>) => void;

export class Store<T extends KubeObject = KubeObject> implements Cache<T> {
  readonly #scopes: readonly Scope[];
  readonly #objects = new Map<string, T>();
  /** The resource version of each scope; absent until the scope's first list. */
  readonly #versions = new Map<Scope, string>();
  readonly #owners = new Index<T>(ownersOf);
  /** An index for each label. It is created when the label is first queried. */
  readonly #labels = new Map<string, Index<T>>();
  readonly #onChange: OnChange<T>[] = [];

  constructor(scopes: readonly Scope[]) {
    this.#scopes = scopes;
  }

  get hasSynced(): boolean {
    return this.#versions.size === this.#scopes.length;
  }

  get size(): number {
    return this.#objects.size;
  }

  find(key: Key): T | undefined {
    return this.#objects.get(keyText(key));
  }

  all(namespace?: string): readonly T[] {
    const objects = [...this.#objects.values()];
    if (namespace === undefined) return objects;
    return objects.filter(({ metadata }) => metadata.namespace === namespace);
  }

  ownedBy({ uid, namespace }: Pick<KubeObject['metadata'], 'uid' | 'namespace'>): readonly T[] {
    return this.#owners.find(uid).filter(({ metadata }) => metadata.namespace === namespace);
  }

  labelled(label: string, value: string): readonly T[] {
    let index = this.#labels.get(label);
    if (index === undefined) {
      index = new Index<T>(({ metadata }) => {
        const own = metadata.labels?.[label];
        return own === undefined ? [] : [own];
      });
      for (const [key, object] of this.#objects) index.add(key, object);
      this.#labels.set(label, index);
    }
    return index.find(value);
  }

  watches(namespace: string): boolean {
    return this.#scopes.includes(ALL) || this.#scopes.includes(namespace);
  }

  /** Registers `onChange`, which is called in order, after each change is stored. */
  observe(onChange: OnChange<T>): void {
    this.#onChange.push(onChange);
  }

  /** Whether the store includes the write with `version` in `namespace`. */
  includes(namespace: string | undefined, version: string): boolean {
    const scope = this.#scopes.includes(ALL) ? ALL : (namespace ?? ALL);
    // Writes outside of the watched namespaces are never seen, so nobody should wait for them.
    if (!this.#scopes.includes(scope)) return true;
    const seen = this.#versions.get(scope);
    // If the versions cannot be compared, do not wait.
    return seen !== undefined && (includesVersion(seen, version) ?? true);
  }

  versionOf(scope: Scope): string | undefined {
    return this.#versions.get(scope);
  }

  replace(scope: Scope, items: readonly T[], version: string): void {
    const listed = new Map(items.map((item) => [keyText(keyOf(item)), item]));
    this.#versions.set(scope, version);
    for (const [key, object] of this.#objects) {
      if (isIn(scope, object) && !listed.has(key)) this.#remove(key, object);
    }
    for (const item of items) this.#put(item);
  }

  /** Applies one event of a watch. Returns false if the event is outdated. */
  apply(scope: Scope, kind: 'Put' | 'Gone', object: T): boolean {
    const { resourceVersion } = object.metadata;
    if (!this.#advance(scope, resourceVersion)) return false;
    if (kind === 'Put') {
      this.#put(object);
      return true;
    }
    const key = keyText(keyOf(object));
    const held = this.#objects.get(key);
    if (held?.metadata.uid === object.metadata.uid) this.#remove(key, object);
    return true;
  }

  /** Notes that there were no further changes up to `version`. */
  bookmark(scope: Scope, version: string): void {
    this.#advance(scope, version);
  }

  #advance(scope: Scope, version: string): boolean {
    const seen = this.#versions.get(scope);
    if (seen !== undefined && includesVersion(seen, version) === true) return false;
    this.#versions.set(scope, version);
    return true;
  }

  #put(object: T): void {
    const key = keyText(keyOf(object));
    const before = this.#objects.get(key);
    if (before === undefined) {
      this.#set(key, object);
      this.#notify({ kind: 'Added', object });
      return;
    }
    if (before.metadata.uid !== object.metadata.uid) {
      this.#remove(key, before);
      this.#set(key, object);
      this.#notify({ kind: 'Added', object });
      return;
    }
    if (before.metadata.resourceVersion === object.metadata.resourceVersion) return;
    this.#drop(key, before);
    this.#set(key, object);
    this.#notify({ kind: 'Modified', object, before });
  }

  #remove(key: string, last: T): void {
    const held = this.#objects.get(key);
    if (held !== undefined) this.#drop(key, held);
    this.#notify({ kind: 'Deleted', object: last });
  }

  #set(key: string, object: T): void {
    this.#objects.set(key, object);
    this.#owners.add(key, object);
    for (const index of this.#labels.values()) index.add(key, object);
  }

  #drop(key: string, object: T): void {
    this.#objects.delete(key);
    this.#owners.remove(key, object);
    for (const index of this.#labels.values()) index.remove(key, object);
  }

  #notify(change: Change<T>): void {
    for (const onChange of this.#onChange) onChange(change);
  }
}

/** Finds objects by an indexed value, such as an owner's UID. An object may have several values. */
class Index<T extends KubeObject> {
  readonly #valuesOf: (object: T) => readonly string[];
  readonly #objects = new Map<string, Map<string, T>>();

  constructor(valuesOf: (object: T) => readonly string[]) {
    this.#valuesOf = valuesOf;
  }

  find(value: string): readonly T[] {
    return [...(this.#objects.get(value)?.values() ?? [])];
  }

  add(key: string, object: T): void {
    for (const value of this.#valuesOf(object)) {
      const same = this.#objects.get(value) ?? new Map<string, T>();
      this.#objects.set(value, same.set(key, object));
    }
  }

  remove(key: string, object: T): void {
    for (const value of this.#valuesOf(object)) {
      const same = this.#objects.get(value);
      same?.delete(key);
      if (same?.size === 0) this.#objects.delete(value);
    }
  }
}

function ownersOf({ metadata }: KubeObject): readonly string[] {
  return metadata.ownerReferences?.map(({ uid }) => uid) ?? [];
}

function isIn(scope: Scope, { metadata }: KubeObject): boolean {
  return scope === ALL || metadata.namespace === scope;
}

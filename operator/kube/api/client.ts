/**
 * The API client of reconcilers. Objects are raw JSON, so that fields newer than this program are
 * kept. Whole objects are written by server-side apply and single fields by merge patches, never by
 * read-modify-write.
 */

import type { Clock } from '../../../runtime/mod.ts';
import { KubeError } from '../errors.ts';
import { type Desired, isKubeObject, type Key, type KubeObject, keyOf } from '../objects/object.ts';
import { collectionPath, objectPath, type Resource } from '../objects/resources.ts';
import type { ApiServer } from './api-server.ts';
import { requireObject, requirePage } from './responses.ts';

export interface ListOptions {
  readonly namespace?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Field selectors that the API server supports, such as `regarding.uid` of events. */
  readonly fields?: Readonly<Record<string, string>>;
}

export interface ApplyOptions {
  /** The field manager for server-side apply. */
  readonly manager?: string;
  /** Checks whether the object would be accepted, and changes nothing. */
  readonly dryRun?: boolean;
  /** Fails with status 409 if the object already exists, instead of merging into it. */
  readonly mustBeNew?: boolean;
}

export interface StatusTarget extends Key {
  /**
   * The write fails with status 409 if the object has another version, e.g. when a write is retried
   * after its answer was lost. A UID would not work as a precondition, because the API server ignores
   * it when it applies the status of a custom resource.
   */
  readonly resourceVersion?: string;
  /**
   * The object's UID. It is not sent to the server. If the client's last patch was to the same object,
   * the client sends the version which that patch returned, instead of `resourceVersion`.
   */
  readonly uid?: string;
}

export interface PatchOptions {
  /** The patch fails if the object was replaced by another object of the same name. */
  readonly uid?: string;
  /** The patch fails if the object has changed since this version. */
  readonly resourceVersion?: string;
  readonly subresource?: 'status';
}

export interface RemoveOptions {
  /** The UID of the object to delete; another object of the same name stays. */
  readonly uid: string;
  readonly propagation?: 'Background' | 'Foreground' | 'Orphan';
  /** Overrides the termination grace period; 0 does not wait for the node's confirmation. */
  readonly graceSeconds?: number;
}

/** Every call throws a `KubeError` when it is refused or gets no answer in time. */
export interface KubeClient {
  /** Reads from the API server, not from a cache; undefined when there is no such object. */
  find<T extends KubeObject>(resource: Resource, key: Key): Promise<T | undefined>;
  list<T extends KubeObject>(resource: Resource, options?: ListOptions): Promise<readonly T[]>;
  /** Server-side apply with force: this client becomes the owner of all fields in `desired`. */
  apply<T extends KubeObject>(
    resource: Resource,
    desired: Desired,
    options?: ApplyOptions,
  ): Promise<T>;
  applyStatus<T extends KubeObject>(
    resource: Resource,
    target: StatusTarget,
    status: object,
    manager?: string,
  ): Promise<T>;
  /** A JSON merge patch (RFC 7386). */
  patch<T extends KubeObject>(
    resource: Resource,
    key: Key,
    patch: object,
    options?: PatchOptions,
  ): Promise<T>;
  /** Also succeeds if the object is gone, or another object has its name. */
  remove(resource: Resource, key: Key, options: RemoveOptions): Promise<void>;
  /** Whether the API server knows the resource. Used to detect add-ons. */
  serves(resource: Pick<Resource, 'apiVersion' | 'plural'>): Promise<boolean>;
}

/** Per-caller settings of the client, and hooks that are called for each write. */
export interface Binding {
  readonly manager: string;
  readonly signal?: AbortSignal;
  /** A cache of forbidden reads, so that they are not repeated. */
  readonly forbiddenReads?: ForbiddenReads;
  /** Called before every try of a write; throws when nothing may be written any more. */
  readonly beforeWrite?: () => void;
  /** Called with the result of each write. */
  readonly onWritten?: (resource: Resource, key: Key, written: Written) => void;
}

export type Written =
  | { readonly object: KubeObject }
  /** The object is being deleted, or is gone. */
  | { readonly removedUid: string; readonly object?: KubeObject };

const PAGE_OBJECTS = 500;

const APPLY = 'application/apply-patch+yaml';
const MERGE = 'application/merge-patch+json';

export function kubeClient(server: ApiServer, binding: Binding): KubeClient {
  return new BoundClient(server, binding);
}

class BoundClient implements KubeClient {
  readonly #server: ApiServer;
  readonly #binding: Binding;
  /** The object of this client's last patch or status write. */
  #lastPatched: KubeObject | undefined;

  constructor(server: ApiServer, binding: Binding) {
    this.#server = server;
    this.#binding = binding;
  }

  async find<T extends KubeObject>(resource: Resource, key: Key): Promise<T | undefined> {
    const { forbiddenReads } = this.#binding;
    const refusal = forbiddenReads?.find(resource);
    if (refusal !== undefined) throw refusal;
    try {
      const path = objectPath(resource, key);
      return requireObject<T>({ method: 'GET', path }, await this.#read(path));
    } catch (error) {
      if (isMissing(error)) return undefined;
      forbiddenReads?.note(resource, error);
      throw error;
    }
  }

  async list<T extends KubeObject>(
    resource: Resource,
    { namespace, labels = {}, fields = {} }: ListOptions = {},
  ): Promise<readonly T[]> {
    const found: T[] = [];
    const selector = selectorText(labels);
    const fieldSelector = selectorText(fields);
    let token = '';
    do {
      const query = new URLSearchParams({ limit: String(PAGE_OBJECTS) });
      if (selector !== '') query.set('labelSelector', selector);
      if (fieldSelector !== '') query.set('fieldSelector', fieldSelector);
      if (token !== '') query.set('continue', token);
      const path = `${collectionPath(resource, namespace)}?${query.toString()}`;
      const page = requirePage<T>({ method: 'GET', path }, await this.#read(path));
      for (const item of page.items) found.push(completed(item, resource));
      token = page.metadata.continue ?? '';
    } while (token !== '');
    return found;
  }

  async apply<T extends KubeObject>(
    resource: Resource,
    desired: Desired,
    { manager = this.#binding.manager, dryRun = false, mustBeNew = false }: ApplyOptions = {},
  ): Promise<T> {
    const query = { fieldManager: manager, force: 'true', ...(dryRun ? { dryRun: 'All' } : {}) };
    const key = keyOf(desired);
    const change = {
      path: withQuery(objectPath(resource, key), query),
      body: mustBeNew ? withImpossibleVersion(desired) : desired,
      contentType: APPLY,
      isRepeatable: true,
    };
    // A dry run that creates an object returns no resource version.
    if (dryRun) return (await this.#write('PATCH', change)) as T;
    const applied = await this.#change<T>(change);
    this.#binding.onWritten?.(resource, key, { object: applied });
    return applied;
  }

  async applyStatus<T extends KubeObject>(
    resource: Resource,
    target: StatusTarget,
    status: object,
    manager = this.#binding.manager,
  ): Promise<T> {
    const { apiVersion, kind } = resource;
    const written = await this.#change<T>({
      path: withQuery(objectPath(resource, target, 'status'), {
        fieldManager: manager,
        force: 'true',
      }),
      body: { apiVersion, kind, metadata: this.#upToDate(target), status },
      contentType: APPLY,
      isRepeatable: true,
    });
    this.#lastPatched = written;
    this.#binding.onWritten?.(resource, keyOf(written), { object: written });
    return written;
  }

  async patch<T extends KubeObject>(
    resource: Resource,
    key: Key,
    patch: object,
    { uid, resourceVersion, subresource }: PatchOptions = {},
  ): Promise<T> {
    const { metadata } = patch as { readonly metadata?: object };
    const expected = {
      ...metadata,
      ...(uid === undefined ? {} : { uid }),
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
    };
    const isExpecting = uid !== undefined || resourceVersion !== undefined;
    const written = await this.#change<T>({
      path: withQuery(objectPath(resource, key, subresource), {
        fieldManager: this.#binding.manager,
      }),
      body: isExpecting ? { ...patch, metadata: expected } : patch,
      contentType: MERGE,
      // A patch with a version is not repeatable: a second try would conflict with the first.
      isRepeatable: resourceVersion === undefined,
    });
    this.#lastPatched = written;
    this.#binding.onWritten?.(resource, key, { object: written });
    return written;
  }

  async remove(
    resource: Resource,
    key: Key,
    { uid, propagation = 'Background', graceSeconds }: RemoveOptions,
  ): Promise<void> {
    try {
      const answer = await this.#write('DELETE', {
        path: objectPath(resource, key),
        body: {
          apiVersion: 'v1',
          kind: 'DeleteOptions',
          preconditions: { uid },
          propagationPolicy: propagation,
          ...(graceSeconds !== undefined && { gracePeriodSeconds: graceSeconds }),
        },
        isRepeatable: true,
      });
      // The answer is a `Status` when the object is deleted at once, and the object when it is
      // deleted later.
      const isObject = isKubeObject(answer) && answer.kind === resource.kind;
      this.#binding.onWritten?.(resource, key, {
        removedUid: uid,
        ...(isObject ? { object: answer } : {}),
      });
    } catch (error) {
      if (!isMissing(error) && !isOtherUid(error)) throw error;
      this.#binding.onWritten?.(resource, key, { removedUid: uid });
    }
  }

  async serves({ apiVersion, plural }: Pick<Resource, 'apiVersion' | 'plural'>): Promise<boolean> {
    const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    try {
      const { resources = [] } = (await this.#read(root)) as Discovery;
      return resources.some(({ name }) => name === plural);
    } catch (error) {
      if (isMissing(error)) return false;
      throw error;
    }
  }

  #upToDate({ uid, ...target }: StatusTarget): Omit<StatusTarget, 'uid'> {
    if (target.resourceVersion === undefined) return target;
    const { metadata } = this.#lastPatched ?? {};
    if (uid === undefined || metadata?.uid !== uid) return target;
    return { ...target, resourceVersion: metadata.resourceVersion };
  }

  #read(path: string): Promise<object> {
    const { signal } = this.#binding;
    return this.#server.call({ method: 'GET', path, isRepeatable: true, signal });
  }

  async #change<T extends KubeObject>(change: Change): Promise<T> {
    return requireObject<T>(
      { method: 'PATCH', path: change.path },
      await this.#write('PATCH', change),
    );
  }

  #write(method: 'PATCH' | 'DELETE', change: Change): Promise<object> {
    const { signal, beforeWrite } = this.#binding;
    return this.#server.call({ method, signal, ...change }, beforeWrite);
  }
}

interface Change {
  readonly path: string;
  readonly body: object;
  readonly contentType?: string;
  readonly isRepeatable: boolean;
}

interface Discovery {
  readonly resources?: readonly { readonly name: string }[];
}

/** Adds the kind and API version, which items of a list lack. */
export function completed<T extends KubeObject>(item: T, { apiVersion, kind }: Resource): T {
  return { ...item, apiVersion, kind };
}

function withQuery(path: string, query: Readonly<Record<string, string>>): string {
  return `${path}?${new URLSearchParams(query).toString()}`;
}

/** Sets a version that no object has, so that the apply can create an object but not update one. */
function withImpossibleVersion({ metadata, ...rest }: Desired): object {
  return { ...rest, metadata: { ...metadata, resourceVersion: '1' } };
}

function isMissing(error: unknown): boolean {
  return error instanceof KubeError && error.status === 404;
}

/** Whether a deletion failed because the UID did not match. Deletions get a 409 only in that case. */
function isOtherUid(error: unknown): boolean {
  return error instanceof KubeError && error.status === 409;
}

function selectorText(wanted: Readonly<Record<string, string>>): string {
  return Object.entries(wanted)
    .map(([name, value]) => `${name}=${value}`)
    .join(',');
}

// Remembers for five minutes which reads were refused. Otherwise an operator that may not read nodes
// would request them in every reconcile. The cache has one entry per resource. It is only for
// cluster-wide resources, because permissions differ between namespaces.

const KEPT_MS = 300_000;

export class ForbiddenReads {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #kept = new Map<string, { readonly error: KubeError; readonly sinceMs: number }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  find(resource: Resource): KubeError | undefined {
    const kept = this.#kept.get(collectionPath(resource));
    if (kept === undefined) return undefined;
    return this.#clock.monotonicMs() - kept.sinceMs < KEPT_MS ? kept.error : undefined;
  }

  note(resource: Resource, error: unknown): void {
    if (resource.scope !== 'Cluster') return;
    if (!(error instanceof KubeError) || error.status !== 403) return;
    this.#kept.set(collectionPath(resource), { error, sinceMs: this.#clock.monotonicMs() });
  }
}

/**
 * Keeps a store equal to the objects of one resource in one scope. It lists the objects, watches them,
 * and starts over.
 *
 * - It never stops: every failure leads to another list or watch, with growing delays.
 * - It has at most one open request, so never two watches.
 * - It misses no change for long: it requests a complete list every five minutes, and removes objects
 *   that the list lacks. It restarts a watch that is silent for longer than the interval of bookmarks.
 * - It does not go back in time: it refuses a list that is older than the store. If the server keeps
 *   sending such lists, it was restored from a backup, and the list is accepted.
 */
import { MANAGED_BY } from '../../../manifest/mod.ts';
import {
  backOffMs,
  type Clock,
  jittered,
  type Log,
  type Random,
  sleep,
} from '../../../runtime/mod.ts';
import type { ApiServer } from '../api/api-server.ts';
import { completed } from '../api/client.ts';
import { errorOf, errorOfWatch, isDone, type Page, requirePage } from '../api/responses.ts';
import { KubeError } from '../errors.ts';
import { includesVersion, isKubeObject, type KubeObject } from '../objects/object.ts';
import { collectionPath, MANAGED_BY_LABEL, type Resource } from '../objects/resources.ts';
import { ALL, type Scope, type Store } from './store.ts';

/** Why a watch was interrupted; a label of the metric. */
export type RestartCause =
  'expired' | 'refused' | 'silent' | 'cut' | 'malformed' | 'stale' | 'too short';

export interface ReflectorHooks {
  /** Transforms an object before it is stored. Tests use this to freeze objects. */
  readonly keep?: (object: KubeObject) => KubeObject;
  readonly onList?: () => void;
  readonly onWatch?: () => void;
  readonly onRestart?: (cause: RestartCause) => void;
}

export interface ReflectorParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly server: ApiServer;
}

const PAGE_OBJECTS = 500;
const LIST_TIMEOUT_MS = 60_000;
const RELIST_MS = 300_000;
const RELIST_JITTER = 0.2;
/** A watch that is silent for this long counts as dead. Bookmarks normally come every minute. */
const SILENCE_MS = 150_000;
const HEALTHY_MS = 120_000;
/** A watch that ends within this time without events counts as a failure, and causes a back-off. */
const SHORT_MS = 1_000;
const STALE_LISTS_MAX = 3;
const BACK_OFF = { firstMs: 800, maxMs: 30_000 };
const BACK_OFF_JITTER = 0.2;

export class Reflector {
  readonly resource: Resource;
  readonly scope: Scope;
  readonly #parts: ReflectorParts;
  readonly #store: Store;
  readonly #hooks: ReflectorHooks;
  #failures = 0;
  /** When the last failure ended. */
  #healthySinceMs = 0;
  #relistMs = 0;
  #isListNeeded = true;
  #staleLists = 0;
  #lastEventMs: number;

  constructor(
    resource: Resource,
    { scope, store }: { readonly scope: Scope; readonly store: Store },
    parts: ReflectorParts,
    hooks: ReflectorHooks = {},
  ) {
    this.resource = resource;
    this.scope = scope;
    this.#store = store;
    this.#parts = parts;
    this.#hooks = hooks;
    this.#lastEventMs = parts.clock.monotonicMs();
  }

  /** Time since the API server last sent anything about this resource. */
  get silenceMs(): number {
    return this.#parts.clock.monotonicMs() - this.#lastEventMs;
  }

  /** Resolves only when `signal` is aborted. Any error that this method throws is a bug. */
  async run(signal: AbortSignal): Promise<void> {
    const isOver = (): boolean => signal.aborted;
    while (!isOver()) {
      try {
        await this.#follow(signal);
      } catch (error) {
        if (isOver()) return;
        if (!(error instanceof KubeError)) throw error;
        this.#goWithoutIfOptional(error);
        await this.#pause(error, signal);
      }
    }
  }

  /** An optional resource that is unavailable counts as empty until a list succeeds. */
  #goWithoutIfOptional({ status }: KubeError): void {
    const isUnavailable = this.resource.isOptional === true && (status === 403 || status === 404);
    if (isUnavailable && this.#store.versionOf(this.scope) === undefined) {
      this.#store.replace(this.scope, [], '0');
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    if (this.#isListNeeded || clock.monotonicMs() >= this.#relistMs) await this.#list(signal);
    const startMs = clock.monotonicMs();
    this.#healthySinceMs = Math.max(this.#healthySinceMs, startMs);
    const events = await this.#watch(signal);
    if (events === 0 && clock.monotonicMs() - startMs < SHORT_MS) {
      throw failure('too short', 'the watch ended at once without any event');
    }
    this.#forgetOldFailures();
  }

  async #list(signal: AbortSignal): Promise<void> {
    const items: KubeObject[] = [];
    let token = '';
    let version = '';
    do {
      const page = await this.#page(token, signal);
      for (const item of page.items) items.push(this.#kept(completed(item, this.resource)));
      version = page.metadata.resourceVersion;
      token = page.metadata.continue ?? '';
    } while (token !== '');
    this.#refuseStale(version);
    this.#hooks.onList?.();
    const { clock, random } = this.#parts;
    this.#lastEventMs = clock.monotonicMs();
    this.#isListNeeded = false;
    this.#relistMs = clock.monotonicMs() + jittered(random, RELIST_MS, RELIST_JITTER);
    this.#store.replace(this.scope, items, version);
  }

  /** Omits `resourceVersion`, so that the server returns the newest state and not a cached state. */
  async #page(token: string, signal: AbortSignal): Promise<Page<KubeObject>> {
    const query = this.#query();
    query.set('limit', String(PAGE_OBJECTS));
    if (token !== '') query.set('continue', token);
    const asked = { method: 'GET', path: this.#path(query) } as const;
    const block = await this.#parts.server.call({
      ...asked,
      // The caller decides whether to retry.
      isRepeatable: false,
      timeoutMs: LIST_TIMEOUT_MS,
      signal,
    });
    return requirePage<KubeObject>(asked, block);
  }

  #refuseStale(version: string): void {
    const seen = this.#store.versionOf(this.scope);
    const isStale = seen !== undefined && includesVersion(version, seen) === false;
    this.#staleLists = isStale ? this.#staleLists + 1 : 0;
    if (!isStale || this.#staleLists > STALE_LISTS_MAX) return;
    throw failure('stale', `the list is of version ${version}, older than ${seen}, seen before`);
  }

  async #watch(signal: AbortSignal): Promise<number> {
    const { clock, server } = this.#parts;
    const leftMs = Math.max(1_000, this.#relistMs - clock.monotonicMs());
    const query = this.#query();
    query.set('watch', 'true');
    query.set('allowWatchBookmarks', 'true');
    query.set('resourceVersion', this.#store.versionOf(this.scope) ?? '');
    // The server ends the watch normally when the next list is due.
    query.set('timeoutSeconds', String(Math.ceil(leftMs / 1_000)));
    const path = this.#path(query);
    // Errors thrown in the line callback would be lost. The callback passes them to `end.abort`.
    const end = new AbortController();
    let events = 0;
    this.#hooks.onWatch?.();
    const request = {
      method: 'GET',
      path,
      timeoutMs: SILENCE_MS,
      signal: AbortSignal.any([signal, end.signal]),
    } as const;
    const response = await server.stream(request, (line) => {
      if (end.signal.aborted) return;
      const problem = this.#take(path, line);
      if (problem === undefined) events++;
      else end.abort(problem);
    });
    if (!isDone(response)) throw errorOf(request, response);
    return events;
  }

  /** Processes one line of a watch; returns an error when the watch cannot continue. */
  #take(path: string, line: string): KubeError | undefined {
    const event = parseEvent(line);
    if (event === undefined) return failure('malformed', `a line is no event: ${excerpt(line)}`);
    this.#lastEventMs = this.#parts.clock.monotonicMs();
    if (event.type === 'ERROR') return errorOfWatch(path, event.object);
    const { type, object } = event;
    if (type === 'BOOKMARK' && hasVersion(object)) {
      this.#store.bookmark(this.scope, object.metadata.resourceVersion);
    } else if (type !== 'BOOKMARK' && isKubeObject(object)) {
      this.#store.apply(this.scope, type === 'DELETED' ? 'Gone' : 'Put', this.#kept(object));
    } else {
      return failure('malformed', `an event holds no object: ${excerpt(line)}`);
    }
    return undefined;
  }

  async #pause(error: KubeError, signal: AbortSignal): Promise<void> {
    const { clock, random, log } = this.#parts;
    this.#forgetOldFailures();
    this.#failures++;
    const cause = causeOf(error);
    // After these errors, list again: the store may be wrong, and no watch can resume from its version.
    if (cause === 'expired' || cause === 'malformed') this.#isListNeeded = true;
    this.#hooks.onRestart?.(cause);
    const pauseMs = jittered(random, backOffMs(BACK_OFF, this.#failures - 1), BACK_OFF_JITTER);
    const delayMs = Math.max(pauseMs, error.retryAfterMs ?? 0);
    log.warn('Watch interrupted', {
      resource: this.resource.plural,
      ...(this.scope === ALL ? {} : { namespace: this.scope }),
      cause,
      message: error.message,
      againInMs: Math.round(delayMs),
    });
    await sleep(clock, delayMs, signal).catch(() => undefined);
    this.#healthySinceMs = clock.monotonicMs();
  }

  #forgetOldFailures(): void {
    const wellMs = this.#parts.clock.monotonicMs() - this.#healthySinceMs;
    if (wellMs >= HEALTHY_MS) this.#failures = 0;
  }

  #kept(object: KubeObject): KubeObject {
    const slim = slimObject(object);
    return this.#hooks.keep?.(slim) ?? slim;
  }

  #query(): URLSearchParams {
    const query = new URLSearchParams();
    if (this.resource.watched === 'managed') {
      query.set('labelSelector', `${MANAGED_BY_LABEL}=${MANAGED_BY}`);
    }
    return query;
  }

  #path(query: URLSearchParams): string {
    const namespace = this.scope === ALL ? undefined : this.scope;
    return `${collectionPath(this.resource, namespace)}?${query.toString()}`;
  }
}

const EVENT_TYPES = ['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK', 'ERROR'] as const;

interface WatchEvent {
  readonly type: (typeof EVENT_TYPES)[number];
  readonly object: unknown;
}

function parseEvent(line: string): WatchEvent | undefined {
  try {
    const event = JSON.parse(line) as Partial<WatchEvent> | null;
    const type = EVENT_TYPES.find((one) => one === event?.type);
    return type === undefined ? undefined : { type, object: event?.object };
  } catch {
    // The line is truncated or is a proxy's error page. The caller reports it as `malformed`.
    return undefined;
  }
}

/** Whether the object has a resource version, which is all that a bookmark contains. */
function hasVersion(
  value: unknown,
): value is { readonly metadata: { readonly resourceVersion: string } } {
  const { metadata } = (value ?? {}) as { metadata?: { resourceVersion?: unknown } | null };
  return typeof metadata?.resourceVersion === 'string';
}

function failure(reason: RestartCause, why: string): KubeError {
  return new KubeError(`Cannot go on watching: ${why}`, { status: 0, reason });
}

function causeOf({ status, reason }: KubeError): RestartCause {
  if (status === 410) return 'expired';
  if (status > 0) return 'refused';
  if (reason === 'malformed' || reason === 'stale' || reason === 'too short') return reason;
  return reason === 'Timeout' ? 'silent' : 'cut';
}

function excerpt(line: string): string {
  return line.length <= 80 ? line : `${line.slice(0, 80)}…`;
}

// Shrinks an object for the cache, by removing `managedFields` and the last applied manifest of
// `kubectl`. The operator never reads these fields, and they are often more than half of the object.

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** Changes `object` in place. This is safe because it was just parsed and is not shared yet. */
function slimObject<T extends KubeObject>(object: T): T {
  const metadata = object.metadata as {
    managedFields?: unknown;
    annotations?: Record<string, string>;
  };
  delete metadata.managedFields;
  delete metadata.annotations?.[LAST_APPLIED];
  return object;
}

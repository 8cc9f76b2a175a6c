/**
 * The queue of one kind, and the workers that reconcile its objects and schedule the next reconcile. A
 * failed reconcile is repeated later. Only a bug is rethrown, and ends the process.
 */
import { fieldManagers, labels } from '../../../manifest/mod.ts';
import {
  AssertionError,
  assert,
  type Clock,
  jittered,
  type Log,
  type Random,
  uuid,
} from '../../../runtime/mod.ts';
import type { ClusterAccess } from '../../admin/mod.ts';
import type { OperatorMeter } from '../../metrics.ts';
import type { ApiServer } from '../api/api-server.ts';
import { type ForbiddenReads, kubeClient } from '../api/client.ts';
import type { Events } from '../api/events.ts';
import type { Platform } from '../api/platform.ts';
import type { Caches } from '../cache/caches.ts';
import type { WriteExpectations } from '../cache/expectations.ts';
import { BehindError, isBug, LeadershipLostError } from '../errors.ts';
import { fencedAccess } from '../leadership/fenced-access.ts';
import type { LabelSelector } from '../objects/label-selector.ts';
import { type Key, type KubeObject, keyText } from '../objects/object.ts';
import { Workqueue } from '../scheduling/workqueue.ts';
import type { Ownership } from './ownership.ts';
import type { Context, Reconciler } from './reconciler.ts';

export interface Shared {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly server: ApiServer;
  readonly caches: Caches;
  readonly expectations: WriteExpectations;
  readonly forbiddenReads: ForbiddenReads;
  readonly platform: Platform;
  readonly events: Events;
  readonly access: ClusterAccess;
  readonly meter: OperatorMeter;
  readonly version: string;
  /** Selects this operator's objects. All other objects belong to another operator. */
  readonly selector: LabelSelector;
  /** Undefined if there is certainly no other operator. */
  readonly ownership: Ownership | undefined;
  /** Throws if this process is not the leader and so must not write. */
  readonly requireLeading: () => void;
  /** Aborted when this process stops leading, or when the shutdown takes too long. */
  readonly signal: AbortSignal;
}

const DEADLINE_MS = 120_000;
const PERIOD_MS = 60_000;
const PERIOD_JITTER = 0.2;
const BEHIND_MS = 100;
/** Delay before another operator's object is checked again, in case that operator has gone. */
const OTHER_OPERATOR_MS = 10_000;
const FAILURES_BEFORE_EVENT = 5;

type Result = 'success' | 'behind' | 'error' | 'stopped' | 'other-operator';

export class KindWorkers {
  readonly reconciler: Reconciler;
  readonly queue: Workqueue;
  readonly #shared: Shared;

  constructor(reconciler: Reconciler, shared: Shared) {
    this.reconciler = reconciler;
    this.#shared = shared;
    this.queue = this.#makeQueue();
  }

  async run(concurrency: number): Promise<void> {
    await Promise.all(Array.from({ length: concurrency }, () => this.#work()));
  }

  async #work(): Promise<void> {
    for (;;) {
      const item = await this.queue.take();
      if (item === undefined) return;
      const result = await this.#reconcile(item);
      const { meter } = this.#shared;
      const { name } = this.reconciler;
      if (result !== undefined) {
        meter.gantry_operator_reconciles_total.labelled({ name, result }).add(1);
      }
      this.queue.done(item);
    }
  }

  /** Returns undefined if there was nothing to reconcile. */
  async #reconcile(item: string): Promise<Result | undefined> {
    const { expectations, clock, selector } = this.#shared;
    const writer = `${this.reconciler.name}/${item}`;
    const object = this.#find(item);
    if (object === undefined) {
      this.queue.forget(item);
      expectations.forget(writer);
      this.#shared.ownership?.forget(this.reconciler.resource, keyOfItem(item));
      return undefined;
    }
    if (!selector(object.metadata.labels ?? {})) return undefined;
    if (!expectations.isSettled(writer)) {
      this.queue.addAfter(item, BEHIND_MS);
      return undefined;
    }
    const end = new AbortController();
    const deadline = clock.after(DEADLINE_MS, () => {
      end.abort(new Error(`The reconcile took longer than ${DEADLINE_MS / 1000} s`));
    });
    const context = this.#contextOf(item, writer, end.signal);
    try {
      return await this.#attempt(item, object, context);
    } finally {
      deadline.cancel();
      // Abort the calls that are still running, so that they cannot write after the reconcile.
      end.abort(new Error('The reconcile is over'));
    }
  }

  async #attempt(item: string, object: KubeObject, context: Context): Promise<Result> {
    const { queue, reconciler } = this;
    try {
      const own = await this.#claim(object, context);
      if (own === undefined) {
        queue.addAfter(item, OTHER_OPERATOR_MS);
        return 'other-operator';
      }
      const { requeueAfterMs } = await reconciler.reconcile(own, context);
      queue.forget(item);
      queue.addAfter(item, requeueAfterMs ?? this.#periodMs());
      return 'success';
    } catch (error) {
      if (isBug(error)) throw this.#bug(item, error);
      if (error instanceof LeadershipLostError || this.#shared.signal.aborted) return 'stopped';
      if (error instanceof BehindError) {
        queue.addAfter(item, BEHIND_MS);
        return 'behind';
      }
      return this.#retry(item, object, context, error);
    }
  }

  /** Claims the object; undefined if another operator owns it. Read-only kinds need no claim. */
  async #claim(object: KubeObject, context: Context): Promise<KubeObject | undefined> {
    const { ownership } = this.#shared;
    const { resource } = this.reconciler;
    if (ownership === undefined || !resource.verbs.includes('patch')) return object;
    return ownership.claim(resource, object, context);
  }

  #retry(item: string, object: KubeObject, { log, events }: Context, error: unknown): Result {
    this.queue.addRateLimited(item);
    const failures = this.queue.failuresOf(item);
    log.warn('Reconcile failed, it is tried again', { failures, error });
    if (failures >= FAILURES_BEFORE_EVENT) {
      const message = error instanceof Error ? error.message : String(error);
      const facts = { type: 'Warning', reason: 'ReconcileFailed', action: 'Reconcile' } as const;
      events.record(object, { ...facts, message });
    }
    return 'error';
  }

  /** Adds the object's name to the error, because a bug may occur with only one of many objects. */
  #bug(item: string, cause: unknown): AssertionError {
    const { kind } = this.reconciler.resource;
    const message = cause instanceof Error ? cause.message : String(cause);
    return new AssertionError(`Cannot reconcile ${kind} "${item}", a bug: ${message}`, { cause });
  }

  #contextOf(item: string, writer: string, end: AbortSignal): Context {
    const {
      random,
      server,
      expectations,
      requireLeading,
      signal: stop,
      forbiddenReads,
      ...rest
    } = this.#shared;
    const { clock, caches, events, platform, access, version } = rest;
    const { name, resource } = this.reconciler;
    const signal = AbortSignal.any([stop, end]);
    const reconcileId = uuid(random).slice(0, 8);
    return {
      signal,
      clock,
      caches,
      events,
      platform,
      access: fencedAccess(access, requireLeading),
      version,
      expectations,
      log: rest.log.with({ kind: resource.kind, object: item, reconcileId }),
      client: kubeClient(server, {
        manager: managerOf(resource.kind, name),
        signal,
        forbiddenReads,
        beforeWrite: requireLeading,
        onWritten: (...written) => expectations.note(writer, ...written),
      }),
    };
  }

  #find(item: string): Readonly<KubeObject> | undefined {
    return this.#shared.caches.of(this.reconciler.resource).find(keyOfItem(item));
  }

  #periodMs(): number {
    return jittered(this.#shared.random, PERIOD_MS, PERIOD_JITTER);
  }

  #makeQueue(): Workqueue {
    const { clock, random, meter, server } = this.#shared;
    const { name } = this.reconciler;
    const queue = new Workqueue({ clock, random }, (item) => this.#clusterOf(item), {
      onAdded: () => meter.workqueue_adds_total.labelled({ name }).add(1),
      onTaken: (waitedMs) => {
        meter.workqueue_queue_duration_seconds.labelled({ name }).observe(waitedMs / 1000);
      },
      onDone: (workedMs) => {
        meter.workqueue_work_duration_seconds.labelled({ name }).observe(workedMs / 1000);
      },
      onRetried: () => meter.workqueue_retries_total.labelled({ name }).add(1),
      waitForCapacity: () => server.waitForCapacity(),
    });
    return queue;
  }

  /** The cluster that an object belongs to. The queue serves the clusters in turn. */
  #clusterOf(item: string): string {
    const object = this.#find(item);
    if (object === undefined) return item;
    const { metadata, spec } = object;
    const { clusterRef } = (spec ?? {}) as { readonly clusterRef?: { readonly name?: string } };
    const cluster = metadata.labels?.[labels.cluster.name] ?? clusterRef?.name ?? metadata.name;
    return `${metadata.namespace ?? ''}/${cluster}`;
  }
}

export function itemOf(key: Key): string {
  return keyText(key);
}

function keyOfItem(item: string): Key {
  const slash = item.indexOf('/');
  return slash < 0
    ? { name: item }
    : { namespace: item.slice(0, slash), name: item.slice(slash + 1) };
}

/** Looks up a kind's field manager in `fieldManagers`. The table prevents accidental renames. */
function managerOf(kind: string, name: string): string {
  const row = Object.entries(fieldManagers).find(([known]) => known === kind);
  assert(row !== undefined, `a field manager for ${kind} (${name}) in the vocabulary`);
  return row[1].name;
}

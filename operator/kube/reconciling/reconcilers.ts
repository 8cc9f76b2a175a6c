/**
 * Runs the reconcilers of all kinds. Caches are kept current from the start. Workers start when the
 * caches are complete and this process is the leader. When it loses the leadership, `ended` rejects and
 * the process must exit. The next leader continues from the state in Kubernetes.
 */
import { type KindName, OLDEST_API_VERSION, REPORTING_CONTROLLER } from '../../../manifest/mod.ts';
import type { Log, Runtime } from '../../../runtime/mod.ts';
import type { ClusterAccess } from '../../admin/mod.ts';
import type { OperatorMeter } from '../../metrics.ts';
import type { ApiServer } from '../api/api-server.ts';
import { ForbiddenReads } from '../api/client.ts';
import { EventRecorder } from '../api/events.ts';
import { InstalledCrds } from '../api/installed-crds.ts';
import { platformOf } from '../api/platform.ts';
import type { Caches } from '../cache/caches.ts';
import { WriteExpectations } from '../cache/expectations.ts';
import { clusterConditions, objectsNeedingAction } from '../cache/object-metrics.ts';
import type { Change } from '../cache/store.ts';
import { WatchedCaches, type WatchOptions } from '../cache/watched-caches.ts';
import { LeadershipLostError } from '../errors.ts';
import {
  EventLoopDelay,
  LeaderElection,
  type LeaseOptions,
} from '../leadership/leader-election.ts';
import { canonicalJson } from '../objects/canonical-json.ts';
import type { LabelSelector } from '../objects/label-selector.ts';
import { type Key, type KubeObject, keyOf } from '../objects/object.ts';
import { type Resource, resourceOf, resources } from '../objects/resources.ts';
import { type Priority, priorities } from '../scheduling/fair-queue.ts';
import { Ownership } from './ownership.ts';
import type { Reconciler } from './reconciler.ts';
import { itemOf, KindWorkers, type Shared } from './workers.ts';

export interface ReconcilersOptions extends WatchOptions {
  readonly reconcilers: readonly Reconciler[];
  readonly selector: LabelSelector;
  /** How many objects of one kind are reconciled at once. */
  readonly concurrency: number;
  /** Without a lease, the process leads at once. Omit the lease only if no other operator can exist. */
  readonly lease?: LeaseOptions | undefined;
  /** The name of this process in events. */
  readonly identity: string;
  readonly access: ClusterAccess;
  readonly version: string;
}

type Parts = Pick<Runtime, 'clock' | 'random' | 'log'>;

const EVENT_LOOP_DELAY_MS_MAX = 5_000;
const WORK_MS_MAX = 300_000;
const SYNC_CHECK_MS = 50;
/** At most this many objects of a kind get an event about an outdated CRD. */
const OBJECTS_REPORTED_MAX = 100;
/** Time that running reconciles get to finish when the operator stops, before they are aborted. */
const DRAIN_MS = 20_000;

export class Reconcilers {
  /** Rejects with a `LeadershipLostError` when this process may not act any more. */
  readonly ended: Promise<void>;
  readonly #parts: Parts;
  readonly #concurrency: number;
  readonly #watching: WatchedCaches;
  readonly #kinds: readonly KindWorkers[];
  readonly #events: EventRecorder;
  readonly #election: LeaderElection | undefined;
  readonly #crds: InstalledCrds;
  readonly #eventLoop: EventLoopDelay;
  /** Stops the caches. This controller is aborted only after the reconciles have ended. */
  readonly #stopWatching = new AbortController();
  readonly #stopWorking = new AbortController();
  #closing: Promise<void> | undefined;
  #working: Promise<unknown> = Promise.resolve();
  #end: (error?: Error) => void = () => undefined;

  constructor(parts: Parts, server: ApiServer, options: ReconcilersOptions, meter: OperatorMeter) {
    const { lease, identity, concurrency, reconcilers } = options;
    this.#parts = parts;
    this.#concurrency = concurrency;
    this.#watching = new WatchedCaches({ ...parts, server }, options, meter);
    const reporter = { controller: REPORTING_CONTROLLER, instance: identity.slice(0, 128) };
    this.#events = new EventRecorder(parts, server, reporter);
    this.#election = lease && new LeaderElection(parts, server, lease);
    this.#crds = new InstalledCrds({ ...parts, server }, options.version, (kind, message) =>
      this.#reportOldCrd(kind, message),
    );
    this.#eventLoop = new EventLoopDelay(parts.clock);
    const shared = this.#sharedBy(server, options, meter);
    this.#kinds = reconcilers.map((reconciler) => new KindWorkers(reconciler, shared));
    this.ended = new Promise((resolve, reject) => {
      this.#end = (error) => (error === undefined ? resolve() : reject(error));
    });
    this.#observe(meter);
    this.#observeConditions(meter, options.selector);
  }

  start(): void {
    for (const { reconciler, queue } of this.#kinds) {
      const triggers = triggersOf(reconciler, this.#watching, (key, priority) => {
        queue.add(itemOf(key), priority);
      });
      for (const { resource, onChange } of triggers) {
        this.#watching.findStore(resource)?.observe(onChange);
      }
    }
    const watching = this.#watching.run(this.#stopWatching.signal);
    this.#election?.lost.addEventListener('abort', () => this.#lose(), { once: true });
    const crds = this.#crds.run(this.#stopWatching.signal);
    this.#working = Promise.all([watching, crds, this.#work()]);
  }

  /** Problems for which the process should be restarted. */
  live(): readonly string[] {
    const delayMs = Math.round(this.#eventLoop.worstMs);
    const stuck = this.#kinds.filter(({ queue }) => Math.max(0, ...queue.workingMs) > WORK_MS_MAX);
    return [
      ...(delayMs > EVENT_LOOP_DELAY_MS_MAX
        ? [`the event loop stood still for ${delayMs} ms`]
        : []),
      ...stuck.map(({ reconciler }) => `a worker of ${reconciler.name} is stuck`),
    ];
  }

  /** The reasons why this process is not ready. A process can be ready without being the leader. */
  ready(): readonly string[] {
    if (this.#closing !== undefined) return ['it is stopping'];
    return [
      ...this.#watching.missing.map((resource) => `it has not listed ${resource} yet`),
      ...this.#crds.problems,
      ...this.#leaseProblem(),
    ];
  }

  /** Why this process can never get the lease. The problem would otherwise go unnoticed. */
  #leaseProblem(): readonly string[] {
    const refusal = this.#election?.refusal;
    return refusal === undefined ? [] : [`it cannot take its lease: ${refusal}`];
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #work(): Promise<void> {
    if (!(await this.#mayWork())) return;
    await Promise.all(this.#kinds.map((kind) => kind.run(this.#concurrency)));
  }

  /** Returns false if the process was stopped, or lost the lease, before its workers started. */
  async #mayWork(): Promise<boolean> {
    const { clock } = this.#parts;
    await this.#election?.lead().catch(() => undefined);
    while (this.#watching.missing.length > 0 && !this.#isOver()) {
      await new Promise<void>((resolve) => clock.after(SYNC_CHECK_MS, resolve));
    }
    return !this.#isOver();
  }

  get #isLeading(): boolean {
    return this.#election?.isLeading ?? true;
  }

  #isOver(): boolean {
    return this.#closing !== undefined || this.#stopWorking.signal.aborted;
  }

  async #close(): Promise<void> {
    const { clock } = this.#parts;
    const abort = clock.after(DRAIN_MS, () => this.#abortWork());
    await Promise.all(this.#kinds.map(({ queue }) => queue.shutDown()));
    abort.cancel();
    this.#abortWork();
    this.#stopWatching.abort(new Error('The operator stops'));
    this.#eventLoop.stop();
    await this.#events.close();
    // Release the lease only here, where this process has certainly stopped writing.
    await this.#election?.release();
    await this.#working;
    this.#end();
  }

  /** Records an event on each object of a kind whose CRD is too old. Only the leader does this. */
  #reportOldCrd(kind: KindName, message: string): boolean {
    const resource = resourceOf({ apiVersion: OLDEST_API_VERSION, kind });
    const store = this.#watching.findStore(resource);
    if (!this.#isLeading || store?.hasSynced !== true) return false;
    const facts = { type: 'Warning', reason: 'CrdOutdated', action: 'Reconcile' } as const;
    for (const object of store.all().slice(0, OBJECTS_REPORTED_MAX)) {
      this.#events.record(object, { ...facts, message });
    }
    return true;
  }

  #abortWork(): void {
    this.#stopWorking.abort(new Error('The operator stops'));
  }

  #lose(): void {
    const reason: unknown = this.#election?.lost.reason;
    this.#stopWorking.abort(reason);
    if (this.#closing !== undefined) return;
    const error =
      reason instanceof Error ? reason : new LeadershipLostError('Cannot go on: not leading');
    this.#end(error);
  }

  #sharedBy(server: ApiServer, options: ReconcilersOptions, meter: OperatorMeter): Shared {
    const { clock, random, log } = this.#parts;
    const { access, version, selector, lease } = options;
    return {
      clock,
      random,
      log: log satisfies Log,
      server,
      caches: this.#watching,
      expectations: new WriteExpectations((resource) => this.#watching.findStore(resource)),
      forbiddenReads: new ForbiddenReads(clock),
      platform: platformOf(server),
      events: this.#events,
      access,
      meter,
      version,
      selector,
      ownership: lease && new Ownership(clock, lease),
      requireLeading: () => this.#election?.require(),
      signal: this.#stopWorking.signal,
    };
  }

  /** Shows only the objects that this process acts on, so that each has one series. */
  #observeConditions(meter: OperatorMeter, selector: LabelSelector): void {
    const own = (resource: Resource) => {
      const all = this.#isLeading ? (this.#watching.findStore(resource)?.all() ?? []) : [];
      return all.filter(({ metadata }) => selector(metadata.labels ?? {}));
    };
    meter.gantry_operator_cluster_condition.observe(() =>
      clusterConditions(own(resources.rocketMQClusters)),
    );
    meter.gantry_operator_object_needs_action.observe(() =>
      this.#kinds.flatMap(({ reconciler }) =>
        objectsNeedingAction(own(reconciler.resource), this.#parts.clock.wallMs()),
      ),
    );
  }

  #observe(meter: OperatorMeter): void {
    const each = (valueOf: (kind: KindWorkers) => number) => () =>
      this.#kinds.map((kind) => ({
        labels: { name: kind.reconciler.name },
        value: valueOf(kind),
      }));
    const seconds = ({ queue }: KindWorkers): number[] => queue.workingMs.map((ms) => ms / 1000);
    meter.workqueue_depth.observe(each(({ queue }) => queue.depth));
    meter.workqueue_unfinished_work_seconds.observe(
      each((kind) => seconds(kind).reduce((sum, one) => sum + one, 0)),
    );
    meter.workqueue_longest_running_processor_seconds.observe(
      each((kind) => Math.max(0, ...seconds(kind))),
    );
    meter.gantry_operator_leading.observe(() => [{ labels: {}, value: this.#isLeading ? 1 : 0 }]);
    meter.gantry_operator_events_lost_total.observe(() => {
      return [{ labels: {}, value: this.#events.lost }];
    });
  }
}

// Finds the objects to reconcile after a change in the caches.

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

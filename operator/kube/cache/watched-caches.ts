/**
 * The caches of all watched resources. Each resource has one store, and one reflector per namespace. If
 * the operator may watch all namespaces, a single reflector covers them.
 */
import { assert } from '../../../runtime/mod.ts';
import type { OperatorMeter } from '../../metrics.ts';
import type { KubeObject } from '../objects/object.ts';
import { type Resource, resources } from '../objects/resources.ts';
import type { Cache, Caches } from './caches.ts';
import { backupChecks, certificateExpiries, countPhases, countStalled } from './object-metrics.ts';
import { Reflector, type ReflectorHooks, type ReflectorParts } from './reflector.ts';
import { ALL, type Scope, Store } from './store.ts';

export interface WatchOptions {
  /** The namespaces to watch. An empty list means all namespaces and needs a ClusterRole. */
  readonly namespaces: readonly string[];
  /** The resources to watch. The default is every resource that `resources.ts` marks as watched. */
  readonly watched?: readonly Resource[];
  readonly keep?: ReflectorHooks['keep'];
}

export class WatchedCaches implements Caches {
  readonly #stores = new Map<string, Store>();
  readonly #reflectors: readonly Reflector[];
  readonly #log: ReflectorParts['log'];

  constructor(parts: ReflectorParts, options: WatchOptions, meter: OperatorMeter) {
    const { namespaces, watched = watchedResources() } = options;
    const scopes: readonly Scope[] = namespaces.length === 0 ? [ALL] : namespaces;
    this.#log = parts.log;
    this.#reflectors = watched.flatMap((resource) => {
      const store = new Store(scopes);
      this.#stores.set(idOf(resource), store);
      const hooks = {
        ...counting(meter, resource.plural),
        ...(options.keep && { keep: options.keep }),
      };
      return scopes.map((scope) => new Reflector(resource, { scope, store }, parts, hooks));
    });
    meter.gantry_operator_cached_objects.observe(() =>
      watched.map((resource) => ({
        labels: { resource: resource.plural },
        value: this.findStore(resource)?.size ?? 0,
      })),
    );
    this.#countObjects(watched, meter);
    meter.gantry_operator_watch_silence_seconds.observe(() =>
      this.#reflectors.map(({ resource, scope, silenceMs }) => ({
        labels: { resource: resource.plural, scope },
        value: silenceMs / 1000,
      })),
    );
  }

  of<T extends KubeObject>(resource: Resource): Cache<T> {
    const store = this.findStore(resource);
    assert(store !== undefined, `${resource.plural} to be watched; others are for the client`);
    // The cast is safe, because the API server has validated the objects.
    return store as unknown as Cache<T>;
  }

  findStore(resource: Resource): Store | undefined {
    return this.#stores.get(idOf(resource));
  }

  /** Runs until `signal` is aborted. A rejection is a bug and must not be caught. */
  async run(signal: AbortSignal): Promise<void> {
    this.#log.info('Watching', { resources: this.#stores.size, watches: this.#reflectors.length });
    await Promise.all(this.#reflectors.map((reflector) => reflector.run(signal)));
  }

  #countObjects(watched: readonly Resource[], meter: OperatorMeter): void {
    const ours = watched.filter(({ subresources }) => subresources.includes('status'));
    const each = <Label extends string>(
      label: Label,
      countsOf: (objects: readonly KubeObject[]) => ReadonlyMap<string, number>,
    ) =>
      ours.flatMap((resource) =>
        [...countsOf(this.findStore(resource)?.all() ?? [])].map(([word, value]) => ({
          labels: { resource: resource.plural, [label]: word } as Record<
            'resource' | Label,
            string
          >,
          value,
        })),
      );
    meter.gantry_operator_objects.observe(() => each('phase', countPhases));
    meter.gantry_operator_stalled_objects.observe(() => each('reason', countStalled));
    meter.gantry_operator_certificate_expiry_timestamp_seconds.observe(() =>
      certificateExpiries(this.findStore(resources.rocketMQClusters)?.all() ?? []),
    );
    meter.gantry_operator_backup_check_timestamp_seconds.observe(() =>
      backupChecks(this.findStore(resources.brokerSets)?.all() ?? []),
    );
  }

  get missing(): readonly string[] {
    return [...this.#stores].filter(([, { hasSynced }]) => !hasSynced).map(([id]) => id);
  }
}

function watchedResources(): readonly Resource[] {
  return Object.values<Resource>(resources).filter(({ watched }) => watched !== 'no');
}

function idOf({ apiVersion, plural }: Resource): string {
  return `${apiVersion}/${plural}`;
}

function counting(meter: OperatorMeter, resource: string): ReflectorHooks {
  return {
    onList: () => meter.gantry_operator_lists_total.labelled({ resource }).add(1),
    onWatch: () => meter.gantry_operator_watches_total.labelled({ resource }).add(1),
    onRestart: (cause) => {
      meter.gantry_operator_watch_restarts_total.labelled({ resource, cause }).add(1);
    },
  };
}

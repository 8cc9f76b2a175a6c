/** Records each state that objects had, for checkers that must not miss a short untruth. */
import type { KubeApi, KubeObject } from '../kube-api.ts';
import { Watched } from '../kubelet/watched.ts';

const PATHS = [
  '/api/v1/namespaces/default/pods',
  '/api/v1/namespaces/default/events',
  '/apis/gantrymq.io/v1alpha1/namespaces/default/rocketmqclusters',
  '/apis/gantrymq.io/v1alpha1/namespaces/default/brokersets',
] as const;

type Recorded = 'pods' | 'events' | 'rocketmqclusters' | 'brokersets';

export class History implements Disposable {
  readonly #stop = new AbortController();
  readonly #states = new Map<string, Map<number, KubeObject>>();

  /** Begins with the present objects, except the events. */
  static async start(api: KubeApi): Promise<History> {
    const history = new History();
    for (const path of PATHS) await history.#record(api, path);
    return history;
  }

  /** The states of the objects whose names begin with `prefix`, oldest first. */
  of(plural: Recorded, prefix: string): KubeObject[] {
    const states = [...(this.#states.get(plural)?.values() ?? [])];
    return states
      .filter(({ metadata }) => metadata.name.startsWith(prefix))
      .toSorted((one, other) => revisionOf(one) - revisionOf(other));
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }

  async #record(api: KubeApi, path: string): Promise<void> {
    const plural = path.slice(path.lastIndexOf('/') + 1);
    const former = new Set(plural === 'events' ? (await api.list(path)).map(revisionOf) : []);
    const states = new Map<number, KubeObject>();
    const watched = new Watched(api, path, () => {
      for (const one of watched.all()) {
        if (!former.has(revisionOf(one))) states.set(revisionOf(one), one);
      }
    });
    this.#states.set(plural, states);
    await watched.start(this.#stop.signal);
  }
}

/** All kinds are in one etcd, so this number orders changes across kinds. */
export function revisionOf({ metadata }: KubeObject): number {
  return Number(metadata.resourceVersion);
}

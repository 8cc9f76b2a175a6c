/**
 * Plays a node for a Kubernetes without nodes: its kubelet, and its part of the scheduler and the
 * storage provisioner. Pods are processes of this machine, run like those of `gantry up`, each with
 * its own loopback address. Volumes are folders.
 *
 * Every change causes a check of all objects, so a missed change is noticed at the next check.
 */
import { join } from 'node:path';
import { type Machine, StateFolder } from '../../../local/mod.ts';
import { type KubeApi, KubeApiError, type KubeObject } from '../kube-api.ts';
import { containerProcess, type Surroundings, volumesOf } from './container.ts';
import { HEARTBEAT_MS, ignoring, NodeObject } from './node-object.ts';
import { podPath } from './paths.ts';
import { podAddress } from './pod-address.ts';
import { PodRunner } from './pod-runner.ts';
import { Provisioner, STORAGE_CLASS } from './provisioner.ts';
import { place } from './scheduling.ts';
import { Watched } from './watched.ts';

export interface KubeletOptions {
  readonly api: KubeApi;
  readonly node: string;
  /** Folder for all nodes of the cluster; each has its own folder in it. */
  readonly folder: string;
  /** Gives different clusters different addresses. */
  readonly seed: string;
  /** Makes the machine that runs the processes of a namespace, from the namespace's folder. */
  readonly machine: (folder: string) => Machine;
  readonly onError: (error: unknown) => void;
}

const watchedPaths = {
  pods: '/api/v1/pods',
  nodes: '/api/v1/nodes',
  configMaps: '/api/v1/configmaps',
  secrets: '/api/v1/secrets',
  claims: '/api/v1/persistentvolumeclaims',
  volumes: '/api/v1/persistentvolumes',
  classes: '/apis/storage.k8s.io/v1/storageclasses',
} as const;

type WatchedName = keyof typeof watchedPaths;

const SYNC_PERIOD_MS = 1_000;

export class Kubelet {
  readonly #options: KubeletOptions;
  readonly #node: NodeObject;
  readonly #provisioner: Provisioner;
  readonly #watched: ReadonlyMap<WatchedName, Watched>;
  readonly #runners = new Map<string, PodRunner>();
  readonly #machines = new Map<string, Machine>();
  readonly #stop = new AbortController();
  readonly #timers: NodeJS.Timeout[] = [];
  #syncing: Promise<void> | undefined;
  #isDirty = false;

  constructor(options: KubeletOptions) {
    const { api, node, folder } = options;
    this.#options = options;
    this.#node = new NodeObject(api, node);
    this.#provisioner = new Provisioner(api, node, join(folder, node, 'volumes'));
    this.#watched = new Map(
      Object.entries(watchedPaths).map(([name, path]) => {
        return [name as WatchedName, new Watched(api, path, () => this.#sync())];
      }),
    );
  }

  async start(): Promise<void> {
    const { api } = this.#options;
    await ignoring(409, api.create('/apis/storage.k8s.io/v1/storageclasses', STORAGE_CLASS));
    await this.#node.register();
    await Promise.all(
      [...this.#watched.values()].map((watched) => watched.start(this.#stop.signal)),
    );
    this.#every(HEARTBEAT_MS, () => this.#node.beat());
    this.#every(SYNC_PERIOD_MS, () => Promise.resolve(this.#sync()));
  }

  /** Ends its pods cleanly and reports nothing more. */
  async stop(): Promise<void> {
    this.#stop.abort();
    for (const timer of this.#timers) clearInterval(timer);
    await this.#syncing;
    await Promise.all([...this.#runners.values()].map((runner) => runner.stop()));
  }

  #every(periodMs: number, run: () => Promise<void>): void {
    const timer = setInterval(() => void run().catch(this.#options.onError), periodMs);
    this.#timers.push(timer);
  }

  #sync(): void {
    this.#isDirty = true;
    if (this.#syncing !== undefined || this.#stop.signal.aborted) return;
    this.#syncing = this.#syncUntilClean().finally(() => {
      this.#syncing = undefined;
    });
  }

  async #syncUntilClean(): Promise<void> {
    while (this.#isDirty && !this.#stop.signal.aborted) {
      this.#isDirty = false;
      await this.#syncOnce();
    }
  }

  async #syncOnce(): Promise<void> {
    const pods = this.#all('pods');
    const mine = pods.filter(({ spec }) => spec.nodeName === this.#options.node);
    const steps = [
      ...pods.filter(({ spec }) => spec.nodeName === undefined).map((pod) => this.#schedule(pod)),
      this.#provisioner.sync(this.#fleet()),
      ...mine.map((pod) => this.#runner(pod).sync(pod)),
      ...this.#gone(mine).map((runner) => runner.forget()),
    ];
    for (const { status, reason } of (await Promise.allSettled(steps)) as {
      status: string;
      reason?: unknown;
    }[]) {
      const isRace = reason instanceof KubeApiError && [404, 409].includes(reason.status);
      if (status === 'rejected' && !isRace) this.#options.onError(reason);
    }
  }

  /** Each node binds the pods that belong on it. The first one reports pods that fit on none. */
  async #schedule(pod: KubeObject): Promise<void> {
    const { api, node } = this.#options;
    const placement = place(pod, this.#fleet());
    if ('nowhere' in placement) {
      await this.#saysNowhere(pod, placement.nowhere);
      return;
    }
    if (placement.node !== node) return;
    for (const claim of placement.unbound) await this.#provisioner.give(claim, node);
    if (placement.unbound.length > 0) return;
    const { name, namespace } = pod.metadata;
    await api.create(`${podPath(pod)}/binding`, {
      metadata: { name, namespace },
      target: { apiVersion: 'v1', kind: 'Node', name: node },
    });
  }

  async #saysNowhere(pod: KubeObject, message: string): Promise<void> {
    const conditions = (pod['status'].conditions ?? []) as { type: string; message?: string }[];
    const others = conditions.filter(({ type }) => type !== 'PodScheduled');
    const before = conditions.find(({ type }) => type === 'PodScheduled');
    if (before?.message === message) return;
    const lastTransitionTime = new Date().toISOString();
    const nowhere = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
    const status = { conditions: [...others, { ...nowhere, lastTransitionTime }] };
    await this.#options.api.patch(`${podPath(pod)}/status`, { status });
  }

  #runner(pod: KubeObject): PodRunner {
    const { uid, namespace = '', name } = pod.metadata;
    const known = this.#runners.get(uid);
    if (known !== undefined) return known;
    const { api, folder, node, seed } = this.#options;
    const runner = new PodRunner(pod, {
      api,
      node,
      address: podAddress(seed, namespace, name),
      machine: this.#machine(namespace),
      log: new StateFolder(join(folder, node), namespace).log(name),
      process: (one) => containerProcess(one, this.#surroundings()),
      mounted: (one) => this.#mounted(one),
      onError: this.#options.onError,
    });
    this.#runners.set(uid, runner);
    return runner;
  }

  /** Removes and returns the runners whose pods are gone. */
  #gone(mine: readonly KubeObject[]): PodRunner[] {
    const there = new Set(mine.map(({ metadata }) => metadata.uid));
    const gone = [...this.#runners].filter(([uid]) => !there.has(uid));
    for (const [uid] of gone) this.#runners.delete(uid);
    return gone.map(([, runner]) => runner);
  }

  async #mounted(pod: KubeObject): Promise<void> {
    const names = volumesOf(pod).map(({ persistentVolumeClaim }) => {
      return persistentVolumeClaim?.claimName;
    });
    const claims = this.#all('claims').filter(({ metadata }) => {
      return metadata.namespace === pod.metadata.namespace && names.includes(metadata.name);
    });
    for (const claim of claims) await this.#provisioner.mounted(claim);
  }

  #machine(namespace: string): Machine {
    const { folder, node, machine } = this.#options;
    const known = this.#machines.get(namespace) ?? machine(join(folder, node, namespace));
    this.#machines.set(namespace, known);
    return known;
  }

  #surroundings(): Surroundings {
    const { seed, folder, node } = this.#options;
    const names = ['configMaps', 'claims', 'volumes'] as const;
    const [configMaps = [], claims = [], volumes = []] = names.map((name) => this.#all(name));
    return {
      seed,
      folder: join(folder, node),
      configMaps,
      secrets: this.#all('secrets'),
      claims,
      volumes,
    };
  }

  #fleet() {
    const names = ['nodes', 'pods', 'claims', 'volumes', 'classes'] as const;
    const [nodes = [], pods = [], claims = [], volumes = [], classes = []] = names.map((name) =>
      this.#all(name),
    );
    return { nodes, pods, claims, volumes, classes };
  }

  #all(name: WatchedName): KubeObject[] {
    return this.#watched.get(name)?.all() ?? [];
  }
}

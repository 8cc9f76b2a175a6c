/**
 * One server of a cluster as a pod on a played node. Kubernetes starts it again by itself, so it stays
 * down only for a moment. Its pod is deleted to end it. A proxy only gets the signal: its next pod would
 * have another address, and played nodes have no Service that hides this from clients.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeObject } from '../kubernetes/kube-api.ts';
import { isReady } from '../kubernetes/kubelet/scheduling.ts';
import { until } from '../kubernetes/until.ts';
import type { World } from '../kubernetes/world.ts';
import { PORTS, type ServerPlan } from './layout.ts';
import type { Server } from './running-cluster.ts';
import type { Role, Site } from './spec.ts';

export class PodServer implements Server {
  readonly name: string;
  readonly role: Role;
  readonly site: Site;
  readonly group: string | undefined;
  /** That of a proxy is known once it has started. */
  pod: string;
  /** False from its end until `start` has seen it ready. */
  isRunning = false;
  readonly #world: World;
  readonly #owner: string;
  readonly #index: number;

  /** `owner` is its StatefulSet or Deployment. */
  constructor(world: World, plan: ServerPlan, owner: string, index: number) {
    this.name = plan.name;
    this.role = plan.role;
    this.site = plan.site;
    this.group = plan.group;
    this.pod = `${owner}-${index}`;
    this.#world = world;
    this.#owner = owner;
    this.#index = index;
  }

  get address(): string {
    return `${this.#world.node.address(this.pod)}:${PORTS[this.role]}`;
  }

  async start(): Promise<void> {
    if (this.isRunning) return;
    await this.#until('ready', (pod) => pod !== undefined && isReady(pod));
    this.isRunning = true;
  }

  stop(): Promise<void> {
    return this.#end('SIGTERM', {});
  }

  kill(): Promise<void> {
    return this.#end('SIGKILL', { gracePeriodSeconds: 0 });
  }

  async pause(durationMs: number): Promise<void> {
    const pid = this.#world.node.pid(this.pod);
    process.kill(pid, 'SIGSTOP');
    await sleep(durationMs);
    process.kill(pid, 'SIGCONT');
  }

  async #end(signal: NodeJS.Signals, deletion: object): Promise<void> {
    const { api, node } = this.#world;
    const life = lifeOf(await this.#findPod());
    this.isRunning = false;
    if (this.role === 'proxy') process.kill(node.pid(this.pod), signal);
    else await api.remove(`/api/v1/namespaces/default/pods/${this.pod}`, deletion);
    await this.#until('ended', (pod) => lifeOf(pod) !== life);
  }

  #until(what: string, isSo: (pod: KubeObject | undefined) => boolean): Promise<void> {
    return until(
      async () => isSo(await this.#findPod()),
      async () =>
        `${this.pod} is not ${what}: ${JSON.stringify((await this.#findPod())?.['status'])}`,
    );
  }

  async #findPod(): Promise<KubeObject | undefined> {
    if (this.role === 'proxy') {
      const names = [...(await this.#world.podUids()).keys()];
      this.pod = names.filter((name) => name.startsWith(this.#owner))[this.#index] ?? this.pod;
    }
    return await this.#world.find('pods', this.pod);
  }
}

/** It changes when the pod is replaced, and when its process ends. */
function lifeOf(pod: KubeObject | undefined): string {
  const { restartCount, state } = pod?.['status']?.containerStatuses?.[0] ?? {};
  return [pod?.metadata.uid, restartCount, state?.running?.startedAt].join();
}

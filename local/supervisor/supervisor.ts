/**
 * Keeps the pods of one local cluster in the requested state. It records the running processes on
 * disk, so that they can be ended even if the supervisor itself is killed.
 *
 * Changes are made one at a time, in the order of the requests; a kill does not wait.
 */
import { CommandError } from '../../runtime/command/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import type { LocalProcess } from '../pods/local-process.ts';
import type { ProcessIdentity } from '../process-identity.ts';
import type { Desired, StateFolder } from '../state-folder.ts';
import type { Machine } from './machine.ts';
import type { ClusterStatus, PodLine } from './messages.ts';
import { howEnded, PodProcess, type PodStatus } from './pod-process.ts';

export interface SupervisorOptions {
  readonly folder: StateFolder;
  readonly machine: Machine;
  readonly identity: ProcessIdentity;
  readonly version: string;
}

export type Watcher = (status: PodStatus) => void;

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #pods = new Map<string, PodProcess>();
  readonly #watchers = new Set<Watcher>();
  #desired: Desired;
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: SupervisorOptions) {
    this.#options = options;
    const { cluster } = options.folder;
    this.#desired = { cluster, networks: {}, nameServers: [], processes: [] };
    this.#saveRunning();
  }

  watch(watcher: Watcher): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /**
   * Changes the cluster to `desired`. Pods are replaced one at a time. If one cannot start, the call
   * rejects and the remaining pods keep their old configuration. So a bad configuration takes down only
   * one pod. A later call resumes the change if the failed pod is now ready, was stopped on purpose, or
   * gets new settings.
   */
  apply(desired: Desired): Promise<void> {
    return this.#enqueue(async () => {
      this.#desired = desired;
      const present = [...this.#pods.values()].map(({ spec }) => spec);
      const plan = planPods(desired.processes, present);
      await this.#remove(plan.remove);
      for (const process of plan.start) this.#add(process);
      await this.#replace(plan);
    });
  }

  /** Resolves when every pod is ready or stopped on purpose, or when `signal` is aborted. */
  async allReady(signal?: AbortSignal): Promise<void> {
    const isReady = (): boolean =>
      [...this.#pods.values()].every((pod) => {
        return ['ready', 'stopping', 'stopped'].includes(pod.status().state);
      });
    await this.#until(isReady, signal);
  }

  stop(name: string): Promise<void> {
    return this.#enqueue(() => this.#requirePod(name).stop());
  }

  /** Resolves when the pod is ready; rejects if it ends instead. */
  async start(name: string, signal?: AbortSignal): Promise<void> {
    // Look up the pod inside the queue, because an earlier queued change may remove the pod.
    const pod = await this.#enqueue(() => {
      const found = this.#requirePod(name);
      found.start();
      return Promise.resolve(found);
    });
    await this.#waitUntilSettled(pod, signal);
    this.#refuseWaiting(pod);
  }

  kill(name: string): void {
    const pod = this.#requirePod(name);
    const { state } = pod.status();
    if (state === 'stopped' || state === 'waiting') {
      const message = `Pod ${name} has no process: it is ${state}; try \`${this.#options.folder.hint(`start ${name}`)}\``;
      throw new CommandError('NotFound', message);
    }
    pod.kill();
  }

  killAll(): void {
    for (const pod of this.#pods.values()) pod.kill();
  }

  /**
   * Stops everything. The dashboard and proxies stop first, because their open calls need brokers.
   * Controllers are next, because they would keep electing new masters while brokers stop. Name servers
   * stop last, because brokers unregister from them.
   */
  down(): Promise<void> {
    return this.#enqueue(async () => {
      const all = [...this.#pods.values()].map(({ spec }) => spec);
      for (const role of ['dashboard', 'proxy', 'controller', 'broker', 'nameserver']) {
        await this.#remove(all.filter((spec) => spec.role === role).map(({ pod }) => pod));
      }
    });
  }

  status(): ClusterStatus {
    const { identity, version } = this.#options;
    return {
      ...statusOf(this.#desired, version, (pod) => this.#pods.get(pod)?.status()),
      supervisor: identity.pid,
    };
  }

  #add(process: LocalProcess): void {
    const pod = new PodProcess(process, this.#options.machine, (status) => {
      this.#saveRunning();
      for (const watch of this.#watchers) watch(status);
    });
    this.#pods.set(process.pod, pod);
    pod.start();
  }

  /** Replaces pods one at a time. Each replacement waits for up-to-date pods that are starting. */
  async #replace({ keep, replace }: PodPlan): Promise<void> {
    const left = replace.map(({ pod }) => pod);
    if (left.length === 0) return;
    for (const name of keep) await this.#requireUp(name, left);
    for (const process of replace) {
      await this.#requirePod(process.pod).replace(process);
      left.shift();
      await this.#requireUp(process.pod, left);
    }
  }

  /** Waits for a pod to start. Throws if the pod fails and more pods are `left` to be replaced. */
  async #requireUp(name: string, left: readonly string[]): Promise<void> {
    const pod = this.#requirePod(name);
    if (pod.status().state === 'starting') await this.#waitUntilSettled(pod);
    if (left.length === 0) return;
    this.#refuseWaiting(pod, `; not changed before it is ready: ${left.join(', ')}`);
  }

  #refuseWaiting(pod: PodProcess, rest = ''): void {
    const status = pod.status();
    if (status.state !== 'waiting') return;
    const logs = this.#options.folder.hint(`logs ${status.pod}`);
    const message = `Pod ${status.pod} ended (${howEnded(status)}) and is tried again: see \`${logs}\`${rest}`;
    throw new CommandError('NotReady', message);
  }

  async #remove(names: readonly string[]): Promise<void> {
    const pods = names.flatMap((name) => this.#pods.get(name) ?? []);
    await Promise.all(pods.map((pod) => pod.stop()));
    for (const name of names) this.#pods.delete(name);
    this.#saveRunning();
  }

  #waitUntilSettled(pod: PodProcess, signal?: AbortSignal): Promise<void> {
    const isSettled = (): boolean => ['ready', 'waiting', 'stopped'].includes(pod.status().state);
    return this.#until(isSettled, signal);
  }

  #until(condition: () => boolean, signal?: AbortSignal): Promise<void> {
    if (condition() || signal?.aborted === true) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        unwatch();
        resolve();
      };
      const unwatch = this.watch(() => {
        if (condition()) end();
      });
      signal?.addEventListener('abort', end, { once: true });
    });
  }

  #saveRunning(): void {
    const { folder, identity } = this.#options;
    const pods = [...this.#pods.values()].flatMap((pod) => {
      const { process } = pod.status();
      return process === undefined
        ? []
        : [[pod.spec.pod, { ...process, graceMs: pod.spec.graceMs }]];
    });
    folder.saveRunning({ supervisor: identity, pods: Object.fromEntries(pods) });
  }

  #requirePod(name: string): PodProcess {
    const pod = this.#pods.get(name);
    if (pod !== undefined) return pod;
    const known = [...this.#pods.keys()].join(', ');
    throw new CommandError('NotFound', `There is no pod "${name}": there is ${known}`);
  }

  #enqueue<T>(change: () => Promise<T>): Promise<T> {
    const done = this.#last.then(change);
    this.#last = done.then(
      () => undefined,
      () => undefined,
    );
    return done;
  }
}

/** Combines the requested state with the actual state. If there is no supervisor, no pod is running. */
export function statusOf(
  { cluster, nameServers, processes }: Desired,
  version: string,
  find?: (pod: string) => PodStatus | undefined,
): ClusterStatus {
  const pods = processes.map(({ pod, role, host, port, dataFolder, probes }): PodLine => {
    const status = find?.(pod);
    return {
      name: pod,
      role,
      master: null,
      group: null,
      inSync: null,
      pid: status?.process?.pid ?? null,
      address: formatAddress({ host, port }),
      ready: status?.state === 'ready',
      state: status?.state ?? 'stopped',
      restarts: status?.restarts ?? 0,
      dataFolder,
      management: formatAddress(probes.readiness),
      why: status?.state === 'waiting' ? waitingWhy(status) : null,
    };
  });
  return { cluster, version, nameServers, supervisor: null, pods };
}

function waitingWhy(status: PodStatus): string {
  const { delayMs } = status;
  const next = delayMs === 0 ? 'now' : `${Math.round(delayMs / 1000)} s after that`;
  return `it ended (${howEnded(status)}) and is started again ${next}`;
}

interface PodPlan {
  readonly remove: readonly string[];
  readonly start: readonly LocalProcess[];
  /** Pods to replace one after another, while the others keep serving. */
  readonly replace: readonly LocalProcess[];
  readonly keep: readonly string[];
}

export function planPods(
  desired: readonly LocalProcess[],
  present: readonly LocalProcess[],
): PodPlan {
  const byName = new Map(present.map((process) => [process.pod, process]));
  const wanted = new Set(desired.map(({ pod }) => pod));
  const known = desired.filter(({ pod }) => byName.has(pod));
  const changed = known.filter(({ pod, hash }) => byName.get(pod)?.hash !== hash);
  return {
    remove: present.map(({ pod }) => pod).filter((pod) => !wanted.has(pod)),
    start: desired.filter(({ pod }) => !byName.has(pod)),
    replace: changed,
    keep: known.filter((process) => !changed.includes(process)).map(({ pod }) => pod),
  };
}

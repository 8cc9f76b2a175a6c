/**
 * Runs one pod on this node, from its binding to its end: runs the process that represents the
 * container, and reports its status to the API server.
 *
 * Invariant: one runner for each UID. A later pod with the same name has another runner.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { type LocalProcess, type Machine, PodProcess } from '../../../local/mod.ts';
import { type KubeApi, KubeApiError, type KubeObject } from '../kube-api.ts';
import { NotStartable, volumesOf } from './container.ts';
import { imageNamed } from './images.ts';
import { podPath } from './paths.ts';
import { type Observed, podStatus } from './pod-status.ts';
import { isReady as isReadyCondition } from './scheduling.ts';

export interface PodRunnerParts {
  readonly api: KubeApi;
  readonly machine: Machine;
  readonly node: string;
  readonly address: string;
  /** The file with the output of the pod's processes. */
  readonly log: string;
  /** The pod's process with the current files. Throws `NotStartable` if it cannot run yet. */
  readonly process: (pod: KubeObject) => LocalProcess;
  /** Called once, before the first start. */
  readonly mounted: (pod: KubeObject) => Promise<void>;
  readonly onError: (error: unknown) => void;
}

const IMAGE_PULL_BACK_OFF_MS = 2_000;

export class PodRunner {
  readonly #parts: PodRunnerParts;
  #pod: KubeObject;
  #process: PodProcess | undefined;
  #waiting: Observed['waiting'] = { reason: 'ContainerCreating', message: '' };
  #startedAt = '';
  #endedAt = '';
  #lastOutput = '';
  #reported = '';
  #reporting: Promise<void> = Promise.resolve();
  #isEnding = false;
  #pullFailedMs: number | undefined;

  constructor(pod: KubeObject, parts: PodRunnerParts) {
    this.#pod = pod;
    this.#parts = parts;
  }

  /** Brings the pod to the state that `pod` describes. */
  async sync(pod: KubeObject): Promise<void> {
    this.#pod = pod;
    if (pod.metadata.deletionTimestamp !== undefined) {
      if (this.#isEnding) return;
      this.#isEnding = true;
      // A process may take its whole grace period, and the other pods of the node do not wait.
      this.#end().catch(this.#parts.onError);
      return;
    }
    if (this.#process === undefined) await this.#start();
    else if (volumesOf(pod).some(({ secret }) => secret)) this.#updateFiles(this.#process.spec);
    // Others also write the status: pods of a seemingly lost node are marked as not ready.
    const isReady = this.#process?.status().state === 'ready';
    if (isReady !== isReadyCondition(pod)) this.#reported = '';
    this.#report();
    await this.#reporting;
  }

  /** The object was removed without its kubelet, so the process is killed at once. */
  async forget(): Promise<void> {
    const stopped = this.#process?.stop();
    this.#process?.kill();
    await stopped;
  }

  /** The node ends: stops the pod cleanly and reports nothing. */
  async stop(): Promise<void> {
    await this.#process?.stop();
  }

  async #start(): Promise<void> {
    const [{ image }] = this.#pod['spec'].containers as [{ image: string }];
    const kind = imageNamed(image);
    if (kind === 'absent') {
      this.#pullFails(image);
      return;
    }
    try {
      const spec = this.#parts.process(this.#pod);
      await this.#parts.mounted(this.#pod);
      const machine = withImage(this.#parts.machine, kind, () => this.#filesNow(spec));
      this.#waiting = undefined;
      this.#process = new PodProcess(spec, machine, ({ state }) => {
        const now = new Date().toISOString();
        if (state === 'starting') this.#startedAt = now;
        if (state === 'waiting' || state === 'stopped') this.#endedAt = now;
        if (state === 'waiting') this.#lastOutput = this.#readOutput();
        this.#report();
      });
      this.#process.start();
    } catch (error) {
      const reason = error instanceof NotStartable ? error.reason : 'CreateContainerConfigError';
      this.#waiting = { reason, message: error instanceof Error ? error.message : String(error) };
    }
  }

  /** As much as a kubelet takes for `FallbackToLogsOnError`. */
  #readOutput(): string {
    const { log } = this.#parts;
    const from = this.#process?.status().logBefore;
    return existsSync(log) ? readFileSync(log).subarray(from).toString().slice(-2048) : '';
  }

  /** Reports ErrImagePull first and then a back-off, like a kubelet. */
  #pullFails(image: string): void {
    const now = this.#parts.machine.clock.monotonicMs();
    this.#pullFailedMs ??= now;
    const isFirst = now - this.#pullFailedMs < IMAGE_PULL_BACK_OFF_MS;
    this.#waiting = isFirst
      ? { reason: 'ErrImagePull', message: `failed to pull image "${image}": not found` }
      : { reason: 'ImagePullBackOff', message: `Back-off pulling image "${image}"` };
  }

  /** A running container sees the changes of its Secrets. */
  #updateFiles(first: LocalProcess): void {
    for (const { path, text } of this.#filesNow(first).files) {
      if (existsSync(path) && readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
    }
  }

  /** A restarted container gets the current version of its ConfigMap. */
  #filesNow(first: LocalProcess): LocalProcess {
    try {
      return { ...first, files: this.#parts.process(this.#pod).files };
    } catch (error) {
      if (error instanceof NotStartable) return first;
      throw error;
    }
  }

  async #end(): Promise<void> {
    const { deletionGracePeriodSeconds = 30, uid } = this.#pod.metadata;
    const forced = this.#parts.machine.clock.after(deletionGracePeriodSeconds * 1000, () => {
      this.#process?.kill();
    });
    await this.#process?.stop();
    forced.cancel();
    this.#report();
    await this.#reporting;
    const now = { gracePeriodSeconds: 0, preconditions: { uid } };
    await this.#parts.api.remove(podPath(this.#pod), now).catch((error: unknown) => {
      if (!(error instanceof KubeApiError && error.status === 409)) throw error;
    });
  }

  #report(): void {
    this.#reporting = this.#reporting.then(() => this.#send()).catch(() => undefined);
  }

  /** Reports only changes. A report that failed is repeated with the next change or check. */
  async #send(): Promise<void> {
    const status = this.#process?.status();
    const observed: Observed = {
      state: status?.state ?? 'stopped',
      restarts: status?.restarts ?? 0,
      delayMs: status?.delayMs ?? 0,
      lastExit: status?.lastExit,
      lastOutput: this.#lastOutput,
      waiting: this.#waiting,
      startedAt: this.#startedAt,
      endedAt: this.#endedAt,
      address: this.#parts.address,
      node: this.#parts.node,
    };
    const told = JSON.stringify(observed);
    if (told === this.#reported) return;
    const body = { status: podStatus(this.#pod, observed, new Date().toISOString()) };
    const path = `${podPath(this.#pod)}/status`;
    const { uid } = this.#pod.metadata;
    const after = await this.#parts.api.patch(path, { metadata: { uid }, ...body });
    this.#reported = told;
    // The age of a condition depends on the last report, which a watch may not have delivered yet.
    this.#pod = { ...this.#pod, status: after['status'] };
  }
}

function withImage(
  machine: Machine,
  image: 'gantry' | 'crashes' | 'hangs',
  filesNow: () => LocalProcess,
): Machine {
  return {
    ...machine,
    start: (process, onExit) => {
      const args = image === 'crashes' ? ['no-such-role'] : process.args;
      return machine.start({ ...filesNow(), args }, onExit);
    },
    probe: (probe) => (image === 'hangs' ? Promise.resolve(false) : machine.probe(probe)),
  };
}

/**
 * Runs one pod on this machine as a kubelet would: probes it, and restarts it when it ends or does
 * not answer, until it is told to stop.
 *
 * Invariant: at most one process at a time. Every start has a number. Events of an earlier start
 * (an exit, the answer to a probe, a timer) are ignored.
 */
import { assert, backOffMs, type Timer } from '../../runtime/mod.ts';
import type { LocalProbe, LocalProcess } from '../pods/local-process.ts';
import type { ProcessIdentity } from '../process-identity.ts';
import type { Child, Exit, Machine } from './machine.ts';

export type PodState = 'starting' | 'ready' | 'unready' | 'waiting' | 'stopping' | 'stopped';

export interface PodStatus {
  readonly pod: string;
  readonly state: PodState;
  readonly process: ProcessIdentity | undefined;
  /** Number of automatic restarts. */
  readonly restarts: number;
  readonly lastExit: Exit | undefined;
  /** Time until the next start, in state `waiting`. */
  readonly delayMs: number;
  /** Size of the pod's log file when the current process started, in bytes. */
  readonly logBefore: number;
}

/** How the last process ended: `SIGKILL`, `exit code 3`. */
export function howEnded({ lastExit }: Pick<PodStatus, 'lastExit'>): string {
  return lastExit?.signal ?? `exit code ${lastExit?.code ?? 'unknown'}`;
}

/** Startup probes are far more frequent than a kubelet's one per second, because a user is waiting. */
const STARTUP_PERIOD_MS = 20;
const FAST_STARTUP_PROBES = 500;

export class PodProcess {
  readonly #machine: Machine;
  readonly #onChange: (status: PodStatus) => void;
  #spec: LocalProcess;
  #state: PodState = 'stopped';
  #child: Child | undefined;
  #generation = 0;
  #startedMs = 0;
  #logBefore = 0;
  #backOff: BackOff = NO_FAILURES;
  #restarts = 0;
  #lastExit: Exit | undefined;
  #restart: Timer | undefined;
  #forced: Timer | undefined;
  readonly #stopped: (() => void)[] = [];

  constructor(spec: LocalProcess, machine: Machine, onChange: (status: PodStatus) => void) {
    this.#spec = spec;
    this.#machine = machine;
    this.#onChange = onChange;
  }

  get spec(): LocalProcess {
    return this.#spec;
  }

  status(): PodStatus {
    return {
      pod: this.#spec.pod,
      state: this.#state,
      process: this.#child?.identity,
      restarts: this.#restarts,
      lastExit: this.#lastExit,
      delayMs: this.#state === 'waiting' ? this.#backOff.delayMs : 0,
      logBefore: this.#logBefore,
    };
  }

  /** Starts the pod now, even if it waits for a restart. Does nothing if it is running. */
  start(): void {
    if (this.#child !== undefined) return;
    this.#restart?.cancel();
    this.#backOff = NO_FAILURES;
    if (this.#state === 'stopped') this.#machine.empty(this.#spec);
    this.#launch();
  }

  /** Asks the process to end, and kills it after its grace period. Resolves when it has ended. */
  stop(): Promise<void> {
    this.#restart?.cancel();
    if (this.#child === undefined) {
      this.#setState('stopped');
      return Promise.resolve();
    }
    const ended = new Promise<void>((resolve) => this.#stopped.push(resolve));
    if (this.#state !== 'stopping') {
      const child = this.#child;
      this.#setState('stopping');
      this.#forced = this.#machine.clock.after(this.#spec.graceMs, () => {
        child.kill('SIGKILL');
      });
      child.kill('SIGTERM');
    }
    return ended;
  }

  /** Kills the process without warning, like a failure. The pod is then restarted. */
  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  async replace(spec: LocalProcess): Promise<void> {
    await this.stop();
    this.#spec = spec;
    this.start();
  }

  #launch(): void {
    this.#generation++;
    const generation = this.#generation;
    this.#startedMs = this.#machine.clock.monotonicMs();
    this.#child = this.#machine.start(this.#spec, (exit) => {
      assert(generation === this.#generation, 'one process of a pod at a time');
      this.#ended(exit);
    });
    this.#logBefore = this.#child.logBefore;
    this.#setState('starting');
    const { startup, readiness, liveness } = this.#spec.probes;
    this.#watch(startup, 0, () => {
      this.#setState('ready');
      this.#keepProbing(readiness, (fine) => this.#setState(fine ? 'ready' : 'unready'));
      this.#keepProbing(liveness, (fine) => {
        if (!fine) this.kill();
      });
    });
  }

  #ended(exit: Exit): void {
    this.#child = undefined;
    this.#lastExit = exit;
    this.#forced?.cancel();
    if (this.#state === 'stopping') {
      this.#setState('stopped');
      for (const resolve of this.#stopped.splice(0)) resolve();
      return;
    }
    const ranMs = this.#machine.clock.monotonicMs() - this.#startedMs;
    this.#backOff = afterExit(this.#backOff, ranMs);
    this.#setState('waiting');
    this.#restart = this.#machine.clock.after(this.#backOff.delayMs, () => {
      this.#restarts++;
      this.#launch();
    });
  }

  /** Repeats the startup probe until it succeeds. Kills the process if that takes too long. */
  #watch(probe: LocalProbe, probeCount: number, succeeded: () => void): void {
    // The first probes are frequent, and their failures do not count. Later probes follow the spec.
    const soon = probeCount < FAST_STARTUP_PROBES;
    this.#after(soon ? STARTUP_PERIOD_MS : probe.periodMs, async (isCurrent) => {
      const fine = await this.#machine.probe(probe);
      if (!isCurrent()) return;
      if (fine) succeeded();
      else if (probeCount - FAST_STARTUP_PROBES >= probe.failureThreshold) this.kill();
      else this.#watch(probe, probeCount + 1, succeeded);
    });
  }

  /** Probes until the process ends. Reports failures only after `failureThreshold` in a row. */
  #keepProbing(probe: LocalProbe, onResult: (fine: boolean) => void, failures = 0): void {
    this.#after(probe.periodMs, async (isCurrent) => {
      const fine = await this.#machine.probe(probe);
      if (!isCurrent()) return;
      const inRow = fine ? 0 : failures + 1;
      if (fine || inRow >= probe.failureThreshold) onResult(fine);
      this.#keepProbing(probe, onResult, inRow);
    });
  }

  /** Calls `run` later, unless this process has ended or is stopping by then. */
  #after(delayMs: number, run: (isCurrent: () => boolean) => Promise<void>): void {
    const generation = this.#generation;
    const isCurrent = (): boolean =>
      generation === this.#generation && this.#child !== undefined && this.#state !== 'stopping';
    this.#machine.clock.after(delayMs, () => {
      if (isCurrent()) void run(isCurrent);
    });
  }

  #setState(state: PodState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#onChange(this.status());
  }
}

// The restart back-off, with the delays of a kubelet. A process that ended is restarted immediately the
// first time, then after 10 s, 20 s and so on, up to five minutes. The delay is reset after the process
// has run for ten minutes.

const DELAYS = { firstMs: 10_000, maxMs: 300_000 };
const FORGET_AFTER_MS = 600_000;

export interface BackOff {
  /** The number of consecutive times that the process ended early. */
  readonly failures: number;
  readonly delayMs: number;
}

export const NO_FAILURES: BackOff = { failures: 0, delayMs: 0 };

export function afterExit(before: BackOff, ranMs: number): BackOff {
  const failures = ranMs >= FORGET_AFTER_MS ? 1 : before.failures + 1;
  return { failures, delayMs: failures === 1 ? 0 : backOffMs(DELAYS, failures - 2) };
}

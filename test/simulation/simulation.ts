/**
 * A cluster in one process, from one seed: one event, then all promise callbacks that follow from
 * it, then the next event. The same seed always gives the same history.
 */
import type { Runtime } from '../../runtime/mod.ts';
import { nextLoopTurn } from './core/forbidden-globals.ts';
import { History } from './core/history.ts';
import { Prng } from './core/prng.ts';
import { Process } from './core/process.ts';
import { Scheduler } from './core/scheduler.ts';
import { Host, type HostOptions } from './host.ts';
import { type NetworkFaults, SharedNetwork } from './network/shared-network.ts';

export interface SimulationOptions {
  readonly network?: Partial<NetworkFaults>;
  /**
   * How many events happen in one turn of the real event loop. More are faster; with TLS it must be
   * one, because Node does a part of its work in later turns.
   */
  readonly eventsATurn?: number;
}

/** What `settle` waits for at most, in simulated time. */
const SETTLE_MS_MAX = 60_000;

export class Simulation {
  readonly seed: number;
  readonly history = new History();
  /** For what a test itself draws. */
  readonly prng: Prng;
  readonly network: SharedNetwork;
  /** Files from Secrets, by their paths. No fault of a disk reaches them. */
  readonly mounted = new Map<string, (host: Host) => string>();
  readonly #scheduler: Scheduler;
  readonly #root: Prng;
  readonly #failures: unknown[] = [];
  readonly #eventsATurn: number;
  #check: () => void = () => undefined;

  constructor(seed: number, options: SimulationOptions = {}) {
    this.seed = seed;
    this.#eventsATurn = options.eventsATurn ?? 1;
    this.#root = new Prng(seed);
    this.prng = this.#root.stream('test');
    this.#scheduler = new Scheduler(this.#root.stream('ties'));
    const prng = this.#root.stream('network');
    this.network = new SharedNetwork(this.#scheduler, prng, options.network ?? {});
  }

  /** Simulated time since the start. */
  get nowMs(): number {
    return this.#scheduler.nowUs / 1000;
  }

  host(name: string, options?: HostOptions): Host {
    const world = {
      scheduler: this.#scheduler,
      prng: this.#root,
      history: this.history,
      network: this.network,
      mounted: this.mounted,
      fail: (error: unknown) => this.#failures.push(error),
    };
    return new Host(world, name, options);
  }

  /** Calls `check` after every event, for rules that hold at every moment. */
  watch(check: () => void): void {
    this.#check = check;
  }

  /** Does `run` at a point of simulated time, outside all hosts: for faults. */
  after(delayMs: number, run: () => void): void {
    this.#scheduler.after(delayMs * 1000, run);
  }

  /** Drops the timers of processes that have ended, so that their memory is freed. */
  forgetEndedProcesses(): void {
    this.#scheduler.cancelAll((owner) => owner instanceof Process && !owner.alive);
  }

  /** Lets simulated time pass. Rethrows errors of the hosts. */
  async run(durationMs: number, until: () => boolean = () => false): Promise<void> {
    const endUs = this.#scheduler.nowUs + Math.ceil(durationMs * 1000);
    await repeat(this.#eventsATurn, () => {
      if (this.#failures.length > 0) throw this.#failures.shift();
      this.#check();
      if (until()) return false;
      const event = this.#scheduler.take(endUs);
      if (event === undefined) {
        this.#scheduler.skipTo(endUs);
        return false;
      }
      this.history.mark(this.#scheduler.nowUs);
      event();
      return true;
    });
  }

  /** Lets simulated time pass until `promise` settles, and returns its result. */
  async settle<T>(promise: Promise<T>, limitMs = SETTLE_MS_MAX): Promise<T> {
    const outcome = { isSettled: false };
    const settled = (): void => {
      outcome.isSettled = true;
    };
    promise.then(settled, settled);
    await this.run(limitMs, () => outcome.isSettled);
    if (!outcome.isSettled) throw new Error(`Nothing came of it within ${limitMs} simulated ms`);
    return promise;
  }
}

/**
 * Runs all waiting promise and `nextTick` callbacks, however long their chains are. Node calls it
 * after each `setImmediate` callback, but one of those for each event would cost more.
 */
const runCallbacks = Reflect.get(process, '_tickCallback') as () => void;

/**
 * Calls `step` until it returns false, `stepsATurn` times in a turn of the event loop. Before each
 * call, all promise callbacks have run that follow from the one before.
 */
function repeat(stepsATurn: number, step: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    const turn = (): void => {
      try {
        for (let count = 1; step(); count++) {
          runCallbacks();
          if (count < stepsATurn) continue;
          nextLoopTurn(turn);
          return;
        }
        resolve();
      } catch (error) {
        reject(error as Error);
      }
    };
    nextLoopTurn(turn);
  });
}

/** Runs `body` on a simulated host, for a test of one component: its waits take no real time. */
export function simulated<T>(
  seed: number,
  body: (runtime: Runtime, simulation: Simulation) => Promise<T>,
): Promise<T> {
  const simulation = new Simulation(seed);
  return simulation.settle(body(simulation.host('node').boot(), simulation), 24 * 3_600_000);
}

/**
 * Applications that make trouble for their own Node clients, whatever the cluster does. Each has a process
 * and a random stream of its own, and makes one trouble after another until the life ends.
 */
import { AssertionError, type Runtime, sleep } from '../../../runtime/mod.ts';
import { CLIENTS } from '../../cluster/running-cluster.ts';
import type { Hindered, Write } from '../../history/events.ts';
import type { SimulatedCluster } from '../clusters/simulated-cluster.ts';
import { Prng } from '../core/prng.ts';
import type { Host } from '../host.ts';

const BETWEEN_MS_MAX = 12_000;
/** Longer than a send or a request may take. */
const STALL_MS = [3500, 8000] as const;
/** Longer than a pull may take, a lock is trusted and a popped message is hidden. */
const LONG_STALL_MS = [31_000, 45_000] as const;
const RETRY_MS = 1000;

export class Troubles {
  readonly #cluster: SimulatedCluster;
  readonly #prng: Prng;
  readonly #write: Write;
  readonly #processes: TroubledProcess[] = [];

  constructor(cluster: SimulatedCluster, seed: number, write: Write) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed);
    this.#write = write;
  }

  boot(name: string): TroubledProcess {
    const host = this.#cluster.simulation.host(name, { beside: CLIENTS });
    const process = new TroubledProcess(host, this.#prng.stream(name), this.#write);
    this.#processes.push(process);
    return process;
  }

  async end(): Promise<void> {
    await Promise.all(this.#processes.map((process) => process.endTroubles()));
  }
}

export class TroubledProcess {
  readonly name: string;
  readonly runtime: Runtime;
  readonly prng: Prng;
  readonly write: Write;
  readonly #host: Host;
  readonly #end = new AbortController();
  #running: Promise<void> | undefined;

  constructor(host: Host, prng: Prng, write: Write) {
    this.name = host.name;
    this.runtime = host.boot();
    this.prng = prng;
    this.write = write;
    this.#host = host;
  }

  makeTroubles(troubles: Readonly<Record<string, () => Promise<void>>>): void {
    this.#running = this.#run(Object.values(troubles));
    // `endTroubles` throws the error.
    this.#running.catch(() => undefined);
  }

  /** Waits for the present trouble. */
  async endTroubles(): Promise<void> {
    this.#end.abort();
    await this.#running;
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.runtime.clock, durationMs);
  }

  /** Runs `body`, and writes for how long it has hindered the client. */
  async hinder(
    about: Pick<Hindered, 'what' | 'client' | 'group'>,
    body: () => Promise<unknown>,
  ): Promise<void> {
    const askedMs = this.runtime.clock.wallMs();
    await body();
    this.write({ type: 'hindered', ...about, askedMs });
  }

  /** Nothing of the process runs, while answers arrive and its timers become due. */
  stall(): Promise<void> {
    const [min, max] = this.prng.chance(1, 8) ? LONG_STALL_MS : STALL_MS;
    const durationMs = this.prng.between(min, max);
    this.#host.pause(durationMs);
    return this.sleep(durationMs);
  }

  /** A client may refuse to start while its topic is deleted, or while no name server answers. */
  async insist<T>(start: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await start();
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        this.runtime.log.warn('A client has not started', { error });
        await this.sleep(RETRY_MS);
      }
    }
  }

  async #run(troubles: readonly (() => Promise<void>)[]): Promise<void> {
    const { signal } = this.#end;
    for (;;) {
      await sleep(this.runtime.clock, this.prng.below(BETWEEN_MS_MAX), signal).catch(
        () => undefined,
      );
      if (signal.aborted) return;
      await this.prng.pick(troubles)();
    }
  }
}

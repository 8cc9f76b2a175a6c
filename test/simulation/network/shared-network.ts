/** The network that all simulated hosts share: listeners, connections, delays and partitions. */
import type { Connection, ConnectionEvents } from '../../../runtime/mod.ts';
import type { Prng } from '../core/prng.ts';
import type { Process } from '../core/process.ts';
import type { Scheduler } from '../core/scheduler.ts';

/** How bad the network is; a seed draws it, a test may change it while it is in use. */
export interface NetworkFaults {
  /** Shortest and longest delay of bytes. */
  delayUsMin: number;
  delayUsMax: number;
  /** Percentage of writes that stay with the sender for a while, although the window has room. */
  lendPercent: number;
  /** Percentage of deliveries that bring only a few bytes. */
  cutPercent: number;
  /** The bandwidth of each connection, in each direction. */
  bytesPerSecond: number;
}

const USUAL_FAULTS: NetworkFaults = {
  delayUsMin: 50,
  delayUsMax: 500,
  lendPercent: 10,
  cutPercent: 10,
  bytesPerSecond: Infinity,
};

/** A machine on the network: up or down, and the process that runs on it now. */
export interface Machine {
  readonly name: string;
  readonly address: string;
  isUp: boolean;
}

export interface Bound {
  readonly process: Process;
  readonly accept: (connection: Connection) => ConnectionEvents;
}

/** A process and its machine. */
export interface Place {
  readonly machine: Machine;
  readonly process: Process;
}

const PORT_MIN = 32_768;
const PORT_COUNT = 32_768;
const ANY_ADDRESS = /^(?:0\.0\.0\.0|::|127\..*|localhost|::1)$/;

/** The methods with which the network breaks a connection. */
export interface Breakable {
  readonly process: Process;
  /** Both ends learn that it broke. */
  reset(): void;
  /** The process at this end died, and perhaps its machine. */
  die(machineDied: boolean): void;
}

export class SharedNetwork {
  readonly prng: Prng;
  readonly scheduler: Scheduler;
  readonly faults: NetworkFaults;
  /** What bytes need beyond the usual delay, by the names of two machines; for later connections. */
  distanceUs = (_one: string, _other: string): number => 0;
  /** By the name of a load balancer: chooses the machine for each new connection. */
  readonly balancers = new Map<string, () => string>();
  /** By name and by address. */
  readonly #machines = new Map<string, Machine>();
  #machineCount = 0;
  readonly #bound = new Map<string, Bound>();
  readonly #connections = new Set<Breakable>();
  readonly #byProcess = new WeakMap<Process, Set<Breakable>>();
  /** Number of active partitions for each direction `from>to`. */
  readonly #cuts = new Map<string, number>();
  #portCount = 0;

  constructor(scheduler: Scheduler, prng: Prng, faults: Partial<NetworkFaults>) {
    this.scheduler = scheduler;
    this.prng = prng;
    this.faults = { ...USUAL_FAULTS, ...faults };
  }

  addMachine(name: string): Machine {
    const number = ++this.#machineCount;
    const machine = { name, address: `10.0.${number >> 8}.${number & 255}`, isUp: true };
    for (const key of [name, machine.address]) {
      if (!this.#machines.has(key)) this.#machines.set(key, machine);
    }
    return machine;
  }

  delayUs(): number {
    return this.prng.between(this.faults.delayUsMin, this.faults.delayUsMax);
  }

  /**
   * Blocks traffic from `from` to `to`, and back unless `oneWay`. `heal` or the returned function
   * ends the partition.
   */
  partition(from: string, to: string, oneWay = false): () => void {
    for (const name of [from, to]) {
      // A misspelt name would cut nothing, and its test would pass without the fault.
      if (this.#machines.get(name)?.name !== name) throw new Error(`No machine is named "${name}"`);
    }
    const ways = oneWay ? [`${from}>${to}`] : [`${from}>${to}`, `${to}>${from}`];
    for (const way of ways) this.#cuts.set(way, (this.#cuts.get(way) ?? 0) + 1);
    return () => {
      for (const way of ways) this.#cuts.set(way, Math.max(0, (this.#cuts.get(way) ?? 0) - 1));
    };
  }

  heal(): void {
    this.#cuts.clear();
  }

  /** Whether bytes get through now; those that do not are sent again until they do. */
  reaches(from: Machine, to: Machine): boolean {
    return to.isUp && !this.isCut(from.name, to.name);
  }

  isCut(from: string, to: string): boolean {
    return this.#cuts.size > 0 && (this.#cuts.get(`${from}>${to}`) ?? 0) > 0;
  }

  /** Breaks a connection drawn from the seed, if there is any: both ends learn of it. */
  resetAny(): void {
    if (this.#connections.size === 0) return;
    this.prng.pick([...this.#connections]).reset();
  }

  freePort(): number {
    return PORT_MIN + (this.#portCount++ % PORT_COUNT);
  }

  find(host: string, from: Machine): Machine | undefined {
    if (ANY_ADDRESS.test(host)) return from;
    return this.#machines.get(this.balancers.get(host)?.() ?? host);
  }

  bind(machine: Machine, port: number, bound: Bound): boolean {
    const key = `${machine.name}:${port}`;
    if (this.#bound.get(key)?.process.alive === true) return false;
    this.#bound.set(key, bound);
    const { process } = bound;
    process.onEnd(() => this.unbind(machine, port, process));
    return true;
  }

  unbind(machine: Machine, port: number, process: Process): void {
    const key = `${machine.name}:${port}`;
    if (this.#bound.get(key)?.process === process) this.#bound.delete(key);
  }

  /** `host:port` of all listeners. */
  get listening(): string[] {
    return [...this.#bound.keys()];
  }

  findBound(machine: Machine, port: number): Bound | undefined {
    const bound = this.#bound.get(`${machine.name}:${port}`);
    return bound?.process.alive === true ? bound : undefined;
  }

  add(connection: Breakable): void {
    const { process } = connection;
    this.#connections.add(connection);
    this.#byProcess.set(process, (this.#byProcess.get(process) ?? new Set()).add(connection));
  }

  remove(connection: Breakable): void {
    this.#connections.delete(connection);
    this.#byProcess.get(connection.process)?.delete(connection);
  }

  /** The process at `place` died: if its machine is up, it closes the sockets of the process. */
  end(process: Process, machineDied: boolean): void {
    for (const connection of this.#byProcess.get(process) ?? []) connection.die(machineDied);
  }
}

/**
 * A machine of the simulated cluster: its disk, its wall clock, its place on the network, and one
 * process at a time that runs on it.
 */
import { assert, InternalErrors, type Runtime } from '../../runtime/mod.ts';
import { SimulatedClock, type WallClock } from './core/clock.ts';
import { simulatedCompression } from './core/compression.ts';
import { simulatedDecompression } from './core/decompression.ts';
import { type History, historyLog } from './core/history.ts';
import type { Prng } from './core/prng.ts';
import { Process, type TransferPrice } from './core/process.ts';
import type { Scheduler } from './core/scheduler.ts';
import { SimulatedDisk } from './disk/disk.ts';
import type { PageCache } from './disk/page-cache.ts';
import { type DiskFaults, StoredDisk } from './disk/stored-disk.ts';
import { StoredFolder } from './disk/stored-folder.ts';
import { ROOT, type VolumeSizes } from './disk/volumes.ts';
import { SimulatedNetwork } from './network/network.ts';
import type { Machine, SharedNetwork } from './network/shared-network.ts';

/** The program of a process. The process has started when the promise resolves. */
export type Main = (runtime: Runtime) => void | Promise<void>;

export interface HostOptions {
  readonly disk?: Partial<DiskFaults>;
  readonly diskBytes?: number;
  /** Bytes of further disks, by the folder that each is mounted on. */
  readonly mounts?: VolumeSizes;
  readonly wallClock?: Partial<WallClock>;
  /** The name of an earlier host. What cuts that one off also cuts this one off. */
  readonly beside?: string;
  /** If absent, reads and writes of connections take no processor time. */
  readonly transferPrice?: TransferPrice;
  /**
   * The errors, at its start or later, after which a process is restarted. Any other error fails
   * the simulation.
   */
  readonly mayDieOf?: (error: unknown, when: 'start' | 'later') => boolean;
}

/** What hosts share. */
export interface World {
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly history: History;
  readonly network: SharedNetwork;
  readonly mounted: ReadonlyMap<string, (host: Host) => string>;
  fail(error: unknown): void;
}

/** How soon a process that ended is started again. */
const RESTART_US = 100_000;
const DISK_BYTES = 64 * 2 ** 30;

export class Host {
  readonly name: string;
  readonly address: string;
  /** May be changed while the host runs. */
  readonly wallClock: WallClock;
  /** Processor time for what `metering.ts` counts; may be changed while the host runs. */
  readonly prices = { recordUs: 0, keyUs: 0 };
  /** Whether a fault has ever taken data from it, such as a power cut or damage. */
  mayHaveLostData = false;
  /** A contained error is still a bug, so by default it fails the simulation. */
  onContained = (error: unknown): void => this.#world.fail(error);
  readonly #world: World;
  readonly #mayDieOf: NonNullable<HostOptions['mayDieOf']>;
  readonly #transferPrice: TransferPrice | undefined;
  readonly #prng: Prng;
  readonly #disk: StoredDisk;
  readonly #machine: Machine;
  #main: Main | undefined;
  #process: Process | undefined;
  #startCount = 0;

  constructor(world: World, name: string, options: HostOptions = {}) {
    this.name = name;
    this.#world = world;
    this.#mayDieOf = options.mayDieOf ?? (() => false);
    this.#transferPrice = options.transferPrice;
    this.#prng = world.prng.stream(`host ${name}`);
    this.#machine = world.network.addMachine(options.beside ?? name);
    this.address = this.#machine.address;
    this.wallClock = { offsetMs: 0, driftPpm: 0, ...options.wallClock };
    const sizes = { [ROOT]: options.diskBytes ?? DISK_BYTES, ...options.mounts };
    this.#disk = new StoredDisk(this.#prng.stream('disk'), sizes, options.disk ?? {}, name);
  }

  get pageCache(): PageCache {
    return this.#disk.cache;
  }

  /** What is wrong with its disk; may be changed while the host runs. */
  get diskFaults(): DiskFaults {
    return this.#disk.faults;
  }

  /** How often its disk has begun to refuse writes for lack of space. */
  get overflows(): number {
    return this.#disk.overflows;
  }

  /** What its files take on the disk at the root. */
  get usedBytes(): number {
    return this.#disk.usedBytesAt(ROOT);
  }

  /** Number of processes started on it. */
  get lives(): number {
    return this.#startCount;
  }

  /** The processor time that its present process was charged. */
  get workedMs(): number {
    return (this.#process?.workedUs ?? 0) / 1000;
  }

  get isPaused(): boolean {
    return this.#process?.isPaused === true;
  }

  get isRunning(): boolean {
    return this.#process?.alive === true;
  }

  /** Starts a process; `restart` starts the same again. */
  start(main: Main): void {
    this.#main = main;
    this.restart();
  }

  restart(): void {
    const main = this.#main;
    assert(main !== undefined, 'a host that was started before');
    assert(!this.isRunning, 'one process at a time');
    const { runtime, process } = this.#boot();
    this.#note('starts');
    // A closure would keep `runtime` in memory after the process has ended.
    process.onThrow = this.#onEnd.bind(this, process, 'later');
    process.after(0, () => {
      const running = main(runtime);
      running?.catch((error: unknown) => this.#onEnd(process, 'start', error));
    });
  }

  #onEnd(process: Process, when: 'start' | 'later', error: unknown): void {
    if (!process.alive) return;
    if (!this.#mayDieOf(error, when)) {
      this.#world.fail(error);
      return;
    }
    this.kill();
    this.#note(`ends: ${String(error)}`);
    this.#world.scheduler.after(RESTART_US, () => {
      if (this.#process === undefined && this.#machine.isUp) this.restart();
    });
  }

  /**
   * Starts a process without a program and returns its `Runtime`, for a test that drives a
   * component itself.
   */
  boot(): Runtime {
    this.kill();
    return this.#boot().runtime;
  }

  /** kill -9: the process stops, what it wrote to files is there. */
  kill(): void {
    this.#end(false);
  }

  /** A power cut: only some unsynced data survives until `restart`. */
  crash(): void {
    this.#end(true);
  }

  /** A copy of its disk, as a snapshot of a volume makes it. */
  snapshot(): StoredFolder {
    return this.#disk.snapshot();
  }

  /** Gives it another disk: an empty one, or one made from a snapshot. No process may run. */
  replaceDisk(snapshot?: StoredFolder): void {
    assert(!this.isRunning, 'no process on a disk that is replaced');
    this.#disk.restore(snapshot);
    this.mayHaveLostData = true;
    this.#note(snapshot === undefined ? 'gets an empty disk' : 'gets a copied disk');
  }

  /** The process gets no time for a while, as under a stopped virtual machine. */
  pause(durationMs: number): void {
    this.#note(`pauses for ${durationMs} ms`);
    this.#process?.pause(durationMs * 1000);
  }

  /** The process is busy and silent for this long, and its clocks show that at once. */
  work(durationUs: number): void {
    this.#process?.work(durationUs);
  }

  /** Moves its wall clock; back if `byMs` is negative. */
  jumpClock(byMs: number): void {
    this.#note(`moves its clock by ${byMs} ms`);
    this.wallClock.offsetMs += byMs;
  }

  /** The paths of all files in `folder` and below, sorted. */
  filesIn(folder: string): string[] {
    const node = this.#disk.find(folder);
    if (!(node instanceof StoredFolder)) return node === undefined ? [] : [folder];
    return node.list().flatMap(([name]) => this.filesIn(`${folder}/${name}`));
  }

  /** For a test: no fault affects it, and no process notices it. */
  readFile(path: string, bytesMax = Number.POSITIVE_INFINITY): Buffer {
    const file = this.#disk.requireFile(path);
    const bytes = Buffer.alloc(Math.min(file.bytes, bytesMax));
    file.read(bytes, 0);
    return bytes;
  }

  flipBit(path: string, position: number, bit = 0): void {
    this.#note(`has a flipped bit at ${position} of ${path}`);
    this.#disk.requireFile(path).flipBit(position, bit);
    this.mayHaveLostData = true;
  }

  /** A read that touches these bytes fails, until they are written again. */
  failReads(path: string, position: number, bytes: number): void {
    this.#note(`cannot read ${bytes} bytes at ${position} of ${path}`);
    this.#disk.requireFile(path).failReads(position, bytes);
    this.mayHaveLostData = true;
  }

  #boot(): { runtime: Runtime; process: Process } {
    const { scheduler, network, history, mounted } = this.#world;
    const life = ++this.#startCount;
    const prng = this.#prng.stream(`life ${life}`);
    const process = new Process(life, scheduler, prng);
    process.transferPrice = this.#transferPrice;
    const machine = this.#machine;
    machine.isUp = true;
    this.#process = process;
    const clock = new SimulatedClock(process, this.wallClock);
    const random = prng.stream('random');
    const log = historyLog(history, () => `${this.#time()} ${this.name}.${life}`);
    const runtime: Runtime = {
      clock,
      random: {
        below: (limit) => random.below(limit),
        bytes: (count) => Buffer.from(Array.from({ length: count }, () => random.below(256))),
      },
      decompress: simulatedDecompression(clock),
      network: new SimulatedNetwork(network, { machine, process }),
      disk: new SimulatedDisk(this.#disk, process, (path) => mounted.get(path)?.(this)),
      compress: simulatedCompression(clock),
      log,
      internalErrors: new InternalErrors({
        error: (sentence, facts) => {
          log.error(sentence, facts);
          this.onContained(facts?.['error']);
        },
      }),
    };
    return { runtime, process };
  }

  #end(machineDies: boolean): void {
    const process = this.#process;
    this.#process = undefined;
    if (process?.alive === true) {
      process.end();
      this.#world.network.end(process, machineDies);
    }
    if (!machineDies) return;
    this.#machine.isUp = false;
    this.#disk.crash();
    this.mayHaveLostData = true;
    this.#note('loses power');
  }

  #note(what: string): void {
    this.#world.history.add(`${this.#time()} ${this.name} ${what}`);
  }

  #time(): string {
    return (this.#world.scheduler.nowUs / 1e6).toFixed(6);
  }
}

/** One server of a cluster as a real process, which can be killed, frozen and started again. */
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CONTAINED } from '../../runtime/mod.ts';
import { Capped, type Caps } from '../processes/capped.ts';
import { gantry, optionFile } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { PORTS, type ServerPlan } from './layout.ts';
import type { Host } from './network.ts';
import type { Server } from './running-cluster.ts';
import { ServerLog } from './server-log.ts';
import { linesOf, type Role, type Settings, type Site } from './spec.ts';

export interface ServerPlace {
  readonly host: Host;
  /** For its file of settings, and for `store`, which has all its data. */
  readonly folder: string;
  readonly hasOwnDisk: boolean;
  readonly caps: Caps | undefined;
}

const STOP_MS = 60_000;

export class ProcessServer implements Server, AsyncDisposable {
  readonly name: string;
  readonly role: Role;
  readonly site: Site;
  readonly group: string | undefined;
  readonly address: string;
  readonly host: Host;
  readonly folder: string;
  readonly log = new ServerLog();
  /** The version that it runs from its next start on; by default the present one. */
  checkout: string | undefined;
  /** Faults freeze it instead of ending it, so that a leak has the time to show. */
  isLasting = false;
  readonly #hasOwnDisk: boolean;
  readonly #caps: Caps | undefined;
  readonly #capped: Capped[] = [];
  readonly #options: Record<string, string> = {};
  readonly #file: string;
  #process: Running | undefined;
  #isWanted = false;
  #isFrozen = false;

  constructor(plan: ServerPlan, { host, folder, hasOwnDisk, caps }: ServerPlace) {
    this.name = plan.name;
    this.role = plan.role;
    this.site = plan.site;
    this.group = plan.group;
    this.address = `${host.address}:${PORTS[plan.role]}`;
    this.host = host;
    this.folder = folder;
    this.#hasOwnDisk = hasOwnDisk;
    this.#caps = caps;
    this.#file = `${folder}/${plan.role}.conf`;
    mkdirSync(folder, { recursive: true });
    this.configure([...settingsOfPlace(plan.role, host, `${folder}/store`), ...plan.settings]);
  }

  get isRunning(): boolean {
    return this.#process !== undefined && this.#process.exit === undefined;
  }

  get hasEndedByItself(): boolean {
    return this.#isWanted && !this.isRunning;
  }

  /** That of its last start, also if it has ended. */
  get process(): Running {
    if (this.#process === undefined) throw new Error(`${this.name} has never been started`);
    return this.#process;
  }

  /** The most resident memory of a running server with caps. */
  get peakMiB(): number | undefined {
    return this.#capped.at(-1)?.peakMiB;
  }

  /** For its next start. */
  get settings(): Settings {
    return linesOf(this.#options);
  }

  /** From its next start on, it also has these settings. */
  configure(settings: Settings): void {
    for (const line of settings) {
      const at = line.indexOf('=');
      this.#options[line.slice(0, at)] = line.slice(at + 1);
    }
    if (this.role === 'proxy') writeFileSync(this.#file, JSON.stringify(this.#options));
    else optionFile(this.#file, this.#options);
  }

  /** It does not wait until the server is ready. */
  start(): void {
    if (this.isRunning) return;
    const command = [this.role, '-c', this.#file];
    const capped = this.#caps && new Capped(command, this.#caps);
    if (capped !== undefined) this.#capped.push(capped);
    const { namespace } = this.host;
    this.#process = capped?.process ?? gantry(command, { namespace }, this.checkout);
    this.#isWanted = true;
    this.#isFrozen = false;
    this.log.follow(this.#process);
  }

  async stop(): Promise<void> {
    this.thaw();
    if (this.isLasting) this.freeze();
    else await this.#end('stopped', 'SIGTERM');
  }

  async kill(): Promise<void> {
    if (this.isLasting) this.freeze();
    else await this.#end('killed', 'SIGKILL');
  }

  freeze(): void {
    this.log.note('frozen');
    this.#isFrozen = true;
    this.#signal('SIGSTOP');
  }

  thaw(): void {
    if (!this.#isFrozen) return;
    this.log.note('thawed');
    this.#isFrozen = false;
    this.#signal('SIGCONT');
  }

  /** A frozen server stays frozen. */
  async pause(durationMs: number): Promise<void> {
    this.#signal('SIGSTOP');
    await sleep(durationMs);
    if (!this.#isFrozen) this.#signal('SIGCONT');
  }

  /** Writes to its disk, which must be a small one, until nothing more fits. */
  fillDisk(): void {
    if (!this.#hasOwnDisk) {
      throw new Error(`Cannot fill the disk of ${this.name}: others use it too`);
    }
    try {
      for (const block = Buffer.alloc(1 << 20); ;) appendFileSync(`${this.folder}/filler`, block);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }

  freeDisk(): void {
    rmSync(`${this.folder}/filler`, { force: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#end('killed', 'SIGKILL');
    for (const capped of this.#capped) await capped[Symbol.asyncDispose]();
    // The server has survived a bug, which no other check may have noticed.
    const line = this.log.text.split('\n').find((one) => one.includes(CONTAINED));
    if (line !== undefined) throw new Error(`${this.name} has logged ${line}`);
  }

  async #end(deed: string, signal: NodeJS.Signals): Promise<void> {
    this.log.note(deed);
    this.#isWanted = false;
    await this.#process?.stop(signal, STOP_MS);
  }

  #signal(signal: NodeJS.Signals): void {
    try {
      if (this.isRunning) process.kill(this.process.pid, signal);
    } catch (error) {
      // It has ended just now.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

function settingsOfPlace(role: Role, { address }: Host, store: string): Settings {
  const ofRole = {
    nameserver: [`kvConfigPath=${store}/kvConfig.json`],
    controller: [`controllerStorePath=${store}`],
    broker: [`storePathRootDir=${store}`, `brokerIP1=${address}`],
    proxy: [],
  };
  return [`bindAddress=${address}`, `managementAddress=${address}`, ...ofRole[role]];
}

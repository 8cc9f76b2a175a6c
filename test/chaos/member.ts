/** One server of the cluster: a real process that can be killed, frozen and started again. */
import { mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { gantry, optionFile } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import type { Host } from './network.ts';

export type Options = Readonly<Record<string, string | number | boolean>>;

export interface MemberParts {
  readonly role: 'nameserver' | 'controller' | 'broker';
  readonly host: Host;
  readonly folder: string;
  readonly options: Options;
}

/** A line of the log, with the time at which it was written. */
export interface Entry {
  readonly time: string;
  readonly msg: string;
  readonly [fact: string]: unknown;
}

export class Member implements AsyncDisposable {
  readonly host: Host;
  readonly folder: string;
  readonly role: MemberParts['role'];
  /** The version that it runs from its next start on; by default the present one. */
  checkout: string | undefined;
  readonly #file: string;
  readonly #options: Options;
  readonly #runs: Running[] = [];
  readonly #deeds: Entry[] = [];
  #isFrozen = false;

  constructor({ role, host, folder, options }: MemberParts) {
    this.role = role;
    this.host = host;
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
    const { address } = host;
    this.#options = { bindAddress: address, managementAddress: address, ...options };
    this.#file = optionFile(`${folder}/${role}.conf`, this.#options);
  }

  get name(): string {
    return this.host.name;
  }

  /** From its next start on, it has these options besides its first ones. */
  configure(options: Options): void {
    optionFile(this.#file, { ...this.#options, ...options });
  }

  /** Starts the server, unless it runs. */
  start(): void {
    if (this.#run !== undefined) return;
    const { namespace } = this.host;
    this.#runs.push(gantry([this.role, '-c', this.#file], { namespace }, this.checkout));
  }

  async kill(): Promise<void> {
    this.#note('killed');
    await this.#run?.stop('SIGKILL');
  }

  async restart(): Promise<void> {
    this.#note('restarted');
    await this.#run?.stop('SIGTERM');
    this.start();
  }

  freeze(): void {
    this.#note('frozen');
    this.#isFrozen = true;
    this.#signal('SIGSTOP');
  }

  thaw(): void {
    this.#note('thawed');
    this.#isFrozen = false;
    this.#signal('SIGCONT');
  }

  /** Takes the processor away for a while. A frozen server stays frozen. */
  async pause(pauseMs: number): Promise<void> {
    this.#signal('SIGSTOP');
    await sleep(pauseMs);
    if (!this.#isFrozen) this.#signal('SIGCONT');
  }

  /** What this server has logged since its last start; nothing if it has ended. */
  logNow(): Entry[] {
    return this.#run === undefined ? [] : entriesOf(this.#run);
  }

  /** What this server has logged over all its starts, and then what was done to it. */
  log(): Entry[] {
    return [...this.#runs.flatMap(entriesOf), ...this.#deeds];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.thaw();
    await this.kill();
  }

  #note(deed: string): void {
    this.#deeds.push({ time: new Date().toISOString(), msg: `This server was ${deed}` });
  }

  #signal(signal: NodeJS.Signals): void {
    const run = this.#run;
    try {
      if (run !== undefined) process.kill(run.pid, signal);
    } catch (error) {
      // It has ended just now.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }

  get #run(): Running | undefined {
    const run = this.#runs.at(-1);
    return run?.exit === undefined ? run : undefined;
  }
}

export async function killAll(members: readonly Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.kill()));
}

function entriesOf({ output }: Running): Entry[] {
  return output
    .split('\n')
    .filter((line) => line.startsWith('{') && line.endsWith('}'))
    .map((line) => JSON.parse(line) as Entry);
}

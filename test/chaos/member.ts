/** One server of the cluster: a real process that can be killed, frozen and started again. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { gantry, optionFile } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import type { Host } from './network.ts';

export type Options = Readonly<Record<string, string | number | boolean>>;

export interface MemberParts {
  readonly role: 'nameserver' | 'controller' | 'broker' | 'proxy';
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

interface Run {
  readonly process: Running;
  /** What `takeLog` has left of its output. */
  kept: Entry[];
}

export class Member implements AsyncDisposable {
  readonly host: Host;
  readonly folder: string;
  readonly role: MemberParts['role'];
  /** The version that it runs from its next start on; by default the present one. */
  checkout: string | undefined;
  readonly #file: string;
  readonly #options: Options;
  #runs: Run[] = [];
  /** What `takeLog` has left of the runs that have ended. */
  #earlier: Entry[] = [];
  #deeds: Entry[] = [];
  #isFrozen = false;

  constructor({ role, host, folder, options }: MemberParts) {
    this.role = role;
    this.host = host;
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
    const { address } = host;
    this.#options = { bindAddress: address, managementAddress: address, ...options };
    this.#file = `${folder}/${role}.conf`;
    this.configure({});
  }

  get name(): string {
    return this.host.name;
  }

  /** Undefined while it does not run. */
  get pid(): number | undefined {
    return this.#run?.process.pid;
  }

  /** From its next start on, it has these options besides its first ones. */
  configure(options: Options): void {
    const all = { ...this.#options, ...options };
    if (this.role === 'proxy') writeFileSync(this.#file, JSON.stringify(all));
    else optionFile(this.#file, all);
  }

  /** Starts the server, unless it runs. */
  start(): void {
    if (this.#run !== undefined) return;
    const { namespace } = this.host;
    const process = gantry([this.role, '-c', this.#file], { namespace }, this.checkout);
    this.#runs.push({ process, kept: [] });
  }

  async kill(): Promise<void> {
    this.#note('killed');
    await this.#run?.process.stop('SIGKILL');
  }

  async restart(): Promise<void> {
    this.#note('restarted');
    await this.#run?.process.stop('SIGTERM');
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
    return [...this.#earlier, ...this.#runs.flatMap(entriesOf), ...this.#deeds];
  }

  /**
   * Returns the output since the last call. From then on `log` and `logNow` have only the newest entry
   * with each message, so that they stay short for hours.
   */
  takeLog(): string {
    const current = this.#run;
    let text = '';
    for (const run of this.#runs) {
      const lines = run.process.takeLines();
      text += lines;
      run.kept = newestOfEach([...run.kept, ...entriesIn(lines)]);
      if (run !== current) this.#earlier = newestOfEach([...this.#earlier, ...run.kept]);
    }
    this.#runs = current === undefined ? [] : [current];
    this.#deeds = newestOfEach(this.#deeds);
    return text;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.thaw();
    await this.kill();
  }

  #note(deed: string): void {
    this.#deeds.push({ time: new Date().toISOString(), msg: `This server was ${deed}` });
  }

  #signal(signal: NodeJS.Signals): void {
    const { pid } = this;
    try {
      if (pid !== undefined) process.kill(pid, signal);
    } catch (error) {
      // It has ended just now.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }

  get #run(): Run | undefined {
    const run = this.#runs.at(-1);
    return run?.process.exit === undefined ? run : undefined;
  }
}

export async function killAll(members: readonly Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.kill()));
}

function newestOfEach(entries: readonly Entry[]): Entry[] {
  const newest = new Map(entries.map((entry) => [entry.msg, entry]));
  return entries.filter((entry) => newest.get(entry.msg) === entry);
}

function entriesOf({ kept, process }: Run): Entry[] {
  return [...kept, ...entriesIn(process.output)];
}

function entriesIn(output: string): Entry[] {
  return output
    .split('\n')
    .filter((line) => line.startsWith('{') && line.endsWith('}'))
    .map((line) => JSON.parse(line) as Entry);
}

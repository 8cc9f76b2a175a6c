/** A cluster made by `gantry up`, with its state in the test's own folder. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gantry } from './gantry.ts';
import { QUICKSTART_SERVERS } from './quickstart.ts';
import { Scratch } from './scratch.ts';

export interface PodStatus {
  readonly name: string;
  readonly role: string;
  readonly pid: number | null;
  readonly address: string;
  readonly ready: boolean;
  readonly restarts: number;
}

interface Status {
  readonly nameServers: readonly string[];
  readonly pods: readonly PodStatus[];
}

export class LocalCluster implements AsyncDisposable {
  readonly nameServer: string;
  /** A folder for other files of the test. */
  readonly folder: string;
  readonly #scratch: Scratch;

  private constructor(nameServer: string, scratch: Scratch) {
    this.nameServer = nameServer;
    this.folder = scratch.path;
    this.#scratch = scratch;
  }

  static async up(nameServer: string): Promise<LocalCluster> {
    const cluster = new LocalCluster(nameServer, new Scratch());
    try {
      const file = join(cluster.folder, 'quickstart.yaml');
      writeFileSync(file, QUICKSTART_SERVERS);
      await cluster.run(['up', '-f', file, '--nameserver', nameServer]);
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Runs a `gantry` command for this cluster and returns its output; throws if it fails. */
  async run(command: readonly string[]): Promise<string> {
    const state = ['--state', join(this.folder, 'state')];
    await using process = gantry([...command, ...state]);
    return await process.done();
  }

  async status(): Promise<Status> {
    return JSON.parse(await this.run(['status', '--output', 'json'])) as Status;
  }

  async broker(): Promise<PodStatus> {
    const { pods } = await this.status();
    const broker = pods.find(({ role }) => role === 'broker');
    if (broker === undefined) throw new Error(`No broker among ${JSON.stringify(pods)}`);
    return broker;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.run(['down', '--delete-data', '--yes']).catch(() => undefined);
    this.#scratch[Symbol.dispose]();
  }
}

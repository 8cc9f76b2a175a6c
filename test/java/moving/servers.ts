/** Servers that RocketMQ or Gantry runs in turn, at one address and from the very same file. */
import { setTimeout as sleep } from 'node:timers/promises';
import { gantry } from '../../processes/gantry.ts';
import { peer } from '../../processes/java.ts';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';

export type Program = 'java' | 'gantry';
export type Settings = Readonly<Record<string, string | number | boolean>>;

const ROLES = {
  namesrv: { command: 'mqnamesrv', port: 9876 },
  broker: { command: 'mqbroker', port: 10_911 },
  container: { command: 'mqbrokercontainer', port: 10_811 },
} as const;

const GET_ROUTEINFO_BY_TOPIC = 105;
export const PATIENCE_MS = 240_000;

export class Site implements AsyncDisposable {
  readonly nameServer: string;
  readonly #scratch = new Scratch();
  readonly #network: string;
  readonly #servers: Server[] = [];

  /** `network` is the first three numbers of the addresses. Machine 9 has the name server. */
  constructor(network: string) {
    this.#network = network;
    this.nameServer = `${network}.9:9876`;
  }

  get folder(): string {
    return this.#scratch.path;
  }

  hostOf(machine: number): string {
    return `${this.#network}.${machine}`;
  }

  add(role: keyof typeof ROLES, machine: number, settings: Settings = {}): Server {
    const server = new Server(this, role, machine, settings);
    this.#servers.push(server);
    return server;
  }

  /** Waits until the route of the topic names these addresses. */
  async routes(topic: string, addresses: readonly string[]): Promise<void> {
    await until(`${topic} at ${addresses.join(', ')}`, async () => {
      using wire = await Wire.connect(this.nameServer);
      const request = { code: GET_ROUTEINFO_BY_TOPIC, fields: { topic } };
      const { body } = await wire.call(request, PATIENCE_MS);
      return addresses.every((address) => body.includes(address));
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stop('SIGKILL')));
    this.#scratch[Symbol.dispose]();
  }
}

export class Server {
  readonly address: string;
  /** RocketMQ's first start writes it. */
  readonly file: string;
  readonly #site: Site;
  readonly #role: keyof typeof ROLES;
  readonly #folder: string;
  readonly #settings: Settings;
  #process: Running | undefined;

  constructor(site: Site, role: keyof typeof ROLES, machine: number, settings: Settings) {
    const { bindAddress = site.hostOf(machine), listenPort = ROLES[role].port } = settings;
    this.address = `${bindAddress}:${listenPort}`;
    this.#folder = `${site.folder}/${machine}`;
    this.file = `${this.#folder}/${role}/conf/${role}.conf`;
    this.#site = site;
    this.#role = role;
    this.#settings = settings;
  }

  /** Stops what runs, and starts `program`. */
  async run(program: Program): Promise<void> {
    await this.stop();
    this.#process =
      program === 'java' ? this.#java() : gantry([ROLES[this.#role].command, '-c', this.file]);
    await this.#process.seen(program === 'java' ? /boot success/ : /"Ready"/, PATIENCE_MS);
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await this.#process?.stop(signal, PATIENCE_MS);
  }

  #java(): Running {
    const pairs = Object.entries(this.#settings).map(([key, value]) => `${key}=${value}`);
    return peer([this.#role, '--listen', this.address, ...pairs], {
      folder: this.#folder,
      nameServer: this.#site.nameServer,
      env: { PEER_HEAP: '-Xmx384m -XX:MaxDirectMemorySize=1g' },
    });
  }
}

export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; performance.now() < endMs; await sleep(200)) {
    if (await holds()) return;
  }
  throw new Error(`Waited in vain for ${what}`);
}

/** Real servers, each with the smallest memory that a shipped manifest gives it. Needs root. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, signed } from '../../protocol/mod.ts';
import { Capped } from '../processes/capped.ts';
import { Scratch } from '../processes/scratch.ts';
import { type Answer, type Call, Wire } from '../processes/wire.ts';
import { OWN } from './remoting-shapes.ts';

/** From examples/kubernetes.yaml and the dashboard's default. A broker's is from docs/guides/production.md. */
const MEMORY_MIB = {
  nameserver: 256,
  controller: 256,
  broker: 512,
  proxy: 512,
  dashboard: 512,
  dledger: 512,
  container: 512,
};
export type Role = keyof typeof MEMORY_MIB;

export const PORTS = {
  nameserver: 9876,
  controller: 9878,
  broker: 10_911,
  proxy: 8080,
  dledger: 40_911,
  container: 10_811,
};
export const OTHER_PORTS = { grpc: 8081, dashboard: 8082, management: 5557, replication: 10_912 };
const BYSTANDER = 'bystander';
const ADMIN = { accessKey: 'admin', secretKey: 'first-secret' };
const START_MS = 60_000;

export class SmallCluster implements AsyncDisposable {
  readonly #network: string;
  readonly #isSecured: boolean;
  readonly #scratch = new Scratch();
  readonly #servers = new Map<Role, Capped>();

  /** `network` is the first three numbers of the addresses. */
  constructor(network: string, isSecured: boolean) {
    this.#network = network;
    this.#isSecured = isSecured;
  }

  hostOf(role: Role): string {
    return `${this.#network}.${Object.keys(MEMORY_MIB).indexOf(role) + 1}`;
  }

  /** Starts a server after those that it needs, and gives it what a bystander asks for. */
  async start(role: Role): Promise<void> {
    if (role === 'proxy' || role === 'dashboard') await this.start('broker');
    if (hasBroker(role)) await this.start('nameserver');
    const command = [role === 'dledger' ? 'broker' : role, ...linesOf(this.#optionsOf(role))];
    const server = new Capped(command, { memoryMiB: MEMORY_MIB[role], openFiles: 4096 });
    this.#servers.set(role, server);
    await server.process.seen(/"msg":"Ready"/, START_MS);
    if (!hasBroker(role)) return;
    using wire = await this.connect(role, PORTS.broker);
    for (const topic of [BYSTANDER, OWN.topic]) {
      const queues = { readQueueNums: 1, writeQueueNums: 1, perm: 6, order: 'false' };
      const fields = { topic, defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG', ...queues };
      // A DLedger group takes changes only after its election.
      while ((await wire.call(this.sign({ code: 17, fields }))).code !== 0) await sleep(50);
    }
    using nameServer = await this.connect('nameserver');
    const route = this.sign({ code: 105, fields: { topic: OWN.topic } });
    while ((await nameServer.call(route)).code !== 0) await sleep(50);
  }

  connect(role: keyof typeof PORTS, port = PORTS[role]): Promise<Wire> {
    return Wire.connect(`${this.hostOf(role)}:${port}`, 5000);
  }

  sign(call: Call): Call {
    if (!this.#isSecured) return call;
    const { body = Buffer.alloc(0), fields = {} } = call;
    return { ...call, fields: signed({ body, fields } as Command, ADMIN).fields };
  }

  /** What another client asks meanwhile, on a connection of its own. */
  async askAsBystander(role: keyof typeof PORTS): Promise<Answer> {
    const send = {
      a: BYSTANDER,
      b: BYSTANDER,
      c: 'TBW102',
      d: 1,
      e: 0,
      f: 0,
      g: 1,
      h: 0,
      n: 'group',
    };
    const message = { code: 310, fields: send, body: Buffer.from('body') };
    const route = { code: 105, fields: { topic: BYSTANDER } };
    const calls: Partial<Record<Role, Call>> = { nameserver: route, controller: { code: 1005 } };
    using wire = await this.connect(role, PORTS[hasBroker(role) ? 'broker' : role]);
    return await wire.call(this.sign(calls[role] ?? message), 60_000);
  }

  requireRunning(after: string): void {
    for (const [role, { process }] of this.#servers) {
      if (process.exit === undefined) continue;
      const lines = process.tail().replaceAll(/(.{300}).+/g, '$1…');
      throw new Error(`The ${role} ended with ${process.exit.signal} after ${after}: ${lines}`);
    }
  }

  peakMiBOf(role: Role): number | undefined {
    return this.#servers.get(role)?.peakMiB;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers.values()) await server[Symbol.asyncDispose]();
    this.#scratch[Symbol.dispose]();
  }

  #optionsOf(role: Role): Record<string, string | number | boolean> {
    const [host, folder] = [this.hostOf(role), `${this.#scratch.path}/${role}`];
    const namesrvAddr = `${this.hostOf('nameserver')}:${PORTS.nameserver}`;
    const broker = {
      namesrvAddr,
      brokerName: 'group',
      brokerIP1: host,
      storePathRootDir: folder,
      brokerConfigPath: `${folder}/options`,
      enablePropertyFilter: true,
      enableLmq: true,
      enableMultiDispatch: true,
    };
    const brokerFile = `${folder}.conf`;
    if (role === 'container') writeFileSync(brokerFile, linesOf(broker).join('\n'));
    const own = {
      nameserver: { kvConfigPath: `${folder}/kv.json` },
      controller: {
        controllerDLegerPeers: `n0-${host}:${PORTS.controller}`,
        controllerStorePath: folder,
        configStorePath: `${folder}/options`,
      },
      broker,
      dledger: {
        ...broker,
        enableDLegerCommitLog: true,
        dLegerGroup: 'group',
        dLegerPeers: `n0-${host}:${PORTS.dledger}`,
        dLegerSelfId: 'n0',
      },
      container: { namesrvAddr, brokerConfigPaths: brokerFile },
      proxy: {
        namesrvAddr,
        httpEnabled: true,
        grpcServerPort: OTHER_PORTS.grpc,
        remotingListenPort: PORTS.proxy,
      },
      dashboard: { namesrvAddr, listenPort: OTHER_PORTS.dashboard },
    };
    const management = { managementAddress: host, managementPort: OTHER_PORTS.management };
    return { bindAddress: host, ...management, ...own[role], ...(this.#isSecured && SECURED) };
  }
}

const hasBroker = (role: Role) => role === 'broker' || role === 'dledger' || role === 'container';

const linesOf = (options: object): string[] =>
  Object.entries(options).map((pair) => pair.join('='));

const SECURED = {
  authenticationEnabled: true,
  authorizationEnabled: true,
  initAuthenticationUser: JSON.stringify({ username: ADMIN.accessKey, password: ADMIN.secretKey }),
  innerClientAuthenticationCredentials: '{"accessKey":"servers","secretKey":"servers-secret"}',
};

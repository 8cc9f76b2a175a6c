/** Real servers, each with the smallest memory that a shipped manifest gives it. Needs root. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, signed } from '../../protocol/mod.ts';
import { WITH_USERS } from '../cluster/layout.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { ADMIN, type ClusterSpec, isSecured } from '../cluster/spec.ts';
import { Capped, type Caps } from '../processes/capped.ts';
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
const START_MS = 60_000;
const MANAGEMENT = `managementPort=${OTHER_PORTS.management}`;
const OF_BROKERS = ['enablePropertyFilter=true', 'enableLmq=true', 'enableMultiDispatch=true'];
const GROUP = { name: 'group', settings: OF_BROKERS };

/** What a server needs around it. A dashboard and a container are no part of a `ClusterSpec`. */
const specs: Readonly<Record<Role, ClusterSpec>> = {
  nameserver: { groups: [GROUP] },
  controller: { groups: [], nameServers: 0, controllers: 1 },
  broker: { groups: [GROUP] },
  proxy: { groups: [GROUP], proxies: 1 },
  dashboard: { groups: [GROUP] },
  dledger: { groups: [{ ...GROUP, replication: 'dledger', brokers: 1 }] },
  container: { groups: [] },
};

const HOSTS: Readonly<Record<Role, string>> = {
  nameserver: 'names0',
  controller: 'controller0',
  broker: 'group0',
  proxy: 'proxy0',
  dashboard: 'dashboard',
  dledger: 'group0',
  container: 'container',
};

const capsOf = (role: Role): Caps => ({ memoryMiB: MEMORY_MIB[role], openFiles: 4096 });

export class SmallCluster implements AsyncDisposable {
  readonly #cluster: ProcessCluster;
  /** The dashboard or the container. */
  #other: Capped | undefined;

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  /** Starts a server with those that it needs, and gives it what a bystander asks for. */
  static async start(role: Role, hasUsers: boolean): Promise<SmallCluster> {
    const settings = {
      all: [MANAGEMENT],
      broker: ['dLegerGroup=group'],
      proxy: ['httpEnabled=true'],
    };
    const spec = { ...specs[role], security: hasUsers ? 'users' : 'none', settings } as const;
    const cluster = await ProcessCluster.start(spec, { capsOf: (plan) => capsOf(plan.role) });
    await using failed = new AsyncDisposableStack();
    const small = failed.use(new SmallCluster(cluster));
    if (role === 'dashboard' || role === 'container') await small.#startOther(role);
    if (role !== 'controller') await small.#addTopics(role === 'container' ? role : 'broker');
    failed.move();
    return small;
  }

  hostOf(role: Role): string {
    return this.#cluster.network.host(HOSTS[role]).address;
  }

  connect(role: keyof typeof PORTS, port = PORTS[role]): Promise<Wire> {
    return Wire.connect(`${this.hostOf(role)}:${port}`, 5000);
  }

  sign(call: Call): Call {
    if (!isSecured(this.#cluster.spec)) return call;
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
    const all = [...this.#cluster.servers, this.#other].map((server) => server?.process);
    const ended = all.find((process) => process?.exit !== undefined);
    if (ended === undefined) return;
    const lines = ended.tail().replaceAll(/(.{300}).+/g, '$1…');
    throw new Error(`A server ended with ${ended.exit?.signal} after ${after}: ${lines}`);
  }

  peakMiBOf(role: Role): number | undefined {
    return (this.#other ?? this.#cluster.server(HOSTS[role])).peakMiB;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#other?.[Symbol.asyncDispose]();
    await this.#cluster[Symbol.asyncDispose]();
  }

  async #startOther(role: 'dashboard' | 'container'): Promise<void> {
    const { folder, nameServers, spec } = this.#cluster;
    const host = this.hostOf(role);
    const routes = `namesrvAddr=${nameServers}`;
    const store = [`storePathRootDir=${folder}/store`, `brokerConfigPath=${folder}/options`];
    const broker = [routes, 'brokerName=group', `brokerIP1=${host}`, ...store, ...OF_BROKERS];
    writeFileSync(`${folder}/broker.conf`, broker.join('\n'));
    const own = {
      dashboard: `listenPort=${OTHER_PORTS.dashboard}`,
      container: `brokerConfigPaths=${folder}/broker.conf`,
    };
    const place = [`bindAddress=${host}`, `managementAddress=${host}`, MANAGEMENT, routes];
    const users = isSecured(spec) ? WITH_USERS : [];
    this.#other = new Capped([role, ...place, own[role], ...users], capsOf(role));
    await this.#other.process.seen(/"msg":"Ready"/, START_MS);
  }

  async #addTopics(role: 'broker' | 'container'): Promise<void> {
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
}

const hasBroker = (role: Role) => role === 'broker' || role === 'dledger' || role === 'container';

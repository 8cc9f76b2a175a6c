/** Shortcuts for the users of a secured cluster: a group of the brokers `a` and `b`, and a proxy. */

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import type { Broker } from '../../broker/mod.ts';
import { containerSchema, startContainer } from '../../cli/container/server/mod.ts';
import { DirectAdmin } from '../../client/mod.ts';
import { type Outgoing, plainOf, RemotingClient, signing } from '../../network/remoting/mod.ts';
import type { PolicyEntry, TenantChange } from '../../protocol/bodies/mod.ts';
import { brokerRequests, type Command, type Credentials } from '../../protocol/mod.ts';
import { loadConfig } from '../../runtime/config/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { WITH_USERS } from '../cluster/layout.ts';
import { ADMIN, type ClusterSpec, type Settings } from '../cluster/spec.ts';
import { isSearch } from '../levels/level.ts';
import { ApiClient, signInHeaders } from '../simulation/clients/api-client.ts';
import { GrpcClient } from '../simulation/clients/grpc-client.ts';
import { SMALL_FILES } from '../simulation/clusters/servers.ts';
import { SimulatedCluster } from '../simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBroker } from '../simulation/clusters/specs.ts';
import type { Host } from '../simulation/host.ts';
import { writeServerFiles } from './certificates.ts';

/** How a password begins in the log. Its reader could test guesses of the servers' password. */
export const ENCRYPTED_PASSWORD = '~~~encrypted:';
/** The first bytes of a replica with the id 9. */
export const REPLICA_HANDSHAKE = Buffer.from('00000001000000000000000000000009', 'hex');

const BROKERS = ['a', 'b'];
const HTTP = ['httpEnabled=true', 'passwordsWithoutTls=true'];
const CERTIFICATE = ['tls.server.certPath=/tls/server.pem', 'tls.server.keyPath=/tls/server.key'];
export const ENFORCED_TLS = [...CERTIFICATE, 'tls.server.mode=enforcing', 'useTLS=true'];

export interface ClosedOptions {
  /** Settings of all servers, and further ones of the brokers and of the name server. */
  readonly all?: readonly string[];
  readonly brokers?: readonly string[];
  readonly proxy?: readonly string[];
  readonly nameServer?: readonly string[];
  /** Three cost more than all other idle servers, so only the search has them by default. */
  readonly controllerCount?: number;
  /** Of each broker. */
  readonly diskBytes?: number;
  /** See `Simulation`. */
  readonly mounted?: Readonly<Record<string, (host: Host) => string>>;
}

export function withClosedCluster(
  options: ClosedOptions,
  body: (it: ClosedCluster) => Promise<void>,
): Promise<void> {
  const cluster = new ClosedCluster(options);
  cluster.start();
  // Some tests begin with servers that cannot become ready.
  const running = cluster.sleep(15_000).then(() => body(cluster));
  return cluster.simulation.settle(running, 3_600_000);
}

export class ClosedCluster extends SimulatedCluster {
  readonly brokerHosts = BROKERS.map((name) => this.server(name).host);
  /** Of the host on which clients run, without TLS. */
  readonly plain = plainOf(this.runtime);
  readonly #containers: Host[] = [];
  readonly #clients = new Map<string, RemotingClient>();

  constructor(options: ClosedOptions) {
    const { diskBytes, mounted = {} } = options;
    super(specOf(options), {
      hostOptionsOf: ({ group }) => (group === 'group' && diskBytes ? { diskBytes } : {}),
    });
    for (const entry of Object.entries(mounted)) this.simulation.mounted.set(...entry);
  }

  /** Of all servers, also of containers. */
  get hosts(): Host[] {
    return [...this.servers.map(({ host }) => host), ...this.#containers];
  }

  /** Those of the first group that run. */
  get brokers(): Broker[] {
    return this.brokerHosts.flatMap((host) => this.brokerOn(host) ?? []);
  }

  get masterHost(): Host {
    return this.findMaster('group')?.host ?? assert.fail('There is no master');
  }

  get masterBroker(): Broker {
    return this.server(this.masterHost.name).broker;
  }

  get master(): string {
    return `${this.masterHost.name}:10911`;
  }

  get users(): DirectAdmin {
    const limits = { connectTimeoutMs: 3000, callTimeoutMs: 5000, connectionsMax: 4 };
    return DirectAdmin.start(this.runtimeOf(ADMIN), limits);
  }

  /** Whether both brokers have the same log. */
  get isInSync(): boolean {
    return new Set(BROKERS.map((name) => this.server(name).broker.store.writtenEnd)).size === 1;
  }

  runtimeOf(credentials: Credentials | undefined): Runtime {
    return signing(this.runtime, credentials);
  }

  /** Starts a group of one broker. */
  async startGroup(name: string, more: Settings = [], memoryBytes?: number): Promise<Host> {
    this.addGroup(singleBroker(name, more));
    this.server(name).memoryBytes = memoryBytes;
    await this.sleep(5000);
    return this.server(name).host;
  }

  /** Starts another proxy. */
  async addProxy(name: string, more: Settings, usual = WITH_USERS): Promise<void> {
    this.startProxy(name, [...usual, `namesrvAddr=${NAME_SERVER}`, ...more]);
    await this.sleep(1000);
  }

  /** Starts a container at `container:10811`. It has no brokers, and finds no files of brokers. */
  async addContainer(settings: readonly string[] = []): Promise<void> {
    const host = this.simulation.host('container');
    this.#containers.push(host);
    const { config, given } = loadConfig(containerSchema, {
      host: { name: host.name, address: host.name, homeFolder: '/data', environment: {} },
      assignments: [...WITH_USERS, ...settings],
    });
    const openBroker = () => Promise.reject(new Error('there is no such file'));
    host.start(async (runtime) => {
      writeServerFiles(runtime, '/tls');
      await startContainer(runtime, config, { given, openBroker });
    });
    await this.sleep(1000);
  }

  /** Starts the DLedger group `voters`, on the hosts `n0` to `n2`. */
  async addDledgerGroup(more: Settings = []): Promise<Broker[]> {
    const hosts = ['n0', 'n1', 'n2'];
    const settings = ['namesrvAddr=', ...more];
    this.addGroup({ name: 'voters', replication: 'dledger', hosts, settings });
    await this.sleep(5000);
    return hosts.map((name) => this.server(name).broker);
  }

  /** Each rule is written like `Allow Pub,Sub Topic:orders`, perhaps with addresses after it. */
  async addUser(name: string, ...rules: string[]): Promise<Credentials> {
    const secretKey = `${name}-password`;
    await using users = this.users;
    await users.createUser(this.master, name, { password: secretKey });
    const entries = rules.map((rule): PolicyEntry => {
      const [decision = '', actions = '', resource = '', ...sourceIps] = rule.split(' ');
      return { decision, actions: actions.split(','), resource, sourceIps };
    });
    if (entries.length > 0) await users.putRules(this.master, name, [{ entries }]);
    return { accessKey: name, secretKey };
  }

  /** Creates the tenant `name` with the prefix `name`, and its administrator of that name. */
  async addTenant(name: string, change: TenantChange = {}): Promise<Credentials> {
    const password = `${name}-password`;
    await using users = this.users;
    await users.putTenant(this.master, name, { prefixes: [name], ...change });
    await users.createUser(this.master, name, { password, tenant: name, isTenantAdmin: true });
    return { accessKey: name, secretKey: password };
  }

  call(who: Credentials | undefined, request: Outgoing, address = this.master): Promise<Command> {
    const key = JSON.stringify(who ?? '');
    const client = this.#clients.get(key) ?? new RemotingClient(this.runtimeOf(who));
    this.#clients.set(key, client);
    return client.call(address, request, { timeoutMs: 40_000 });
  }

  send(who: Credentials | undefined, topic: string, address = this.master): Promise<Command> {
    const fields = { a: 'shop', b: topic, c: 'TBW102', d: '1', e: '0', f: '0', g: '1', h: '0' };
    const { code } = brokerRequests.SEND_MESSAGE_V2;
    return this.call(who, { code, fields, body: Buffer.from(`for ${topic}`) }, address);
  }

  /** What a port of the master sends to a plain connection after these bytes. */
  async answerTo(port: number, ...parts: Buffer[]): Promise<Buffer> {
    const received: Buffer[] = [];
    const events = {
      onData: (bytes: Buffer) => void received.push(Buffer.from(bytes)),
      onDrain() {},
      onClose() {},
    };
    const connection = await this.plain.network.dial(
      { host: this.masterHost.name, port },
      events,
      1000,
    );
    connection.write(Buffer.concat(parts));
    await this.sleep(2000);
    connection.destroy();
    return Buffer.concat(received);
  }

  async grpcClient(
    who: Credentials | undefined,
    port = 8081,
    id = 'client',
    host = 'proxy0',
  ): Promise<GrpcClient> {
    const client = await GrpcClient.connect(this.runtime, { host, port }, id);
    if (who !== undefined) client.metadata = signedMetadata(this.plain, who);
    return client;
  }

  async httpClient(who: Credentials | undefined, port = 8081, host = 'proxy0'): Promise<ApiClient> {
    const client = await ApiClient.connect(this.runtime, { host, port });
    if (who !== undefined) client.headers = signInHeaders(who);
    return client;
  }
}

export function signedMetadata({ clock }: Runtime, who: Credentials): Record<string, string> {
  const time = new Date(clock.wallMs()).toISOString().replace(/[-:]|\.\d+/g, '');
  const signature = createHmac('sha1', who.secretKey).update(time).digest('hex');
  const authorization = `MQv2-HMAC-SHA1 Credential=${who.accessKey}//x, SignedHeaders=x-mq-date-time, Signature=${signature}`;
  return { authorization, 'x-mq-date-time': time };
}

function specOf(options: ClosedOptions): ClusterSpec {
  const { all = [], brokers = [], nameServer = [], proxy = [] } = options;
  const settings = ['groupListenPort=10921', 'totalReplicas=1', ...all, ...brokers];
  return {
    groups: [{ name: 'group', replication: 'controllers', hosts: BROKERS, settings }],
    controllers: options.controllerCount ?? (isSearch ? 3 : 1),
    proxies: 1,
    security: all.includes('useTLS=true') ? 'users and TLS' : 'users',
    settings: {
      nameserver: [...all, ...nameServer],
      controller: all,
      broker: SMALL_FILES,
      proxy: [...all, ...HTTP, ...proxy],
    },
  };
}

/** A simulated cluster with authentication: a name server, controllers, two brokers and a proxy. */
import { createHmac } from 'node:crypto';
import type { Broker } from '../../broker/mod.ts';
import { DirectAdmin } from '../../client/mod.ts';
import { loadConfig } from '../../config/mod.ts';
import { containerSchema, startContainer } from '../../container/mod.ts';
import type { PolicyEntry, TenantChange } from '../../protocol/bodies/mod.ts';
import { brokerRequests, type Command, type Credentials } from '../../protocol/mod.ts';
import { clientTls, type Outgoing, overTls, RemotingClient, signing } from '../../remoting/mod.ts';
import { makeDurableFolder, type Runtime, sleep } from '../../runtime/mod.ts';
import { ApiClient, signInHeaders } from '../../simulation/clients/api-client.ts';
import { GrpcClient } from '../../simulation/clients/grpc-client.ts';
import * as servers from '../../simulation/clusters/servers.ts';
import type { Host, Main } from '../../simulation/host.ts';
import { Simulation } from '../../simulation/mod.ts';
import { isSearch } from '../form.ts';
import { writeServerFiles } from './certificates.ts';

export const ADMIN: Credentials = { accessKey: 'admin', secretKey: 'admin-password' };
export const SERVERS: Credentials = { accessKey: 'servers', secretKey: 'servers-password' };
/** How a password begins in the log. Its reader could test guesses of the servers' password. */
export const ENCRYPTED_PASSWORD = '~~~encrypted:';
export const NAME_SERVER = 'names:9876';
/** The first bytes of a replica with the id 9. */
export const REPLICA_HANDSHAKE = Buffer.from('00000001000000000000000000000009', 'hex');

export const CLOSED = [
  'authenticationEnabled=true',
  'authorizationEnabled=true',
  'signAsRole=true',
  `initAuthenticationUser=${JSON.stringify({ username: ADMIN.accessKey, password: ADMIN.secretKey })}`,
  `innerClientAuthenticationCredentials=${JSON.stringify(SERVERS)}`,
];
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

export class ClosedCluster {
  readonly simulation: Simulation;
  readonly brokerHosts: Host[];
  readonly brokers = new Map<Host, Broker>();
  /** Of all servers. */
  readonly hosts: Host[] = [];
  /** `host:port` of all that a server has listened on. */
  readonly ports = new Set<string>();
  /** Of the host on which clients run, without TLS. */
  readonly plain: Runtime;
  #runtime: Runtime;
  readonly #clients = new Map<string, RemotingClient>();

  constructor({ all = [], diskBytes, mounted = {} }: ClosedOptions) {
    this.simulation = new Simulation(1, { eventsATurn: all.includes('useTLS=true') ? 1 : 64 });
    for (const entry of Object.entries(mounted)) this.simulation.mounted.set(...entry);
    this.brokerHosts = ['a', 'b'].map((name) =>
      this.simulation.host(name, diskBytes ? { diskBytes } : {}),
    );
    this.plain = this.simulation.host('clients').boot();
    this.#runtime = this.plain;
  }

  static run(options: ClosedOptions, body: (it: ClosedCluster) => Promise<void>): Promise<void> {
    const cluster = new ClosedCluster(options);
    const running = cluster.#start(options).then(() => body(cluster));
    return cluster.simulation.settle(running, 3_600_000);
  }

  get masterHost(): Host {
    const host = this.brokerHosts.find(
      (one) => one.isRunning && this.brokers.get(one)?.role.isMaster,
    );
    if (host === undefined) throw new Error('There is no master');
    return host;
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
    return new Set(Array.from(this.brokers.values(), ({ store }) => store.writtenEnd)).size === 1;
  }

  runtimeOf(credentials: Credentials | undefined): Runtime {
    return signing(this.#runtime, credentials);
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.plain.clock, durationMs);
  }

  /** Starts a group of one broker, without TLS. */
  async addGroup(name: string, more: readonly string[] = [], memoryBytes?: number): Promise<Host> {
    const host = this.simulation.host(name);
    const settings = [...CLOSED, `namesrvAddr=${NAME_SERVER}`, ...servers.SMALL_FILES];
    const program = servers.brokerProgram(host, [...settings, ...more]);
    this.#boot(host, (runtime) => {
      if (memoryBytes !== undefined) Object.assign(runtime.disk, { memoryBytes });
      return program(runtime);
    });
    await this.sleep(5000);
    return host;
  }

  /** Starts another proxy. */
  async addProxy(name: string, more: readonly string[], usual = CLOSED): Promise<void> {
    const host = this.simulation.host(name);
    const settings = [...usual, `namesrvAddr=${NAME_SERVER}`, ...more];
    this.#boot(
      host,
      servers.proxyProgram(host, settings, () => undefined),
    );
    await this.sleep(1000);
  }

  /** Starts a container at `container:10811`. It has no brokers, and finds no files of brokers. */
  async addContainer(settings: readonly string[] = []): Promise<void> {
    const host = this.simulation.host('container');
    const { config, given } = loadConfig(containerSchema, {
      host: { name: host.name, address: host.name, homeFolder: '/data', environment: {} },
      assignments: [...CLOSED, ...settings],
    });
    const openBroker = () => Promise.reject(new Error('there is no such file'));
    this.#boot(host, async (runtime) => {
      await startContainer(runtime, config, { given, openBroker });
    });
    await this.sleep(1000);
  }

  /** Starts the DLedger group `voters`, on the hosts `n0` to `n2`. */
  async addDledgerGroup(settings: readonly string[] = []): Promise<Broker[]> {
    const ids = ['n0', 'n1', 'n2'];
    const started: Broker[] = [];
    const peers = `dLegerPeers=${ids.map((id) => `${id}-${id}:40911`).join(';')}`;
    const group = ['brokerName=voters', 'enableDLegerCommitLog=true', peers];
    for (const id of ids) {
      const host = this.simulation.host(id);
      const own = [...CLOSED, ...group, `dLegerSelfId=${id}`, ...servers.SMALL_FILES, ...settings];
      this.#boot(
        host,
        servers.brokerProgram(host, own, (broker) => started.push(broker)),
      );
    }
    await this.sleep(5000);
    return started;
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
    host = 'proxy',
  ): Promise<GrpcClient> {
    const client = await GrpcClient.connect(this.#runtime, { host, port }, id);
    if (who !== undefined) client.metadata = signedMetadata(this.plain, who);
    return client;
  }

  async httpClient(who: Credentials | undefined, port = 8081, host = 'proxy'): Promise<ApiClient> {
    const client = await ApiClient.connect(this.#runtime, { host, port });
    if (who !== undefined) client.headers = signInHeaders(who);
    return client;
  }

  async #start({
    all = [],
    brokers = [],
    controllerCount = isSearch ? 3 : 1,
    nameServer = [],
    proxy: ofProxy = [],
  }: ClosedOptions): Promise<void> {
    const settings = [...CLOSED, ...all];
    const ofClients = [...settings, `namesrvAddr=${NAME_SERVER}`];
    const [names, proxy] = [this.simulation.host('names'), this.simulation.host('proxy')];
    const controllers = ['controller', 'second', 'third']
      .slice(0, controllerCount)
      .map((name) => this.simulation.host(name));
    if (all.includes('useTLS=true')) {
      this.#runtime = overTls(this.plain, clientTls({ verifiesServer: false }));
    }
    this.#boot(names, servers.nameServerProgram(names, [...settings, ...nameServer]));
    for (const host of controllers) {
      this.#boot(host, servers.controllerProgram(host, controllers, undefined, settings));
    }
    const group = [
      'brokerName=group',
      'enableControllerMode=true',
      `controllerAddr=${controllers.map(({ name }) => `${name}:9878`).join(';')}`,
      'groupListenPort=10921',
    ];
    for (const host of this.brokerHosts) {
      const own = [...ofClients, ...group, ...servers.SMALL_FILES, ...brokers];
      this.#boot(
        host,
        servers.brokerProgram(host, own, (broker) => this.brokers.set(host, broker)),
      );
    }
    this.#boot(
      proxy,
      servers.proxyProgram(proxy, [...ofClients, ...HTTP, ...ofProxy], () => undefined),
    );
    await this.sleep(15_000);
  }

  #boot(host: Host, program: Main): void {
    this.hosts.push(host);
    host.start((runtime) => {
      const { disk, network } = runtime;
      makeDurableFolder(disk, '/tls');
      // A host can restart with a full disk.
      if (!disk.exists('/tls/server.key')) writeServerFiles(runtime, '/tls');
      const listen = network.listen.bind(network);
      network.listen = (address, accept) => {
        this.ports.add(`${host.name}:${address.port}`);
        return listen(address, accept);
      };
      return program(runtime);
    });
  }
}

export function signedMetadata({ clock }: Runtime, who: Credentials): Record<string, string> {
  const time = new Date(clock.wallMs()).toISOString().replace(/[-:]|\.\d+/g, '');
  const signature = createHmac('sha1', who.secretKey).update(time).digest('hex');
  const authorization = `MQv2-HMAC-SHA1 Credential=${who.accessKey}//x, SignedHeaders=x-mq-date-time, Signature=${signature}`;
  return { authorization, 'x-mq-date-time': time };
}

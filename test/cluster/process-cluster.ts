/** Builds a `ClusterSpec` of real processes. All that it makes ends when it is disposed of. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientTls, overTls } from '../../network/remoting/mod.ts';
import { makeCertificate, type Runtime } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import type { Caps } from '../processes/capped.ts';
import { Scratch } from '../processes/scratch.ts';
import { SmallDisk } from '../processes/small-disk.ts';
import { idOf, PORTS, planServers, type ServerPlan } from './layout.ts';
import { findElected, findGroupObstacle, isReady, listLeaders } from './logged-state.ts';
import { Namespaces } from './namespaces.ts';
import { loopback, type Network } from './network.ts';
import { ProcessServer } from './process-server.ts';
import { addressesOf, CLIENTS, type RunningCluster, serversOf } from './running-cluster.ts';
import type { ClusterSpec, GroupSpec, Settings, Site } from './spec.ts';

export interface ProcessOptions {
  /** Links can be cut, but clients must run in the namespace of the host `CLIENTS`. Needs root. */
  readonly hasNamespaces?: boolean;
  /** Each group with elections gets an address that leads to its master, as on Kubernetes. */
  readonly hasGroupAddresses?: boolean;
  /** Each broker gets a disk of its own with this size. Needs root. */
  readonly diskBytes?: number | undefined;
  /** Only for this checkout, on loopback addresses. Needs root. */
  readonly capsOf?: (server: ServerPlan) => Caps | undefined;
  /** By default this one. */
  readonly checkout?: string | undefined;
}

const HEAL_MS = 90_000;
const LOOK_MS = 50;
/** Where all brokers take clients of the master, if there is a balancer in front of them. */
const GROUP_PORT = 10_921;

export class ProcessCluster implements RunningCluster<ProcessServer>, AsyncDisposable {
  readonly spec: ClusterSpec;
  readonly servers: ProcessServer[] = [];
  readonly runtime: Runtime;
  /** It gives an address to any other host of a test, too. */
  readonly network: Network;
  /** For other files of the test, too. Its `ca.pem` has signed the servers' certificate. */
  readonly folder: string;
  /** It may sign certificates of clients, too. */
  readonly authority = makeCertificate({
    commonName: 'authority',
    nowMs: Date.now(),
    validDays: 365,
  });
  readonly cut?: (from: string, to: string, isOneWay?: boolean) => Promise<void>;
  readonly #open = new AsyncDisposableStack();
  /** The hosts that pass the connections of clients on. */
  readonly #balancers: string[] = [];

  private constructor(spec: ClusterSpec, network: Network) {
    this.spec = spec;
    this.network = this.#open.use(network);
    this.folder = this.#open.use(new Scratch()).path;
    const plain = nodeRuntime();
    this.runtime = this.#hasTls ? overTls(plain, clientTls({ verifiesServer: false })) : plain;
    if (network instanceof Namespaces) this.cut = this.#cut.bind(this, network);
  }

  /** Resolves when all servers are ready. */
  static async start(spec: ClusterSpec, options?: ProcessOptions): Promise<ProcessCluster> {
    await using failed = new AsyncDisposableStack();
    const cluster = failed.use(await ProcessCluster.make(spec, options));
    await cluster.heal();
    failed.move();
    return cluster;
  }

  /** No server runs yet. */
  static async make(spec: ClusterSpec, options: ProcessOptions = {}): Promise<ProcessCluster> {
    await using failed = new AsyncDisposableStack();
    const network = options.hasNamespaces ? new Namespaces() : await loopback();
    const cluster = failed.use(new ProcessCluster(spec, network));
    await cluster.#addServers(options);
    cluster.#addCertificates();
    if (options.hasGroupAddresses) cluster.#addGroupAddresses();
    failed.move();
    return cluster;
  }

  /** As clients take them: separated by semicolons. */
  get nameServers(): string {
    return addressesOf(this, 'nameserver').join(';');
  }

  /** With them, a server of a cluster without TLS accepts it too. */
  get tlsSettings(): Settings {
    const { folder } = this;
    return [`tls.server.certPath=${folder}/server.pem`, `tls.server.keyPath=${folder}/server.key`];
  }

  server(name: string): ProcessServer {
    const found = this.servers.find((server) => server.name === name);
    if (found === undefined) throw new Error(`Cannot find the server "${name}"`);
    return found;
  }

  brokersOf(group: string, site?: Site): ProcessServer[] {
    return serversOf(this, 'broker', site).filter((server) => server.group === group);
  }

  groupAddressOf(group: string, site: Site = 'east'): string {
    return `${this.network.host(`${site}-group-${group}`).address}:${PORTS.broker}`;
  }

  /** Call it before the test's own process connects. An address in a namespace would lead elsewhere. */
  requireLoopback(): void {
    if (!(this.network instanceof Namespaces)) return;
    throw new Error('Cannot connect from the test: the servers are in network namespaces');
  }

  findMaster(group: string, site?: Site): ProcessServer | undefined {
    const brokers = this.brokersOf(group, site);
    const isElected = this.#electing.some(({ name }) => name === group);
    return isElected ? findElected(brokers) : brokers.slice(0, 1).find((it) => it.isRunning);
  }

  requireMaster(group: string): ProcessServer {
    const master = this.findMaster(group);
    if (master === undefined) throw new Error(`${group} has no master\n${this.story()}`);
    return master;
  }

  /** The controller that most of the others follow. */
  requireLeader(site: Site = 'east'): ProcessServer {
    const controllers = serversOf(this, 'controller', site);
    const followed = listLeaders(controllers);
    const leader = controllers.find(
      ({ name }) => 2 * followed.filter((id) => id === idOf(name)).length > followed.length,
    );
    if (leader === undefined) throw new Error(`No controller leads\n${this.story()}`);
    return leader;
  }

  async heal(): Promise<void> {
    if (this.network instanceof Namespaces) await this.network.mend();
    for (const server of this.servers) {
      server.freeDisk();
      server.thaw();
      server.start();
    }
    await this.until(() => this.#findObstacle());
  }

  /** Waits until `findObstacle` finds none. */
  async until(findObstacle: () => string | undefined): Promise<void> {
    const endMs = performance.now() + HEAL_MS;
    for (let obstacle = findObstacle(); obstacle !== undefined; obstacle = findObstacle()) {
      if (performance.now() > endMs) {
        throw new Error(`The cluster does not get on: ${obstacle}\n${this.story()}`);
      }
      await sleep(LOOK_MS);
    }
  }

  /** Throws if a server has ended that nobody has stopped or killed. */
  requireNoCrash(): void {
    const ended = this.servers.find((server) => server.hasEndedByItself);
    if (ended) throw new Error(`${ended.name} has ended by itself: ${ended.process.tail()}`);
  }

  /** The newest lines of all logs, for the message of a failure. */
  story(lineCount = 60): string {
    return this.servers
      .flatMap(({ name, log }) => log.all.map((entry) => ({ name, entry })))
      .toSorted((one, other) => one.entry.time.localeCompare(other.entry.time))
      .slice(-lineCount)
      .map(({ name, entry }) => `${name} ${JSON.stringify(entry)}`)
      .join('\n');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#open.disposeAsync();
  }

  get #hasTls(): boolean {
    return this.spec.security === 'users and TLS';
  }

  get #electing(): GroupSpec[] {
    const { groups } = this.spec;
    return groups.filter((it) => it.replication === 'controllers' || it.replication === 'dledger');
  }

  get #sites(): Site[] {
    return [...new Set(this.servers.map(({ site }) => site))];
  }

  async #addServers({ diskBytes, capsOf, checkout }: ProcessOptions): Promise<void> {
    const hostOf = (server: string): string => this.network.host(server).address;
    for (const plan of planServers(this.spec, { hostOf, tlsFolder: this.folder })) {
      const hasOwnDisk = plan.role === 'broker' && diskBytes !== undefined;
      const folder = hasOwnDisk ? await this.#mountDisk(diskBytes) : `${this.folder}/${plan.name}`;
      const host = this.network.host(plan.name);
      const server = new ProcessServer(plan, { host, folder, hasOwnDisk, caps: capsOf?.(plan) });
      server.checkout = checkout;
      this.servers.push(this.#open.use(server));
    }
  }

  async #mountDisk(bytes: number): Promise<string> {
    const disk = this.#open.use(await SmallDisk.make(bytes));
    if (!disk.mounted) throw new Error('Cannot mount the disk of a broker: this needs root');
    return disk.path;
  }

  #addCertificates(): void {
    const { folder, servers, authority: issuer } = this;
    const groups = this.#sites.flatMap((site) =>
      this.#electing.map(({ name }) => this.groupAddressOf(name, site)),
    );
    const names = [...servers.map(({ address }) => address), ...groups].map((address) =>
      address.replace(/:\d+$/, ''),
    );
    const validity = { nowMs: Date.now(), validDays: 365 };
    const { cert, key } = makeCertificate({ commonName: 'servers', names, issuer, ...validity });
    writeFileSync(`${folder}/ca.pem`, issuer.cert);
    writeFileSync(`${folder}/server.pem`, cert);
    writeFileSync(`${folder}/server.key`, key);
    const trust = ['tls.client.authServer=true', `tls.client.trustCertPath=${folder}/ca.pem`];
    if (this.#hasTls) for (const server of servers) server.configure(trust);
  }

  #addGroupAddresses(): void {
    for (const site of this.#sites) {
      for (const { name } of this.#electing) {
        const brokers = this.brokersOf(name, site);
        const settings = [`groupAddress=${this.groupAddressOf(name, site)}`];
        // Only on one machine can an address move from broker to broker.
        if (this.network instanceof Namespaces) {
          const balancer = `${site}-group-${name}`;
          const names = brokers.map((broker) => broker.name);
          this.network.balance(balancer, PORTS.broker, names, GROUP_PORT);
          this.#balancers.push(balancer);
          settings.push(`groupListenPort=${GROUP_PORT}`);
        }
        for (const broker of brokers) broker.configure(settings);
      }
    }
  }

  async #cut(network: Namespaces, from: string, to: string, isOneWay = false): Promise<void> {
    const hostsOf = (name: string) => (name === CLIENTS ? [name, ...this.#balancers] : [name]);
    const block = (sender: string, receiver: string): Promise<void>[] =>
      hostsOf(sender).flatMap((one) => hostsOf(receiver).map((it) => network.lose(one, it, 1)));
    await Promise.all([...block(from, to), ...(isOneWay ? [] : block(to, from))]);
  }

  #findObstacle(): string | undefined {
    this.requireNoCrash();
    const unready = this.servers.find((server) => !isReady(server));
    if (unready !== undefined) return `${unready.name} is not ready`;
    for (const site of this.#sites) {
      const leaders = new Set(listLeaders(serversOf(this, 'controller', site)));
      if (leaders.size > 1 || leaders.has(undefined)) return 'the controllers have no one leader';
    }
    return this.spec.groups
      .map(({ name, replication }) => findGroupObstacle(this.brokersOf(name), replication))
      .find((obstacle) => obstacle !== undefined);
  }
}

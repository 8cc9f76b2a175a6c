/**
 * Builds a `ClusterSpec` in the simulator, with the real servers. Its methods wait in simulated time,
 * so they belong inside `run` or `simulation.settle`.
 */
import { type Broker } from '../../../broker/mod.ts';
import { clientTls, overTls } from '../../../network/remoting/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { planServers, type ServerPlan } from '../../cluster/layout.ts';
import { CLIENTS, type RunningCluster, serversOf } from '../../cluster/running-cluster.ts';
import { type ClusterSpec, type GroupSpec, type Settings, type Site } from '../../cluster/spec.ts';
import { writeServerFiles } from '../../fakes/certificates.ts';
import type { MemoryBucket } from '../../s3/memory-bucket.ts';
import type { HostOptions } from '../host.ts';
import { Simulation } from '../simulation.ts';
import { SimulatedServer } from './simulated-server.ts';

export interface SimulatedOptions {
  readonly seed?: number;
  readonly bucket?: MemoryBucket;
  readonly hostOptionsOf?: (server: ServerPlan) => HostOptions;
}

const GROUND = { hostOf: (server: string) => server, tlsFolder: '/tls' };
const HEAL_MS = 60_000;
const LOOK_MS = 100;
const RUN_MS = 3_600_000;

export class SimulatedCluster implements RunningCluster<SimulatedServer> {
  readonly simulation: Simulation;
  readonly runtime: Runtime;
  spec: ClusterSpec;
  servers: readonly SimulatedServer[] = [];
  readonly #options: SimulatedOptions;

  /** No server runs before `heal`. */
  constructor(spec: ClusterSpec, options: SimulatedOptions = {}) {
    this.spec = spec;
    this.#options = options;
    this.simulation = new Simulation(options.seed ?? 1, { eventsATurn: this.#hasTls ? 1 : 64 });
    this.runtime = this.bootClient(CLIENTS);
    this.#addServers();
  }

  /** Runs `body` once all servers are ready. */
  static run<T>(
    spec: ClusterSpec,
    body: (cluster: SimulatedCluster) => Promise<T>,
    options?: SimulatedOptions,
  ): Promise<T> {
    return new SimulatedCluster(spec, options).run(body);
  }

  /** Starts all servers, and runs `body` once they are ready. */
  run<T>(body: (cluster: this) => Promise<T>, limitMs = RUN_MS): Promise<T> {
    const running = this.heal().then(() => body(this));
    return this.simulation.settle(running, limitMs);
  }

  /** The runtime of one more host for clients. */
  bootClient(name: string): Runtime {
    const plain = this.simulation.host(name).boot();
    return this.#hasTls ? overTls(plain, clientTls({ verifiesServer: false })) : plain;
  }

  server(name: string): SimulatedServer {
    const found = this.servers.find((server) => server.name === name);
    if (found === undefined) throw new Error(`Cannot find the server "${name}"`);
    return found;
  }

  /** The broker that runs on a host now. */
  brokerOn({ name }: { readonly name: string }): Broker | undefined {
    return this.server(name).running.broker;
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.runtime.clock, durationMs);
  }

  findMaster(group: string, site?: Site): SimulatedServer | undefined {
    return serversOf(this, 'broker', site).find(
      (server) => server.group === group && server.running.broker?.role.isMaster,
    );
  }

  readonly cut = (from: string, to: string, isOneWay = false): void => {
    this.simulation.network.partition(from, to, isOneWay);
  };

  /** The broker stays in the routes for a while, because no name server hears of its end. */
  async killUnnoticed(broker: SimulatedServer): Promise<void> {
    for (const { name } of serversOf(this, 'nameserver')) this.cut(broker.name, name);
    broker.kill();
    await this.sleep(LOOK_MS);
  }

  /** Starts its brokers, and nothing else: no topic is copied. */
  addGroup(group: GroupSpec): void {
    this.spec = { ...this.spec, groups: [...this.spec.groups, group] };
    for (const server of this.#addServers()) server.start();
  }

  /**
   * Starts the brokers of `group` at one site, on new hosts or in place of those that run there. The
   * spec does not change, so this can add a replica to a group, or give a broker wrong settings.
   */
  startBrokers(group: GroupSpec, site: Site = 'east'): SimulatedServer[] {
    return planServers({ ...this.spec, groups: [group] }, GROUND)
      .filter((plan) => plan.role === 'broker' && plan.site === site)
      .map((plan) => this.#startServer(plan));
  }

  /** Starts one more proxy. It has only these settings, and none from the spec. */
  startProxy(name: string, settings: Settings, site: Site = 'east'): void {
    this.#startServer({ name, role: 'proxy', site, group: undefined, settings });
  }

  /** Starts all servers that are down, and does not wait for them. */
  start(): void {
    for (const server of this.servers) server.start();
  }

  /** Stops its brokers for good. */
  async removeGroup(name: string): Promise<void> {
    const leaving = this.servers.filter(({ group }) => group === name);
    this.spec = { ...this.spec, groups: this.spec.groups.filter((group) => group.name !== name) };
    this.servers = this.servers.filter(({ group }) => group !== name);
    await Promise.all(leaving.map((server) => server.stop()));
  }

  async heal(): Promise<void> {
    this.simulation.network.heal();
    this.start();
    const endMs = this.simulation.nowMs + HEAL_MS;
    for (let obstacle = this.#findObstacle(); obstacle; obstacle = this.#findObstacle()) {
      if (this.simulation.nowMs > endMs) throw new Error(`The cluster does not heal: ${obstacle}`);
      await this.sleep(LOOK_MS);
    }
  }

  get #hasTls(): boolean {
    return this.spec.security === 'users and TLS';
  }

  #startServer(plan: ServerPlan): SimulatedServer {
    const server = this.servers.find(({ name }) => name === plan.name) ?? this.#addServer(plan);
    server.settings = plan.settings;
    server.restart();
    return server;
  }

  /** Returns those of the spec that were not there yet. */
  #addServers(): SimulatedServer[] {
    return planServers(this.spec, GROUND)
      .filter((plan) => !this.servers.some(({ name }) => name === plan.name))
      .map((plan) => this.#addServer(plan));
  }

  #addServer(plan: ServerPlan): SimulatedServer {
    const { simulation } = this;
    const { bucket, hostOptionsOf } = this.#options;
    const host = simulation.host(plan.name, hostOptionsOf?.(plan));
    const server = new SimulatedServer(plan, { simulation, host, bucket, prepare: writeTlsFiles });
    this.servers = [...this.servers, server];
    return server;
  }

  #findObstacle(): string | undefined {
    const starting = this.servers.find((server) => server.running[server.role] === undefined);
    if (starting !== undefined) return `${starting.name} has not started`;
    const unready = serversOf(this, 'broker').find(({ running }) => !running.broker?.ready());
    if (unready !== undefined) return `${unready.name} is not ready`;
    const masterless = this.spec.groups.find(({ name }) => this.findMaster(name) === undefined);
    return masterless && `${masterless.name} has no master`;
  }
}

function writeTlsFiles(runtime: Runtime, settings: Settings): void {
  const { tlsFolder } = GROUND;
  if (settings.some((line) => line.includes(`=${tlsFolder}/`))) {
    writeServerFiles(runtime, tlsFolder);
  }
}

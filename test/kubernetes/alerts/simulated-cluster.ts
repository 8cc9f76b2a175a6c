/** A name server, a broker and a proxy in simulated time, with clients and a Prometheus. */
import { type Broker, brokerSchema, startBroker } from '../../../broker/mod.ts';
import { loadConfig } from '../../../config/mod.ts';
import { MetricsRegistry } from '../../../metrics/mod.ts';
import { nameServerSchema, startNameServer } from '../../../nameserver/mod.ts';
import {
  brokerRequests,
  type Command,
  nameServerRequests,
  type RequestHeader,
} from '../../../protocol/mod.ts';
import { proxySchema, startProxy } from '../../../proxy/mod.ts';
import { RemotingClient } from '../../../remoting/mod.ts';
import { type Disk, makeDurableFolder } from '../../../runtime/mod.ts';
import { type Host, type HostOptions, Simulation } from '../../../simulation/mod.ts';
import { sendHeader } from '../../fakes/broker-world.ts';
import { metricsPageOf } from '../../fakes/metrics-page.ts';
import { Recording } from './recording.ts';

const HOME = '/data';
export const CLUSTER = { namespace: 'mq', gantry_cluster: 'orders' } as const;

type Requests = typeof brokerRequests;

export class SimulatedCluster {
  readonly simulation = new Simulation(1, { eventsATurn: 64 });
  readonly recording = new Recording();
  readonly nameServer: Host;
  readonly broker: Host;
  readonly proxy: Host;
  readonly client: RemotingClient;
  #disk: Disk | undefined;
  readonly #registries = new Map<Host, MetricsRegistry>();

  constructor(settings: readonly string[] = [], brokerHost: HostOptions = {}) {
    this.nameServer = this.simulation.host('nameserver');
    this.broker = this.simulation.host('broker', brokerHost);
    this.client = new RemotingClient(this.simulation.host('client').boot());
    this.proxy = this.simulation.host('proxy');
    this.#startNameServer();
    this.#startBroker(settings);
    this.#startProxy();
  }

  /** The disk as the broker uses it; tests may replace its functions. */
  get disk(): Disk {
    if (this.#disk === undefined) throw new Error('The broker has not started yet');
    return this.#disk;
  }

  get at(): string {
    return `${this.broker.address}:10911`;
  }

  ask<N extends Extract<keyof Requests, string>>(
    name: N,
    header: RequestHeader<Requests, N>,
    body: Buffer = Buffer.alloc(0),
  ): Promise<Command> {
    const { code, request } = brokerRequests[name];
    // The type of the parameter guarantees that the header belongs to this row.
    const fields = request.encode(header as never);
    return this.simulation.settle(this.client.call(this.at, { code, fields, body }), 600_000);
  }

  /** Sends the requests at once. */
  askAll<N extends Extract<keyof Requests, string>>(
    name: N,
    headers: readonly RequestHeader<Requests, N>[],
  ): Promise<Command[]> {
    const { code, request } = brokerRequests[name];
    const calls = headers.map((header) =>
      this.client.call(this.at, { code, fields: request.encode(header as never) }),
    );
    return this.simulation.settle(Promise.all(calls), 600_000);
  }

  send(body: Buffer = Buffer.from('hello')): Promise<Command> {
    return this.ask('SEND_MESSAGE', sendHeader(), body);
  }

  askProxyForRoute(topic: string): Promise<Command> {
    const { code } = nameServerRequests.GET_ROUTEINFO_BY_TOPIC;
    const call = this.client.call(`${this.proxy.address}:8080`, { code, fields: { topic } });
    return this.simulation.settle(call, 600_000);
  }

  /** Lets time pass, with a scrape each minute. `each` is done in every minute. */
  async pass(minutes: number, each: () => Promise<unknown> = () => Promise.resolve()) {
    for (let minute = 0; minute < minutes; minute++) {
      const endMs = this.simulation.nowMs + 60_000;
      await each();
      await this.simulation.run(endMs - this.simulation.nowMs);
      this.recording.scrape([
        this.#target(this.nameServer, 'nameserver', 'orders-nameserver-0'),
        this.#target(this.broker, 'broker', 'orders-broker-0-0'),
        this.#target(this.proxy, 'proxy', 'orders-proxy-a'),
      ]);
    }
  }

  #target(host: Host, component: string, pod: string) {
    const registry = this.#registries.get(host);
    const page = host.isRunning && registry ? metricsPageOf(registry) : undefined;
    return { labels: { ...CLUSTER, component, pod }, page };
  }

  #startNameServer(): void {
    const { config } = loadConfig(nameServerSchema, {
      host: identityOf(this.nameServer),
      assignments: [],
    });
    this.nameServer.start(async (runtime) => {
      makeDurableFolder(runtime.disk, `${HOME}/namesrv`);
      const registry = new MetricsRegistry();
      this.#registries.set(this.nameServer, registry);
      await startNameServer(runtime, config, { registry });
    });
  }

  #startProxy(): void {
    const { config } = loadConfig(proxySchema, {
      host: identityOf(this.proxy),
      assignments: [`namesrvAddr=${this.nameServer.address}:9876`, 'tls.server.mode=disabled'],
    });
    this.proxy.start(async (runtime) => {
      this.#registries.set(
        this.proxy,
        (await startProxy(runtime, config, { given: new Set() })).registry,
      );
    });
  }

  #startBroker(settings: readonly string[]): void {
    const nameServers = `namesrvAddr=${this.nameServer.address}:9876`;
    const store = `storePathRootDir=${HOME}/store`;
    const { config } = loadConfig(brokerSchema, {
      host: identityOf(this.broker),
      assignments: [nameServers, store, 'mappedFileSizeCommitLog=8388608', ...settings],
    });
    this.broker.start(async (runtime) => {
      this.#disk = runtime.disk;
      makeDurableFolder(runtime.disk, `${HOME}/store`);
      const { registry }: Broker = await startBroker(runtime, config);
      this.#registries.set(this.broker, registry);
    });
  }
}

function identityOf({ name, address }: Host) {
  return { name, address, homeFolder: HOME, environment: {} };
}

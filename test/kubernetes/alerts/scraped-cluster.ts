/** A name server, a broker and a proxy in simulated time, with clients and a Prometheus. */

import { RemotingClient } from '../../../network/remoting/mod.ts';
import type { brokerRequests } from '../../../protocol/mod.ts';
import { type Command, nameServerRequests, type RequestHeader } from '../../../protocol/mod.ts';
import { type Disk } from '../../../runtime/mod.ts';
import { type Settings } from '../../cluster/spec.ts';
import { requestOf, sendHeader } from '../../fakes/broker-world.ts';
import { metricsPageOf } from '../../fakes/metrics-page.ts';
import { SimulatedCluster } from '../../simulation/clusters/simulated-cluster.ts';
import { singleBroker } from '../../simulation/clusters/specs.ts';
import { type HostOptions } from '../../simulation/mod.ts';
import { Recording } from './recording.ts';

export const CLUSTER = { namespace: 'mq', gantry_cluster: 'orders' } as const;

const PODS = {
  nameserver: 'orders-nameserver-0',
  controller: 'orders-controller-0',
  broker: 'orders-broker-0-0',
  proxy: 'orders-proxy-a',
};

type Requests = typeof brokerRequests;

export class ScrapedCluster extends SimulatedCluster {
  readonly recording = new Recording();
  readonly nameServer = this.server('names0').host;
  readonly broker = this.server('broker').host;
  readonly proxy = this.server('proxy0').host;
  readonly client = new RemotingClient(this.runtime);
  #disk: Disk | undefined;

  constructor(ofBroker: Settings = [], brokerHost: HostOptions = {}) {
    const groups = [singleBroker('broker', ['mappedFileSizeCommitLog=8388608', ...ofBroker])];
    super(
      { groups, proxies: 1, settings: { proxy: ['tls.server.mode=disabled'] } },
      { hostOptionsOf: ({ role }) => (role === 'broker' ? brokerHost : {}) },
    );
    this.server('broker').adapt = (runtime) => {
      this.#disk = runtime.disk;
      return runtime;
    };
    this.start();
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
    body?: Buffer,
  ): Promise<Command> {
    return this.simulation.settle(
      this.client.call(this.at, requestOf(name, header, body)),
      600_000,
    );
  }

  /** Sends the requests at once. */
  askAll<N extends Extract<keyof Requests, string>>(
    name: N,
    headers: readonly RequestHeader<Requests, N>[],
  ): Promise<Command[]> {
    const calls = headers.map((header) => this.client.call(this.at, requestOf(name, header)));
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
      this.recording.scrape(
        this.servers.map(({ role, running }) => {
          const page = running[role] && metricsPageOf(running[role].registry);
          return { labels: { ...CLUSTER, component: role, pod: PODS[role] }, page };
        }),
      );
    }
  }
}

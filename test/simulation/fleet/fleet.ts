/**
 * The servers of a large cluster in three zones. Each zone has a name server, a controller and one
 * broker of each group. All servers run their real code, with `durability: Quorum`. Only the
 * brokers of the groups beyond `realGroups` are stand-ins.
 */

import type { Controller } from '../../../controller/mod.ts';
import { dashboardSchema, openCluster } from '../../../dashboard/mod.ts';
import type { NameServer } from '../../../nameserver/mod.ts';
import { loadConfig } from '../../../runtime/config/mod.ts';
import { meterBroker } from '../clusters/metering.ts';
import * as servers from '../clusters/servers.ts';
import type { Host, Main } from '../host.ts';
import { Simulation } from '../simulation.ts';
import { LINKS, PRICES } from './prices.ts';
import { type COPIED, type SharedLog, startStandIn } from './stand-in.ts';

export const ZONES = [0, 1, 2] as const;
export const NAME_SERVERS = ZONES.map((zone) => `names${zone}:9876`).join(';');
const SETTINGS = [
  `namesrvAddr=${NAME_SERVERS}`,
  `controllerAddr=${ZONES.map((zone) => `controller${zone}:9878`).join(';')}`,
  'enableControllerMode=true',
  'allAckInSyncStateSet=true',
  'minInSyncReplicas=2',
  'autoCreateTopicEnable=false',
  ...servers.SMALL_FILES,
];
const CHECK_MS = 20;
const WAIT_MS_MAX = 120_000;

/** A machine and its program. `running` is that program from its start to its end. */
export class Server<T extends { close(): Promise<void> }> {
  readonly host: Host;
  readonly zone: number;
  running: T | undefined;
  #main: Main = () => undefined;
  #clock: WeakRef<object> | undefined;

  constructor(host: Host, zone: number) {
    this.host = host;
    this.zone = zone;
  }

  install(programOf: (onStarted: (running: T) => void) => Main): this {
    this.#main = programOf((running) => (this.running = running));
    return this;
  }

  start(): void {
    this.host.start((runtime) => {
      this.#clock = new WeakRef(runtime.clock);
      return this.#main(runtime);
    });
  }

  /** Whether the garbage collector has taken its last process, whose parts all hold the clock. */
  get isFreed(): boolean {
    return this.#clock?.deref() === undefined;
  }

  end(how: 'kill' | 'crash'): void {
    this.running = undefined;
    this.host[how]();
  }

  /** As when its pod is replaced. */
  async stop(): Promise<void> {
    await this.running?.close();
    this.end('kill');
  }
}

export interface FleetOptions {
  readonly groups: number;
  /** At least one, from which the stand-ins take their settings and figures. */
  readonly realGroups: number;
  readonly brokerSettings: readonly string[];
}

type Broker = Pick<Awaited<ReturnType<typeof startStandIn>>, 'ready' | 'close'> & {
  readonly role: { readonly isMaster: boolean };
};

export interface Group {
  readonly name: string;
  readonly isReal: boolean;
  /** By zone. */
  readonly brokers: readonly Server<Broker>[];
}

export class Fleet {
  readonly simulation: Simulation;
  readonly nameServers: readonly Server<NameServer>[];
  readonly controllers: readonly Server<Controller>[];
  readonly groups: readonly Group[];
  readonly dashboard: Server<Awaited<ReturnType<typeof openCluster>>>;
  readonly copiedBodies = new Map<(typeof COPIED)[number], Buffer>();

  /** Nothing is started yet. */
  constructor({ brokerSettings, groups, realGroups }: FleetOptions) {
    this.simulation = new Simulation(1, { eventsATurn: 1024, network: LINKS });
    this.nameServers = ZONES.map((zone) => {
      const server = this.#add<NameServer>(`names${zone}`, zone);
      return server.install((onStarted) => servers.nameServerProgram(server.host, [], onStarted));
    });
    this.controllers = ZONES.map((zone) => this.#add<Controller>(`controller${zone}`, zone));
    const hosts = this.controllers.map(({ host }) => host);
    for (const server of this.controllers) {
      server.install((onStarted) => servers.controllerProgram(server.host, hosts, onStarted));
    }
    this.groups = Array.from({ length: groups }, (_, at) =>
      this.#addGroup(`g${at}`, at < realGroups, brokerSettings),
    );
    this.dashboard = this.#add('dashboard', -1);
    const host = servers.identityOf(this.dashboard.host);
    const assignments = [`namesrvAddr=${NAME_SERVERS}`];
    const { config } = loadConfig(dashboardSchema, { host, assignments });
    this.dashboard.install((onStarted) => async (runtime) => {
      onStarted(await openCluster(runtime, config, undefined));
    });
  }

  get leader(): Server<Controller> | undefined {
    return this.controllers.find(({ running }) => running?.isLeader);
  }

  serversIn(zone: number): Pick<Server<Broker>, 'start' | 'stop' | 'end'>[] {
    const brokers = this.groups.flatMap((group) => group.brokers);
    return [...this.nameServers, ...this.controllers, ...brokers].filter((it) => it.zone === zone);
  }

  findMaster({ brokers }: Group): Server<Broker> | undefined {
    return brokers.find(({ running }) => running?.role.isMaster);
  }

  /** The address of the master, if all running name servers have it in their routes. */
  findRoutedMaster(group: Group): string | undefined {
    const master = this.findMaster(group);
    const address = master && `${master.host.address}:10911`;
    const isRouted = this.nameServers.every(
      ({ running }) =>
        !running || running.routes.groups.get(group.name)?.addresses.get(0) === address,
    );
    return isRouted ? address : undefined;
  }

  /** All servers run, all brokers are in sync, and each name server knows them and their masters. */
  isWhole(): boolean {
    const isInSync = (group: Group): boolean =>
      group.brokers.every(({ running }) => running?.ready()) &&
      this.leader?.running?.groups.find(group.name)?.syncStateSet.length === ZONES.length &&
      this.findRoutedMaster(group) !== undefined;
    const brokerCount = this.groups.length * ZONES.length;
    return (
      this.nameServers.every(({ running }) => running?.routes.live.size === brokerCount) &&
      this.controllers.every(({ running }) => running?.ready()) &&
      this.groups.every(isInSync)
    );
  }

  /** Returns the simulated milliseconds that it took. */
  async waitUntil(what: string, isMet: () => boolean): Promise<number> {
    const { simulation } = this;
    const startMs = simulation.nowMs;
    while (!isMet()) {
      if (simulation.nowMs - startMs > WAIT_MS_MAX) {
        throw new Error(`Expected that ${what}:\n${simulation.history.lines.join('\n')}`);
      }
      await simulation.run(CHECK_MS);
    }
    return simulation.nowMs - startMs;
  }

  #addGroup(name: string, isReal: boolean, more: readonly string[]): Group {
    const settings = [`brokerName=${name}`, ...SETTINGS, ...more];
    const log: SharedLog = { topics: [], followers: new Map(), copiedBodies: this.copiedBodies };
    const brokers = ZONES.map((zone) => {
      const server = this.#add<Broker>(`${name}-${zone}`, zone);
      const { host } = server;
      Object.assign(host.prices, PRICES.store);
      return server.install((onStarted) => {
        if (!isReal) {
          const config = servers.brokerConfigOf(host, settings);
          return (runtime) => startStandIn(runtime, config, log).then(onStarted);
        }
        return servers.brokerProgram(host, settings, (broker) => {
          meterBroker(host, broker);
          onStarted(broker);
        });
      });
    });
    return { name, isReal, brokers };
  }

  #add<T extends { close(): Promise<void> }>(name: string, zone: number): Server<T> {
    return new Server(this.simulation.host(name, { transferPrice: PRICES.transfer }), zone);
  }
}

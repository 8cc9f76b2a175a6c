/** Starts a fleet, puts it through its trials one after another, and reports each figure. */
import { memoryUsage } from 'node:process';
import { usedBufferBytes } from '../../used-memory.ts';
import { Fleet, type FleetOptions, ZONES } from './fleet.ts';
import { CLIENTS_A_GROUP, Load, TOPICS_A_GROUP } from './load.ts';

/** Pods do not all start at the same instant. */
const SPREAD_MS = 2000;
/** In each group, one broker starts this much earlier and becomes the first master. */
const LEAD_MS = 500;
const REST_MS = 2000;
const MIB = 2 ** 20;

export type Report = (figure: string, value: number) => void;

export class Trials {
  readonly fleet: Fleet;
  readonly #load: Load;
  readonly #report: Report;

  constructor(options: FleetOptions, report: Report) {
    this.fleet = new Fleet(options);
    this.#load = new Load(this.fleet);
    this.#report = report;
  }

  async run(): Promise<void> {
    await this.#start();
    await this.#rest();
    await this.#restartNameServers();
    await this.#loseZone();
    await this.#roll();
    await this.#watchDashboard();
    const { consumed, failed, sent } = this.#load.counts;
    this.#report('sends that were acknowledged', sent);
    this.#report('sends that failed', failed);
    this.#report('messages that were consumed', consumed);
  }

  /** Ends the servers of one kind after another, and reports the memory that this frees. */
  async measureMemory(): Promise<void> {
    const { controllers, dashboard, nameServers, simulation } = this.fleet;
    const kinds = { dashboard: [dashboard], controller: controllers, 'name server': nameServers };
    const measure = async (waitMs = 1): Promise<number> => {
      // Events that wait for an ended process hold its memory until they have had their turn.
      await simulation.run(waitMs);
      simulation.forgetEndedProcesses();
      return usedBufferBytes() + memoryUsage().heapUsed;
    };
    let before = await measure();
    this.#report('MiB of objects and buffers: the whole simulation', before / MIB);
    for (const [kind, servers] of Object.entries(kinds)) {
      // After a power cut, the peers notice nothing, and so free nothing.
      for (const server of servers) server.end('crash');
      let after = await measure();
      // The events of a busy server are further in the future, so its memory is freed later.
      if (!servers.every(({ isFreed }) => isFreed)) after = await measure(REST_MS);
      const freed = servers.every(({ isFreed }) => isFreed) ? before - after : Number.NaN;
      this.#report(`MiB of objects and buffers: ${kind}`, freed / servers.length / MIB);
      before = after;
    }
  }

  async #start(): Promise<void> {
    const { fleet } = this;
    const { controllers, dashboard, groups, nameServers, simulation } = fleet;
    for (const server of [...nameServers, ...controllers]) server.start();
    await this.#load.startClients();
    for (const [at, { brokers }] of groups.entries()) {
      const firstMs = simulation.prng.below(SPREAD_MS);
      for (const broker of brokers) {
        const isFirst = broker.zone === at % ZONES.length;
        simulation.after(firstMs + (isFirst ? 0 : LEAD_MS), () => broker.start());
      }
    }
    await this.#time('all brokers are in sync after their start', () => fleet.isWhole());
    await this.#load.createTopics();
    const topicCount = groups.length * TOPICS_A_GROUP;
    await fleet.waitUntil('the topics are in the routes', () =>
      nameServers.every(({ running }) => (running?.routes.entryCount ?? 0) >= 2 * topicCount),
    );
    await this.#load.copyAnswers();
    this.#load.begin();
    dashboard.start();
    const clientCount = groups.length * CLIENTS_A_GROUP;
    const hasAll = () => this.#load.counts.connected === clientCount;
    await this.#time('all clients are connected', () => hasAll() && !!dashboard.running);
  }

  async #rest(): Promise<void> {
    const { controllers, dashboard, nameServers, simulation } = this.fleet;
    const kinds = { controller: controllers, 'name server': nameServers, dashboard: [dashboard] };
    const all = Object.values(kinds).flat();
    const before = new Map(all.map(({ host }) => [host, host.workedMs]));
    await simulation.run(REST_MS);
    for (const [kind, servers] of Object.entries(kinds)) {
      const workedMs = servers.map(({ host }) => host.workedMs - (before.get(host) ?? 0));
      this.#report(`% of a core at rest: ${kind}`, (100 * Math.max(...workedMs)) / REST_MS);
    }
  }

  async #restartNameServers(): Promise<void> {
    const { fleet } = this;
    const counts = () => fleet.nameServers.map(({ running }) => running?.routes.entryCount ?? 0);
    const entryCount = Math.max(...counts());
    for (const server of fleet.nameServers) server.end('kill');
    for (const server of fleet.nameServers) server.start();
    const isWhole = () => Math.min(...counts()) >= entryCount && fleet.isWhole();
    await this.#time('the routes are whole after all name servers restart', isWhole);
  }

  /** The zone with the leader of the controllers loses power, so no connection is closed. */
  async #loseZone(): Promise<void> {
    const { fleet } = this;
    const zone = fleet.leader?.zone ?? 0;
    const lost = fleet.groups.filter((group) => fleet.findMaster(group)?.zone === zone);
    this.#report('masters in the zone that fails', lost.length);
    for (const server of fleet.serversIn(zone)) server.end('crash');
    fleet.simulation.forgetEndedProcesses();
    const startMs = fleet.simulation.nowMs;
    const probe = async (isReal: boolean): Promise<void> => {
      const groups = fleet.groups.filter((group) => group.isReal === isReal);
      await Promise.all(groups.map((group) => this.#load.probe(group)));
      const kind = isReal ? 'real groups' : 'groups of stand-ins';
      const seconds = this.#secondsSince(startMs);
      if (groups.length > 0) {
        this.#report(`s until all ${kind} serve after the zone fails`, seconds);
      }
    };
    await fleet.simulation.settle(Promise.all([probe(true), probe(false)]));
    for (const server of fleet.serversIn(zone)) this.#soon(() => server.start());
    await this.#time('all brokers are in sync after the zone returns', () => fleet.isWhole());
  }

  /** All servers of a zone are replaced together, which is more than the operator does at once. */
  async #roll(): Promise<void> {
    const { fleet } = this;
    const startMs = fleet.simulation.nowMs;
    for (const zone of ZONES) {
      const servers = new Set(fleet.serversIn(zone));
      for (const server of servers) {
        this.#soon(async () => {
          await server.stop();
          server.start();
          servers.delete(server);
          if (servers.size % 100 === 0) fleet.simulation.forgetEndedProcesses();
        });
      }
      await fleet.waitUntil('a zone is replaced', () => servers.size === 0 && fleet.isWhole());
    }
    await fleet.simulation.settle(Promise.all(fleet.groups.map((it) => this.#load.probe(it))));
    this.#report('s for a roll of all servers, zone by zone', this.#secondsSince(startMs));
  }

  async #watchDashboard(): Promise<void> {
    const { dashboard, groups } = this.fleet;
    const isCurrent = (): boolean => {
      const person = { name: 'viewer', grants: [] };
      const collector = dashboard.running?.callOf(person, undefined as never).collector;
      const { gaps = [], topics = [] } = collector?.snapshot.tables ?? {};
      const replicas = collector?.topology.brokerGroups.flatMap((group) => group.replicas) ?? [];
      const working = replicas.filter(({ error, isInSync }) => error === null && isInSync);
      const hasTopics = gaps.length === 0 && topics.length >= groups.length * TOPICS_A_GROUP;
      return hasTopics && working.length === groups.length * ZONES.length;
    };
    await this.fleet.waitUntil('the dashboard shows all brokers and topics', isCurrent);
  }

  async #time(what: string, isMet: () => boolean): Promise<void> {
    this.#report(`s until ${what}`, (await this.fleet.waitUntil(what, isMet)) / 1000);
  }

  #secondsSince(startMs: number): number {
    return (this.fleet.simulation.nowMs - startMs) / 1000;
  }

  #soon(run: () => unknown): void {
    const { simulation } = this.fleet;
    simulation.after(simulation.prng.below(SPREAD_MS), run);
  }
}

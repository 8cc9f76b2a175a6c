/**
 * Polls the cluster in two loops, even if nobody is watching: the brokers often, and all topics and
 * groups less often. Lists and the overview are served from the latest results, so the load on the
 * brokers does not depend on the number of viewers.
 */
import { type Finding, findProblems, type Surveyor, type Topology } from '../../admin/mod.ts';
import { BoundedMap, type Clock, type Runtime, type Timer } from '../../runtime/mod.ts';
import { type Figures, History, SUBJECTS_MAX, sumOf } from './history.ts';
import { Snapshot } from './snapshot.ts';
import { totalsByTenant } from './tenant-totals.ts';
import type { Tenants } from './tenants.ts';

const TOPOLOGY_MS = 500;
const TABLES_MS = 5000;
/** The topology poll interval is `TOPOLOGY_MS` per this many broker groups, up to `TABLES_MS`. */
const GROUPS_A_PERIOD = 100;
/** The table poll interval is `TABLES_MS` per this many topics and groups, to limit the load. */
const ROWS_A_PERIOD = 12_000;
const PERIODS_MAX = 12;
/** Number of the busiest topics, and of the groups with the most lag, that have charts. */
const CHARTED_MAX = 60;
/** Number of additional topics and groups that have charts because somebody has viewed them. */
const WATCHED_MAX = 200;
const TENANTS_MAX = 1000;

export interface ClusterState {
  readonly topology: Topology;
  readonly snapshot: Snapshot;
  readonly findings: readonly Finding[];
}

type Source = Pick<Surveyor, 'readTopology' | 'readTables'>;

export class Collector {
  readonly history = new History();
  readonly tenantHistory = new History(TENANTS_MAX);
  readonly #clock: Clock;
  readonly #internalErrors: Runtime['internalErrors'];
  readonly #source: Source;
  readonly #listeners = new Set<() => void>();
  readonly #watched = new BoundedMap<string, true>(WATCHED_MAX);
  #tenants: Tenants | undefined;
  #topology: Topology;
  #snapshot: Snapshot;
  #formerTimestamp = Infinity;
  #state: ClusterState | undefined;
  #topologyTimer: Timer | undefined;
  #tablesTimer: Timer | undefined;
  #reading: Promise<void> = Promise.resolve();
  #nextReading: Promise<void> | undefined;
  #isStopped = false;

  private constructor(runtime: Runtime, source: Source, topology: Topology, snapshot: Snapshot) {
    this.#clock = runtime.clock;
    this.#internalErrors = runtime.internalErrors;
    this.#source = source;
    this.#topology = topology;
    this.#snapshot = snapshot;
  }

  /** Resolves after the first survey, even if no server has answered. */
  static async start(runtime: Runtime, source: Source): Promise<Collector> {
    const topology = await source.readTopology();
    const snapshot = new Snapshot(await source.readTables(topology));
    const collector = new Collector(runtime, source, topology, snapshot);
    collector.#chartTables();
    collector.#topologyTimer = runtime.clock.after(
      TOPOLOGY_MS,
      () => void collector.#readTopology(),
    );
    collector.#planTables();
    return collector;
  }

  get state(): ClusterState {
    const topology = this.#topology;
    const snapshot = this.#snapshot;
    this.#state ??= {
      topology,
      snapshot,
      findings: findProblems({ topology, tables: snapshot.tables }),
    };
    return this.#state;
  }

  get snapshot(): Snapshot {
    return this.#snapshot;
  }

  get topology(): Topology {
    return this.#topology;
  }

  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  chartTenants(tenants: Tenants): void {
    this.#tenants = tenants;
  }

  watch(type: 'topic' | 'group', name: string): void {
    const subject = `${type}/${name}`;
    const isNew = !this.#watched.has(subject);
    this.#watched.renew(subject, true);
    if (isNew) this.#chart(subject);
  }

  /** Resolves after a survey of the tables that began after this call. Surveys never overlap. */
  refresh(): Promise<void> {
    this.#nextReading ??= this.#reading.then(() => {
      this.#nextReading = undefined;
      this.#reading = this.#readTables();
      return this.#reading;
    });
    return this.#nextReading;
  }

  stop(): void {
    this.#isStopped = true;
    this.#topologyTimer?.cancel();
    this.#tablesTimer?.cancel();
  }

  /** If a bug makes a survey throw, the last result is kept and polling continues. */
  async #readTopology(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    await this.#replaceTopology().catch((error: unknown) =>
      this.#internalErrors.contain('reading the servers', error),
    );
    if (this.#isStopped) return;
    const periods = Math.ceil(Math.max(1, this.#topology.brokerGroups.length) / GROUPS_A_PERIOD);
    const periodMs = Math.min(TABLES_MS, periods * TOPOLOGY_MS);
    const pauseMs = Math.max(0, periodMs - (this.#clock.monotonicMs() - startMs));
    this.#topologyTimer = this.#clock.after(pauseMs, () => void this.#readTopology());
  }

  async #replaceTopology(): Promise<void> {
    const before = mastersOf(this.#topology);
    this.#topology = await this.#source.readTopology();
    if (this.#isStopped) return;
    this.#chartBrokers();
    this.#publish();
    if (mastersOf(this.#topology) !== before) void this.refresh();
  }

  async #readTables(): Promise<void> {
    if (this.#isStopped) return;
    await this.#replaceSnapshot().catch((error: unknown) =>
      this.#internalErrors.contain('reading topics and groups', error),
    );
    this.#planTables();
  }

  async #replaceSnapshot(): Promise<void> {
    this.#tablesTimer?.cancel();
    const tables = await this.#source.readTables(this.#topology);
    if (this.#isStopped) return;
    this.#formerTimestamp = this.#snapshot.tables.timestamp;
    this.#snapshot = new Snapshot(tables, this.#snapshot);
    this.#chartTables();
    this.#publish();
  }

  /** Schedules the next survey for the start of a chart step, so that each step gets a value. */
  #planTables(): void {
    if (this.#isStopped) return;
    const pauseMs = this.#periods * TABLES_MS - (this.#clock.wallMs() % TABLES_MS) + TOPOLOGY_MS;
    this.#tablesTimer = this.#clock.after(pauseMs, () => void this.refresh());
  }

  get #periods(): number {
    const { groups, topics } = this.#snapshot.tables;
    return Math.min(PERIODS_MAX, Math.ceil((groups.length + topics.length + 1) / ROWS_A_PERIOD));
  }

  #publish(): void {
    this.#state = undefined;
    for (const listener of this.#listeners) listener();
  }

  #chartBrokers(): void {
    const { brokerGroups, timestamp } = this.#topology;
    this.history.subjectsMax = SUBJECTS_MAX + brokerGroups.length;
    for (const group of brokerGroups) {
      this.history.add(`brokerGroup/${group.brokerName}`, timestamp, ratesOf([group]));
    }
    this.history.add('cluster/', timestamp, this.#snapshot.rates ?? ratesOf(brokerGroups));
  }

  #chartTables(): void {
    const { groups, topics } = this.#snapshot;
    const busiest = topics.sorted('inPerSecond', true).slice(0, CHARTED_MAX);
    const behind = groups.sorted('lag', true).slice(0, CHARTED_MAX);
    const subjects = new Set([
      ...busiest.map(({ topic }) => `topic/${topic}`),
      ...behind.map(({ group }) => `group/${group}`),
      ...this.#watched.keys(),
    ]);
    for (const subject of subjects) this.#chart(subject);
    const lag = sumOf(groups.rows.map((row) => row.lag));
    this.#addReading('cluster/', { lag });
    const tenants = [...(this.#tenants?.all.values() ?? [])];
    for (const [name, totals] of totalsByTenant(this.#snapshot.tables, tenants)) {
      this.#addReading(name, totals, this.tenantHistory);
    }
  }

  #chart(subject: string): void {
    const { groups, topics } = this.#snapshot;
    const name = subject.slice(subject.indexOf('/') + 1);
    const row = subject.startsWith('topic/') ? topics.find(name) : groups.find(name);
    if (row === undefined) return;
    const rates: Figures = { inPerSecond: row.inPerSecond, outPerSecond: row.outPerSecond };
    this.#addReading(subject, 'lag' in row ? { ...rates, lag: row.lag } : rates);
  }

  /** Adds the figures to each chart step since the previous survey, going back at most two periods. */
  #addReading(subject: string, figures: Figures, history = this.history): void {
    const { gaps, timestamp } = this.#snapshot.tables;
    // Skip a survey that lacks brokers, because a partial sum would look like falling lag.
    if (gaps.length > 0) return;
    const first = Math.max(this.#formerTimestamp, timestamp - 2 * this.#periods * TABLES_MS);
    for (let at = first + TABLES_MS; at < timestamp; at += TABLES_MS) {
      history.add(subject, at, figures);
    }
    history.add(subject, timestamp, figures);
  }
}

function mastersOf({ brokerGroups }: Topology): string {
  const masters = brokerGroups.flatMap(({ replicas }) =>
    replicas.filter(({ isMaster, error }) => isMaster && error === null),
  );
  return masters.map(({ address }) => address).join();
}

/** The rates that brokers report about themselves. They include the brokers' internal topics. */
export function ratesOf(groups: Topology['brokerGroups']) {
  const all = groups.flatMap(({ replicas }) => replicas);
  return {
    inPerSecond: sumOf(all.map(({ inPerSecond, isMaster }) => (isMaster ? inPerSecond : null))),
    outPerSecond: sumOf(all.map(({ outPerSecond }) => outPerSecond)),
  };
}

/**
 * A group with a standby. As a `Cluster` it is the primary, and `standby` is another one, so every fault
 * works with both. After a change of sites, `swap` exchanges their machines, and so moves the clients.
 */
import { generationOf, type SiteReport } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { Violation } from '../checks/violation.ts';
import type { Host } from '../host.ts';
import { GROUP_PORT } from './balanced-path.ts';
import { Cluster, IMPLIED, quorumOf, type Version } from './cluster.ts';
import { modes } from './modes.ts';
import { OneWriter } from './one-writer.ts';

/** A replica that has refused a log tries again after ten seconds. */
const STANDBY_MS = 40_000;
/** The east begins as the primary. */
const WEST = { operator: 'operator2', machines: ['v', 'w', 'x', 'y', 'z'] };

export interface SiteSize {
  readonly brokers: number;
  readonly controllers: number;
}

export const FULL_SITE: SiteSize = { brokers: 3, controllers: 3 };

export interface Layout {
  readonly east: SiteSize;
  readonly west: SiteSize;
  /** Between the brokers of the two sites. Clients are near both. */
  readonly roundTripMs: number;
  /** The standby is added to a primary that has messages. */
  readonly isStandbyLate: boolean;
  /** `otherSiteAddr` also names machines that run no broker at first. */
  readonly namesAllMachines: boolean;
}

abstract class Site extends Cluster {
  protected override readonly checkMs = 25;
  protected abstract readonly layout: Layout;
  protected abstract readonly other: Site;

  /** Starts all its servers at once. */
  open(size: SiteSize, controllerPrefix: string): void {
    this.controllers = Array.from({ length: size.controllers }, (_, index) =>
      this.addHost(`${controllerPrefix}${index}`),
    );
    for (const host of this.controllers) this.startController(host);
    // Two brokers imply one copy, and the models allow no loss.
    this.durability = size.brokers === FULL_SITE.brokers ? IMPLIED : quorumOf(size.brokers);
    // The models allow no loss in a power cut.
    if (size.brokers === 1) this.flushDiskType = 'SYNC_FLUSH';
    this.grow(size.brokers);
  }

  override programOf(host: Host, more: readonly string[] = []): ReturnType<Cluster['programOf']> {
    if (!this.machines.includes(host)) return this.other.programOf(host, more);
    // Two sites must not share a place for backups. The east takes them in both roles.
    return super.programOf(host, isWest(host) ? ['backupEndpoint=', ...more] : more);
  }

  protected override modeOf(host: Host): readonly string[] {
    const { east, namesAllMachines, west } = this.layout;
    const { machines } = this.other;
    const named = namesAllMachines
      ? machines
      : machines.slice(0, (isWest(host) ? east : west).brokers);
    const port = this.settings.includes(`groupListenPort=${GROUP_PORT}`) ? GROUP_PORT : 10_911;
    return [
      ...super.modeOf(host),
      `otherSiteAddr=${named.map(({ name }) => `${name}:${port}`).join(';')}`,
      `siteName=${isWest(host) ? 'west' : 'east'}`,
      'otherSiteInsecure=true',
      `startAsStandby=${isWest(host)}`,
    ];
  }
}

class Standby extends Site {
  protected readonly layout: Layout;
  protected readonly other: TwoSites;

  constructor(primary: TwoSites) {
    super({ beside: primary, ...WEST }, primary.version, []);
    this.layout = primary.layout;
    this.other = primary;
  }

  override heal(limitMs?: number): Promise<void> {
    return this.other.healBoth(limitMs);
  }
}

export class TwoSites extends Site {
  readonly layout: Layout;
  readonly standby: Site;
  protected readonly other: Site;
  swaps = 0;
  readonly #writer: OneWriter;

  constructor(seed: number, layout: Layout, version?: Version) {
    super(seed, version, []);
    this.layout = layout;
    this.standby = this.other = new Standby(this);
    this.#writer = new OneWriter(this, [this.machines, this.standby.machines]);
    const sides = new Map(this.allMachines.map((host) => [host.name, isWest(host)]));
    this.simulation.network.distanceUs = (one, other) =>
      sides.has(one) && sides.get(other) === !sides.get(one) ? layout.roundTripMs * 500 : 0;
  }

  override get allMachines(): readonly Host[] {
    return [...this.machines, ...this.standby.machines];
  }

  swap(): void {
    this.swaps++;
    const [own, others] = [sideOf(this), sideOf(this.standby)];
    Object.assign(this, others);
    Object.assign(this.standby, own);
  }

  /** Of the broker that was elected last among these. */
  findReport(hosts: readonly Host[]): (SiteReport & { readonly host: Host }) | undefined {
    const reports = hosts.flatMap((host) => {
      const broker = this.brokerOn(host);
      const report = broker?.replication.isLeading === true ? broker.site?.report : undefined;
      return report?.isElected === true ? { ...report, host } : [];
    });
    return reports.toSorted((one, other) => other.epoch - one.epoch)[0];
  }

  /** Asks the elected one of `hosts`. Resolves with whether it has made the change. */
  async change(name: 'PROMOTE_SITE' | 'SWITCH_SITE', hosts: readonly Host[], generation: number) {
    const request = { code: brokerRequests[name].code, fields: { generation: String(generation) } };
    const host = this.findReport(hosts)?.host;
    if (name === 'PROMOTE_SITE') {
      this.#writer.excuse(this.allMachines.filter((one) => !hosts.includes(one)));
    }
    return host !== undefined && (await this.ask(host, request));
  }

  get generation(): number {
    return generationOf(this.findReport(this.brokers)?.epoch ?? -1);
  }

  override async begin(): Promise<void> {
    const { bucket, flushIntervalCommitLog, isMetered, layout, settings } = this;
    const { standby } = this;
    if (this.admin !== undefined) standby.requireUsers();
    Object.assign(standby, { bucket, flushIntervalCommitLog, isMetered, settings });
    standby.signingIn = this.signingIn;
    standby.reliesOnDefaults = this.reliesOnDefaults;
    this.open(layout.east, 'c');
    if (layout.isStandbyLate) {
      await this.heal();
      await this.simulation.run(500);
    }
    standby.open(layout.west, 'k');
    await this.healBoth();
  }

  /** Afterwards the standby could take over. */
  async healBoth(limitMs = STANDBY_MS): Promise<void> {
    await this.heal(limitMs);
    const [{ standby }, end] = [this, this.endOf(this.master)];
    const findLack = (host: Host): string | undefined => {
      const { replication, site } = this.brokerOn(host) ?? {};
      if (this.endOf(host) < end || replication?.follower.link === undefined) return 'is behind';
      if (replication.state.saved.generation === undefined) return 'has saved no generation';
      const { completeUntilMs, isElected, obstacles } = site?.report ?? {};
      if (host === standby.master && isElected !== true) return 'does not lead';
      return completeUntilMs === undefined ? 'has no recovery point' : obstacles?.[0];
    };
    const isReady = (): boolean => {
      const lacking = standby.brokers.find(findLack);
      if (lacking !== undefined) throw new Violation(`${lacking.name} ${findLack(lacking)}`);
      return modes.controllers.areInSync(standby, end);
    };
    await this.require('the standby is ready', isReady, limitMs);
    this.#writer.excuse([]);
  }

  override endFaults(): void {
    super.endFaults();
    this.standby.endFaults();
  }

  /** Call it after each event. */
  checkWriter(): void {
    this.#writer.check();
  }
}

const isWest = ({ name }: Host): boolean => WEST.machines.includes(name);

function sideOf({ controllers, durability, flushDiskType, machines, size }: Cluster) {
  return { controllers, durability, flushDiskType, machines, size };
}

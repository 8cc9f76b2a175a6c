/**
 * A group with a standby. As a `Cluster` it is the primary, so every fault and feature works with it.
 * After a change of sites, `swap` gives those names to the other machines, and so moves the clients.
 */
import { generationOf, type SiteReport } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import type { Host } from '../host.ts';
import { GROUP_PORT } from './balanced-path.ts';
import { Cluster, type Version } from './cluster.ts';
import { modes } from './modes.ts';

/** A replica that has refused a log tries again after ten seconds. */
const STANDBY_MS = 40_000;

type Side = Pick<Cluster, 'controllers' | 'machines' | 'size'>;

export class TwoSites extends Cluster {
  #other: Side;
  /** The machines that began as the standby. */
  readonly #second: readonly Host[];

  constructor(seed: number, version?: Version) {
    super(seed, version, []);
    const add = (...names: string[]): Host[] => names.map((name) => this.addHost(name));
    this.#second = add('v', 'w', 'x', 'y', 'z');
    this.#other = { controllers: add('k0', 'k1', 'k2'), machines: this.#second, size: 0 };
  }

  override get allMachines(): readonly Host[] {
    return [...this.machines, ...this.#other.machines];
  }

  get standby(): Pick<Cluster, 'brokers' | 'controllers'> {
    return this.atStandby(() => ({ brokers: this.brokers, controllers: this.controllers }));
  }

  /** During `run`, this object is the other site. */
  atStandby<T>(run: () => T): T {
    this.swap();
    try {
      return run();
    } finally {
      this.swap();
    }
  }

  swap(): void {
    const { controllers, machines, size } = this;
    Object.assign(this, this.#other);
    this.#other = { controllers, machines, size };
  }

  /** Of the broker that was elected last among these. */
  findReport(hosts: readonly Host[]): (SiteReport & { readonly host: Host }) | undefined {
    const reports = hosts.flatMap((host) => {
      const report = this.brokerOn(host)?.site?.report;
      return report?.isElected === true ? { ...report, host } : [];
    });
    return reports.toSorted((one, other) => other.epoch - one.epoch)[0];
  }

  /** Asks the elected one of `hosts`. Resolves with whether it has made the change. */
  async change(name: 'PROMOTE_SITE' | 'SWITCH_SITE', hosts: readonly Host[], generation: number) {
    const request = { code: brokerRequests[name].code, fields: { generation: String(generation) } };
    const host = this.findReport(hosts)?.host;
    return host !== undefined && (await this.ask(host, request));
  }

  get generation(): number {
    return generationOf(this.findReport(this.brokers)?.epoch ?? -1);
  }

  override async begin(): Promise<void> {
    await super.begin();
    this.atStandby(() => {
      for (const host of this.controllers) this.startController(host);
      this.grow(3);
    });
    await this.healBoth();
  }

  /** Afterwards the standby could take over. */
  async healBoth(): Promise<void> {
    await this.heal(STANDBY_MS);
    const end = this.endOf(this.master);
    const isReady = (): boolean => {
      const { brokers } = this.standby;
      const report = this.findReport(brokers);
      const isWhole = (host: Host): boolean =>
        this.endOf(host) >= end && this.brokerOn(host)?.site?.report.completeUntilMs !== undefined;
      const areInSync = this.atStandby(() => modes.controllers.areInSync(this, end));
      return report?.obstacles.length === 0 && brokers.every(isWhole) && areInSync;
    };
    await this.require('the standby is ready', isReady, STANDBY_MS);
  }

  override endFaults(): void {
    super.endFaults();
    if (this.#other.size > 0) this.atStandby(() => super.endFaults());
  }

  /** Two sites must not share a place for backups. The first one takes them in both roles. */
  override programOf(host: Host, more: readonly string[] = []) {
    const own = this.#second.includes(host) ? ['backupEndpoint='] : [];
    return super.programOf(host, [...own, ...more]);
  }

  protected override modeOf(host: Host): readonly string[] {
    if (!this.machines.includes(host)) return this.atStandby(() => this.modeOf(host));
    const port = this.settings.includes(`groupListenPort=${GROUP_PORT}`) ? GROUP_PORT : 10_911;
    const listOf = (hosts: readonly Host[], at: number): string =>
      hosts.map(({ name }) => `${name}:${at}`).join(';');
    return [
      'enableControllerMode=true',
      `controllerAddr=${listOf(this.controllers, 9878)}`,
      `otherSiteAddr=${listOf(this.#other.machines, port)}`,
      `siteName=${this.#second.includes(host) ? 'west' : 'east'}`,
      'otherSiteInsecure=true',
      `startAsStandby=${this.#second.includes(host)}`,
    ];
  }
}

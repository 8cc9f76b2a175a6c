/**
 * Two sites never serve together: once a site has had a master in a later generation, the other one
 * confirms no new record. A frozen broker may still take itself for the master, so roles prove nothing.
 */
import type { Broker } from '../../../broker/mod.ts';
import { generationOf } from '../../../protocol/bodies/mod.ts';
import { Violation } from '../checks/violation.ts';
import type { Host } from '../host.ts';
import type { Cluster } from './cluster.ts';

export class OneWriter {
  readonly #cluster: Cluster;
  readonly #sites: readonly (readonly Host[])[];
  /** The masters at the other site than the writer, with the end of their log when that began. */
  readonly #outdated = new Map<Broker, { readonly host: Host; readonly end: number }>();
  #writer = { generation: -1, site: -1 };
  #excused: readonly (Broker | undefined)[] = [];
  #elections = 0;

  constructor(cluster: Cluster, sites: readonly (readonly Host[])[]) {
    this.#cluster = cluster;
    this.#sites = sites;
  }

  /** The processes that now run there cannot know of a promotion. This holds until the next call. */
  excuse(hosts: readonly Host[]): void {
    this.#excused = hosts.map((host) => this.#cluster.brokerOn(host));
  }

  /** Call it after each event. */
  check(): void {
    const { elections } = this.#cluster;
    if (elections !== this.#elections) this.#noteMasters();
    this.#elections = elections;
    if (this.#outdated.size === 0) return;
    for (const [broker, { end, host }] of this.#outdated) {
      const isMaster = broker.role.isMaster && this.#cluster.brokerOn(host) === broker;
      if (!isMaster) this.#outdated.delete(broker);
      else if (broker.store.confirmOffset > end && !this.#excused.includes(broker)) {
        throw new Violation(`${host.name} serves although the other site has taken over`);
      }
    }
  }

  #noteMasters(): void {
    const cluster = this.#cluster;
    const masters = this.#sites.flatMap((hosts, site) =>
      hosts.flatMap((host) => {
        const [broker, generation] = [cluster.brokerOn(host), generationOf(cluster.termOf(host))];
        return broker?.role.isMaster === true ? { broker, generation, host, site } : [];
      }),
    );
    for (const master of masters) {
      if (master.generation > this.#writer.generation) this.#writer = master;
    }
    for (const { broker, host, site } of masters) {
      if (site === this.#writer.site) this.#outdated.delete(broker);
      else if (!this.#outdated.has(broker)) {
        this.#outdated.set(broker, { host, end: broker.store.appendedEnd });
      }
    }
  }
}

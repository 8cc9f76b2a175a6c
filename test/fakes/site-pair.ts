/** Shortcuts for two simulated sites. Each has one broker in each group, such as `west-a`. */

import { connect, switchOver } from '../../admin/mod.ts';
import { signing } from '../../network/remoting/mod.ts';
import { WITH_USERS } from '../cluster/layout.ts';
import { addressesOf } from '../cluster/running-cluster.ts';
import { ADMIN, isSecured, type Settings, type Site } from '../cluster/spec.ts';
import { MemoryBucket } from '../s3/memory-bucket.ts';
import { SMALL_FILES } from '../simulation/clusters/servers.ts';
import { SimulatedCluster } from '../simulation/clusters/simulated-cluster.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import { ENFORCED_TLS } from './closed-cluster.ts';

export interface PairOptions {
  readonly groups?: readonly string[];
  /** With TLS and authentication. */
  readonly isClosed?: boolean;
  /** More settings of the brokers. */
  readonly east?: readonly string[];
  readonly west?: readonly string[];
}

/** The east is the primary. */
export async function startSites(options: PairOptions = {}): Promise<SitePair> {
  const pair = new SitePair(options);
  await pair.simulation.run(3000);
  return pair;
}

export class SitePair extends SimulatedCluster {
  readonly bucket: MemoryBucket;
  /** The runtime of clients, which signs as the administrator if the sites are closed. */
  readonly asAdmin = signing(this.runtime, isSecured(this.spec) ? ADMIN : undefined);
  readonly #options: PairOptions;

  constructor(options: PairOptions) {
    const { groups = ['a'], isClosed = false } = options;
    const bucket = new MemoryBucket();
    const security = isClosed ? 'users and TLS' : 'none';
    const settings = { broker: SMALL_FILES };
    super({ groups: [], controllers: 1, hasStandby: true, security, settings }, { bucket });
    this.bucket = bucket;
    this.#options = options;
    this.start();
    for (const site of ['east', 'west'] as const) {
      for (const group of groups) this.startBroker(site, group);
    }
  }

  /** Kills the broker first, if it runs. */
  startBroker(site: Site, name: string, more: Settings = []): void {
    const settings = [...(this.#options[site] ?? []), ...more];
    this.startBrokers({ name, replication: 'controllers', hosts: [name], settings }, site);
  }

  /** On the host `SITE-proxy`. */
  addProxy(site: Site): void {
    const security = isSecured(this.spec) ? [...WITH_USERS, ...ENFORCED_TLS] : [];
    const settings = [...security, `namesrvAddr=${this.nameServerOf(site)}`];
    this.startProxy(`${site}-proxy`, settings, site);
  }

  nameServerOf(site: Site): string {
    return addressesOf(this, 'nameserver', site).join();
  }

  connect(site: Site) {
    return connect(this.asAdmin, { nameServers: [this.nameServerOf(site)] });
  }

  switchTo(site: Site): Promise<string[]> {
    return this.simulation.settle(switchOver(this.connect(site)));
  }

  clientOf(broker: string): GroupClient {
    return new GroupClient(this.asAdmin, () => [`${broker}:10911`]);
  }

  /** Resolves with the queue offset, or with undefined if the broker refuses. */
  send(broker: string, body = 'one'): Promise<number | undefined> {
    return this.simulation.settle(this.clientOf(broker).send('orders', body));
  }
}

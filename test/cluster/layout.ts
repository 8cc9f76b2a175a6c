/**
 * The servers of a `ClusterSpec`, each on a host of its own, with the usual ports. Their settings
 * only connect them with each other. All other options keep their defaults.
 */
import {
  ADMIN,
  brokerCountOf,
  type ClusterSpec,
  type GroupSpec,
  isSecured,
  type Role,
  SERVERS,
  type Settings,
  type Site,
} from './spec.ts';

export const PORTS = { nameserver: 9876, controller: 9878, broker: 10_911, proxy: 8081 } as const;
const DLEDGER_PORT = 40_911;

export const WITH_USERS: Settings = [
  'authenticationEnabled=true',
  'authorizationEnabled=true',
  'signAsRole=true',
  `initAuthenticationUser=${JSON.stringify({ username: ADMIN.accessKey, password: ADMIN.secretKey })}`,
  `innerClientAuthenticationCredentials=${JSON.stringify(SERVERS)}`,
];

export interface ServerPlan {
  /** Also of its host: `names0`, `controller0`, `proxy0`, `a0` in the group `a`, `west-a0`. */
  readonly name: string;
  readonly role: Role;
  readonly site: Site;
  /** Of a broker. */
  readonly group: string | undefined;
  /** Without folders, which the builder adds. */
  readonly settings: Settings;
}

/** What only a builder knows. */
export interface Ground {
  /** The name or address by which others reach the host of a server. */
  readonly hostOf: (server: string) => string;
  /** Where each server finds `server.pem` and `server.key`. */
  readonly tlsFolder: string;
}

/** In the order in which they should start. */
export function planServers(spec: ClusterSpec, ground: Ground): ServerPlan[] {
  const sites: Site[] = spec.hasStandby ? ['east', 'west'] : ['east'];
  return sites.flatMap((site) => new SitePlan(spec, ground, site).servers());
}

class SitePlan {
  readonly #spec: ClusterSpec;
  readonly #ground: Ground;
  readonly #site: Site;
  readonly #nameServers: string[];
  readonly #controllers: string[];

  constructor(spec: ClusterSpec, ground: Ground, site: Site) {
    this.#spec = spec;
    this.#ground = ground;
    this.#site = site;
    const needsControllers = spec.groups.some(({ replication }) => replication === 'controllers');
    this.#nameServers = namesOf(site, 'names', spec.nameServers ?? 1);
    this.#controllers = namesOf(site, 'controller', spec.controllers ?? Number(needsControllers));
  }

  servers(): ServerPlan[] {
    const proxies = namesOf(this.#site, 'proxy', this.#spec.proxies ?? 0);
    return [
      ...this.#nameServers.map((name) => this.#plan(name, 'nameserver', [])),
      ...this.#controllers.map((name) => this.#controller(name)),
      ...this.#spec.groups.flatMap((group) => this.#brokers(group)),
      ...proxies.map((name) => this.#plan(name, 'proxy', this.#routes())),
    ];
  }

  #controller(name: string): ServerPlan {
    const peers = this.#controllers.map(
      (peer) => `${idOf(peer)}-${this.#addresses([peer], PORTS.controller)}`,
    );
    return this.#plan(name, 'controller', [
      `controllerDLegerPeers=${peers.join(';')}`,
      `controllerDLegerSelfId=${idOf(name)}`,
    ]);
  }

  #brokers(group: GroupSpec): ServerPlan[] {
    const names = this.#brokerNames(group, this.#site);
    return names.map((name, index) => {
      const own = [
        `brokerName=${group.name}`,
        ...this.#routes(),
        ...this.#replication(group, names, index),
        ...this.#otherSite(group),
      ];
      return this.#plan(name, 'broker', own, group);
    });
  }

  #brokerNames(group: GroupSpec, site: Site): string[] {
    const prefix = this.#spec.hasStandby ? `${site}-` : '';
    return (
      group.hosts?.map((host) => prefix + host) ?? namesOf(site, group.name, brokerCountOf(group))
    );
  }

  #replication({ replication = 'single' }: GroupSpec, names: string[], index: number): Settings {
    switch (replication) {
      case 'single':
        return [];
      case 'configured':
        return [
          `totalReplicas=${names.length}`,
          `brokerRole=${index === 0 ? 'SYNC_MASTER' : 'SLAVE'}`,
          `brokerId=${index}`,
        ];
      case 'controllers':
        return [
          'enableControllerMode=true',
          `controllerAddr=${this.#addresses(this.#controllers, PORTS.controller)}`,
          `totalReplicas=${names.length}`,
        ];
      case 'dledger': {
        const peers = names.map((name, at) => `n${at}-${this.#addresses([name], DLEDGER_PORT)}`);
        return [
          'enableDLegerCommitLog=true',
          `dLegerPeers=${peers.join(';')}`,
          `dLegerSelfId=n${index}`,
        ];
      }
    }
  }

  #otherSite(group: GroupSpec): Settings {
    if (!this.#spec.hasStandby) return [];
    const other = this.#site === 'east' ? 'west' : 'east';
    const brokers = this.#brokerNames(group, other);
    return [
      `siteName=${this.#site}`,
      `startAsStandby=${this.#site === 'west'}`,
      `otherSiteAddr=${this.#addresses(brokers, PORTS.broker)}`,
      'otherSiteInsecure=true',
    ];
  }

  #routes(): Settings {
    if (this.#nameServers.length === 0) return [];
    return [`namesrvAddr=${this.#addresses(this.#nameServers, PORTS.nameserver)}`];
  }

  #security(): Settings {
    if (!isSecured(this.#spec)) return [];
    if (this.#spec.security === 'users') return WITH_USERS;
    const { tlsFolder } = this.#ground;
    return [
      ...WITH_USERS,
      'useTLS=true',
      'tls.server.mode=enforcing',
      `tls.server.certPath=${tlsFolder}/server.pem`,
      `tls.server.keyPath=${tlsFolder}/server.key`,
    ];
  }

  #plan(name: string, role: Role, own: Settings, group?: GroupSpec): ServerPlan {
    const { all = [], [role]: ofRole = [] } = this.#spec.settings ?? {};
    const settings = [...own, ...this.#security(), ...all, ...ofRole, ...(group?.settings ?? [])];
    return { name, role, site: this.#site, group: group?.name, settings };
  }

  #addresses(servers: readonly string[], port: number): string {
    return servers.map((name) => `${this.#ground.hostOf(name)}:${port}`).join(';');
  }
}

function namesOf(site: Site, stem: string, length: number): string[] {
  const prefix = site === 'east' ? '' : `${site}-`;
  return Array.from({ length }, (_, index) => `${prefix}${stem}${index}`);
}

/** In a list of peers, a dash ends the id. */
export function idOf(controller: string): string {
  return controller.replaceAll('-', '');
}

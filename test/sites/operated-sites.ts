/**
 * Two simulated Kubernetes clusters, each with the real reconcilers and the RocketMQCluster `it`. Pods
 * are simulated servers with the rendered files and Secrets, but without TLS. Their disks are kept.
 */

import { brokerSchema } from '../../broker/mod.ts';
import { controllerSchema } from '../../controller/mod.ts';
import {
  API_VERSION,
  type ClusterStatus,
  keyTable,
  parseRoleFile,
  SECRET_FOLDERS,
} from '../../manifest/mod.ts';
import { nameServerSchema } from '../../nameserver/mod.ts';
import { signing } from '../../network/remoting/mod.ts';
import { type ClusterAccess, liveAccess } from '../../operator/admin/mod.ts';
import {
  type KubeObject,
  type Reconciler,
  type Resource,
  resources,
} from '../../operator/kube/mod.ts';
import { proxySchema } from '../../proxy/mod.ts';
import { makeCertificate, type Runtime, sleep } from '../../runtime/mod.ts';
import { KubeContext } from '../fakes/operator/kube-context.ts';
import { playSet } from '../fakes/operator/played-sets.ts';
import { MemoryBucket } from '../s3/memory-bucket.ts';
import * as servers from '../simulation/clusters/servers.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import { type Host, Simulation } from '../simulation/mod.ts';

const KEYS = {
  broker: keyTable(brokerSchema),
  nameServer: keyTable(nameServerSchema),
  controller: keyTable(controllerSchema),
  proxy: keyTable(proxySchema),
};
const OPTIONS = { imageRepository: 'gantry', supervisedUpgrades: false, upgradePause: 0 };
const ADMIN = { accessKey: 'admin', secretKey: 'of-the-administrator' };
const LEFT_OUT =
  /^(?:tls\.|useTLS|management|storePathRootDir|kvConfigPath|configStorePath|controllerStore)/;
const ROUND_MS = 1000;
const ROUNDS_MAX = 90;

const MAIN = {
  name: 'main',
  config: { autoCreateTopicEnable: 'true' },
  update: { settle: '1s' },
  drain: { settle: '1s', noSubscriberTopics: 'Ignore' },
};

/** Makes the reconcilers of one operator. */
type Operator = (keys: typeof KEYS, config: never) => readonly Reconciler[];

interface Stored extends KubeObject {
  readonly spec: { readonly replicas: number; readonly site?: object };
  readonly data: Readonly<Record<string, string>>;
  readonly status?: ClusterStatus;
}

export class OperatedSite {
  readonly name: string;
  readonly kube: KubeContext;
  /** Signs as the administrator. */
  readonly runtime: Runtime;
  readonly access: ClusterAccess;
  /** By pod. */
  readonly hosts = new Map<string, Host>();
  /** The pods that cannot run. */
  down: RegExp | undefined;
  hasOperator = true;
  readonly #simulation: Simulation;
  readonly #bucket: MemoryBucket;
  readonly #reconcilers: readonly Reconciler[];

  constructor(simulation: Simulation, name: string, bucket: MemoryBucket, operator: Operator) {
    this.#reconcilers = operator(KEYS, OPTIONS as never);
    this.#bucket = bucket;
    this.name = name;
    this.#simulation = simulation;
    const plain = simulation.host(name).boot();
    const access = liveAccess(plain);
    this.runtime = signing(plain, ADMIN);
    this.access = liveAccess(this.runtime);
    this.kube = new KubeContext({ ...access, as: ({ tls: _tls, ...caller }) => access.as(caller) });
  }

  get status(): ClusterStatus['site'] {
    return this.kube.find<Stored>(resources.rocketMQClusters, 'it')?.status?.site;
  }

  get groups(): string[] {
    const names = this.#all(resources.statefulSets).map(({ metadata }) => metadata.name);
    return names.filter((name) => /\d$/.test(name)).sort();
  }

  get starts(): number {
    return [...this.hosts.values()].reduce((sum, { lives }) => sum + lives, 0);
  }

  /** `True AllReady: the message`, or empty. */
  said(type: string, resource: Resource = resources.rocketMQClusters, name = 'it'): string {
    const found = this.kube
      .find<Stored>(resource, name)
      ?.status?.conditions?.find((one) => one.type === type);
    return found === undefined ? '' : `${found.status} ${found.reason}: ${found.message}`;
  }

  put(kind: string, name: string, spec: object): void {
    this.kube.put({ apiVersion: API_VERSION, kind, metadata: { name }, spec });
  }

  /** Replaces these fields of the cluster. */
  edit(fields: object): void {
    this.put('RocketMQCluster', 'it', {
      nameServer: { replicas: 1 },
      controller: { replicas: 1 },
      brokerSets: [MAIN],
      tls: { mode: 'Enforcing' },
      auth: { enabled: true, adminSecretName: 'admin', overlap: '8s' },
      ...this.kube.find<Stored>(resources.rocketMQClusters, 'it')?.spec,
      ...fields,
    });
  }

  scale(...sets: object[]): void {
    this.edit({ brokerSets: sets.map((one) => ({ ...MAIN, ...one })) });
  }

  pair(primary: string, generation?: number): void {
    const name = this.name === 'east' ? 'west' : 'east';
    const site = {
      name: this.name,
      other: { name, namespace: name },
      secretName: 'sites',
      primary,
    };
    this.edit({ site: { ...site, ...(generation !== undefined && { generation }) } });
  }

  approve(step = '', resource: Resource = resources.rocketMQClusters, name = 'it'): void {
    const annotations = { 'gantrymq.io/approve': step };
    void this.kube.context.client.patch(
      resource,
      { namespace: 'shop', name },
      { metadata: { annotations } },
    );
  }

  secret(name: string): Record<string, string> {
    const { data = {} } = this.kube.find<Stored>(resources.secrets, name) ?? {};
    return Object.fromEntries(Object.entries(data).map(([key, text]) => [key, atob(text)]));
  }

  putSecret(name: string, texts: Readonly<Record<string, string>>): void {
    const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
    this.kube.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data });
  }

  /** Resolves with the queue offset, or with undefined if the group refuses. */
  send(group = 'it-main-0'): Promise<number | undefined> {
    return new GroupClient(this.runtime, () => [`${group}-master:10913`]).send('orders', 'one');
  }

  async reconcile(): Promise<void> {
    const { kube } = this;
    kube.nowMs += ROUND_MS;
    this.#runPods();
    if (!this.hasOperator) return;
    for (const reconciler of this.#reconcilers) {
      for (const object of this.#all(reconciler.resource)) {
        await reconciler.reconcile(object, kube.context);
      }
    }
    // The administrator of these sites means each edit.
    const [step] = /lose-\w+/.exec(this.said('ChangeHeld')) ?? [];
    if (step !== undefined) this.approve(step);
  }

  #runPods(): void {
    const { kube } = this;
    const sets = this.#all(resources.statefulSets);
    const wanted = new Map<string, string>(
      sets.flatMap(({ metadata: { name }, spec }) =>
        Array.from(
          { length: spec.replicas },
          (_, ordinal) => [`${name}-${ordinal}`, name] as const,
        ),
      ),
    );
    for (const [pod, host] of this.hosts) if (!kube.find(resources.pods, pod)) host.kill();
    const claims = this.#all(resources.claims);
    for (const { metadata } of sets) playSet(kube, metadata.name);
    for (const claim of claims) kube.put(claim as never);
    for (const pod of this.#all(resources.pods)) {
      const { name } = pod.metadata;
      const set = wanted.get(name);
      const host =
        this.hosts.get(name) ?? this.#simulation.host(this.name + name.replaceAll('-', ''));
      this.hosts.set(name, host);
      if (set === undefined || this.down?.test(name)) {
        kube.delete(resources.pods, name);
        host.kill();
        continue;
      }
      kube.put({ ...pod, status: { ...pod.status, podIP: host.address } } as never);
      if (!host.isRunning) host.start(this.#programOf(host, set));
    }
  }

  #programOf(host: Host, set: string) {
    const [file = ''] = Object.values(
      this.kube.find<Stored>(resources.configMaps, set)?.data ?? {},
    );
    const settings = Object.entries(parseRoleFile(file))
      .map((pair) => pair.join('='))
      .filter((line) => !LEFT_OUT.test(line));
    if (set === 'it-nameserver') return servers.nameServerProgram(host, settings);
    if (set === 'it-controller') {
      return servers.controllerProgram(host, [host], undefined, [
        ...settings,
        'controllerDLegerSelfId=n0',
      ]);
    }
    const own = [`brokerIP1=${host.address}`, 'otherSiteInsecure=true', ...servers.SMALL_FILES];
    return servers.brokerProgram(host, [...settings, ...own], undefined, this.#bucket);
  }

  #all(resource: Resource): readonly Stored[] {
    return this.kube.context.caches.of<Stored>(resource).all();
  }
}

export class OperatedSites {
  readonly simulation = new Simulation(1, { eventsATurn: 64 });
  readonly east: OperatedSite;
  readonly west: OperatedSite;

  private constructor(operator: Operator) {
    const bucket = new MemoryBucket();
    this.east = new OperatedSite(this.simulation, 'east', bucket, operator);
    this.west = new OperatedSite(this.simulation, 'west', bucket, operator);
  }

  /** Both sites have the shared Secrets, and no cluster yet. */
  static run(operator: Operator, body: (sites: OperatedSites) => Promise<void>): Promise<void> {
    const it = new OperatedSites(operator);
    const { cert, key } = makeCertificate({
      commonName: 'Sites',
      nowMs: it.east.kube.nowMs,
      validDays: 900,
    });
    for (const site of [it.east, it.west]) {
      site.putSecret('sites', { password: 'of-the-servers', 'ca.crt': cert, 'ca.key': key });
      site.putSecret('admin', { username: ADMIN.accessKey, password: ADMIN.secretKey });
    }
    it.#mountSecrets();
    it.#resolveNames();
    return it.simulation.settle(body(it), 3_600_000);
  }

  /** Begins with the east as the primary, and with `set` at both sites. */
  static paired(
    operator: Operator,
    set: object,
    body: (sites: OperatedSites) => Promise<void>,
  ): Promise<void> {
    return OperatedSites.run(operator, async (sites) => {
      for (const site of [sites.east, sites.west]) {
        site.pair('east');
        site.scale(set);
      }
      await sites.settle(sites.east);
      await body(sites);
    });
  }

  switchTo(site: OperatedSite): Promise<void> {
    site.pair(site.name, site.status?.generation);
    return this.settle(site);
  }

  /** Returns the function that mends the link. */
  cutLink(): () => void {
    const { network } = this.simulation;
    const find = network.find.bind(network);
    network.find = (name, from) =>
      from.name.startsWith(/\.(east|west)\./.exec(name)?.[1] ?? '') ? find(name, from) : undefined;
    for (const one of this.east.hosts.values()) {
      for (const other of this.west.hosts.values()) network.partition(one.name, other.name);
    }
    return () => {
      network.find = find;
      network.heal();
    };
  }

  promote(site: OperatedSite): Promise<void> {
    return this.until(() => {
      site.approve(site.status?.promotion?.approve);
      return site.status?.role === 'Primary';
    });
  }

  async pass(rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      await Promise.all([
        this.east.reconcile(),
        this.west.reconcile(),
        sleep(this.east.runtime.clock, ROUND_MS),
      ]);
    }
  }

  async until(isSo: () => boolean): Promise<void> {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      await this.pass(1);
      if (isSo()) return;
    }
    const states = [this.east, this.west].map((site) =>
      JSON.stringify([
        site.groups,
        site.said('Ready'),
        site.said('Reconciling'),
        site.status,
        site.kube.events.slice(-4),
      ]),
    );
    throw new Error(`It has not become so: ${isSo.toString()}\n${states.join('\n')}`);
  }

  /** Both sites are ready and at rest, and the other one could take over. */
  settle(primary: OperatedSite): Promise<void> {
    return this.until(() =>
      [this.east, this.west].every(
        (site) =>
          site.status?.role === (site === primary ? 'Primary' : 'Standby') &&
          site.said('Reconciling') === '' &&
          ['Ready', 'StandbyReady'].every((type) => site.said(type).startsWith('True')),
      ),
    );
  }

  #siteOf(host: string): OperatedSite {
    return host.startsWith('east') ? this.east : this.west;
  }

  #mountSecrets(): void {
    const mounts = [
      [SECRET_FOLDERS['server-user'], 'it-server-user'],
      [SECRET_FOLDERS['admin-user'], 'admin'],
    ] as const;
    for (const [folder, secret] of mounts) {
      for (const key of ['username', 'password', 'otherPassword']) {
        this.simulation.mounted.set(
          `${folder}/${key}`,
          ({ name }) => this.#siteOf(name).secret(secret)[key] ?? '',
        );
      }
    }
  }

  /** A name leads to a pod of the caller's site, unless it has a site as its namespace. */
  #resolveNames(): void {
    const { network } = this.simulation;
    const find = network.find.bind(network);
    network.find = (name, from) => {
      if (!name.startsWith('it-')) return find(name, from);
      const { hosts } = this.#siteOf(/\.(east|west)\./.exec(name)?.[1] ?? from.name);
      const start = name.replace(/(?:master)?(?:\..*)?$/, '');
      const [, host] =
        [...hosts].find(([pod, { isRunning }]) => isRunning && pod.startsWith(start)) ?? [];
      return host && find(host.address, from);
    };
  }
}

/** The reconcilers of tenants, topics, groups and users, with simulated brokers and a fake Kubernetes. */

import { type ClusterAccess, liveAccess } from '../../operator/admin/mod.ts';
import {
  type Condition,
  type Context,
  type KubeObject,
  type Reconciler,
  resources,
} from '../../operator/kube/mod.ts';
import { ADMIN, SERVERS } from '../cluster/spec.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import { withClosedCluster } from '../fakes/closed-cluster.ts';
import { KubeContext } from '../fakes/operator/kube-context.ts';
import { type TeamKind, type TeamObject, teamObject } from './team-objects.ts';

type Reconcilers = Readonly<Record<TeamKind, Reconciler<never>>>;

const apiVersion = 'gantrymq.io/v1alpha1';
const AUTH = { enabled: true, serverSecretName: 'servers', adminSecretName: 'admin' };
const BROKERS = ['brokerClusterName=it', 'autoCreateTopicEnable=false'];

interface Live extends KubeObject {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export class TenantWorld {
  readonly cluster: ClosedCluster;
  readonly kube: KubeContext;
  /** What the reconcilers get. */
  context: Context;
  /** Runs after each reconcile. */
  check: () => Promise<void> = () => Promise.resolve();
  readonly #reconcilers: Reconcilers;
  readonly #groups: string[] = [];

  private constructor(cluster: ClosedCluster, reconcilers: Reconcilers) {
    this.#reconcilers = reconcilers;
    this.cluster = cluster;
    this.kube = new KubeContext(liveAccess(cluster.plain));
    this.context = this.kube.context;
    for (const { accessKey: name, secretKey } of [SERVERS, ADMIN]) {
      const data = { username: btoa(name), password: btoa(secretKey) };
      this.kube.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data });
    }
    this.serve('group', cluster.masterHost.name);
  }

  static run(reconcilers: Reconcilers, body: (world: TenantWorld) => Promise<void>): Promise<void> {
    return withClosedCluster({ brokers: BROKERS }, (cluster) =>
      body(new TenantWorld(cluster, reconcilers)),
    );
  }

  putCluster(allowedNamespaces = ['plain'], auth: object = AUTH): void {
    const owner = { apiVersion, kind: 'RocketMQCluster' };
    const { uid } = this.kube.put({
      ...owner,
      metadata: { name: 'it' },
      spec: { allowedNamespaces, brokerSets: [{ name: 'main' }] },
    }).metadata;
    this.kube.put({
      apiVersion,
      kind: 'BrokerSet',
      metadata: {
        name: 'it-main',
        ownerReferences: [{ ...owner, name: 'it', uid, controller: true }],
      },
      spec: { nameServers: { ref: { name: 'it' } }, auth },
      status: { groupStatus: this.#groups.map((name) => ({ name, phase: 'Ready', members: [] })) },
    });
  }

  async startGroup(name: string, ...settings: string[]): Promise<void> {
    await this.cluster.startGroup(name, [...BROKERS, `brokerName=${name}`, ...settings]);
  }

  serve(name: string, podIP = name): void {
    this.#groups.push(name);
    const labels = { 'gantrymq.io/broker-set': 'it-main', 'gantrymq.io/broker-group': name };
    this.kube.put({ apiVersion: 'v1', kind: 'Pod', metadata: { name, labels }, status: { podIP } });
    this.putCluster();
  }

  /** Writes the objects, and reconciles all until nothing changes. */
  async apply(...objects: readonly TeamObject[]): Promise<void> {
    for (const object of objects) this.kube.put(object);
    const { events, writes } = this.kube;
    for (let round = 0; round < 10; round++) {
      const before = writes.length + events.length;
      for (const reconciler of Object.values(this.#reconcilers)) {
        for (const object of this.context.caches.of(reconciler.resource).all()) {
          await reconciler.reconcile(object as never, this.context);
          await this.check();
        }
      }
      if (writes.length + events.length === before) return;
    }
    throw new Error(`It goes on and on: ${[...writes.slice(-3), ...events.slice(-3)].join(', ')}`);
  }

  /** Creates the object, or changes some fields of its spec. */
  put(kind: TeamKind, key: string, fields: object): Promise<void> {
    return this.apply(
      teamObject(kind, key, { ...(this.find(kind, key)?.spec as object), ...fields }),
    );
  }

  delete(...objects: readonly TeamObject[]): Promise<void> {
    for (const { kind, metadata } of objects) {
      this.kube.delete(this.#reconcilers[kind].resource, metadata.name, metadata.namespace);
    }
    return this.apply();
  }

  find(kind: TeamKind, key: string): Live | undefined {
    const [namespace, name = ''] = key.split('/');
    return this.kube.find(this.#reconcilers[kind].resource, name, namespace);
  }

  /** `reason: message` of the condition Stalled, or else of Ready. */
  said(kind: TeamKind, key: string): string {
    const all = this.find(kind, key)?.status?.conditions ?? [];
    const one = all.find(({ type }) => type === 'Stalled') ?? all[0];
    return `${one?.reason}: ${one?.message}`;
  }

  /** Those in the Secret of the User; empty without one. */
  credentialsOf(key: string): { accessKey: string; secretKey: string } {
    const [namespace, name] = key.split('/');
    const secret = this.kube.find(resources.secrets, `${name}-credentials`, namespace);
    const { username = '', password = '' } = (secret?.data ?? {}) as Record<string, string>;
    return { accessKey: atob(username), secretKey: atob(password) };
  }

  async sends(key: string, topic: string, address?: string): Promise<boolean> {
    return (await this.cluster.send(this.credentialsOf(key), topic, address)).code === 0;
  }

  /** From now on, the reconcilers get these answers instead of those of the brokers. */
  replaceCalls(calls: Partial<Record<keyof ClusterAccess, unknown>>): void {
    const replaced = { ...calls, as: () => access };
    const access: ClusterAccess = new Proxy(this.access, {
      get: (real, name: keyof ClusterAccess) => replaced[name] ?? real[name].bind(real),
    });
    this.context = { ...this.context, access };
  }

  get access() {
    return this.kube.context.access.as({ credentials: SERVERS });
  }

  async stored() {
    const [{ access }, { master }] = [this, this.cluster];
    await using users = this.cluster.users;
    return {
      topics: await access.topics(master),
      groups: await access.groups(master),
      tenants: await users.tenants(master),
      users: await users.users(master),
    };
  }
}

/**
 * Builds a `ClusterSpec` on a Kubernetes with played nodes: the real operator gets its manifest, and
 * each server is a pod. The cluster ends with its `World`. Pods share one interface, so there is no `cut`.
 */
import { Admin } from '../../client/mod.ts';
import type { GroupStatus } from '../../manifest/mod.ts';
import { clientTls, overTls } from '../../network/remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { converged } from '../kubernetes/campaigns/operations.ts';
import { hasCondition } from '../kubernetes/kube-api.ts';
import type { World } from '../kubernetes/world.ts';
import { type ManifestOptions, manifestOf, NAME, placeOf } from './kubernetes-manifest.ts';
import { planServers, type ServerPlan } from './layout.ts';
import { PodServer } from './pod-server.ts';
import { addressesOf, type RunningCluster } from './running-cluster.ts';
import { ADMIN, type ClusterSpec, isSecured } from './spec.ts';

/** Only the names of the plans are used: the operator writes the settings. */
const NO_GROUND = { hostOf: (server: string) => server, tlsFolder: '' };

export class KubernetesCluster implements RunningCluster<PodServer> {
  readonly spec: ClusterSpec;
  readonly servers: readonly PodServer[];
  readonly runtime: Runtime;
  readonly #world: World;
  readonly #options: ManifestOptions;

  private constructor(world: World, spec: ClusterSpec, options: ManifestOptions) {
    this.spec = spec;
    this.#world = world;
    this.#options = options;
    const plain = nodeRuntime();
    const hasTls = spec.security === 'users and TLS';
    this.runtime = hasTls ? overTls(plain, clientTls({ verifiesServer: false })) : plain;
    const owners = Map.groupBy(planServers(spec, NO_GROUND), (plan) => this.#ownerOf(plan));
    this.servers = [...owners].flatMap(([owner, plans]) =>
      plans.map((plan, index) => new PodServer(world, plan, owner, index)),
    );
  }

  /** Resolves when all servers are ready. */
  static async start(
    world: World,
    spec: ClusterSpec,
    options: ManifestOptions = {},
  ): Promise<KubernetesCluster> {
    await world.server.apply(manifestOf(spec, options));
    const cluster = new KubernetesCluster(world, spec, options);
    await cluster.heal();
    return cluster;
  }

  /** As clients take them: separated by semicolons. */
  get nameServers(): string {
    return addressesOf(this, 'nameserver').join(';');
  }

  /** As the operator has last seen it. */
  async findMaster(group: string): Promise<PodServer | undefined> {
    const { set, index } = placeOf(group, this.#options);
    const { status } = await this.#world.require('brokersets', set);
    const groups: GroupStatus[] = status?.groupStatus ?? [];
    const master = groups.find(({ name }) => name === `${set}-${index}`)?.master;
    const brokers = this.servers.filter((server) => server.group === group);
    return brokers.length === 1 ? brokers[0] : brokers.find(({ pod }) => pod === master?.pod);
  }

  /** Also waits until the operator has made every change that a test has asked for. */
  async heal(): Promise<void> {
    const world = this.#world;
    await Promise.all(this.servers.map((server) => server.start()));
    for (const { metadata } of await world.list('brokersets')) {
      await world.awaitObject('brokersets', metadata.name, async (set) => {
        const uids = new Set((await world.podUids()).values());
        const groups: GroupStatus[] = set['status']?.groupStatus ?? [];
        return (
          groups.every(({ members }) => members.every(({ uid = '' }) => uids.has(uid))) &&
          hasCondition(set, { type: 'ReplicationHealthy', status: 'True' }) &&
          hasCondition(set, { type: 'ConfigApplied', status: 'True' })
        );
      });
    }
    await converged({ world, namespace: 'default' });
  }

  async admin<T>(ask: (admin: Admin) => Promise<T>): Promise<T> {
    await using admin = Admin.start(this.runtime, {
      nameServers: this.nameServers,
      ...(isSecured(this.spec) && { credentials: ADMIN }),
    });
    return await ask(admin);
  }

  /** The StatefulSet or Deployment of a server's pod. */
  #ownerOf({ role, group }: ServerPlan): string {
    if (group === undefined) return `${NAME}-${role}`;
    const { set, index } = placeOf(group, this.#options);
    return `${set}-${index}`;
  }
}

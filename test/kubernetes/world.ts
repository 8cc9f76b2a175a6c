/**
 * Everything that is needed to run an operator on one machine: a Kubernetes with our kinds, nodes
 * that play its pods, a proxy in front of it, and the operator as a process that connects through
 * the proxy.
 */
import type { GroupStatus } from '../../manifest/mod.ts';
import { gantry } from '../processes/gantry.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import type { ApiServer } from './api-server.ts';
import { FaultProxy } from './fault-proxy.ts';
import { hasCondition, type KubeApi, type KubeObject } from './kube-api.ts';
import { resolvePods, resolving } from './kubelet/pod-names.ts';
import { OperatorProcess } from './operator-process.ts';
import { PlayedNode } from './played-node.ts';
import { borrowApiServer } from './shared-api-server.ts';
import { Traffic, type TrafficPlan } from './traffic.ts';
import { until } from './until.ts';

/** When the machine stalls, an operator with a lease loses it and then ends. */
const ALONE = { leaderElection: 'false' };

/** Plurals of the objects that tests request, with the path of their API group. */
const paths = {
  rocketmqclusters: '/apis/gantrymq.io/v1alpha1',
  nameservers: '/apis/gantrymq.io/v1alpha1',
  brokersets: '/apis/gantrymq.io/v1alpha1',
  controllers: '/apis/gantrymq.io/v1alpha1',
  proxies: '/apis/gantrymq.io/v1alpha1',
  topics: '/apis/gantrymq.io/v1alpha1',
  tenants: '/apis/gantrymq.io/v1alpha1',
  consumergroups: '/apis/gantrymq.io/v1alpha1',
  users: '/apis/gantrymq.io/v1alpha1',
  networkpolicies: '/apis/networking.k8s.io/v1',
  ingresses: '/apis/networking.k8s.io/v1',
  secrets: '/api/v1',
  statefulsets: '/apis/apps/v1',
  deployments: '/apis/apps/v1',
  poddisruptionbudgets: '/apis/policy/v1',
  pods: '/api/v1',
  services: '/api/v1',
  configmaps: '/api/v1',
  serviceaccounts: '/api/v1',
  persistentvolumeclaims: '/api/v1',
} as const;

export type Plural = keyof typeof paths;

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
}

export interface WorldOptions {
  /** Names of played nodes; without nodes, pods stay Pending. */
  readonly nodes?: readonly string[];
  readonly isOnPaper?: boolean;
  /** Options of the operator, which has no lease by default. `false`: the test starts it itself. */
  readonly operator?: Readonly<Record<string, string | number>> | false;
}

export class World implements AsyncDisposable {
  readonly server: ApiServer;
  readonly proxy: FaultProxy;
  readonly nodes: readonly PlayedNode[];
  readonly scratch: Scratch;
  readonly #operator: OperatorProcess | undefined;

  private constructor(parts: {
    server: ApiServer;
    proxy: FaultProxy;
    nodes: readonly PlayedNode[];
    scratch: Scratch;
    operator: OperatorProcess | undefined;
  }) {
    this.server = parts.server;
    this.proxy = parts.proxy;
    this.nodes = parts.nodes;
    this.scratch = parts.scratch;
    this.#operator = parts.operator;
  }

  static async start(options: WorldOptions = {}): Promise<World> {
    const { nodes = ['node1'], operator = {}, isOnPaper = false } = options;
    await using made = new AsyncDisposableStack();
    const scratch = made.use(new Scratch());
    const server = made.use(await borrowApiServer());
    const played: PlayedNode[] = [];
    for (const name of nodes) {
      played.push(made.use(await PlayedNode.start(server, { name, scratch, isOnPaper })));
    }
    const proxy = made.use(await FaultProxy.start(server.kubeconfig));
    const started =
      operator === false
        ? undefined
        : made.use(await OperatorProcess.start(proxy.kubeconfig(), { ...ALONE, ...operator }));
    resolvePods(server.name);
    const world = new World({ server, proxy, nodes: played, scratch, operator: started });
    world.#made = made.move();
    return world;
  }

  #made = new AsyncDisposableStack();

  get api(): KubeApi {
    return this.server.api;
  }

  /** The first one. It knows the addresses and processes of the pods on all nodes. */
  get node(): PlayedNode {
    const [node] = this.nodes;
    if (node === undefined) throw new Error('Pods have addresses where there are nodes');
    return node;
  }

  get operator(): OperatorProcess {
    if (this.#operator === undefined) throw new Error('The test starts the operator itself');
    return this.#operator;
  }

  find(plural: Plural, name: string, namespace = 'default'): Promise<KubeObject | undefined> {
    return this.api.find(`${paths[plural]}/namespaces/${namespace}/${plural}/${name}`);
  }

  async require(plural: Plural, name: string, namespace = 'default'): Promise<KubeObject> {
    const found = await this.find(plural, name, namespace);
    if (found === undefined) throw new Error(`There is no ${name} among the ${plural}`);
    return found;
  }

  list(plural: Plural, namespace = 'default'): Promise<readonly KubeObject[]> {
    return this.api.list(`${paths[plural]}/namespaces/${namespace}/${plural}`);
  }

  /** Changes a spec like `kubectl patch --type=merge`. */
  patch(plural: Plural, name: string, patch: object, namespace = 'default'): Promise<KubeObject> {
    return this.api.patch(`${paths[plural]}/namespaces/${namespace}/${plural}/${name}`, patch);
  }

  /** Resolves when `isSo` is true for the object, and its status is about its newest generation. */
  async awaitObject(
    plural: Plural,
    name: string,
    isSo: (object: KubeObject) => boolean | Promise<boolean>,
    { namespace = 'default', what = String(isSo) } = {},
  ): Promise<void> {
    let last: KubeObject | undefined;
    await until(
      async () => {
        last = await this.find(plural, name, namespace);
        if (last === undefined) return false;
        return (
          last['status']?.observedGeneration === last.metadata.generation && (await isSo(last))
        );
      },
      () => `${plural} ${name} is not ${what}: ${show(last)}`,
    );
  }

  awaitCondition(
    plural: Plural,
    name: string,
    condition: Readonly<Record<string, unknown>>,
    namespace = 'default',
  ): Promise<void> {
    const isSo = (object: KubeObject): boolean => hasCondition(object, condition);
    return this.awaitObject(plural, name, isSo, { namespace, what: JSON.stringify(condition) });
  }

  awaitReady(plural: Plural, name: string, namespace = 'default'): Promise<void> {
    return this.awaitCondition(plural, name, { type: 'Ready', status: 'True' }, namespace);
  }

  async conditionOf(plural: Plural, name: string, type: string, namespace = 'default') {
    const { conditions = [] } = (await this.find(plural, name, namespace))?.['status'] ?? {};
    return (conditions as Condition[]).find((one) => one.type === type);
  }

  /** Resolves with what the status says of the newest edit, which the operator holds back. */
  async awaitHeld(plural: Plural, name: string, namespace = 'default'): Promise<string> {
    let held: Condition | undefined;
    await until(
      async () => {
        const { generation } = (await this.require(plural, name, namespace)).metadata;
        held = await this.conditionOf(plural, name, 'ChangeHeld', namespace);
        return held !== undefined && held.observedGeneration === generation;
      },
      async () => `no edit of ${name} is held: ${show(await this.find(plural, name, namespace))}`,
    );
    return held?.message ?? '';
  }

  /** Approves the newest edit, which must be held. */
  async approve(plural: Plural, name: string, namespace = 'default'): Promise<void> {
    await this.runAdvice(await this.awaitHeld(plural, name, namespace));
  }

  /** Runs the first `kubectl` command in a message of the operator. */
  async runAdvice(message: string): Promise<void> {
    const [, command] = /`kubectl ([^`]+)`/.exec(message) ?? [];
    if (command === undefined) throw new Error(`There is no command in: ${message}`);
    await this.server.kubectl(command.split(' '));
  }

  awaitGone(plural: Plural, name: string, namespace = 'default'): Promise<void> {
    return until(
      async () => (await this.find(plural, name, namespace)) === undefined,
      async () => `${name} is still there: ${show(await this.find(plural, name, namespace))}`,
    );
  }

  /** Makes the operator check an object now, not only after five minutes. */
  requestReconcile(plural: Plural, name: string): Promise<KubeObject> {
    return this.patch(plural, name, { metadata: { annotations: { look: String(Date.now()) } } });
  }

  /** By the names of the pods. */
  async podUids(): Promise<ReadonlyMap<string, string>> {
    const pods = await this.list('pods');
    return new Map(pods.map(({ metadata: { name, uid } }) => [name, uid]));
  }

  /** `host:port` of a name server's pod. */
  nameServer(cluster: string, namespace = 'default'): string {
    return `${this.node.address(`${cluster}-nameserver-0`, namespace)}:9876`;
  }

  /** `host:port` of the broker in a pod. */
  broker(pod: string): string {
    return `${this.node.address(pod)}:10911`;
  }

  /** Returns the output of a `gantry` command that can resolve the names of pods. */
  async gantry(args: readonly string[]): Promise<string> {
    await using process = gantry(args, { env: resolving(this.server.name) });
    return await process.done();
  }

  /** Clients of a topic of the cluster `it`. */
  traffic(topic: string, plan: Partial<TrafficPlan> = {}): Promise<Traffic> {
    const env = resolving(this.server.name);
    const whole = { nameServers: this.nameServer('it'), topic, ...plan };
    return Traffic.start(whole, (command) => new Running(command, { env }));
  }

  /** Like `mutationsIn`, but without events, whose counts are written up to a minute later. */
  async changesIn(durationMs: number): Promise<readonly string[]> {
    return (await this.mutationsIn(durationMs)).filter((call) => !call.includes('/events'));
  }

  /**
   * The operator's calls in the next `durationMs` that change something. A disk's forecast changes by
   * itself, so one write of the status is left out for each that has changed.
   */
  async mutationsIn(durationMs: number): Promise<readonly string[]> {
    const former = await forecastsIn(this.api);
    const before = this.proxy.mutations.length;
    await new Promise((resolve) => {
      setTimeout(resolve, durationMs);
    });
    const calls = this.proxy.mutations.slice(before).map(({ method, path }) => `${method} ${path}`);
    for (const [group, { fullIn, statusPath }] of await forecastsIn(this.api)) {
      const at = calls.findIndex((call) => call.includes(statusPath));
      if (at >= 0 && fullIn !== former.get(group)?.fullIn) calls.splice(at, 1);
    }
    return calls;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#made.disposeAsync();
  }
}

async function forecastsIn(api: KubeApi) {
  const sets = await api.list(`${paths.brokersets}/brokersets`);
  const groups = sets.flatMap(({ metadata, status }) => {
    const statusPath = `/${metadata.namespace}/brokersets/${metadata.name}/status`;
    const shown: GroupStatus[] = status?.groupStatus ?? [];
    return shown.map(
      ({ name, diskFullIn: fullIn }) => [`${statusPath} ${name}`, { fullIn, statusPath }] as const,
    );
  });
  return new Map(groups);
}

/** The most informative fields of an object, without those that are always the same. */
function show(object: KubeObject | undefined): string {
  if (object === undefined) return 'it is not there';
  const { generation } = object.metadata;
  return JSON.stringify({ generation, status: object['status'] as unknown }, undefined, 1);
}

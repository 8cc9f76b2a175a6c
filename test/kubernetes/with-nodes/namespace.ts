/**
 * A namespace on real nodes that enforces the Pod Security level "restricted", as careful users
 * configure it, and what users do there with kubectl, helm, and clients that can resolve the
 * cluster's names.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Credentials } from '../../../client/mod.ts';
import { definitions } from '../../../manifest/mod.ts';
import { Running } from '../../processes/running.ts';
import { CLUSTER, PROGRAMS, run } from '../api-server.ts';
import { DashboardPage } from '../dashboard-page.ts';
import { fewestReady } from '../fewest-ready.ts';
import { hasCondition, type KubeObject } from '../kube-api.ts';
import { GANTRY, type RealNodes } from '../real-nodes.ts';
import { type Outcome, Traffic, type TrafficPlan } from '../traffic.ts';
import { until } from '../until.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

export const OPERATOR_CHART = join(ROOT, 'charts/gantry-operator');
export const CLUSTER_CHART = join(ROOT, 'charts/gantry-cluster');

const BROKERS = 'app.kubernetes.io/component=broker';

/** Group and plural for the names that `kubectl` takes. Polling with `kubectl` costs too much. */
const RESOURCES = new Map<string, readonly [string, string]>([
  ['pod', ['/api/v1', 'pods']],
  ['pods', ['/api/v1', 'pods']],
  ['secrets', ['/api/v1', 'secrets']],
  ['services', ['/api/v1', 'services']],
  ['pvc', ['/api/v1', 'persistentvolumeclaims']],
  ['sts', ['/apis/apps/v1', 'statefulsets']],
  ['deployment', ['/apis/apps/v1', 'deployments']],
  ['events.events.k8s.io', ['/apis/events.k8s.io/v1', 'events']],
  ['pdb', ['/apis/policy/v1', 'poddisruptionbudgets']],
  ['role', ['/apis/rbac.authorization.k8s.io/v1', 'roles']],
  ...Object.values(definitions).map(
    ({ shortName, plural }) => [shortName, ['/apis/gantrymq.io/v1alpha1', plural]] as const,
  ),
]);

/** Allows for both cores being heavily overloaded. */
export const SLOW_MS = 180_000;

export class Namespace {
  readonly nodes: RealNodes;
  readonly name: string;
  /** Its clients sign in as this user. */
  readonly #user: Credentials | undefined;

  constructor(nodes: RealNodes, name: string, user?: Credentials) {
    this.nodes = nodes;
    this.name = name;
    this.#user = user;
  }

  /** The same namespace, with clients that sign in as `user`. */
  as(user: Credentials | undefined): Namespace {
    return new Namespace(this.nodes, this.name, user);
  }

  static async create(nodes: RealNodes, name: string): Promise<Namespace> {
    const namespace = new Namespace(nodes, name);
    await nodes.kubectl(['create', 'namespace', name]);
    await namespace.restrict();
    return namespace;
  }

  async restrict(): Promise<void> {
    const level = 'pod-security.kubernetes.io/enforce=restricted';
    await this.nodes.kubectl(['label', 'namespace', this.name, level]);
  }

  async installOperator(...options: readonly string[]): Promise<void> {
    await this.helm('install', 'gantry-operator', OPERATOR_CHART, '--wait', ...options);
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.nodes.kubectl(['-n', this.name, ...args]);
  }

  helm(...args: readonly string[]): Promise<string> {
    return this.nodes.helm(['-n', this.name, ...args]);
  }

  apply(manifest: string): Promise<string> {
    return this.nodes.kubectl(['-n', this.name, 'apply', '-f', '-'], manifest);
  }

  /** Runs commands of the manual, as somebody whose current namespace is this one. */
  async runSteps(steps: string, cwd: string = ROOT): Promise<string> {
    const script = `kubectl() { command kubectl -n ${this.name} "$@"; }\n${steps}`;
    const env = { KUBECONFIG: this.nodes.kubeconfig, PATH: `${PROGRAMS}:${process.env['PATH']}` };
    await using running = new Running(['sh', '-ec', script], { cwd, env });
    return await running.done(0, SLOW_MS);
  }

  require(kind: string, name: string): Promise<KubeObject> {
    return this.nodes.api.read(`${this.#pathOf(kind)}/${name}`);
  }

  list(kind: string, labels = ''): Promise<readonly KubeObject[]> {
    return this.nodes.api.list(`${this.#pathOf(kind)}?labelSelector=${encodeURIComponent(labels)}`);
  }

  #pathOf(kind: string): string {
    const [group, plural] = RESOURCES.get(kind) ?? assert.fail(`RESOURCES lacks "${kind}"`);
    return `${group}/namespaces/${this.name}/${plural}`;
  }

  async patch(kind: string, name: string, patch: object): Promise<void> {
    await this.kubectl('patch', kind, name, '--type=merge', '-p', JSON.stringify(patch));
  }

  /** Runs the command that approves an edit, when the status has it. */
  async approve(kind: string, name: string): Promise<void> {
    await this.kubectl('wait', `${kind}/${name}`, '--for=condition=ChangeHeld', '--timeout=60s');
    const { status } = await this.require(kind, name);
    const [, command = ''] = /`kubectl (annotate [^`]+)`/.exec(JSON.stringify(status)) ?? [];
    await this.kubectl(...command.split(' '));
  }

  /** Resolves when `isSo` is true for the object and its status is about its newest generation. */
  async until(
    kind: string,
    name: string,
    isSo: (object: KubeObject) => boolean | Promise<boolean>,
  ): Promise<void> {
    let last: KubeObject | undefined;
    await until(
      async () => {
        // A StatefulSet is absent for a moment when the operator creates it again.
        last = await this.nodes.api.find(`${this.#pathOf(kind)}/${name}`);
        if (last === undefined) return false;
        const { observedGeneration = last.metadata.generation } = last['status'] ?? {};
        return observedGeneration === last.metadata.generation && (await isSo(last));
      },
      () => `${kind} ${name} has not become so: ${JSON.stringify(last?.['status'], undefined, 1)}`,
      SLOW_MS,
    );
  }

  /** Resolves when everything is as the spec says and no work is in progress. */
  converged(kind: string, name: string): Promise<void> {
    return this.until(kind, name, (object) => isConverged(object));
  }

  /** Waits for the condition in a status about the newest generation; returns its message. */
  async condition(
    kind: string,
    name: string,
    wanted: Readonly<Record<string, string>>,
  ): Promise<string> {
    let message = '';
    await this.until(kind, name, (object) => {
      const found = findCondition(object, wanted);
      message = found?.['message'] ?? '';
      return found !== undefined;
    });
    return message;
  }

  /** UIDs of the brokers' pods, by name; there is at least one. */
  async brokerPods(): Promise<ReadonlyMap<string, string>> {
    const pods = await this.list('pods', BROKERS);
    if (pods.length === 0) throw new Error(`There are no brokers in ${this.name}`);
    return new Map(pods.map(({ metadata: { name, uid } }) => [name, uid]));
  }

  /** Sends a signal to the process of a pod, from its node. */
  async signal(pod: string, signal: NodeJS.Signals): Promise<void> {
    const { spec, status } = await this.require('pod', pod);
    const id = String(status.containerStatuses[0].containerID).replace('containerd://', '');
    const onNode = ['exec', '--name', this.nodes.name, '--node', String(spec.nodeName)];
    await run(CLUSTER, [...onNode, 'ctr', '-n', 'k8s.io', 'task', 'kill', '-s', signal, id]);
  }

  /** Counts from now on; the returned function gives the lowest number of ready brokers. */
  fewestBrokers(): Promise<() => number> {
    return fewestReady(this.nodes.api, '-broker-', this.name);
  }

  nameServer(cluster: string): string {
    return `${cluster}-nameserver.${this.name}.svc.cluster.local:9876`;
  }

  /** Waits for the dashboard of a cluster, and reaches it through its Service. */
  async dashboard(cluster: string): Promise<DashboardPage> {
    await this.until('rmq', cluster, ({ status }) => status?.dashboard?.ready === true);
    const { serviceName, adminSecretName } = (await this.require('rmq', cluster))['status']
      .dashboard;
    const { spec } = await this.require('services', serviceName);
    const { data } = await this.require('secrets', adminSecretName);
    return new DashboardPage(
      await this.nodes.forward(`${spec.clusterIP}:8082`),
      atob(data.password),
    );
  }

  /** Runs `gantry admin` in the cluster's network, with its names. */
  admin(cluster: string, ...args: readonly string[]): Promise<string> {
    const { accessKey, secretKey } = this.#user ?? {};
    const keys = accessKey
      ? [`GANTRY_ACCESS_KEY=${accessKey}`, `GANTRY_SECRET_KEY=${secretKey}`]
      : [];
    const command = ['env', ...keys, GANTRY, 'admin', ...args, '-n', this.nameServer(cluster)];
    return run(CLUSTER, ['exec', '--name', this.nodes.name, ...command]);
  }

  async send(cluster: string, topic: string, body: string): Promise<void> {
    await this.admin(cluster, 'send', '-t', topic, '--body', body);
  }

  /** Reads `count` messages of a topic from its beginning. */
  consume(cluster: string, topic: string, count = 1): Promise<string> {
    const much = ['--from', 'first', '--count', String(count), '--timeout', '60'];
    return this.admin(cluster, 'consume', '-t', topic, ...much);
  }

  /** Clients of the topic `ledger`. */
  traffic(cluster: string, plan: Partial<TrafficPlan> = {}): Promise<Traffic> {
    const security = this.#user ? { credentials: this.#user } : {};
    const whole = { nameServers: this.nameServer(cluster), topic: 'ledger', security, ...plan };
    return Traffic.start(whole, (command) => this.nodes.inside(command));
  }

  /** What these clients saw during `change`. */
  async whileSending(
    cluster: string,
    change: (clients: Traffic) => Promise<void>,
    bodyBytes = 0,
  ): Promise<Outcome> {
    await using traffic = await this.traffic(cluster, { bodyBytes });
    await change(traffic);
    return await traffic.finish();
  }
}

export function print(text: string): void {
  process.stdout.write(`${text.trimEnd()}\n`);
}

function findCondition(
  { status }: KubeObject,
  wanted: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> | undefined {
  const { conditions = [] } = (status ?? {}) as { conditions?: Record<string, string>[] };
  return conditions.find((one) =>
    Object.entries(wanted).every(([field, value]) => one[field] === value),
  );
}

function isConverged(object: KubeObject): boolean {
  return (
    hasCondition(object, { type: 'Ready', status: 'True' }) &&
    !hasCondition(object, { type: 'Reconciling' }) &&
    !hasCondition(object, { type: 'ConfigApplied', status: 'False' })
  );
}

import { beforeEach, describe, expect, test } from 'vitest';
import { type ClusterStatus, componentObjects, readManifest } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { closedPorts, type Pod, type Policy } from '../../../test/kubernetes/reachability.ts';
import { KubeError, type KubeObject, resources } from '../../kube/mod.ts';
import { clusterReconciler } from '../reconciler.ts';

const SERVER_PORTS = [9878, 10_912, 40_911];
const SPEC = { auth: { enabled: false }, brokerSets: [{ name: 'main', replicas: 3 }], proxy: {} };
const OPERATOR = {
  'app.kubernetes.io/part-of': 'gantry',
  'app.kubernetes.io/component': 'operator',
};
const APPLICATION = { namespace: 'shop', labels: { app: 'web' } };
const FOREIGN_APPLICATION = { ...APPLICATION, namespace: 'other' };

let world: KubeContext;
let reconciler: ReturnType<typeof clusterReconciler>;

beforeEach(() => {
  world = new KubeContext();
  reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' }, 'gantry', 'ops');
});

function clusterOf(fields: object = {}) {
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
  return { ...head, metadata: { name: 'orders', namespace: 'shop' }, spec: { ...SPEC, ...fields } };
}

const settle = () => world.settle(reconciler as never, 'orders');

function put(fields: object = {}): Promise<void> {
  world.put(clusterOf(fields));
  return settle();
}

/** One pod of each component, with the labels of its template. */
const PODS = componentObjects(
  readManifest(JSON.stringify(clusterOf()), { file: 'it.json' }),
  '1.0.0',
).flatMap((one): Pod[] =>
  one.kind === 'StatefulSet' || one.kind === 'Deployment'
    ? [{ namespace: 'shop', labels: one.spec.template.metadata.labels }]
    : [],
);

const policies = () =>
  world.context.caches.of(resources.networkPolicies).all() as never as Policy[];
const closedTo = (from: Pod | undefined) => PODS.map((to) => closedPorts(policies(), from, to));
const atAllFour = (ports: readonly number[]) => [ports, ports, ports, ports];
const hasPolicy = () => world.find(resources.networkPolicies, 'orders') !== undefined;

function putTheirs(spec: object): void {
  const head = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy' };
  world.put({ ...head, metadata: { name: 'theirs', namespace: 'shop' }, spec });
}

describe('the default network policy', () => {
  test.each<[string, Pod | undefined]>([
    ['an application', APPLICATION],
    ['an application of another namespace', FOREIGN_APPLICATION],
    ['a server of another namespace', { labels: PODS[0]?.labels ?? {}, namespace: 'other' }],
    ["a pod with the operator's labels in another namespace", { ...APPLICATION, labels: OPERATOR }],
    ['a host outside', undefined],
  ])('closes the ports between servers, and no others, to %s', async (_, from) => {
    await put();
    expect(closedTo(from)).toEqual(atAllFour(SERVER_PORTS));
  });

  test('closes nothing to servers and the operator, and no port of other pods', async () => {
    await put();
    for (const from of [...PODS, { namespace: 'ops', labels: OPERATOR }]) {
      expect(closedTo(from)).toEqual(atAllFour([]));
    }
    expect(closedPorts(policies(), FOREIGN_APPLICATION, APPLICATION)).toEqual([]);
  });

  test('opens nothing that another NetworkPolicy has closed', async () => {
    await put();
    putTheirs({ podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }] });
    const openCounts = () => closedTo(FOREIGN_APPLICATION).map(({ length }) => 65_535 - length);
    expect(openCounts()).not.toContain(0);
    await settle();
    expect(openCounts()).toEqual([0, 0, 0, 0]);
  });

  test.each([
    [{ podSelector: { matchLabels: { tier: 'data' } } }, false],
    [{ podSelector: { matchExpressions: [{ key: 'web', operator: 'DoesNotExist' }] } }, false],
    [{ podSelector: { matchLabels: { tier: 'web' } } }, true],
    [{ podSelector: {}, policyTypes: ['Egress'] }, true],
  ])('beside a policy with %j, it stays: %o', async (spec, stays) => {
    await put();
    const labels = { 'gantrymq.io/cluster': 'orders', tier: 'data' };
    const metadata = { name: 'a', namespace: 'shop', labels };
    world.put({ apiVersion: 'v1', kind: 'Pod', metadata });
    putTheirs(spec);
    await settle();
    expect(hasPolicy()).toBe(stays);
  });

  test.each([
    'crd.projectcalico.org/v1 globalnetworkpolicies',
    'projectcalico.org/v3 globalnetworkpolicies',
    'cilium.io/v2 ciliumnetworkpolicies',
    'policy.networking.k8s.io/v1alpha1 baselineadminnetworkpolicies',
  ])('goes when Kubernetes gets %s, unless a policy is asked for', async (kind) => {
    await put();
    expect(hasPolicy()).toBe(true);
    world.addOns.add(kind);
    world.nowMs += 30_000;
    await settle();
    expect(hasPolicy()).toBe(false);
    await put({ networkPolicy: { enabled: true } });
    expect(hasPolicy()).toBe(true);
  });

  test('is left out for pods in the network of their node, and without the right to write it', async () => {
    await put({ nameServer: { overrides: { pod: { spec: { hostNetwork: true } } } } });
    expect(hasPolicy()).toBe(false);
    const error = new KubeError('no', { status: 403, reason: 'Forbidden' });
    world.refusal = { plural: 'networkpolicies', error };
    await put();
    type Live = KubeObject & { status: ClusterStatus };
    const { conditions = [] } =
      world.find<Live>(resources.rocketMQClusters, 'orders')?.status ?? {};
    expect(hasPolicy()).toBe(false);
    expect(conditions.map(({ type }) => type)).not.toContain('Stalled');
  });
});

test('with `enabled`, only its own namespace reaches the ports for clients', async () => {
  await put({ networkPolicy: { enabled: true } });
  const closedOf = (from: Pod) =>
    closedTo(from).map((closed) =>
      [9876, 9878, 10_911, 10_912].filter((one) => closed.includes(one)),
    );
  expect(closedOf(APPLICATION)).toEqual(atAllFour([9878, 10_912]));
  expect(closedOf(FOREIGN_APPLICATION)).toEqual(atAllFour([9876, 9878, 10_911, 10_912]));
});

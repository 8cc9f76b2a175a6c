import { beforeEach, expect, test } from 'vitest';
import type { ClusterStatus } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { clusterReconciler } from '../reconciler.ts';

const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
const COMPONENTS = [resources.nameServers, resources.brokerSets, resources.proxies];
const OFF = { auth: { enabled: false } };
const CLOSED = { auth: { enabled: true }, tls: { mode: 'Enforcing' } };
const service = { type: 'LoadBalancer' };
let world: KubeContext;

beforeEach(() => {
  world = new KubeContext();
});

const settle = () => world.settle(reconciler as never, 'orders');
const components = () => COMPONENTS.flatMap((one) => world.context.caches.of(one).all());

function put(spec: object): Promise<void> {
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
  const metadata = { name: 'orders', namespace: 'shop' };
  world.put({ ...head, metadata, spec: { brokerSets: [{ name: 'main' }], ...spec } });
  return settle();
}

/** Every component reports that it is ready with its newest spec. */
function report(): Promise<void> {
  const conditions = [{ type: 'Ready', status: 'True', reason: 'AllReady', message: '' }];
  for (const one of components()) {
    world.put({ ...one, status: { observedGeneration: one.metadata.generation, conditions } });
  }
  return settle();
}

async function apply(spec: object): Promise<void> {
  await put(spec);
  for (let step = 0; step < 5; step++) await report();
}

/** A cluster as an earlier release has left it: its components have no mark. */
async function stored(spec: object): Promise<void> {
  await put(spec);
  for (const one of components()) {
    world.put({ ...one, metadata: { ...one.metadata, annotations: {} }, spec: {} });
  }
  await apply(spec);
}

const set = () => world.find(resources.brokerSets, 'orders-main')?.spec;
const proxy = () => JSON.stringify(world.find(resources.proxies, 'orders')?.spec);
const condition = (type: string) =>
  world
    .find<KubeObject & { status: ClusterStatus }>(resources.rocketMQClusters, 'orders')
    ?.status.conditions?.find((one) => one.type === type);

test('a new cluster creates no topics, its servers sign their calls, and `auth` brings TLS', async () => {
  await apply(OFF);
  expect(set()).toMatchObject({
    config: { autoCreateTopicEnable: 'false' },
    auth: { serversSignIn: true, serverSecretName: 'orders-server-user', logOnly: false },
  });
  expect(world.find(resources.secrets, 'orders-server-user')).toBeDefined();
  await apply({ auth: { enabled: true } });
  expect(set()).toMatchObject({ tls: { mode: 'Permissive' }, auth: { enabled: true } });
});

test('the servers of a stored cluster go on signing when `auth` is turned off', async () => {
  await stored({ auth: { enabled: true } });
  await apply(OFF);
  expect(set()).toMatchObject({ auth: { enabled: false, serversSignIn: true } });
  expect(JSON.stringify(set())).not.toContain('autoCreate');
});

test('servers only log unsigned calls while a component gets users of its own', async () => {
  await apply(OFF);
  const spec = { ...OFF, nameServer: { auth: { enabled: true, serverSecretName: 'mine' } } };
  await put(spec);
  expect(set()).toMatchObject({ auth: { logOnly: true } });
  await apply(spec);
  expect(JSON.stringify(set())).not.toMatch(/logOnly|serversSignIn/);
});

test('a stored cluster keeps its open load balancer, and asks for a person', async () => {
  await stored({ proxy: { listeners: { grpc: { service } } } });
  expect(proxy()).toContain('LoadBalancer');
  expect(condition('NeedsAction')).toMatchObject({ status: 'True', reason: 'Unprotected' });
});

test('one edit that secures and publishes a proxy publishes it last', async () => {
  await apply({ ...OFF, proxy: {} });
  await put({ ...CLOSED, proxy: { listeners: { grpc: { service } } } });
  while (proxy().includes('"logOnly":true')) {
    expect(proxy()).not.toContain('LoadBalancer');
    await report();
  }
  expect(proxy()).not.toContain('LoadBalancer');
  await report();
  expect(proxy()).toContain('LoadBalancer');
});

test('a listener that was open on purpose stays published while it is secured', async () => {
  await apply({ ...OFF, proxy: { listeners: { grpc: { service, allowUnauthenticated: true } } } });
  const secured = { ...CLOSED, proxy: { listeners: { grpc: { service } } } };
  await put(secured);
  expect(proxy()).toMatch(/LoadBalancer.*allowUnauthenticated/);
  await apply(secured);
  expect(proxy()).toContain('LoadBalancer');
  expect(proxy()).not.toContain('allowUnauthenticated');
});

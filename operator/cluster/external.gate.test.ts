import { X509Certificate } from 'node:crypto';
import { beforeEach, expect, test } from 'vitest';
import type { ClusterStatus } from '../../manifest/mod.ts';
import { KubeContext } from '../../test/fakes/operator/kube-context.ts';
import { KubeError, type KubeObject, type Resource, resources } from '../kube/mod.ts';
import { findSecret } from '../security/secret.ts';
import { clusterReconciler } from './reconciler.ts';

const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
const CLOSED = { auth: { enabled: true } };
const BALANCED = { ...CLOSED, external: { type: 'LoadBalancer' } };
const BOTH = ['orders-main-0-external', 'orders-nameserver-external'];
let world: KubeContext;

beforeEach(() => {
  world = new KubeContext();
});

const settle = () => world.settle(reconciler as never, 'orders');

function put(spec: object): Promise<void> {
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
  const metadata = { name: 'orders', namespace: 'shop' };
  world.put({ ...head, metadata, spec: { brokerSets: [{ name: 'main' }], ...spec } });
  return settle();
}

/** Every component reports that it is ready with its newest spec. */
async function report(applied = 'True', more: object = {}): Promise<void> {
  const conditions = [
    { type: 'Ready', status: 'True', reason: 'AllReady', message: '' },
    { type: 'ConfigApplied', status: applied, reason: 'Applied', message: '' },
  ];
  for (const resource of [resources.nameServers, resources.controllers, resources.brokerSets]) {
    for (const one of world.context.caches.of(resource).all()) {
      const status = { observedGeneration: one.metadata.generation, conditions, ...more };
      world.put({ ...one, status });
    }
  }
  await settle();
}

async function apply(spec: object): Promise<void> {
  await put(spec);
  for (let step = 0; step < 5; step++) await report();
}

async function balance(name: string, ingress: object): Promise<void> {
  const service = world.find(resources.services, `${name}-external`) as KubeObject;
  world.put({ ...service, status: { loadBalancer: { ingress: [ingress] } } });
  await settle();
}

const specOf = (resource: Resource, name: string) => world.find(resource, name)?.spec;
const services = () =>
  world.context.caches
    .of(resources.services)
    .all()
    .map(({ metadata }) => metadata.name)
    .sort();
const status = () =>
  world.find<KubeObject & { status: ClusterStatus }>(resources.rocketMQClusters, 'orders')?.status;
const said = (type: string) => status()?.conditions?.find((one) => one.type === type)?.message;
const externalAddress = () =>
  status()?.endpoints?.find(({ name }) => name === 'nameserver-external')?.address;
const told = () => (specOf(resources.nameServers, 'orders') as { external?: object }).external;

test('name servers learn the address of a group when its load balancer has one, and so does the certificate', async () => {
  await apply({ ...BALANCED, tls: { mode: 'Enforcing' } });
  expect([services(), told(), externalAddress()]).toEqual([BOTH, {}, undefined]);
  expect(said('Ready')).toBe(
    'external waits for an address of Service orders-nameserver-external, orders-main-0-external',
  );
  await balance('orders-nameserver', { hostname: 'lb.example.com' });
  await balance('orders-main-0', { ip: '192.0.2.7' });
  await report();
  expect(told()).toEqual({ brokers: [{ name: 'orders-main-0', address: '192.0.2.7:10911' }] });
  expect([externalAddress(), said('Reconciling')]).toEqual(['lb.example.com:9876', undefined]);
  const secret = await findSecret(world.context, { namespace: 'shop', name: 'orders-server-tls' });
  const certificate = new X509Certificate(secret?.data['tls.crt'] ?? '');
  expect([certificate.checkIP('192.0.2.7'), certificate.checkHost('lb.example.com')]).not.toContain(
    undefined,
  );
});

test('the Services have the names, ports, annotations and ranges of the spec', async () => {
  const external = {
    type: 'LoadBalancer',
    host: '{name}.example.com',
    ports: [{ name: 'orders-main-0', port: 443 }],
    annotations: { dns: '{name}.example.com' },
    sourceRanges: ['192.0.2.0/24'],
    trafficPolicy: 'Local',
  };
  await apply({ ...CLOSED, external });
  expect(world.find(resources.services, 'orders-main-0-external')).toMatchObject({
    metadata: { annotations: { dns: 'orders-main-0.example.com' } },
    spec: {
      selector: { 'gantrymq.io/broker-group': 'orders-main-0' },
      ports: [{ port: 443, targetPort: 10_911 }],
      loadBalancerSourceRanges: ['192.0.2.0/24'],
      externalTrafficPolicy: 'Local',
    },
  });
  expect(told()).toEqual({});
  await balance('orders-main-0', { ip: '192.0.2.7' });
  expect(told()).toMatchObject({ brokers: [{ address: 'orders-main-0.example.com:443' }] });
});

test('a replicated group is reached by its group port, also if it advertises addresses of pods', async () => {
  const ports = [{ name: 'orders-main-0', port: 30_911 }];
  const brokerSets = [{ name: 'main', replicas: 3, advertise: { mode: 'PodIP' } }];
  await apply({ ...CLOSED, brokerSets, external: { type: 'NodePort', host: 'mq', ports } });
  expect(specOf(resources.services, 'orders-main-0-external')).toMatchObject({
    ports: [{ nodePort: 30_911, targetPort: 10_913 }],
  });
  expect(specOf(resources.brokerSets, 'orders-main')).toMatchObject({
    config: { groupListenPort: '10913' },
  });
  expect(told()).toMatchObject({ brokers: [{ address: 'mq:30911' }] });
});

test('a cluster that is being closed gets its Services only when all brokers refuse strangers', async () => {
  await apply({});
  await put(BALANCED);
  expect([status()?.auth?.mode, services()]).toEqual(['LogOnly', []]);
  expect(said('Reconciling')).toContain('until all brokers of orders-main refuse strangers');
  await report();
  expect([status()?.auth?.mode, services()]).toEqual(['Enforcing', []]);
  await report('False');
  expect(services()).toEqual([]);
  await report();
  expect(services()).toEqual(BOTH);
  await report('Unknown');
  expect(services()).toEqual(BOTH);
});

test('an open cluster gets Services only while its spec insists', async () => {
  await apply({ external: { type: 'LoadBalancer' } });
  expect([said('Stalled'), services()]).toEqual([expect.stringContaining('anybody outside'), []]);
  await apply({ external: { type: 'LoadBalancer', allowUnauthenticated: true } });
  expect(services()).toEqual(BOTH);
  await put(BALANCED);
  expect(services()).toEqual([]);
});

test('a set that only logs by its `config` gets no Services', async () => {
  await apply(BALANCED);
  await apply({ ...BALANCED, brokerSets: [{ name: 'main', config: { accessLogOnly: 'true' } }] });
  expect(services()).toEqual([]);
});

test('a cluster is opened only when its load balancers are gone', async () => {
  await apply(BALANCED);
  const service = world.find(resources.services, 'orders-main-0-external') as KubeObject;
  world.put({ ...service, metadata: { ...service.metadata, finalizers: ['cloud'] } });
  await apply({});
  expect([status()?.auth?.mode, said('Ready')]).toEqual([
    'Enforcing',
    'external waits until its Services are gone',
  ]);
  await world.context.client.patch(resources.services, service.metadata, {
    metadata: { finalizers: [] },
  });
  await apply({});
  expect([status()?.auth, services(), told()]).toEqual([undefined, [], undefined]);
});

test('a new group gets a Service, and one that is removed keeps it until it is gone', async () => {
  await apply({ ...BALANCED, brokerSets: [{ name: 'main', groups: 2 }] });
  expect(services()).toContain('orders-main-1-external');
  await report('True', { groupStatus: [{ index: 1, name: 'orders-main-1' }] });
  await put(BALANCED);
  expect(services()).toContain('orders-main-1-external');
  await report();
  expect(services()).toEqual(BOTH);
});

test('a Service that Kubernetes refuses stalls the cluster with the reason', async () => {
  const message = 'provided port is already allocated';
  const error = new KubeError(message, { status: 422, reason: 'Invalid', serverMessage: message });
  world.refusal = { plural: 'services', error };
  await apply(BALANCED);
  expect(said('Stalled')).toContain(message);
});

test('the network policy lets everybody reach the ports behind the Services, unless it lists the clients', async () => {
  const rules = async (networkPolicy: object) => {
    await apply({ ...BALANCED, networkPolicy: { enabled: true, ...networkPolicy } });
    return (specOf(resources.networkPolicies, 'orders') as { ingress: object[] }).ingress;
  };
  const externalPort = { protocol: 'TCP', port: 9877 };
  expect(await rules({})).toContainEqual({
    ports: [externalPort, { protocol: 'TCP', port: 10_911 }],
  });
  const clients = [{ ipBlock: { cidr: '10.0.0.0/8' } }];
  expect(await rules({ clients, monitoring: [] })).toEqual([
    expect.anything(),
    { from: clients, ports: expect.arrayContaining([externalPort]) },
  ]);
});

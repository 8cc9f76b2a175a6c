import { beforeEach, describe, expect, test, vi } from 'vitest';
import type { ClusterStatus } from '../../manifest/mod.ts';
import { KubeContext } from '../../test/fakes/operator/kube-context.ts';
import { KubeError, type KubeObject, resources } from '../kube/mod.ts';
import { clusterReconciler } from './reconciler.ts';

const { rocketMQClusters, nameServers, brokerSets } = resources;
const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
let world: KubeContext;

function put(spec: object): void {
  world.put({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name: 'orders', namespace: 'shop' },
    spec,
  });
}

const main = { name: 'main', replicas: 1, durability: 'Async' };
const settle = () => world.settle(reconciler as never, 'orders');
const status = () =>
  world.find<KubeObject & { status: ClusterStatus }>(rocketMQClusters, 'orders')?.status;
const conditionOf = (type: string) => status()?.conditions?.find((one) => one.type === type);

/** Makes a component report that it is ready with its newest spec. */
async function becomeReady(resource: typeof nameServers, name: string): Promise<void> {
  const { metadata } = world.find(resource, name) ?? { metadata: { generation: 0 } };
  const condition = { type: 'Ready', status: 'True', reason: 'AllReady', message: 'all is well' };
  const { client } = world.context;
  await client.applyStatus(
    resource,
    { namespace: 'shop', name },
    {
      observedGeneration: metadata.generation,
      conditions: [condition],
      groups: 1,
    },
  );
  world.writes.length = 0;
  await settle();
}

beforeEach(() => {
  world = new KubeContext();
});

test('a number that kubectl scale has changed is set back with an event; a new spec is not', async () => {
  const undone = () => world.events.filter((event) => event.startsWith('ScaleUndone'));
  put({ brokerSets: [{ ...main, groups: 1 }] });
  await settle();
  await becomeReady(nameServers, 'orders');
  put({ brokerSets: [{ ...main, groups: 2 }] });
  await settle();
  expect(undone()).toEqual([]);
  const set = world.find(brokerSets, 'orders-main');
  world.put({ ...set, spec: { ...(set?.spec as object), groups: 5 } } as never);
  await settle();
  expect(undone()).toEqual([
    'ScaleUndone: BrokerSet/orders-main was scaled to 5, and has 2 groups again: spec.brokerSets[0].groups says so. Change that field, or leave it out to use kubectl scale',
  ]);
});

test.each([
  [3, [{ groups: 3 }]],
  [0, []],
])('when `groups: %i` is left out, another field manager first gets %j', async (groups, given) => {
  put({ brokerSets: [{ ...main, groups }] });
  await settle();
  await becomeReady(nameServers, 'orders');
  const apply = vi.spyOn(world.context.client, 'apply');
  put({ brokerSets: [main] });
  await settle();
  const ofSet = apply.mock.calls.filter(([resource]) => resource === brokerSets);
  const byOthers = ofSet.slice(0, -1).filter(([, , options]) => options?.manager !== undefined);
  expect(byOthers.map(([, part]) => (part as { spec?: object }).spec)).toEqual(given);
});

describe('a cluster', () => {
  test('is created, becomes ready, and is not written to any more', async () => {
    put({ brokerSets: [main] });
    await settle();
    expect(world.writes).toEqual([
      'apply secrets shop/orders-proxy-user',
      'apply secrets shop/orders-server-user',
      'apply secrets shop/orders-server-user-last-known',
      'apply networkpolicies shop/orders',
      'patch rocketmqclusters shop/orders',
      'apply nameservers shop/orders',
      'status rocketmqclusters shop/orders',
      'status rocketmqclusters shop/orders',
    ]);
    await becomeReady(nameServers, 'orders');
    expect(world.writes[0]).toBe('apply brokersets shop/orders-main');
    await becomeReady(brokerSets, 'orders-main');
    expect(conditionOf('Ready')).toMatchObject({ status: 'True' });
    expect(world.events).toContain('Created: Made BrokerSet/orders-main');
    world.writes.length = 0;
    await settle();
    expect(world.writes).toEqual([]);
  });

  test('gets its Proxy last, and is no longer stalled by it as soon as it is removed', async () => {
    put({ brokerSets: [main], proxy: {} });
    await settle();
    await becomeReady(nameServers, 'orders');
    expect(world.find(resources.proxies, 'orders')).toBeUndefined();
    await becomeReady(brokerSets, 'orders-main');
    const conditions = [{ type: 'Stalled', status: 'True', reason: 'PodRefused', message: 'no' }];
    const key = { namespace: 'shop', name: 'orders' };
    await world.context.client.applyStatus(resources.proxies, key, {
      observedGeneration: 1,
      conditions,
    });
    await settle();
    expect(conditionOf('Stalled')?.reason).toBe('PodRefused');
    // Without broker groups, the removal of a broker set would be refused.
    put({ brokerSets: [{ ...main, groups: 0 }] });
    await reconciler.reconcile(world.find(rocketMQClusters, 'orders') as never, world.context);
    expect(world.find(resources.proxies, 'orders')).toBeUndefined();
    expect(conditionOf('Stalled')).toBeUndefined();
  });

  test('is not reported as ready right after its components got a new spec', async () => {
    put({ brokerSets: [main] });
    await settle();
    await becomeReady(nameServers, 'orders');
    await becomeReady(brokerSets, 'orders-main');
    put({ brokerSets: [{ ...main, groups: 2 }] });
    const cluster = world.find(rocketMQClusters, 'orders');
    await reconciler.reconcile(cluster as never, world.context);
    expect(status()).toMatchObject({ observedGeneration: 2 });
    expect(conditionOf('Ready')).toMatchObject({
      status: 'False',
      message: 'BrokerSet/orders-main: it was just changed',
    });
  });

  test('is stalled when the API server refuses an object for good, and is retried', async () => {
    const facts = { status: 403, reason: 'Forbidden' };
    const error = new KubeError('nameservers is forbidden: exceeded quota', facts);
    world.refusal = { plural: 'nameservers', error };
    put({ brokerSets: [main] });
    await settle();
    expect(conditionOf('Stalled')).toMatchObject({ reason: 'QuotaExceeded' });
    world.refusal = undefined;
    await settle();
    expect(conditionOf('Stalled')).toBeUndefined();
  });

  test('changes its other components while one refuses a change, and creates none', async () => {
    put({ brokerSets: [main] });
    await settle();
    await becomeReady(nameServers, 'orders');
    await becomeReady(brokerSets, 'orders-main');
    const error = new KubeError('it cannot change', { status: 422, reason: 'Invalid' });
    world.refusal = { plural: 'nameservers', error };
    const nameServer = { storage: { size: '2Gi' } };
    put({ nameServer, brokerSets: [{ ...main, groups: 2 }], proxy: {} });
    await settle();
    expect(conditionOf('Stalled')?.message).toContain('it cannot change');
    expect(world.find(brokerSets, 'orders-main')?.spec).toMatchObject({ groups: 2 });
    expect(world.find(resources.proxies, 'orders')).toBeUndefined();
  });

  test('does not touch a foreign object with a name that it needs', async () => {
    world.put({
      apiVersion: 'gantrymq.io/v1alpha1',
      kind: 'NameServer',
      metadata: { name: 'orders', namespace: 'shop' },
      spec: { replicas: 5 },
    });
    put({ brokerSets: [main] });
    await settle();
    expect(conditionOf('Stalled')).toMatchObject({ reason: 'ForeignObject' });
    expect(world.find(nameServers, 'orders')?.spec).toEqual({ replicas: 5 });
  });

  test('that is deleted removes its components in order', async () => {
    put({ brokerSets: [main] });
    await settle();
    await becomeReady(nameServers, 'orders');
    await becomeReady(brokerSets, 'orders-main');
    world.delete(rocketMQClusters, 'orders');
    await settle();
    const { writes } = world;
    expect(writes.filter((write) => !write.startsWith('status'))).toEqual([
      'patch brokersets shop/orders-main',
      'remove brokersets shop/orders-main',
      'remove nameservers shop/orders',
      'patch rocketmqclusters shop/orders',
    ]);
    expect(world.find(rocketMQClusters, 'orders')).toBeUndefined();
  });
});

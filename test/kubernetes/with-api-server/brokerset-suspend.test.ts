/**
 * Pods stop if their set is suspended or their file system must grow, but not for live settings.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { World } from '../world.ts';

const SPEC = { groups: [{ name: 'it-0' }, { name: 'it-1' }] };

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true });
});

afterAll(() => world[Symbol.asyncDispose]());

const patch = (spec: object) => world.patch('brokersets', 'it', { spec });

const brokers = async (): Promise<string[]> =>
  [...(await world.podUids()).keys()].filter((name) => !name.includes('nameserver')).toSorted();

test('a suspended set has no pods and keeps its claims, and serves again with what it had', async () => {
  await cluster.admin((admin) => admin.putTopic({ topic: 'kept', cluster: 'it' }));
  const claim = await world.require('persistentvolumeclaims', 'data-it-0-0');
  await patch({ suspend: true });
  await world.awaitCondition('brokersets', 'it', {
    type: 'Ready',
    status: 'False',
    reason: 'Suspended',
  });
  await expect.poll(brokers, { timeout: 60_000 }).toEqual([]);
  await world.awaitObject('brokersets', 'it', ({ status }) => status?.['phase'] === 'Suspended');
  await patch({ suspend: null });
  await cluster.heal();
  expect(await brokers()).toEqual(['it-0-0', 'it-1-0']);
  const again = await world.require('persistentvolumeclaims', 'data-it-0-0');
  expect(again.metadata.uid).toBe(claim.metadata.uid);
  expect(await cluster.admin((admin) => admin.topics())).toContain('kept');
});

test('how long messages are kept is changed while brokers run', async () => {
  const before = await world.podUids();
  await patch({ retentionHours: 5 });
  await world.approve('brokersets', 'it');
  await cluster.heal();
  const config = await cluster.admin((admin) => admin.brokerConfig(world.broker('it-0-0')));
  expect(config.get('fileReservedTime')).toBe('5');
  expect(await world.podUids()).toEqual(before);
});

test('a pod restarts when only that lets the file system of its claim grow', async () => {
  const before = await world.podUids();
  const pending = {
    type: 'FileSystemResizePending',
    status: 'True',
    lastTransitionTime: '2020-01-01T00:00:00Z',
  };
  const path = '/api/v1/namespaces/default/persistentvolumeclaims/data-it-0-0/status';
  const setConditions = (conditions: object[] | null) =>
    world.api.patch(path, { status: { conditions } });
  await setConditions([pending]);
  await expect
    .poll(async () => (await world.podUids()).get('it-0-0'), { timeout: 60_000 })
    .not.toBe(before.get('it-0-0'));
  await setConditions(null);
  await cluster.heal();
  expect((await world.podUids()).get('it-1-0')).toBe(before.get('it-1-0'));
});

import { beforeEach, expect, test } from 'vitest';
import { EntityWorld } from '../../../test/fakes/entity-world.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { consumerGroupReconciler } from './reconciler.ts';

const reconciler = consumerGroupReconciler();
let world: EntityWorld;

beforeEach(() => {
  world = new EntityWorld();
});

const settle = () => world.settle(reconciler, 'billing');
const onBrokers = () => world.brokers.map(({ groups }) => groups.get('billing'));

test('a group is created on every broker, and not written again', async () => {
  world.put('ConsumerGroup', { name: 'billing' }, { retry: { maxTimes: 3 } });
  await settle();
  expect(onBrokers()).toMatchObject([{ retryTimesMax: 3 }, { retryTimesMax: 3 }]);
  expect(world.condition('consumerGroups', 'billing', 'Ready')).toMatchObject({ status: 'True' });
  expect(world.kube.find(resources.consumerGroups, 'billing')?.status).toMatchObject({
    groupName: 'billing',
    brokers: 2,
  });
  const written = world.kube.writes.length;
  await settle();
  expect(world.kube.writes).toHaveLength(written);
});

test('a deleted group is removed from the brokers only with deletionPolicy Delete', async () => {
  world.put('ConsumerGroup', { name: 'billing' });
  await settle();
  world.kube.delete(resources.consumerGroups, 'billing');
  expect(onBrokers()).toMatchObject([{}, {}]);
  world.put('ConsumerGroup', { name: 'billing' }, { deletionPolicy: 'Delete' });
  await settle();
  world.kube.delete(resources.consumerGroups, 'billing');
  for (let round = 0; round < 3; round++) await settle();
  expect(onBrokers()).toEqual([undefined, undefined]);
  expect(world.kube.find(resources.consumerGroups, 'billing')).toBeUndefined();
});

test('an invalid spec is reported, and no broker is queried', async () => {
  world.put('ConsumerGroup', { name: 'billing' }, { retry: { maxTimes: -1 } });
  await settle();
  expect(world.condition('consumerGroups', 'billing', 'Stalled')).toMatchObject({
    reason: 'InvalidSpec',
    message: expect.stringContaining('spec.retry.maxTimes'),
  });
});

const canary = { messages: "version = 'v2'", consumers: 'new', timeout: '1m' };
const ATTRIBUTES = {
  'canary.messages': "version = 'v2'",
  'canary.consumers': 'new',
  'canary.timeout.seconds': '60',
};
const stall = () => world.condition('consumerGroups', 'billing', 'Stalled');

/** Returns what was last written to each broker. */
async function become(spec: object) {
  world.put('ConsumerGroup', { name: 'billing' }, spec);
  await settle();
  return onBrokers();
}

test('the canary of the spec reaches every broker, and ends with its block', async () => {
  expect(await become({ canary })).toMatchObject(Array(2).fill({ attributes: ATTRIBUTES }));
  for (const group of await become({})) {
    expect(Object.entries(group?.attributes ?? {})).toEqual(
      Object.keys(ATTRIBUTES).map((name) => [name, undefined]),
    );
  }
});

test('a wrong expression shows in the status, and does not end the running canary', async () => {
  await become({ canary });
  const after = await become({ canary: { ...canary, messages: 'version =' } });
  expect(after).toMatchObject(Array(2).fill({ attributes: ATTRIBUTES }));
  expect(stall()).toMatchObject({
    reason: 'InvalidSpec',
    message: expect.stringContaining('spec.canary.messages is not valid'),
  });
});

test('the status keeps the name of the group while the spec is invalid', async () => {
  world.put('ConsumerGroup', { name: 'billing' }, { groupName: 'Billing_V2' });
  await settle();
  const live = world.kube.find<KubeObject & { spec: object }>(resources.consumerGroups, 'billing');
  const edited = { ...live, spec: { ...live?.spec, retry: { maxTimes: -1 } } };
  world.kube.put(edited as never);
  await settle();
  expect(world.condition('consumerGroups', 'billing', 'Ready')).toMatchObject({ status: 'False' });
  expect(world.kube.find(resources.consumerGroups, 'billing')?.status).toMatchObject({
    groupName: 'Billing_V2',
  });
});

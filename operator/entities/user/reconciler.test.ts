import { beforeEach, expect, test } from 'vitest';
import { EntityWorld } from '../../../test/fakes/entity-world.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { findSecret } from '../../security/secret.ts';
import { userReconciler } from './reconciler.ts';

let world: EntityWorld;

beforeEach(() => {
  world = new EntityWorld({ enabled: true, serverSecretName: 'servers', adminSecretName: 'boss' });
});

const policies = [{ resource: 'Topic:orders', actions: ['Pub'] }];
const settle = () => world.settle(userReconciler(), 'shop');
const put = (spec: object = {}, annotations = {}) => {
  world.put('User', { name: 'shop', annotations }, { policies, ...spec });
  return settle();
};
const secret = async () =>
  (await findSecret(world.kube.context, { namespace: 'shop', name: 'shop-credentials' }))?.data ??
  {};
const onBrokers = () => world.brokers.map(({ users }) => users.get('shop'));
const stalled = () => world.condition('users', 'shop', 'Stalled')?.reason;

test('every broker group gets the user with its generated password, and loses it with the object', async () => {
  await put();
  const { username, password } = await secret();
  expect([username, password?.length]).toEqual(['shop', 40]);
  const user = {
    password,
    userType: 'Normal',
    policies: [{ entries: [{ ...policies[0], decision: 'Allow' }] }],
  };
  expect(onBrokers()).toMatchObject([user, user]);
  const [first] = world.brokers;
  first?.users.set('shop', {
    password: 'guessable',
    userType: 'Super',
    userStatus: 'enable',
    policies: [],
  });
  await settle();
  expect(onBrokers()).toMatchObject([user, user]);
  expect(world.kube.events.join()).toContain('the passwords differ; type is Super');
  expect(world.kube.events.join()).not.toMatch(new RegExp(`guessable|${password}`));
  world.kube.delete(resources.users, 'shop');
  await settle();
  await settle();
  expect([onBrokers(), world.kube.find(resources.users, 'shop')]).toEqual([
    [undefined, undefined],
    undefined,
  ]);
});

test('the Secret has the external address of the name servers while the cluster has one', async () => {
  const addressWith = async (endpoints: readonly object[]) => {
    const cluster = world.kube.find(resources.rocketMQClusters, 'orders') as KubeObject;
    world.kube.put({ ...cluster, status: { endpoints } });
    await put();
    return (await secret())['externalNameServers'];
  };
  expect(await addressWith([{ name: 'nameserver-external', address: 'mq:1' }])).toBe('mq:1');
  expect(await addressWith([])).toBe('');
});

test('clients get a new password only when all broker groups have it, and the old one lasts for the overlap', async () => {
  await put();
  const { password: old } = await secret();
  const pass = async (seconds: number) => {
    world.kube.nowMs += seconds * 1000;
    await put({ password: { overlap: '1h' } }, { 'gantrymq.io/replace-password': '1' });
    await settle();
    return (await secret())['password'];
  };
  const silence = (isSilent: boolean) => Object.assign(world.brokers[1] ?? {}, { isSilent });
  silence(true);
  expect([await pass(0), await pass(60)]).toEqual([old, old]);
  silence(false);
  const password = await pass(1);
  expect(password).not.toBe(old);
  expect(onBrokers()).toMatchObject([
    { password, otherPassword: old },
    { password, otherPassword: old },
  ]);
  await pass(3600);
  expect(onBrokers()).toMatchObject([
    { password, otherPassword: '' },
    { password, otherPassword: '' },
  ]);
});

test('it stalls without its Secret, for a user that exists with another password, and in an open cluster', async () => {
  await put({ password: { secretName: 'mine' } });
  expect([stalled(), onBrokers()]).toEqual(['InvalidSecret', [undefined, undefined]]);
  world.brokers[0]?.users.set('shop', {
    password: 'other',
    userType: 'Normal',
    userStatus: 'enable',
    policies: [],
  });
  await put({ password: {} });
  expect(stalled()).toBe('Conflict');
  world = new EntityWorld();
  await put();
  expect(stalled()).toBe('AuthDisabled');
});

test('a quota reaches every broker group, and is removed with its field', async () => {
  await put({ quota: { connections: 3, sendBytes: '1Mi' } });
  const quota = { connections: 3, sendBytes: 1_048_576 };
  expect(onBrokers().map((user) => user?.quota)).toEqual([quota, quota]);
  await put();
  expect(onBrokers().map((user) => user?.quota)).toEqual([undefined, undefined]);
});

test.each([
  ['admin', 'boss', 'admin'],
  ['inner', 'servers', 'inner'],
  ['inner@proxy', 'servers', 'inner'],
])('a User cannot be %s of the Secret %s, and its deletion ends', async (userName, name, own) => {
  // It has a finalizer and a claim, as an earlier operator has given them.
  await put({ userName });
  const metadata = { name, namespace: 'shop' };
  const data = { username: btoa(own) };
  world.kube.put({ apiVersion: 'v1', kind: 'Secret', metadata, data } as never);
  for (const broker of world.brokers) broker.refusal = 'a file defines it';
  await settle();
  expect(world.condition('users', 'shop', 'Stalled')?.message).toContain(`Secret "${name}"`);
  world.kube.delete(resources.users, 'shop');
  await settle();
  expect(world.kube.find(resources.users, 'shop')).toBeUndefined();
});

test('a deletion that a broker refuses is tried again, and names the way out', async () => {
  await put();
  for (const broker of world.brokers) broker.refusal = 'no';
  world.kube.delete(resources.users, 'shop');
  const find = () => world.kube.find(resources.users, 'shop') as KubeObject & { spec: object };
  const outcome = await userReconciler().reconcile(find() as never, world.kube.context);
  expect(outcome).toHaveProperty('requeueAfterMs');
  expect(world.condition('users', 'shop', 'Stalled')?.message).toContain('to Retain');
  world.kube.put({ ...find(), spec: { ...find().spec, deletionPolicy: 'Retain' } });
  await settle();
  expect(find()).toBeUndefined();
});

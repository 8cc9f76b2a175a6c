/**
 * A replicated cluster with a proxy and a dashboard is closed while it is in use. Then its authority and its passwords
 * are replaced, and it gets a second group. Its pods are real processes.
 */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClientOptions, DirectAdmin, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { converged } from '../campaigns/operations.ts';
import { DashboardPage } from '../dashboard-page.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const quick = { probes: { readiness: { periodSeconds: 1 } } };
const SET = {
  name: 'main',
  replicas: 2,
  durability: 'Async',
  storage: { size: '1Gi' },
  update: { settle: '1s' },
  ...quick,
};
const CLUSTER = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it, namespace: default }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1 }
  controller: { replicas: 1 }
  brokerSets: [${JSON.stringify(SET)}]
  proxy: { replicas: 1, pod: { terminationGracePeriodSeconds: 3 } }
  dashboard: {}
---
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: orders, namespace: default }
spec: { clusterRef: { name: it } }
---
apiVersion: gantrymq.io/v1alpha1
kind: User
metadata: { name: shop, namespace: default }
spec:
  clusterRef: { name: it }
  password: { overlap: 5s }
  policies:
    - { resource: "Topic:orders", actions: [Pub, Sub] }
    - { resource: "Group:ledger", actions: [Sub] }
`;
/** Pods read their files within six seconds. */
const CLOSED = {
  tls: { mode: 'Enforcing', overlap: '8s' },
  auth: { enabled: true, overlap: '8s' },
};

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(CLUSTER);
  await world.awaitReady('topics', 'orders');
  await settled();
});

afterAll(() => world[Symbol.asyncDispose]());

const settled = () => converged({ world, namespace: 'default' });
const statusOf = async () => (await world.require('rocketmqclusters', 'it'))['status'];

async function change(spec: object): Promise<void> {
  await world.patch('rocketmqclusters', 'it', { spec });
  await world.awaitReady('rocketmqclusters', 'it');
  await settled();
}

async function secret(name: string): Promise<Record<string, string>> {
  const entries = Object.entries<string>((await world.require('secrets', name))['data']);
  return Object.fromEntries(entries.map(([key, text]) => [key, atob(text)]));
}

async function ofShop() {
  const { username = '', password = '', 'ca.crt': trusted } = await secret('shop-credentials');
  const tls = { trusted, serverName: 'it-nameserver' };
  return { tls, credentials: { accessKey: username, secretKey: password } };
}

/** The name of the group that has stored the message, or the error. */
async function send(
  security: Partial<ClientOptions>,
  nameServers = world.nameServer('it'),
): Promise<string> {
  await using producer = Producer.start(nodeRuntime(), {
    nameServers,
    host: '127.0.0.1',
    ...security,
  });
  return await producer
    .send({ topic: 'orders', body: 'hi' })
    .then(({ queue }) => queue.brokerName, String);
}

/** The preview needs answers of a name server and a broker. */
async function dashboardWorks(): Promise<void> {
  const { password = '' } = await secret('it-dashboard-admin');
  const preview = async () => {
    const pods = await world.list('pods');
    const [pod, old] = pods.filter(({ metadata }) => metadata.name.startsWith('it-dashboard'));
    const page = new DashboardPage(`${pod?.['status'].podIP}:8082`, password);
    return old ?? page.previewUpdate('orders');
  };
  await expect.poll(preview, { interval: 250 }).toMatchObject({ id: null });
}

async function podUids(): Promise<string[]> {
  return (await world.list('pods')).map(({ metadata }) => metadata.uid).sort();
}

test('two fields close it: its user is served, by brokers and the proxy, and strangers are not', async () => {
  await world.awaitCondition('users', 'shop', { type: 'Stalled', reason: 'AuthDisabled' });
  await change(CLOSED);
  expect(await statusOf()).toMatchObject({
    tls: { mode: 'Enforcing' },
    auth: { mode: 'Enforcing' },
  });
  await world.awaitReady('users', 'shop');
  await dashboardWorks();
  const shop = await ofShop();
  expect(await send(shop)).toBe('it-main-0');
  expect(await send({ credentials: shop.credentials })).toContain('TLS only');
  expect(await send({ tls: shop.tls })).toContain('not signed');
  await world.awaitCondition('brokersets', 'it-main', {
    type: 'ReplicationHealthy',
    status: 'True',
  });
  const proxy = (await world.list('pods')).find(
    ({ metadata }) => metadata.name.startsWith('it-proxy') && !metadata.deletionTimestamp,
  );
  const address = `${proxy?.['status'].podIP}:8080`;
  expect(await send(shop, address)).toBe('it-main-0');
  expect(await send({ tls: shop.tls }, address)).toContain('not signed');
  expect(JSON.stringify(proxy?.['spec'].volumes)).toMatch(
    /^(?!.*it-(server-user|admin)).*it-proxy-user/,
  );
  for (const { metadata, status } of await world.list('pods')) {
    if (metadata.deletionTimestamp) continue;
    const tls = { ca: shop.tls.trusted, servername: 'it-servers.default.svc', agent: false };
    const request = get(`https://${status.podIP}:8090/metrics`, tls);
    const [secure] = (await once(request, 'response')) as [IncomingMessage];
    const plain = await fetch(`http://${status.podIP}:8090/metrics`);
    expect([secure.resume().statusCode, plain.status]).toEqual([200, 403]);
  }
}, 400_000);

test('the authority and all passwords are replaced under load: no pod restarts, and no send is refused', async () => {
  const [old, servers, pods] = [await ofShop(), await secret('it-server-user'), await podUids()];
  const { password = '' } = await secret('it-admin');
  const security = {
    tls: { verifiesServer: false },
    credentials: { accessKey: 'admin', secretKey: password },
  };
  await using traffic = await world.traffic('orders', { security, senders: 1 });
  const annotations = { 'gantrymq.io/replace-authority': '1', 'gantrymq.io/replace-password': '1' };
  await world.patch('rocketmqclusters', 'it', { metadata: { annotations } });
  await world.patch('users', 'shop', { metadata: { annotations } });
  await until(
    async () =>
      (await send(old)).includes('certificate') &&
      (await send({ ...(await ofShop()), credentials: old.credentials })).includes(
        'Cannot sign in',
      ),
    async () => JSON.stringify(await statusOf()),
    undefined,
    1000,
  );
  await until(
    async () => !JSON.stringify(await statusOf()).includes('rotation'),
    async () => JSON.stringify(await statusOf()),
  );
  expect(await send(await ofShop())).toBe('it-main-0');
  expect((await secret('it-server-user'))['password']).not.toBe(servers['password']);
  expect(await traffic.finish()).toMatchObject({ refused: 0, violations: [] });
  await dashboardWorks();
  expect(await podUids()).toEqual(pods);
  expect(world.operator.output).not.toMatch(
    new RegExp(`${password}|PRIVATE KEY|stores something else`),
  );
}, 300_000);

test('with client certificates its servers still serve each other and the operator', async () => {
  await change({ tls: { clientAuth: 'Required' } });
  await world.awaitCondition('brokersets', 'it-main', {
    type: 'ReplicationHealthy',
    status: 'True',
  });
  const [shop, { 'tls.crt': certificate, 'tls.key': key }] = [
    await ofShop(),
    await secret('it-server-tls'),
  ];
  await dashboardWorks();
  expect(await send(shop)).not.toBe('it-main-0');
  expect(await send({ ...shop, tls: { ...shop.tls, certificate, key } })).toBe('it-main-0');
}, 300_000);

test('a new group gets the users that were made by hand', async () => {
  const { 'tls.crt': certificate, 'tls.key': key } = await secret('it-server-tls');
  const tls = { ...(await ofShop()).tls, certificate, key };
  const { password = '' } = await secret('it-admin');
  const options = { connectTimeoutMs: 3000, callTimeoutMs: 3000, connectionsMax: 2, tls };
  await using admin = DirectAdmin.start({
    ...options,
    credentials: { accessKey: 'admin', secretKey: password },
  });
  const masterOf = async (index: number) => {
    const { pod } = (await world.require('brokersets', 'it-main'))['status'].groupStatus[index]
      .master;
    return `${(await world.require('pods', pod))['status'].podIP}:10911`;
  };
  const policies = [
    {
      policyType: 'Custom',
      entries: [{ resource: 'Topic:orders', actions: ['Pub'], decision: 'Allow' }],
    },
  ];
  await admin.putUser(await masterOf(0), 'by-hand', {
    password: 'text',
    userType: 'Normal',
    userStatus: 'enable',
    policies,
  });
  await change({ brokerSets: [{ ...SET, groups: 2 }] });
  expect(await admin.findUser(await masterOf(1), 'by-hand')).toMatchObject({ policies });
}, 300_000);

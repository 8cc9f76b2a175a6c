import { X509Certificate } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import { roleCredentials } from '../../../client/mod.ts';
import { type ClusterStatus, finalizers } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { teamObject } from '../../../test/tenants/team-objects.ts';
import { KubeError, type KubeObject, resources, timeText } from '../../kube/mod.ts';
import { nextOffer } from '../../security/certificates.ts';
import { findSecret } from '../../security/secret.ts';
import type { GivenSecurity } from '../components.ts';
import { clusterReconciler } from '../reconciler.ts';
import { withPasswordKeys } from './password-keys.ts';

const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
let world: KubeContext;

beforeEach(() => {
  world = new KubeContext();
});

async function apply(spec: object, annotations = {}): Promise<ClusterStatus | undefined> {
  const metadata = { name: 'orders', namespace: 'shop', annotations };
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster', metadata };
  world.put({ ...head, spec: { brokerSets: [{ name: 'main' }], ...spec } });
  await world.settle(reconciler as never, 'orders');
  return world.find<KubeObject & { status: ClusterStatus }>(resources.rocketMQClusters, 'orders')
    ?.status;
}

function putSecret(name: string, texts: Readonly<Record<string, string>>): void {
  const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
  world.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: 'shop' }, data });
}

const secret = async (name: string) =>
  (await findSecret(world.context, { namespace: 'shop', name }))?.data ?? {};
const said = (status: ClusterStatus | undefined, type: string) =>
  status?.conditions?.find((one) => one.type === type)?.message;
const offered = () =>
  nextOffer(undefined, {
    names: ['orders-servers.shop.svc'],
    request: undefined,
    nowMs: world.nowMs,
  }).data;
const specOf = (resource: keyof typeof resources, name: string) =>
  world.find(resources[resource], name)?.spec;

test('a new cluster is closed from the start, and nothing secret is outside of its Secrets', async () => {
  const status = await apply({
    tls: { mode: 'Enforcing', dnsNames: ['mq.example.com'] },
    auth: { enabled: true },
  });
  expect(status).toMatchObject({
    tls: { mode: 'Enforcing', caBundle: 'orders-ca-bundle', expiresAt: '2027-01-01T00:00:00Z' },
    auth: { mode: 'Enforcing', adminSecretName: 'orders-admin' },
  });
  expect(specOf('nameServers', 'orders')).toMatchObject({
    tls: { mode: 'Enforcing' },
    auth: { logOnly: false },
  });
  const mounted = await secret('orders-server-tls');
  expect(Object.keys(mounted).sort()).toEqual(['ca.crt', 'tls.crt', 'tls.key']);
  expect(world.find(resources.configMaps, 'orders-ca-bundle')?.data).toEqual({
    'ca.crt': mounted['ca.crt'],
  });
  const certificate = new X509Certificate(mounted['tls.crt'] ?? '');
  const hosts = [
    'mq.example.com',
    'orders-nameserver',
    'orders-main-5-2.orders-main-5.shop.svc',
    'orders-main-0-master.shop.svc',
  ];
  expect(hosts.filter((host) => certificate.checkHost(host) === undefined)).toEqual([]);
  const shown = JSON.stringify([status, world.events, specOf('nameServers', 'orders')]);
  for (const name of ['orders-admin', 'orders-server-user']) {
    expect(shown).not.toContain((await secret(name))['password']);
  }
});

test('proxies get only their own identity, and follow a new password of the servers', async () => {
  const spec = { auth: { enabled: true } };
  for (const password of ['first', 'second']) {
    await apply(spec);
    const present = world.find(resources.secrets, 'orders-server-user');
    world.put({ ...present, data: { password: btoa(password) } } as never);
    await apply(spec);
    const own = roleCredentials({ accessKey: 'gantry-servers', secretKey: password }, 'proxy');
    expect(await secret('orders-proxy-user')).toEqual({
      username: 'gantry-servers@proxy',
      password: own.secretKey,
    });
  }
});

test.each([
  ['orders-server-tls', 'gantrymq.io/replace-authority'],
  ['orders-server-user', 'gantrymq.io/replace-password'],
])('the deleted Secret %s comes back as it was, also in a rotation', async (name, request) => {
  const spec = { tls: { mode: 'Enforcing' }, auth: { enabled: true } };
  const whole = () => findSecret(world.context, { namespace: 'shop', name });
  for (const annotations of [{}, { [request]: '1' }]) {
    await apply(spec, annotations);
    const before = await whole();
    world.delete(resources.secrets, name);
    await apply(spec, annotations);
    expect(await whole()).toEqual(before);
  }
  expect((await whole())?.rotation?.step).toBe('Announcing');
});

describe('the keys of passwords', () => {
  const spec = { auth: { enabled: true, overlap: '5m' } };
  const lines = async () =>
    ((await secret('orders-server-user'))['passwordKeys'] ?? '').trim().split('\n');

  test('outlive the cluster, and come back after a new key', async () => {
    await apply(spec);
    const [first] = await lines();
    expect(first).toMatch(/^\S{43}=$/);
    const lasting = world.find(resources.secrets, 'orders-password-keys');
    expect(lasting?.metadata.ownerReferences).toBeUndefined();
    world.delete(resources.secrets, 'orders-server-user');
    world.delete(resources.secrets, 'orders-server-user-last-known');
    await apply(spec);
    expect(await lines()).toEqual([expect.any(String), first]);
  });

  test('include those of the cluster that is restored', async () => {
    const key = Buffer.alloc(32, 1).toString('base64');
    putSecret('old-password-keys', { keys: key });
    const s3 = { endpoint: 'https://s3', bucket: 'backups', secretName: 's3' };
    await apply({ ...spec, restore: { cluster: 'old', s3 } });
    expect(await lines()).toEqual([expect.any(String), key]);
  });

  test('are announced before they are used', async () => {
    await apply(spec);
    const [first] = await lines();
    await apply(spec, { 'gantrymq.io/replace-password': '1' });
    expect(await lines()).toEqual([first, expect.any(String)]);
  });

  test('wait in a cluster that ran without them', async () => {
    await apply(spec);
    const [first] = await lines();
    const present = world.find(resources.secrets, 'orders-server-user');
    const { password = '' } = await secret('orders-server-user');
    world.put({ ...present, data: { password: btoa(password) } } as never);
    await apply(spec);
    expect(await lines()).toEqual([expect.stringMatching(/^none #/), first]);
    const durations = { Announcing: 1000, Retiring: 1000 };
    const cluster = {
      metadata: { name: 'orders', namespace: 'shop' },
      spec: { brokerSets: [], auth: { enabled: true } },
    };
    let servers = { data: await secret('orders-server-user') };
    const isPlainAt = async (nowMs: number, version: string | undefined, isHealthy = true) => {
      const children = [{ kind: 'BrokerSet', version }];
      const securing = { children, cluster, context: world.context } as never;
      servers = await withPasswordKeys(securing, servers, servers, { durations, nowMs, isHealthy });
      return servers.data['passwordKeys']?.startsWith('none');
    };
    expect(await isPlainAt(0, '0.3.0')).toBe(true);
    expect(await isPlainAt(5000, '0.3.0')).toBe(true);
    expect(await isPlainAt(6000, undefined)).toBe(true);
    expect(await isPlainAt(7000, '0.4.0')).toBe(true);
    expect(await isPlainAt(8000, '0.4.0', false)).toBe(true);
    expect(await isPlainAt(8000, '0.4.0')).toBe(false);
    expect(await isPlainAt(9000, undefined)).toBe(false);
  });
});

test('a running cluster is left alone until the Secrets that it names are usable', async () => {
  await apply({ auth: { enabled: false } });
  const before = specOf('nameServers', 'orders');
  const spec = {
    tls: { mode: 'Enforcing', issuer: { type: 'Secret', secretName: 'mine' } },
    auth: { enabled: true, adminSecretName: 'boss' },
  };
  expect(said(await apply(spec), 'Stalled')).toBe(
    'Cannot use the certificate in Secret "mine": it does not exist',
  );
  expect(specOf('nameServers', 'orders')).toEqual(before);
  putSecret('mine', offered());
  expect(said(await apply(spec), 'Stalled')).toContain('expected a Secret "boss"');
  putSecret('boss', { username: 'boss', password: 'text' });
  expect(await apply(spec)).toMatchObject({
    tls: { mode: 'Permissive' },
    auth: { mode: 'LogOnly' },
  });
  const working = await secret('orders-server-tls');
  putSecret('mine', { 'tls.crt': 'broken' });
  expect(said(await apply(spec), 'Stalled')).toContain('in PEM form');
  expect(await secret('orders-server-tls')).toEqual(working);
});

test("somebody else's Secret is never overwritten", async () => {
  putSecret('orders-admin', { password: 'theirs' });
  expect(said(await apply({ auth: { enabled: true } }), 'Stalled')).toContain(
    'belongs to somebody else',
  );
  expect(await secret('orders-admin')).toEqual({ password: 'theirs' });
});

test('cert-manager is asked for a certificate, and its answer is used', async () => {
  const spec = {
    tls: {
      mode: 'Enforcing',
      dnsNames: ['192.0.2.1'],
      issuer: { type: 'CertManager', issuerRef: { name: 'company' } },
    },
  };
  expect(said(await apply(spec), 'Stalled')).toContain('install cert-manager');
  world.addOns.add('certificates');
  expect(said(await apply(spec), 'Stalled')).toBeUndefined();
  expect(specOf('certificates', 'orders-issued-tls')).toMatchObject({
    secretName: 'orders-issued-tls',
    dnsNames: expect.arrayContaining(['orders-servers.shop.svc']),
    commonName: 'orders-servers.shop.svc',
    ipAddresses: ['192.0.2.1'],
    issuerRef: { kind: 'Issuer', name: 'company' },
  });
  const issued = offered();
  putSecret('orders-issued-tls', issued);
  await apply(spec);
  expect((await secret('orders-server-tls'))['tls.crt']).toBe(issued['tls.crt']);
});

test('the status has the words of cert-manager, and a failed renewal takes nothing away', async () => {
  const issuerRef = { name: 'company', kind: 'AWSPCAIssuer', group: 'awspca.cert-manager.io' };
  const spec = { tls: { mode: 'Enforcing', issuer: { type: 'CertManager', issuerRef } } };
  const after = (...conditions: readonly object[]) => {
    const live = world.find(resources.certificates, 'orders-issued-tls');
    world.put({ ...live, status: { conditions } } as never);
    return apply(spec);
  };
  world.addOns.add('certificates');
  await apply(spec);
  expect(specOf('certificates', 'orders-issued-tls')).toMatchObject({ issuerRef });
  const unready = { type: 'Ready', status: 'False', reason: 'DoesNotExist' };
  expect(said(await after(unready), 'Reconciling')).toContain('yet: DoesNotExist');
  const refused = { type: 'Issuing', status: 'False', reason: 'Failed', message: 'bad\n\nname' };
  expect(said(await after(unready, refused), 'Stalled')).toContain('Failed: bad name');
  expect(said(await after({ ...refused, observedGeneration: 0 }), 'Stalled')).toBeUndefined();
  const issued = offered();
  putSecret('orders-issued-tls', issued);
  expect(said(await after(refused), 'Stalled')).toContain('Failed: bad name');
  expect((await secret('orders-server-tls'))['tls.crt']).toBe(issued['tls.crt']);
});

test.each([
  [
    'Pending: no issuer',
    [{ type: 'Ready', status: 'False', reason: 'Pending', message: 'no issuer' }],
  ],
  ['waits for approval', []],
  ['waits for its issuer', [{ type: 'Approved', status: 'True' }]],
])('a renewal that hangs is reported after a while: %s', async (words, conditions) => {
  const issuer = { type: 'CertManager', issuerRef: { name: 'company' } };
  const spec = { tls: { mode: 'Enforcing', issuer } };
  const stalledAfter = async (minutes: number) => {
    const lastTransitionTime = timeText(world.nowMs - minutes * 60_000);
    const issuing = { type: 'Issuing', status: 'True', lastTransitionTime, observedGeneration: 0 };
    const live = world.find(resources.certificates, 'orders-issued-tls');
    world.put({ ...live, status: { revision: 1, conditions: [issuing] } } as never);
    return said(await apply(spec), 'Stalled');
  };
  world.addOns.add('certificates');
  putSecret('orders-issued-tls', offered());
  await apply(spec);
  const { apiVersion, kind } = resources.certificateRequests;
  const metadata = { name: 'orders-issued-tls-2', namespace: 'shop' };
  world.put({ apiVersion, kind, metadata, status: { conditions } } as never);
  expect(await stalledAfter(9)).toBeUndefined();
  expect(await stalledAfter(11)).toContain(words);
  const { client } = world.context;
  const find = client.find.bind(client);
  client.find = (one, key) => (one.kind === kind ? Promise.resolve(undefined) : find(one, key));
  expect(await stalledAfter(11)).toContain('kubectl describe certificaterequest');
});

test('the network policy lets a Gateway reach a proxy with a route', async () => {
  const route = { kind: 'TCPRoute', gateway: { name: 'edge' } };
  await apply({ networkPolicy: { enabled: true }, proxy: { listeners: { grpc: { route } } } });
  expect(specOf('networkPolicies', 'orders')).toMatchObject({
    ingress: expect.arrayContaining([{ ports: [{ protocol: 'TCP', port: 8081 }] }]),
  });
});

test('the network policy opens only the ports for clients to others, and an empty list opens none', async () => {
  const portsOf = async (networkPolicy: object) => {
    await apply({ networkPolicy: { enabled: true, ...networkPolicy } });
    const { ingress } = specOf('networkPolicies', 'orders') as {
      ingress: { ports?: { port: number }[] }[];
    };
    return ingress.map(({ ports }) => ports?.map(({ port }) => port));
  };
  expect(await portsOf({})).toEqual([
    undefined,
    [9876, 10_911, 10_909, 10_913, 8081, 8080],
    [8090],
  ]);
  expect(await portsOf({ clients: [], monitoring: [] })).toEqual([undefined]);
  await apply({ networkPolicy: { enabled: false } });
  expect(specOf('networkPolicies', 'orders')).toBeUndefined();
});

test('the keys of service accounts follow Kubernetes, stay while it refuses, and change no component', async () => {
  const corp = { name: 'corp', url: 'https://login.test', audience: 'mq', caSecretName: 'corp' };
  const spec = { auth: { enabled: true, serviceAccounts: { enabled: true }, issuers: [corp] } };
  const file = async (name: string) =>
    JSON.parse((await secret('orders-token-issuers'))[name] ?? '');
  expect(said(await apply(spec), 'Stalled')).toContain('Secret "corp"');
  const own = { name: 'kubernetes', issuer: 'https://kubernetes', audience: 'orders.shop.gantry' };
  expect(await file('issuers.json')).toMatchObject([own]);
  putSecret('corp', offered());
  const keys = [{ kid: 'second' }];
  world.tokenIssuer = () => Promise.resolve({ issuer: own.issuer, keys });
  world.writes.length = 0;
  await apply(spec);
  world.tokenIssuer = () => Promise.reject(new KubeError('no', { status: 403, reason: '' }));
  expect(said(await apply(spec), 'Stalled')).toContain('service-account-issuer-discovery');
  expect(await file('kubernetes.jwks')).toEqual({ keys });
  expect(await file('issuers.json')).toMatchObject([own, { issuer: corp.url }]);
  expect(world.writes.filter((one) => one.startsWith('apply'))).toEqual([
    'apply secrets shop/orders-token-issuers',
  ]);
});

test("servers trust the clients' authority beside their own, and clients do not", async () => {
  const spec = { tls: { mode: 'Enforcing', clientAuth: 'Optional', clientCaSecretName: 'apps' } };
  expect(said(await apply(spec), 'Stalled')).toContain('Secret "apps"');
  const { 'ca.crt': own } = await secret('orders-server-tls');
  const apps = offered();
  putSecret('apps', apps);
  expect(said(await apply(spec), 'Stalled')).toBeUndefined();
  expect((await secret('orders-trusted-authorities'))['ca.crt']).toBe(`${own}${apps['ca.crt']}`);
  expect(world.find(resources.configMaps, 'orders-ca-bundle')?.data).toEqual({ 'ca.crt': own });
});

test('the network policy admits the namespaces of its Tenants', async () => {
  for (const [team, name] of Object.entries({ red: 'orders', blue: 'other' })) {
    world.put(teamObject('Tenant', `shop/${team}`, { clusterRef: { name }, namespaces: [team] }));
  }
  await apply({ networkPolicy: { enabled: true } });
  expect(JSON.stringify(specOf('networkPolicies', 'orders'))).toContain('["shop","red"]');
});

const SECURED = { tls: { mode: 'Enforcing' }, auth: { enabled: true } };

/** Leaves the set `orders-old` in a drain that never ends. */
async function leaveOldSet(spec: object): Promise<void> {
  // The components are created one after the other.
  for (let round = 0; round < 4; round++) {
    await apply({ ...spec, brokerSets: [{ name: 'main' }, { name: 'old' }] });
    await reportIdle();
  }
  await patchOldSet({ metadata: { finalizers: [finalizers.drain.name] } });
  await reportIdle();
  await apply(spec);
}

async function patchOldSet(patch: object): Promise<void> {
  const key = { namespace: 'shop', name: 'orders-old' };
  await world.context.client.patch(resources.brokerSets, key, patch);
}

async function reportIdle(except?: string): Promise<void> {
  const { caches, client } = world.context;
  for (const resource of [resources.nameServers, resources.controllers, resources.brokerSets]) {
    for (const { metadata } of caches.of(resource).all('shop')) {
      if (metadata.name === except) continue;
      const status = metadata.deletionTimestamp === undefined ? 'True' : 'False';
      const conditions = [{ type: 'Ready', status, reason: 'Any', message: '' }];
      const observedGeneration = metadata.generation;
      await client.applyStatus(resource, metadata, { observedGeneration, conditions });
    }
  }
}

test('a set that is being removed is secured with the others, and they wait for it', async () => {
  await leaveOldSet({});
  await apply(SECURED);
  await reportIdle('orders-old');
  expect(await apply(SECURED)).toMatchObject({ auth: { mode: 'LogOnly' } });
  await reportIdle();
  expect(await apply(SECURED)).toMatchObject({ auth: { mode: 'Enforcing' } });
  const { tls, auth } = specOf('brokerSets', 'orders-main') as GivenSecurity;
  expect(specOf('brokerSets', 'orders-old')).toMatchObject({ tls, auth });
});

test('an open set that is being removed does not open a secured cluster', async () => {
  await leaveOldSet(SECURED);
  await patchOldSet({ spec: { tls: null, auth: null } });
  expect(await apply(SECURED)).toMatchObject({
    tls: { mode: 'Enforcing' },
    auth: { mode: 'Enforcing' },
  });
  expect(specOf('brokerSets', 'orders-old')).toMatchObject(SECURED);
});

test('a set that is being removed keeps a Secret of its own, and delays nobody', async () => {
  await leaveOldSet({});
  const auth = { enabled: true, serverSecretName: 'mine' };
  await patchOldSet({ spec: { auth } });
  await apply({ auth: SECURED.auth });
  await reportIdle();
  expect(await apply({ auth: SECURED.auth })).toMatchObject({ auth: { mode: 'Enforcing' } });
  expect(specOf('brokerSets', 'orders-old')).toMatchObject({ auth });
});

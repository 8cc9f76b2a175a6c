/**
 * The Role grants exactly what the operator needs: all its requests to the API server during the
 * life of a cluster are in the table of resources, and it makes all requests in the table.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { type Resource, resources } from '../../../operator/kube/mod.ts';
import { type ClusterOptions, clusterManifest } from '../manifests.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { converged } from './operations.ts';

const table = Object.values<Resource>(resources);

/** Kinds of add-ons that are not installed here; the tests of monitoring, security and routes cover them. */
const ADD_ONS = [
  'podmonitors',
  'prometheusrules',
  'certificates',
  'certificaterequests',
  'httproutes',
  'grpcroutes',
  'tlsroutes',
  'tcproutes',
];

/** Only requested after errors or a minute later; other tests cover each of these. */
const UNUSUAL = [
  'list events',
  'patch events',
  'get namespaces',
  'get nodes',
  'get pods',
  // For the check of backups.
  'create pods',
  // For a deleted cluster whose components stay.
  'delete rocketmqclusters',
  // For volumes that are lost or move.
  'list nodes',
  'get persistentvolumes',
  'delete persistentvolumeclaims',
  // If an object exists already, the operator reads it directly, even if it watches the kind.
  ...table.filter(({ watched }) => watched !== 'no').map(({ plural }) => `get ${plural}`),
  ...table
    .filter(({ plural }) => ADD_ONS.includes(plural))
    .flatMap(({ plural, verbs }) => verbs.map((verb) => `${verb} ${plural}`)),
];

const namespace = 'default';
let world: World;

beforeAll(async () => {
  // The requests for its lease are included in the test.
  world = await World.start({ operator: { leaderElection: 'true' } });
});

afterAll(() => world[Symbol.asyncDispose]());

const granted = (): string[] =>
  table.flatMap(({ plural, verbs, subresources }) => [
    ...verbs.map((verb) => `${verb} ${plural}`),
    // Finalizers are never requested, but an owner reference requires the permission for them.
    ...subresources.filter((part) => part === 'status').map((part) => `patch ${plural}/${part}`),
  ]);

interface Asked {
  readonly method: string;
  readonly url: string;
  readonly isCreated: boolean;
}

/** The permissions of a request as a Role names them; none if everybody has them. */
function rightsOf({ method, url, isCreated }: Asked): string[] {
  const { pathname, searchParams } = new URL(url, 'http://x');
  const place = /^\/api(?:s\/[^/]+)?\/v[^/]+\/(?:namespaces\/[^/]+\/(?=.))?(.+)$/.exec(
    pathname,
  )?.[1];
  if (place === undefined) return [];
  const [plural = '', name, part] = place.split('/');
  const what = part === undefined ? plural : `${plural}/${part}`;
  if (method === 'DELETE') return [`delete ${what}`];
  if (method === 'POST') return [`create ${what}`];
  if (method === 'PATCH') return [`patch ${what}`, ...(isCreated ? [`create ${what}`] : [])];
  if (searchParams.has('watch')) return [`watch ${what}`];
  return [`${name === undefined ? 'list' : 'get'} ${what}`];
}

function asked(): Set<string> {
  const { seen, mutations } = world.proxy;
  const all = seen.map((line): Asked => {
    const [method = '', url = ''] = line.split(' ');
    return { method, url, isCreated: false };
  });
  const made = mutations
    .filter(({ status }) => status === 201)
    .map(({ method, path }): Asked => ({ method, url: path, isCreated: true }));
  return new Set([...all, ...made].flatMap(rightsOf));
}

const OTHERS = ['Topic', 'ConsumerGroup', 'User', 'Tenant'].map((kind) =>
  stringify({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind,
    metadata: { name: 'orders', namespace },
    spec: { clusterRef: { name: 'it' }, deletionPolicy: 'Delete' },
  }),
);

/** With every component; an empty group may leave after two seconds, not two minutes. */
function hasty(options: ClusterOptions): string {
  const manifest = parse(clusterManifest(options)) as { spec: { brokerSets: object[] } };
  const brokerSets = manifest.spec.brokerSets.map((set) => ({ ...set, drain: { settle: '2s' } }));
  const controller = { replicas: 1 };
  return stringify({
    ...manifest,
    spec: {
      ...manifest.spec,
      controller,
      brokerSets,
      proxy: { replicas: 0 },
      ...(options.groups === 2 && {
        dashboard: { ingress: { host: 'mq.example.com', tlsSecretName: 'mq' } },
      }),
      auth: { enabled: true },
      networkPolicy: { enabled: options.groups === 2 },
    },
  });
}

const settled = () => converged({ world, namespace });
const isGone = (plural: Parameters<World['find']>[0], name: string) =>
  until(
    async () => (await world.find(plural, name)) === undefined,
    () => `${plural}/${name} is still there`,
  );

test('all that is asked is granted, and all that is granted is asked', async () => {
  await world.server.apply(hasty({ groups: 2 }));
  await settled();
  for (const manifest of OTHERS) await world.server.apply(manifest);
  await world.awaitReady('topics', 'orders');
  await world.awaitReady('consumergroups', 'orders');
  await world.awaitReady('users', 'orders');
  await world.awaitReady('tenants', 'orders');
  // A roll, larger volumes, and one group less.
  await world.server.apply(hasty({ groups: 2, annotations: { roll: '1' } }));
  await settled();
  await world.server.apply(hasty({ groups: 2, size: '2Gi' }));
  await settled();
  await world.server.apply(hasty({ groups: 1, size: '2Gi' }));
  // This also turns the network policy off.
  await world.approve('rocketmqclusters', 'it');
  await isGone('statefulsets', 'it-broker-1');
  await settled();
  await world.server.kubectl([
    'delete',
    'topic/orders',
    'consumergroup/orders',
    'rmqu/orders',
    'rmqtn/orders',
  ]);
  await world.server.kubectl(['delete', 'rocketmqcluster', 'it', '--wait=false']);
  await isGone('nameservers', 'it');
  await isGone('rocketmqclusters', 'it');

  const used = asked();
  const all = granted();
  expect([...used].filter((right) => !all.includes(right))).toEqual([]);
  const unused = all.filter((right) => !used.has(right) && !UNUSUAL.includes(right));
  expect(unused).toEqual([]);
}, 900_000);

test('what is read from addresses is what a Role says', () => {
  const rights = (method: string, url: string, isCreated = false) =>
    rightsOf({ method, url, isCreated });
  expect(rights('GET', '/api/v1/pods?watch=true')).toEqual(['watch pods']);
  expect(rights('GET', '/api/v1/namespaces/a/pods?limit=5')).toEqual(['list pods']);
  expect(rights('GET', '/api/v1/namespaces/a')).toEqual(['get namespaces']);
  expect(rights('PATCH', '/apis/apps/v1/namespaces/a/statefulsets/b?force=true', true)).toEqual([
    'patch statefulsets',
    'create statefulsets',
  ]);
  const status = '/apis/gantrymq.io/v1alpha1/namespaces/a/topics/b/status';
  expect(rights('PATCH', status)).toEqual(['patch topics/status']);
  expect(rights('GET', '/openapi/v3')).toEqual([]);
});

/** What differs between platforms, for all reconcilers: users, images, and routes of Gateways. */
import { beforeEach, describe, expect, test } from 'vitest';
import { API_VERSION, type Deployment, type KeyTable, keyTable } from '../manifest/mod.ts';
import { KubeContext } from '../test/fakes/operator/kube-context.ts';
import { liveChild } from './cluster/components.ts';
import { clusterReconciler } from './cluster/reconciler.ts';
import { KubeError, type KubeObject, resources } from './kube/mod.ts';
import { brokerSetReconciler } from './workloads/brokerset/reconciler.ts';
import { controllerReconciler } from './workloads/controller/reconciler.ts';
import { nameServerReconciler } from './workloads/nameserver/reconciler.ts';
import { proxyReconciler } from './workloads/proxy/reconciler.ts';

const keys: KeyTable = {
  ...keyTable({ role: 'any', options: {}, elsewhere: { ignored: [], refused: {} } }),
  refusals: () => new Map(),
};
const IMAGES = 'registry.example/gantry';
const nameServers = { addresses: ['192.0.2.1:9876'] };
const turns = { pauseMs: 0, isSupervised: false, window: '' };

/** The reconciler of each kind of pod, and the spec that gives it `fields`. */
const roles = {
  nameserver: (fields = {}) => [nameServerReconciler(keys, IMAGES), fields] as const,
  controller: (fields = {}) => [controllerReconciler(keys, IMAGES), fields] as const,
  broker: (fields = {}) => [brokerSetReconciler(keys, IMAGES), { nameServers, ...fields }] as const,
  proxy: (fields = {}) =>
    [proxyReconciler(keys, IMAGES), { nameServers, replicas: 0, ...fields }] as const,
  dashboard: (dashboard?: object) =>
    [
      clusterReconciler(turns, IMAGES),
      { brokerSets: [{ name: 'main' }], ...(dashboard && { dashboard }) },
    ] as const,
};

let kube: KubeContext;

beforeEach(() => {
  kube = new KubeContext({ routedBrokers: () => Promise.resolve(undefined) });
});

/** Returns the status as text. */
async function apply(role: string, fields?: object): Promise<string> {
  const [reconciler, spec] = roles[role as keyof typeof roles](fields);
  const { resource } = reconciler;
  kube.put({ apiVersion: API_VERSION, kind: resource.kind, metadata: { name: 'it' }, spec });
  await kube.settle(reconciler as never, 'it');
  return JSON.stringify(kube.find(resource, 'it')?.status);
}

const workload = () =>
  [resources.statefulSets, resources.deployments].flatMap((resource) =>
    kube.context.caches.of<KubeObject & Deployment>(resource).all(),
  )[0];

describe.each(Object.keys(roles))('the pods of a %s', (role) => {
  test.each([
    [
      'keep their ids on plain Kubernetes',
      false,
      {},
      { runAsUser: 10_001, runAsGroup: 10_001, fsGroup: 10_001 },
    ],
    ['leave their ids to OpenShift', true, {}, {}],
    ['have the ids of their spec there', true, { fsGroup: 7 }, { fsGroup: 7 }],
  ])('%s', async (_name, assignsUsers, securityContext, ids) => {
    kube.assignsUsers = assignsUsers;
    await apply(role, { pod: { securityContext } });
    expect(workload()?.spec.template.spec['securityContext']).toStrictEqual({
      runAsNonRoot: true,
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
      ...ids,
    });
  });

  test("get their image from the operator's repository", async () => {
    await apply(role, {});
    expect(workload()?.spec.template.spec.containers[0].image).toBe(`${IMAGES}:1.0.0`);
  });
});

const gateway = { name: 'edge', namespace: 'network', sectionName: 'mq' };
const host = 'mq.example.com';
const grpc = (route: object) => ({ listeners: { grpc: { route: { gateway, ...route } } } });
const remoting = { listeners: { remoting: { advertised: `${host}:8080`, route: { gateway } } } };

describe.each([
  ['httpRoutes', 'it-dashboard', 8082, { route: { gateway, host } }],
  ['grpcRoutes', 'it-proxy', 8081, grpc({ kind: 'GRPCRoute', host })],
  ['tlsRoutes', 'it-proxy', 8081, grpc({ kind: 'TLSRoute', host })],
  ['tcpRoutes', 'it-proxy', 8081, grpc({ kind: 'TCPRoute' })],
  ['tcpRoutes', 'it-proxy-remoting', 8080, remoting],
] as const)('%s to %s', (row, name, port, fields) => {
  const resource = resources[row];
  const [, role = ''] = name.split('-');

  beforeEach(() => {
    kube.addOns.add(resource.plural);
  });

  test.each([{}, undefined])('come with their field, and go when %j is left', async (rest) => {
    await apply(role, fields);
    expect(kube.find(resource, name)?.spec).toMatchObject({
      parentRefs: [gateway],
      rules: [{ backendRefs: [{ name, port }] }],
    });
    expect(kube.find(resources.services, name)?.spec).toMatchObject({ ports: [{ port }] });
    await apply(role, rest);
    expect(kube.find(resource, name)).toBeUndefined();
  });

  test('have the words of their Gateway in the status', async () => {
    await apply(role, fields);
    kube.put({ ...workload(), status: { observedGeneration: 1 } } as never);
    const after = (...conditions: readonly object[]) => {
      const live = kube.find(resource, name);
      kube.put({ ...live, status: { parents: [{ conditions }] } } as never);
      return apply(role, fields);
    };
    const refused = { type: 'Accepted', status: 'False', reason: 'NotAllowedByListeners' };
    expect(await after(refused)).toContain(`${name}: NotAllowedByListeners`);
    expect(await after({ ...refused, observedGeneration: 0 })).toContain('no Gateway has accepted');
    expect(await after({ type: 'Accepted', status: 'True' })).not.toContain('Gateway');
  });

  test('need their CRD only when they are asked for, and hold up no pod', async () => {
    kube.addOns.clear();
    expect(await apply(role, fields)).toContain('the CRDs of the Gateway API');
    expect(workload()).toBeDefined();
    expect(await apply(role, {})).not.toContain('Gateway');
  });

  test('need rights only when they are asked for, and hold up no pod', async () => {
    const error = new KubeError('no right', { status: 403, reason: '', serverMessage: 'no right' });
    kube.refusal = { plural: resource.plural, error };
    kube.context.client.list = (one) =>
      one === resource ? Promise.reject(error) : Promise.resolve([]);
    expect(await apply(role, fields)).toContain('no right');
    expect(workload()).toBeDefined();
    expect(await apply(role, {})).not.toContain('no right');
  });
});

test.each([
  ['is silent', []],
  ['refuses', [{ type: 'Accepted', status: 'False' }]],
  ['accepts', [{ type: 'Accepted', status: 'True' }]],
])('if the Gateway %s, the next step of a cluster waits for pods alone', async (_, conditions) => {
  kube.addOns.add('tcproutes');
  await apply('proxy', remoting);
  const route = kube.find(resources.tcpRoutes, 'it-proxy-remoting');
  kube.put({ ...route, status: { parents: [{ conditions }] } } as never);
  for (const outdated of [0, 1, 0]) {
    kube.put({ ...workload(), status: { observedGeneration: 1, replicas: outdated } } as never);
    await apply('proxy', remoting);
    expect(liveChild(kube.find(resources.proxies, 'it') as never).isSettled).toBe(outdated === 0);
  }
});

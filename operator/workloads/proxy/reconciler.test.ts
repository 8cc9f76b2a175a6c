import { beforeEach, expect, test } from 'vitest';
import {
  API_VERSION,
  annotations,
  type Deployment,
  keyTable,
  type ProxyStatus,
} from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import type { LiveConfigMap } from '../core/observe.ts';
import type { LiveProxy } from './observe.ts';
import { proxyReconciler } from './reconciler.ts';

const keys = {
  ...keyTable({ role: 'proxy', options: {}, elsewhere: { ignored: [], refused: {} } }),
  refusals: ({ accessLog }: Readonly<Record<string, string>>) =>
    new Map([
      ...(accessLog === 'loud' ? [['accessLog', 'no such level'] as const] : []),
      ...(accessLog === 'former' ? [['', 'no longer possible'] as const] : []),
    ]),
};

let kube: KubeContext;

beforeEach(() => {
  kube = new KubeContext();
  kube.put({ apiVersion: API_VERSION, kind: 'NameServer', metadata: { name: 'it' }, spec: {} });
});

function put(spec: object = {}, metadata: object = {}): void {
  kube.put({
    apiVersion: API_VERSION,
    kind: 'Proxy',
    metadata: { name: 'it', ...metadata },
    spec: { clusterRef: { name: 'it' }, replicas: 1, version: '1.0.0', ...spec },
  });
}

async function settle(images?: string): Promise<ProxyStatus> {
  await kube.settle(proxyReconciler(keys, images), 'it');
  return kube.find<LiveProxy>(resources.proxies, 'it')?.status ?? {};
}

const deployment = () => kube.find<KubeObject & Deployment>(resources.deployments, 'it-proxy');
const file = () =>
  kube.find<LiveConfigMap>(resources.configMaps, 'it-proxy')?.data?.['rmq-proxy.json'];
const READY = { hostIP: '10.0.0.9', conditions: [{ type: 'Ready', status: 'True' }] };

/** Plays Kubernetes: one pod for each status in `pods`. */
function play(pods: readonly object[], more: object = {}): void {
  const labels = deployment()?.spec.template.metadata.labels ?? {};
  for (const [index, status] of pods.entries()) {
    kube.put({ apiVersion: 'v1', kind: 'Pod', metadata: { name: `pod-${index}`, labels }, status });
  }
  const status = {
    observedGeneration: deployment()?.metadata.generation,
    replicas: pods.length,
    updatedReplicas: pods.length,
    ...more,
  };
  kube.put({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'it-proxy' }, status });
}

async function serve(spec: object = {}, metadata: object = {}): Promise<ProxyStatus> {
  put(spec, metadata);
  await settle();
  play([READY]);
  return settle();
}

/** The reasons of the conditions that are true. */
const reasonsOf = ({ conditions = [] }: ProxyStatus) =>
  conditions.filter(({ status }) => status === 'True').map(({ reason }) => reason);

test('a Proxy is ready when its pods are; evicted pods do not count', async () => {
  put();
  expect(reasonsOf(await settle())).toEqual(['Creating']);
  play([READY, { phase: 'Failed', reason: 'Evicted' }]);
  const status = await settle();
  expect(reasonsOf(status)).toEqual(['AllReady']);
  expect(status).toMatchObject({ phase: 'Ready', replicas: 1, version: '1.0.0' });
});

test('without its NameServer it says so, and keeps its objects', async () => {
  await serve();
  kube.delete(resources.nameServers, 'it');
  kube.writes.length = 0;
  expect((await settle()).conditions?.[0]?.message).toBe('NameServer it is missing or invalid');
  expect(kube.writes).toEqual(['status proxies shop/it']);
});

test('it stays ready during a rolling update, and names a new pod that never starts', async () => {
  await serve();
  put({ image: 'wrong' });
  expect(reasonsOf(await settle())).toEqual(['AllReady', 'Applying']);
  play([READY, { containerStatuses: [{ state: { waiting: { reason: 'ErrImagePull' } } }] }], {
    updatedReplicas: 1,
  });
  expect(reasonsOf(await settle())).toEqual(['AllReady', 'RollingUpdate']);
  kube.nowMs += 601_000;
  expect(reasonsOf(await settle())).toEqual(['AllReady', 'ImagePull']);
});

test('pods that a quota forbids stall it', async () => {
  put();
  await settle();
  play([], { conditions: [{ type: 'ReplicaFailure', message: 'exceeded quota: small' }] });
  expect(reasonsOf(await settle())).toEqual(['QuotaExceeded']);
});

test('a refused setting keeps its old value and restarts nothing; a valid one restarts', async () => {
  await serve({ config: { accessLog: 'all' } });
  put({ config: { accessLog: 'loud' } });
  expect(reasonsOf(await settle())).toEqual(['AllReady', 'InvalidConfig']);
  expect(file()).toContain('"accessLog": "all"');
  expect(deployment()?.metadata.generation).toBe(1);
  await serve({ config: { accessLog: 'off' } });
  expect(deployment()?.metadata.generation).toBe(2);
});

test('the Service of a disabled listener is deleted, but not during a pause', async () => {
  await serve();
  const listeners = { remoting: { enabled: false } };
  await serve({ listeners }, { annotations: { [annotations.paused.name]: 'true' } });
  expect(kube.find(resources.services, 'it-proxy-remoting')).toBeDefined();
  expect((await serve({ listeners }, { annotations: {} })).endpoints).toHaveLength(1);
  expect(kube.find(resources.services, 'it-proxy-remoting')).toBeUndefined();
});

test.each([
  [{}, undefined, []],
  [{ service: { type: 'NodePort' }, nodePort: 30_081 }, '10.0.0.9:30081', []],
  [{ service: { type: 'LoadBalancer' } }, undefined, []],
  [{ service: { type: 'LoadBalancer' } }, '[fd00::1]:8081', [{ ip: 'fd00::1' }]],
  [{ advertised: 'mq.example.com:443' }, 'mq.example.com:443', []],
])('the external endpoint of %j is %s', async (grpc, external, ingress) => {
  await serve({ listeners: { grpc } });
  kube.put({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'it-proxy' },
    status: { loadBalancer: { ingress } },
  });
  expect((await settle()).endpoints?.[0]).toEqual({
    name: 'grpc',
    internal: 'it-proxy.shop.svc:8081',
    external,
  });
});

test('another pod template of a new operator waits for the turn of the cluster', async () => {
  const ownerReferences = [
    { apiVersion: API_VERSION, kind: 'RocketMQCluster', name: 'it', uid: 'u', controller: true },
  ];
  await serve({}, { ownerReferences });
  Object.assign(kube.context, { version: '2.0.0' });
  expect((await settle()).renderedBy?.operator, 'the same template').toBe('2.0.0');

  Object.assign(kube.context, { version: '3.0.0' });
  expect(await settle('other')).toMatchObject({
    phase: 'Ready',
    updatedReplicas: 0,
    renderedBy: { operator: '2.0.0' },
  });
  expect(deployment()?.metadata.generation).toBe(1);
  put({}, { annotations: { [annotations.turn.name]: '3.0.0' } });
  await settle('other');
  expect(deployment()?.metadata.generation).toBe(2);
  play([READY]);
  expect((await settle('other')).renderedBy?.operator).toBe('3.0.0');
});

test('proxies keep their version while the new one would not start with their settings', async () => {
  const config = { accessLog: 'former' };
  expect(reasonsOf(await serve({ config, version: '0.3.0' }))).not.toContain('InvalidConfig');
  put({ config });
  expect(JSON.stringify(await settle())).toContain('no longer possible');
  expect(deployment()?.spec.template.spec.containers[0].image).toBe('gantry:0.3.0');
});

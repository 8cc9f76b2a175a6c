/** The proxies of a cluster, from their creation to their removal. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runGrpcExample } from '../../processes/grpc-example.ts';
import { clusterManifest } from '../manifests.ts';
import { plugin } from '../plugin.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

let world: World;

const setProxy = (proxy: object | null) =>
  world.patch('rocketmqclusters', 'it', { spec: { proxy } });
const ready = () => world.awaitReady('rocketmqclusters', 'it');

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(clusterManifest());
  await ready();
  await setProxy({
    autoscaled: true,
    listeners: { grpc: { service: { type: 'LoadBalancer' }, allowUnauthenticated: true } },
  });
  await world.approve('rocketmqclusters', 'it');
  await ready();
});

afterAll(() => world[Symbol.asyncDispose]());

async function selectedPods() {
  const scale = await world.api.read(
    '/apis/gantrymq.io/v1alpha1/namespaces/default/proxies/it/scale',
  );
  const pods = await world.api.list(
    `/api/v1/namespaces/default/pods?labelSelector=${scale['status'].selector}`,
  );
  return pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}

test('the scale subresource selects the proxies, and they serve a gRPC client', async () => {
  const pods = await selectedPods();
  expect(pods).toHaveLength(2);
  await world.gantry(['admin', 'topic', 'create', 'Hello', '-n', world.nameServer('it')]);
  const output = await runGrpcExample(`${pods[0]?.['status'].podIP}:8081`);
  expect(output).toContain('received: hi from gRPC');
});

test('the cluster leaves the number of proxies to an autoscaler', async () => {
  await world.server.kubectl(['scale', 'rmqpx', 'it', '--replicas=1']);
  await setProxy({
    replicas: 3,
    listeners: { remoting: { service: { annotations: { a: 'b' } } } },
  });
  await ready();
  expect((await world.require('deployments', 'it-proxy'))['spec'].replicas).toBe(1);
});

test('kubectl gantry shows the load balancer, restarts the proxies and reports them', async () => {
  const status = { loadBalancer: { ingress: [{ hostname: 'mq.example.com' }] } };
  await world.api.patch('/api/v1/namespaces/default/services/it-proxy/status', { status });
  const before = (await selectedPods()).map(({ metadata }) => metadata.uid);
  const restarted = await plugin(world.server, ['restart', 'it', '--wait']);
  expect(restarted.output).toContain('3 of 3 pods are restarted');
  expect((await selectedPods()).map(({ metadata }) => before.includes(metadata.uid))).toEqual([
    false,
  ]);

  const { output } = await plugin(world.server, ['status']);
  expect(output).toMatch(/^Proxy\/it +Ready +1 of 1/m);
  expect(output).toMatch(/^proxy-grpc-external +mq.example.com:8081/m);
  const folder = join(world.scratch.path, 'report');
  await plugin(world.server, ['report', 'it', '--folder', folder]);
  expect(readFileSync(join(folder, 'deployments.yaml'), 'utf8')).toContain('name: it-proxy');
});

test('a Proxy can be written by itself', async () => {
  await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: Proxy
metadata: { name: edge, namespace: default }
spec: { nameServers: { ref: { name: it } }, replicas: 1 }
`);
  await world.awaitReady('proxies', 'edge');
  expect(await world.server.kubectl(['get', 'rmqpx', 'edge'])).toContain(
    'edge-proxy.default.svc:8081',
  );
  await world.server.kubectl(['delete', 'rmqpx', 'edge']);
});

test('a misspelt key stalls the cluster; without `proxy` it is ready and has no proxies', async () => {
  await setProxy({ config: { acessLog: 'all' } });
  await world.awaitCondition('rocketmqclusters', 'it', {
    type: 'Stalled',
    reason: 'InvalidConfig',
  });
  await setProxy(null);
  await until(
    async () => (await world.list('deployments')).length === 0,
    () => 'The Deployment is still there',
  );
  await ready();
  expect(world.operator.output).not.toContain('stores something else');
});

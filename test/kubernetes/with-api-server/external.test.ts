/**
 * `external` with a real API server and real name servers. Nothing here routes to a Service, so the
 * test gives load balancers their addresses and only asks for routes.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { topicRouteData } from '../../../protocol/bodies/mod.ts';
import { nameServerRequests } from '../../../protocol/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { converged } from '../campaigns/operations.ts';
import { World } from '../world.ts';

const SET = { name: 'main', storage: { size: '1Gi' }, probes: { readiness: { periodSeconds: 1 } } };
const CLUSTER = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it, namespace: default }
spec:
  nameServer: { replicas: 1 }
  brokerSets: [${JSON.stringify(SET)}]
  auth: { enabled: true }
  tls: { mode: Permissive }
  external: { type: LoadBalancer, sourceRanges: [192.0.2.0/24], trafficPolicy: Local }
---
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: orders, namespace: default }
spec: { clusterRef: { name: it } }
`;
const PATIENT = { timeout: 120_000, interval: 500 };

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(CLUSTER);
  await world.awaitReady('topics', 'orders');
});

afterAll(() => world[Symbol.asyncDispose]());

const nameServer = () => world.require('pods', 'it-nameserver-0');

async function externalRoute(): Promise<string[]> {
  await using client = new RemotingClient(nodeRuntime());
  const address = `${(await nameServer())['status'].podIP}:9877`;
  const header = { topic: 'orders' };
  const { body } = await client.request(address, nameServerRequests.GET_ROUTEINFO_BY_TOPIC, {
    header,
  });
  return topicRouteData
    .decode(body)
    .brokerDatas.flatMap(({ brokerAddrs }) => [...brokerAddrs.values()])
    .sort();
}

async function balance(name: string, ip: string): Promise<void> {
  await expect.poll(() => world.find('services', `${name}-external`), PATIENT).toBeDefined();
  const patch = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } });
  await world.server.kubectl([
    'patch',
    'service',
    `${name}-external`,
    '--subresource=status',
    '--type=merge',
    '-p',
    patch,
  ]);
}

test('a running name server learns the addresses of load balancers, also of a new group', async () => {
  const { uid } = (await nameServer()).metadata;
  await world.awaitCondition('rocketmqclusters', 'it', { type: 'Reconciling', reason: 'Exposing' });
  await expect(externalRoute()).rejects.toThrow('has an external address');
  await world.patch('rocketmqclusters', 'it', { spec: { brokerSets: [{ ...SET, groups: 2 }] } });
  for (const [index, name] of ['it-main-0', 'it-main-1', 'it-nameserver'].entries()) {
    await balance(name, `192.0.2.${index + 1}`);
  }
  await expect.poll(externalRoute, PATIENT).toEqual(['192.0.2.1:10911', '192.0.2.2:10911']);
  expect((await nameServer()).metadata.uid).toBe(uid);
  await converged({ world, namespace: 'default' });
  expect(await world.changesIn(2000)).toEqual([]);
});

test('a new pod of a name server starts with the addresses', async () => {
  await world.server.kubectl(['delete', 'pod', 'it-nameserver-0']);
  await expect.poll(externalRoute, PATIENT).toEqual(['192.0.2.1:10911', '192.0.2.2:10911']);
});

test('load balancers become node ports, and are removed with the field', async () => {
  const ports = [{ name: 'it-main-1', port: 30_011 }];
  const external = { type: 'NodePort', host: 'mq.example.com', sourceRanges: null, ports };
  await world.patch('rocketmqclusters', 'it', { spec: { external } });
  await world.approve('rocketmqclusters', 'it');
  const { nodePort } = (await world.require('services', 'it-main-0-external'))['spec'].ports[0];
  await expect
    .poll(externalRoute, PATIENT)
    .toEqual([30_011, nodePort].map((port) => `mq.example.com:${port}`).sort());
  await expect(world.patch('rocketmqclusters', 'it', { spec: { auth: null } })).rejects.toThrow(
    'anybody outside',
  );
  await world.patch('rocketmqclusters', 'it', { spec: { external: null } });
  await expect.poll(() => world.find('services', 'it-main-1-external'), PATIENT).toBeUndefined();
  expect(world.operator.output).not.toContain('stores something else');
});

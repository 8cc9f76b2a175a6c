/** Runs the steps of the manual that send as an application's user to a secured cluster. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stepsOf } from '../manual.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { Namespace } from './namespace.ts';

const CLUSTER = `
apiVersion: gantrymq.io/v1
kind: RocketMQCluster
metadata: { name: orders }
spec:
  nameServer: { replicas: 1 }
  brokerSets: [{ name: main, replicas: 1, storage: { size: 1Gi } }]
  tls: { mode: Enforcing }
  auth: { enabled: true }
---
apiVersion: gantrymq.io/v1
kind: Topic
metadata: { name: invoices }
spec: { clusterRef: { name: orders } }
---
apiVersion: gantrymq.io/v1
kind: User
metadata: { name: billing }
spec:
  clusterRef: { name: orders }
  policies: [{ resource: "Topic:invoices", actions: [Pub] }]
`;
const STEPS = stepsOf('security-on-kubernetes', 'Try a user');

let nodes: RealNodes;
let shop: Namespace;

beforeAll(async () => {
  nodes = await startNodes(1);
  shop = await Namespace.create(nodes, 'shop');
  await shop.installOperator();
  await shop.apply(CLUSTER);
  await shop.converged('rmq', 'orders');
  await shop.converged('rmqt', 'invoices');
  await shop.converged('rmqu', 'billing');
});

afterAll(() => nodes.close());

test('the pod of the guide sends a message', async () => {
  expect(await shop.runSteps(STEPS)).toContain('orders-main-0');
});

test('the same pod is refused without its keys', async () => {
  const steps = STEPS.replaceAll(/^.*GANTRY_.*\n/gm, '').replace('Succeeded', 'Failed');
  expect(await shop.runSteps(steps)).toContain('NO_PERMISSION');
});

/** Runs the steps of the manual that copy and restore a store without volume snapshots. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { PROGRAMS } from '../api-server.ts';
import { stepsOf } from '../manual.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { Namespace, SLOW_MS } from './namespace.ts';

const PAGE = 'copying-stores';
const NEW = 'Restore into a new cluster';
const CLUSTER = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: orders }
spec:
  nameServer: { replicas: 1 }
  brokerSets: [{ name: main, replicas: 1, storage: { size: 1Gi }, update: { settle: 1s } }]
---
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: ledger }
spec: { clusterRef: { name: orders } }
---
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: kept }
spec: { clusterRef: { name: orders } }
`;

let nodes: RealNodes;
let shop: Namespace;
let drill: Namespace;
let scratch: Scratch;

beforeAll(async () => {
  scratch = new Scratch();
  nodes = await startNodes(1);
  shop = await Namespace.create(nodes, 'shop');
  drill = await Namespace.create(nodes, 'drill');
  await shop.installOperator('--set', 'watch.namespaces={shop,drill}');
  await shop.apply(CLUSTER);
  await shop.converged('rmq', 'orders');
  await shop.converged('rmqt', 'ledger');
  await shop.converged('rmqt', 'kept');
});

afterAll(async () => {
  await nodes.close();
  scratch[Symbol.dispose]();
});

/** As somebody whose current namespace is this one. */
async function runSteps({ name }: Namespace, steps: string): Promise<string> {
  const kubectl = `kubectl() { command kubectl -n ${name} "$@"; }`;
  const env = { KUBECONFIG: nodes.kubeconfig, PATH: `${PROGRAMS}:${process.env['PATH']}` };
  const script = `${kubectl}\n${steps}`;
  await using running = new Running(['sh', '-ec', script], { cwd: scratch.path, env });
  return await running.done(0, SLOW_MS);
}

test('a copy of a broker under load is restored into another namespace and cluster', async () => {
  await shop.send('orders', 'kept', 'before the copy');
  const seen = await shop.whileSending('orders', async () => {
    const lastFile = await runSteps(shop, stepsOf(PAGE, 'Copy without snapshots'));
    expect(lastFile.trim()).toBe('abort');
  });
  expect(seen.lost).toEqual([]);
  await runSteps(drill, stepsOf(PAGE, NEW, 1));
  await runSteps(drill, stepsOf(PAGE, NEW, 2));
  await drill.converged('rmq', 'drill');
  expect(await drill.consume('drill', 'kept')).toContain('before the copy');
});

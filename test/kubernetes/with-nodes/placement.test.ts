/**
 * Three nodes in three zones, and a manifest that says nothing about placement. Then a node is lost
 * for good, with an operator that has only its default rights.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { plugin } from '../plugin.ts';
import { startNodes } from '../real-nodes.ts';
import { Namespace, print } from './namespace.ts';

const SET = 'it-main';

let shop: Namespace;

const apply = (replicas: number) =>
  shop.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it }
spec:
  auth: { enabled: false }
  controller: {}
  brokerSets:
    - { name: main, groups: 2, replicas: ${replicas}, storage: { size: 1Gi }, recovery: { after: 5s } }
`);

beforeAll(async () => {
  shop = await Namespace.create(await startNodes(3), 'shop');
  await shop.installOperator();
  await apply(1);
  await shop.converged('rmq', 'it');
});

afterAll(() => shop.nodes.close());

async function nodesOf(labels: string): Promise<string[]> {
  return (await shop.list('pods', labels)).map(({ spec }) => String(spec.nodeName)).toSorted();
}

async function whole(): Promise<void> {
  await shop.converged('rmq', 'it');
  await shop.condition('rmqbs', SET, { type: 'ReplicationHealthy', status: 'True' });
}

async function status(): Promise<string> {
  const { output } = await plugin(shop.nodes, ['status', 'it', '-n', shop.name]);
  print(output);
  return output;
}

test('groups that grow to three brokers have them on three nodes', async () => {
  expect(new Set(await nodesOf('gantrymq.io/broker-set=it-main')).size).toBe(2);
  await apply(3);
  await whole();
  const all = ['node1', 'node2', 'node3'];
  expect(await nodesOf('gantrymq.io/broker-group=it-main-0')).toEqual(all);
  expect(await nodesOf('gantrymq.io/broker-group=it-main-1')).toEqual(all);
  expect(await nodesOf('app.kubernetes.io/component=controller')).toEqual(all);
  await shop.condition('rmq', 'it', { type: 'Redundant', status: 'True' });
});

test('no pod of the cluster runs without requests', async () => {
  const classes = (await shop.list('pods')).map((pod) => pod['status'].qosClass);
  expect(new Set(classes)).toEqual(new Set(['Burstable']));
});

test('after the loss of a node the status asks for a person, and its commands help', async () => {
  const [operator] = await shop.list('pods', 'app.kubernetes.io/name=gantry-operator');
  const node = operator?.['spec'].nodeName === 'node3' ? 'node2' : 'node3';
  await shop.nodes.node('kill', node);
  await shop.nodes.kubectl(['delete', 'node', node]);
  const commands = /`kubectl (delete -n shop pvc\S+ pod\S+)`/g;
  const stalled = { type: 'Stalled', reason: 'VolumeLost' };
  const lost = async (kind: string, name: string) =>
    [...(await shop.condition(kind, name, stalled)).matchAll(commands)].map(([, words]) => words);
  await expect.poll(() => lost('rmqbs', SET), { timeout: 200_000 }).toHaveLength(2);
  const shown = await status();
  expect(shown).toMatch(/Needs a person:[^]*seems to reach the volume of pod it-main-0-\d\. Other/);
  await expect.poll(status, { timeout: 60_000 }).toMatch(/BrokerSet\/it-main +Degraded +4 of 6/);
  expect(shown).toContain('no broker of it-main-0 may be evicted: 2 must stay in sync');
  for (const words of await lost('rmqbs', SET)) await shop.kubectl(...`${words}`.split(' '));
  await shop.condition('rmqbs', SET, { type: 'ReplicationHealthy', status: 'True' });
  const risk = await shop.condition('rmqbs', SET, { type: 'Spread', reason: 'SharedNode' });
  expect(risk).toMatch(/^losing node node\d would stop it-main-0: 2 of its 3 pods run there/);
});

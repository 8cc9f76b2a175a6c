/** Nobody acts: volumes grow before they are full, and the autoscaler of the example sets the groups. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { GroupStatus } from '../../../manifest/mod.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { showOutcome } from '../traffic.ts';
import { until } from '../until.ts';
import { serveMetricsApi, sumMetric } from './metrics-api.ts';
import { Namespace, print } from './namespace.ts';

const SET = 'orders-main';
const MIB = 2 ** 20;
const LONG = { timeout: 900_000 };
const EXAMPLE = readFileSync(
  new URL('../../../examples/autoscaling.yaml', import.meta.url),
  'utf8',
);
const [cluster, autoscaler] = parseAllDocuments(EXAMPLE).map((document) => document.toJS());

let nodes: RealNodes;
let shop: Namespace;

/** Applies the example's cluster, with few servers and these changes to its broker set. */
function applyCluster(changes: object): Promise<string> {
  const spec = {
    auth: { enabled: false },
    nameServer: { replicas: 1 },
    brokerSets: [{ ...cluster.spec.brokerSets[0], ...changes }],
  };
  return shop.apply(JSON.stringify({ ...cluster, spec }));
}

async function start(changes: object): Promise<void> {
  await applyCluster(changes);
  await shop.apply(`
apiVersion: gantrymq.io/v1
kind: Topic
metadata: { name: ledger }
spec: { clusterRef: { name: orders } }
`);
  await shop.converged('rmq', 'orders');
  await shop.converged('rmqt', 'ledger');
}

beforeAll(async () => {
  nodes = await startNodes(1);
  const system = await Namespace.create(nodes, 'gantry');
  await system.installOperator('--set', 'watch.allNamespaces=true');
});

afterAll(() => nodes.close());

test('the volumes of a group grow under load, and no send is refused', LONG, async () => {
  shop = await Namespace.create(nodes, 'growing');
  const set = {
    storage: { size: '400Mi', storageClassName: 'device', autoGrow: { maxSize: '1Gi' } },
    config: { mappedFileSizeCommitLog: '16777216', mappedFileSizeConsumeQueue: '600000' },
  };
  await start(set);
  // This group reads once and goes away, so no file of the log may go.
  await shop.send('orders', 'ledger', 'first');
  await shop.admin('orders', ...'consume -t ledger -g nightly --from first --count 1'.split(' '));
  const before = await shop.brokerPods();
  const { status } = await shop.require('rmqbs', SET);
  const masters = await shop.list('pods', status.selector);
  expect(masters.map(({ metadata }) => metadata.name)).toEqual([status.masters]);

  const stored = async () =>
    (await sumMetric(shop, status.masters, 'rocketmq_throughput_in_total')) ?? 0;
  const isBeyondFirstSize = async () => (await stored()) > 420 * MIB;
  const fill = () => until(isBeyondFirstSize, () => 'The brokers store too little', 600_000, 5000);
  const seen = await shop.whileSending('orders', fill, 16_000);
  showOutcome('volumes grow from 400Mi to 1Gi', seen);
  expect(seen).toMatchObject({ violations: [], refused: 0 });

  await applyCluster({ ...set, retentionHours: 73 });
  await shop.until('rmqbs', SET, ({ spec }) => spec.retentionHours === 73);
  await shop.converged('rmqbs', SET);
  await shop.condition('rmqbs', SET, { type: 'VolumesCanGrow', reason: 'MaximumReached' });
  const after = await shop.require('rmqbs', SET);
  print(`the status says that the disk is full in ${after['status'].diskFullIn}`);
  expect(after['spec'].storage.size).toBe('400Mi');
  expect(after['status'].groupStatus).toMatchObject([
    { volumeSize: '1Gi', diskFullIn: expect.stringMatching(/^\d+m$/) },
  ]);
  const { spec } = await shop.require('sts', `${SET}-0`);
  expect(spec.volumeClaimTemplates[0].spec.resources.requests.storage).toBe('1Gi');
  for (const pod of before.keys()) {
    expect(await sumMetric(shop, pod, 'gantry_disk_total_bytes')).toBeGreaterThan(900 * MIB);
  }
  expect(await shop.brokerPods()).toEqual(before);
  await shop.kubectl('delete', 'rmq/orders', '--wait=false');
});

test('the groups follow a load that rises, falls, and rises during the drain', LONG, async () => {
  shop = await Namespace.create(nodes, 'scaling');
  const storage = { ...cluster.spec.brokerSets[0].storage, autoGrow: undefined };
  await start({ replicas: 1, storage, drain: { settle: '1h' } });
  // The example's 600m are then 20 messages a second.
  using _api = await serveMetricsApi(shop, 30);
  const atOnce = { stabilizationWindowSeconds: 0 };
  const behavior = { scaleUp: atOnce, scaleDown: atOnce };
  const [high, low] = [15, 500];

  const seen = await shop.whileSending('orders', async (clients) => {
    await shop.apply(JSON.stringify({ ...autoscaler, spec: { ...autoscaler.spec, behavior } }));
    await untilGroups(['Ready', 'Ready', 'Ready']);
    await clients.untilGroupsAcknowledge(3);

    clients.sendEvery(low);
    await untilGroups(['Ready', 'Waiting', 'WriteClosed']);
    const pods = await shop.brokerPods();
    clients.sendEvery(high);
    await untilGroups(['Ready', 'Ready', 'Ready']);
    const stored = async () =>
      (await sumMetric(shop, `${SET}-2-0`, 'rocketmq_messages_in_total')) ?? 0;
    const count = await stored();
    await until(
      async () => (await stored()) > count + 100,
      () => 'The group stays closed',
      90_000,
      2000,
    );
    expect(await shop.brokerPods()).toEqual(pods);

    await applyCluster({ replicas: 1, storage, drain: { settle: '5s' } });
    await shop.until('rmqbs', SET, ({ spec }) => spec.drain.settle === '5s');
    expect((await shop.require('rmqbs', SET))['spec'].groups).toBe(3);
    clients.sendEvery(low);
    await untilGroups(['Ready']);
  });
  showOutcome('the autoscaler sets 3, 1, 3 and 1 groups', seen);
  expect(seen).toMatchObject({ violations: [], refused: 0 });
  print(await shop.kubectl('get', 'events', '--field-selector=reason=SuccessfulRescale'));
  expect(await shop.kubectl('get', 'events')).not.toContain('ScaleUndone');
});

/** Waits for the step of each group's drain, or else for its phase. */
function untilGroups(states: readonly string[]): Promise<void> {
  return shop.until('rmqbs', SET, ({ status }) => {
    const groups: GroupStatus[] = status?.groupStatus ?? [];
    return groups.map(({ drain, phase }) => drain?.step ?? phase).join() === states.join();
  });
}

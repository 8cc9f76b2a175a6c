/**
 * A group of one broker gets replicas while it is in use. Then its master is lost, its pods are
 * replaced, brokers come and go, and a volume is lost. The operator is killed during each change.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { POD_NAME_LABEL } from '../../../manifest/mod.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import type { Outcome } from '../traffic.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const SPEC = {
  name: 'main',
  replicas: 1,
  // Otherwise the brokers restart once more after the group has grown.
  flush: 'Async',
  storage: { size: '1Gi' },
  update: { settle: '1s', progressDeadline: '30s' },
};
const SET = 'it-main';
const TOPIC = 'orders';

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(
    world,
    { groups: [{ name: 'main' }] },
    { brokerSet: SPEC },
  );
  await cluster.admin((admin) => admin.putTopic({ topic: TOPIC, cluster: 'it' }));
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

interface Group {
  readonly master: { readonly pod: string };
  readonly masterEpoch: number;
  readonly inSync: number;
  readonly members: readonly {
    readonly pod: string;
    readonly uid: string;
    readonly brokerId: number;
  }[];
}

async function group(): Promise<Group> {
  const { status } = await world.require('brokersets', SET);
  const [first] = (status as { groupStatus: readonly Group[] }).groupStatus;
  if (first === undefined) throw new Error('the status has no group');
  return first;
}

/** When the operator is killed, after the beginning of a change and after its last start. */
const KILL_AFTER_MS = [700, 3000];

async function killOperator(): Promise<void> {
  for (const afterMs of KILL_AFTER_MS) {
    await sleep(afterMs);
    await world.operator.kill();
    await world.operator.restart();
  }
}

/** Sends and consumes while `change` is made and until everything has settled. */
async function during(change: () => Promise<unknown>): Promise<Outcome> {
  await using traffic = await world.traffic(TOPIC, { pauseMs: 20 });
  await Promise.all([change(), killOperator()]);
  await cluster.heal();
  const outcome = await traffic.finish();
  expect(outcome.violations).toEqual([]);
  expect(outcome.acknowledged).toBeGreaterThan(100);
  return outcome;
}

const patch = (spec: object): Promise<unknown> =>
  world.patch('rocketmqclusters', 'it', {
    spec: { brokerSets: [{ ...SPEC, replicas: 3, ...spec }] },
  });

const approve = () => world.approve('rocketmqclusters', 'it');

test('a group of one broker gets controllers and replicas, and keeps its messages', async () => {
  const before = await group();
  await during(() => patch({ replicas: 3 }));
  const after = await group();
  expect([after.master.pod, after.inSync]).toEqual([before.master.pod, 3]);
});

test('another broker becomes the master when its pod is deleted', async () => {
  const before = await group();
  await during(async () => {
    const { pod } = before.master;
    await world.server.kubectl(['delete', 'pod', pod, '--grace-period=0', '--force']);
    await until(
      async () => (await group()).masterEpoch > before.masterEpoch,
      () => 'no other master',
    );
  });
  expect((await group()).inSync).toBe(3);
});

test('a Service that leads to the master alone leads to all brokers during a pause', async () => {
  const leadsTo = (pod: string | undefined) =>
    until(
      async () => {
        const { spec } = await world.require('services', `${SET}-0-master`);
        return (spec as { selector: Record<string, string> }).selector[POD_NAME_LABEL] === pod;
      },
      () => `the Service does not lead to ${pod ?? 'all brokers'}`,
    );
  const pause = (value: string | null) =>
    world.patch('brokersets', SET, {
      metadata: { annotations: { 'gantrymq.io/paused': value } },
    });
  const before = await group();
  await patch({ advertise: { target: 'Master' } });
  await leadsTo(before.master.pod);
  await pause('true');
  await leadsTo(undefined);
  await pause(null);
  await leadsTo(before.master.pod);
  await patch({});
  await leadsTo(undefined);
  await cluster.heal();
  expect((await group()).members.map(({ uid }) => uid)).toEqual(
    before.members.map(({ uid }) => uid),
  );
});

test('pods are replaced one after another, and the master hands over before', async () => {
  const before = await group();
  const outcome = await during(() => patch({ config: { defaultTopicQueueNums: '6' } }));
  const after = await group();
  const uids = new Set(before.members.map(({ uid }) => uid));
  expect(after.members.filter(({ uid }) => uids.has(uid))).toEqual([]);
  expect(after.members.map(({ brokerId }) => brokerId)).toEqual(
    before.members.map(({ brokerId }) => brokerId),
  );
  expect(outcome.longestPauseMs).toBeLessThan(5000);
  console.log(`rolling update: a delivery took up to ${outcome.longestDeliveryMs} ms`);
  // `broker/replication/controllers/rolling-update.gate.test.ts` has the exact limits.
  expect(outcome.longestDeliveryMs).toBeLessThan(5000);
});

test('brokers join and leave', async () => {
  await during(() => patch({ replicas: 5 }));
  expect(await group()).toMatchObject({ inSync: 5 });
  await during(() => patch({ replicas: 3 }).then(approve));
  const after = await group();
  expect([after.inSync, after.members.length]).toEqual([3, 3]);
  expect(await world.find('pods', `${SET}-0-3`)).toBeUndefined();
});

test('controllers join and leave', async () => {
  const voters = async (): Promise<number> => {
    const { status } = await world.require('controllers', 'it');
    const { members = [] } = status as { members?: readonly { voter?: boolean }[] };
    return members.filter(({ voter }) => voter).length;
  };
  for (const replicas of [5, 3]) {
    await during(async () => {
      await world.patch('rocketmqclusters', 'it', { spec: { controller: { replicas } } });
      if (replicas === 3) await approve();
    });
    expect(await voters()).toBe(replicas);
  }
});

test('a broker with an empty volume gets another id, and a copy of everything', async () => {
  const before = await group();
  const [lost] = before.members.filter(({ pod }) => pod !== before.master.pod);
  if (lost === undefined) throw new Error('there is only the master');
  await during(async () => {
    await world.server.kubectl(['delete', 'pvc', `data-${lost.pod}`, '--wait=false']);
    await world.server.kubectl(['delete', 'pod', lost.pod]);
    await until(
      async () => (await group()).members.some(({ brokerId }) => brokerId > lost.brokerId + 2),
      async () => JSON.stringify(await group()),
    );
  });
  expect((await group()).inSync).toBe(3);
});

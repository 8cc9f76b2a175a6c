/**
 * An upgrade to the operator's version is interrupted, while another cluster of the operator is not
 * ready. The checker reads only what Kubernetes has recorded of pods, statuses and events.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { brokerRequests } from '../../../protocol/mod.ts';
import { ownVersion } from '../../../runtime/command/mod.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import type { KubeObject } from '../kube-api.ts';
import { drop, startOperatorWithDrops } from '../operator-network.ts';
import type { OperatorProcess } from '../operator-process.ts';
import { until } from '../until.ts';
import { type Plural, World } from '../world.ts';
import { History, revisionOf } from './history.ts';
import { sample } from './length.ts';

const SET = 'it-main';
const BROKERS = ['it-main-0-0', 'it-main-0-1', 'it-main-0-2'];
const SERVERS = ['it-nameserver-0', 'it-controller-0'];
const NEW = ownVersion();
const OLD = `${NEW}-rc.1`;
const PODS = [...SERVERS, ...BROKERS];
/** Longer than a pod needs to settle, plus the time in which a waiting cluster is looked at again. */
const PAUSE_MS = 9000;
const TIMEOUT_MS = 1_200_000;

type Target = readonly [Plural, name: string];

const CLUSTER: Target = ['rocketmqclusters', 'it'];
/** The owner of the pod that is replaced in each step. */
const OWNERS: readonly Target[] = [
  ['nameservers', 'it'],
  ['controllers', 'it'],
  ...BROKERS.map((): Target => ['brokersets', SET]),
];

let world: World;
let cluster: KubernetesCluster;
let operator: OperatorProcess;

beforeAll(async () => {
  world = await World.start({ operator: false });
  operator = await startOperatorWithDrops(world, { upgradePause: 0 });
  cluster = await KubernetesCluster.start(
    world,
    { groups: [{ name: 'main', replication: 'controllers' }] },
    {
      cluster: { version: OLD },
      brokerSet: { update: { settle: '2s', handover: { timeout: '15s' } } },
    },
  );
  await cluster.admin((admin) => admin.putTopic({ topic: 'orders', cluster: 'it' }));
});

afterAll(async () => {
  await operator.stop();
  await world[Symbol.asyncDispose]();
});

const versionOf = ({ metadata }: KubeObject) => metadata.labels?.['app.kubernetes.io/version'];

async function untilPodsHave(version: string, count: number): Promise<void> {
  const pods = async () =>
    (await world.list('pods')).filter((one) => PODS.includes(one.metadata.name));
  await until(
    async () => (await pods()).filter((pod) => versionOf(pod) === version).length >= count,
    async () => `Fewer than ${count} pods have ${version}: ${await statusText()}`,
    240_000,
  );
}

async function statusText(): Promise<string> {
  return JSON.stringify((await world.require(...CLUSTER))['status'].conditions);
}

/** A cluster that has the new version and never gets ready. No upgrade may begin beside it. */
async function startNeighbour(): Promise<void> {
  await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: other }
spec: { auth: { enabled: false }, image: 'absent:1', brokerSets: [{ name: main }] }
`);
  await until(
    async () => (await world.require('rocketmqclusters', 'other'))['status']?.version === NEW,
    () => 'The other cluster has no version',
  );
}

function pause([plural, name]: Target, isPaused: boolean): Promise<unknown> {
  const annotations = { 'gantrymq.io/paused': isPaused ? 'true' : null };
  return world.patch(plural, name, { metadata: { annotations } });
}

async function pauseInEachStep(targetOf: (owner: Target) => Target): Promise<void> {
  for (const [index, owner] of OWNERS.entries()) {
    await untilPodsHave(NEW, index + 1);
    await pause(targetOf(owner), true);
    await sleep(PAUSE_MS);
    await pause(targetOf(owner), false);
  }
}

async function stallHandOver(): Promise<void> {
  drop(world, { request: brokerRequests.HAND_OVER.code });
  await untilPodsHave(NEW, PODS.length - 1);
  await world.awaitCondition('brokersets', SET, { type: 'Stalled', reason: 'HandOverFailed' });
  await sleep(PAUSE_MS);
  drop(world, {});
}

/** What the record says against an upgrade from `OLD` to `NEW`. */
function faultsOf(history: History): string[] {
  const pods = history.of('pods', 'it-');
  const lives = PODS.flatMap((name) => {
    const own = pods.filter(({ metadata }) => metadata.name === name);
    const versions = [...new Map(own.map((pod) => [pod.metadata.uid, versionOf(pod)])).values()];
    return versions.join() === `${OLD},${NEW}` ? [] : [`${name} ran ${versions.join(', ')}`];
  });
  const lastOld = Math.max(...pods.filter((pod) => versionOf(pod) === OLD).map(revisionOf));
  const states = history.of('rocketmqclusters', 'it');
  const begun = states.findIndex(({ status }) => status.upgrade !== undefined);
  const ends = history.of('events', 'it.').filter(({ reason }) => reason === 'Upgraded');
  const finished = states
    .slice(begun)
    .filter(({ status }) => status.upgrade === undefined || status.version === NEW);
  const early = [...ends, ...finished].filter((one) => revisionOf(one) < lastOld);
  return [
    ...lives,
    ...early.map((one) => `finished early: ${JSON.stringify(one['message'] ?? one['status'])}`),
    ...(ends.length === 0 ? ['no event says that the upgrade has ended'] : []),
  ];
}

const cases = [
  { what: 'its component is paused in each step', run: () => pauseInEachStep((owner) => owner) },
  { what: 'the cluster is paused in each step', run: () => pauseInEachStep(() => CLUSTER) },
  { what: 'a hand-over stalls', run: stallHandOver },
];

test.each(sample(cases, 2))(
  'each pod is replaced once, the end is true, and a rollback works, if $what',
  async ({ what, run }) => {
    // The same process would merge the events with those of the last case, and write them late.
    await operator.restart();
    await using traffic = await world.traffic('orders', { senders: 1, pauseMs: 100 });
    using history = await History.start(world.api);
    await world.patch(...CLUSTER, { spec: { version: null } });
    await until(
      async () => (await world.require(...CLUSTER))['status'].upgrade !== undefined,
      statusText,
    );
    await Promise.all([startNeighbour(), run()]);
    await untilPodsHave(NEW, PODS.length);
    await world.awaitReady(...CLUSTER);
    await sleep(PAUSE_MS);
    expect(faultsOf(history)).toEqual([]);
    const { length: stateCount } = history.of('rocketmqclusters', 'it');

    await world.patch(...CLUSTER, { spec: { version: OLD } });
    await untilPodsHave(OLD, PODS.length);
    await world.server.kubectl(['delete', 'rmq', 'other']);
    await cluster.heal();
    const { acknowledged, violations } = await traffic.finish();
    console.log(
      `${what}: ${stateCount} states, ${acknowledged} messages, ${violations.length} violations`,
    );
    expect(violations).toEqual([]);
  },
  TIMEOUT_MS,
);

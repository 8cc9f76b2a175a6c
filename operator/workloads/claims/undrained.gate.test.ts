/** The real reconcilers meet generated claims, as after a new installation. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { API_VERSION, type BrokerSetStatus } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { clusterReconciler } from '../../cluster/reconciler.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { exampleKeys } from '../brokerset/fixtures/observed.ts';
import { brokerSetReconciler } from '../brokerset/reconciler.ts';

const ofSets = brokerSetReconciler(exampleKeys);
const ofClusters = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });

const STATES = ['kept', 'drained', 'pending', 'collected'] as const;

interface Left {
  readonly set?: string;
  readonly group: string;
  readonly ordinals?: readonly number[];
  readonly state?: (typeof STATES)[number];
  readonly cluster?: string;
}

function putClaims(kube: KubeContext, left: Left): void {
  const { set = 'c-main', group, ordinals = [0], state = 'kept', cluster = 'c' } = left;
  for (const ordinal of ordinals) {
    const metadata = {
      name: `data-${group}-${ordinal}`,
      labels: { 'app.kubernetes.io/instance': set, 'app.kubernetes.io/component': 'broker' },
      annotations: {
        'gantrymq.io/owner': `BrokerSet/shop/${set}/${group}/${cluster}`,
        ...(state === 'drained' && ordinal === ordinals[0] && { 'gantrymq.io/drained-at': 'then' }),
      },
      ownerReferences: state === 'collected' ? [{ kind: 'StatefulSet', uid: 'gone' }] : [],
    };
    const status = { phase: state === 'pending' ? 'Pending' : 'Bound' };
    const spec = { storageClassName: 'standard', resources: { requests: { storage: '20Gi' } } };
    kube.put({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec, status } as never);
  }
}

async function install(kube: KubeContext, more: object): Promise<void> {
  const spec = { clusterName: 'c', nameServers: { addresses: ['ns:9876'] }, ...more };
  kube.put({ apiVersion: API_VERSION, kind: 'BrokerSet', metadata: { name: 'c-main' }, spec });
  for (let round = 0; round < 3; round++) {
    await ofSets.reconcile(kube.find(resources.brokerSets, 'c-main') as never, kube.context);
  }
}

const silent = () => Promise.resolve(undefined);
const newKube = () => new KubeContext({ routedBrokers: silent, replicas: silent });

function conditionOf(object: KubeObject | undefined, type: string) {
  const { conditions = [] } = (object?.status ?? {}) as BrokerSetStatus;
  return conditions.find((one) => one.type === type);
}

const podsOf = (kube: KubeContext, group: string) =>
  (kube.find(resources.statefulSets, group)?.spec as { replicas: number } | undefined)?.replicas;

const leftGroups = fc.uniqueArray(
  fc.record({
    group: fc.constantFrom('c-main-0', 'c-main-1', 'c-main-2', 'c-main-10', 'former-0'),
    ordinals: fc.subarray([0, 1, 2], { minLength: 1 }),
    state: fc.constantFrom('kept', ...STATES),
    cluster: fc.constantFrom('c', 'c', 'c', 'other'),
  }),
  { selector: ({ group }) => group },
);

test('each group with kept claims runs or is reported, and no other group starts', async () => {
  const specs = fc.record({
    groups: fc.integer({ min: 0, max: 3 }),
    storage: fc.constantFrom({}, {}, { ephemeral: {} }),
  });
  const property = fc.asyncProperty(leftGroups, specs, async (left, spec) => {
    const kube = newKube();
    for (const one of left) putClaims(kube, one);
    await install(kube, spec);
    const set = kube.find(resources.brokerSets, 'c-main');
    const stalled = conditionOf(set, 'Stalled')?.message ?? '';
    const isRunning = ({ group }: Left) => (podsOf(kube, group) ?? 0) > 0;
    const isUsed = (one: Left) => isRunning(one) && !('ephemeral' in spec.storage);
    const isWanted = ({ group }: Left) => Number(group.replace('c-main-', '')) < spec.groups;
    const isNamed = ({ group }: Left) => stalled.includes(`data-${group}-`);
    // A claim of another cluster under a wanted name is reported first.
    const isTold = (one: Left) => isNamed(one) || stalled.includes('holds the data of');
    const kept = left.filter(({ state }) => state === 'kept');
    const others = left.filter((one) => !kept.includes(one) && !isWanted(one));
    expect(kept.filter((one) => !isUsed(one) && !isTold(one))).toEqual([]);
    expect(others.filter((one) => isRunning(one) || isNamed(one))).toEqual([]);
    // No pod runs here, so only a set without any group may be ready.
    expect(conditionOf(set, 'Ready')?.status === 'True').toBe(kept.length + spec.groups === 0);
  });
  await fc.assert(property, { numRuns: 60 });
});

test.each([
  [[0], 1],
  [[0, 1], 2],
  [[0, 1, 2, 3], 3],
])('a group with the claims %j is adopted with %i of 3 brokers', async (ordinals, brokers) => {
  const kube = newKube();
  putClaims(kube, { group: 'c-main-1', ordinals });
  await install(kube, { replicas: 3, controllers: { addresses: ['ctl:9878'] } });
  expect(podsOf(kube, 'c-main-1')).toBe(brokers);
});

test('a group that is new in this installation waits for the topics of a kept one', async () => {
  const kube = newKube();
  putClaims(kube, { group: 'c-main-0' });
  await install(kube, { groups: 2 });
  const isClosed = (group: string) =>
    JSON.stringify(kube.find(resources.configMaps, group)).includes('brokerPermission=');
  expect([isClosed('c-main-0'), isClosed('c-main-1')]).toEqual([false, true]);
});

test('a cluster labels its claims, and reports those of a set that it lacks', async () => {
  const kube = newKube();
  putClaims(kube, { group: 'c-main-0' });
  putClaims(kube, { set: 'c-old', group: 'c-old-0' });
  putClaims(kube, { set: 'c-done', group: 'c-done-0', state: 'drained' });
  putClaims(kube, { set: 'c-2-main', group: 'c-2-main-0', cluster: 'c-2' });
  const spec = { brokerSets: [{ name: 'main' }] };
  kube.put({ apiVersion: API_VERSION, kind: 'RocketMQCluster', metadata: { name: 'c' }, spec });
  await kube.settle(ofClusters as never, 'c');
  const cluster = kube.find(resources.rocketMQClusters, 'c');
  expect(conditionOf(cluster, 'Ready')).toMatchObject({ status: 'False', reason: 'Stalled' });
  expect(conditionOf(cluster, 'NeedsAction')?.message).toMatch(
    /^the claims of c-old-0 may .* add the set "old" .*`kubectl annotate pvc data-c-old-0-0 -n shop /,
  );
  const labelled = kube.context.caches.of(resources.claims).labelled('gantrymq.io/cluster', 'c');
  expect(labelled.map(({ metadata }) => metadata.name)).toEqual(
    ['main', 'old', 'done'].map((set) => `data-c-${set}-0-0`),
  );
});

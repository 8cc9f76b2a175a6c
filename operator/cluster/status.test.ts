import { describe, expect, test } from 'vitest';
import { check, kinds, readObject } from '../../manifest/mod.ts';
import { type LiveChild, problemsOf } from './components.ts';
import { type Observed, planCluster } from './plan.ts';
import { clusterStatus, type StatusFacts } from './status.ts';

const read = readObject('RocketMQCluster', {
  apiVersion: 'gantrymq.io/v1alpha1',
  kind: 'RocketMQCluster',
  metadata: { name: 'orders', namespace: 'shop' },
  spec: { version: '1.0.0', brokerSets: [{ name: 'main', replicas: 1, durability: 'Async' }] },
});
if (!('manifest' in read)) throw new Error(read.message);
const { manifest } = read;

const child = (kind: LiveChild['kind'], name: string, changes: Partial<LiveChild>): LiveChild => ({
  kind,
  name,
  uid: name,
  isDeleting: false,
  release: { version: '1.0.0', image: undefined },
  isReady: true,
  phase: 'Ready',
  reason: 'AllReady',
  message: 'all is well',
  stalled: undefined,
  problems: [],
  risks: [],
  work: undefined,
  version: '1.0.0',
  groups: kind === 'BrokerSet' ? 2 : 0,
  readyGroups: kind === 'BrokerSet' ? 1 : 0,
  addresses: kind === 'NameServer' ? ['a:9876', 'b:9876'] : [],
  annotations: {},
  security: {},
  ...changes,
  isSettled: changes.isSettled ?? changes.isReady ?? true,
});
const servers = (changes: Partial<LiveChild> = {}) => child('NameServer', 'orders', changes);
const main = (changes: Partial<LiveChild> = {}) => child('BrokerSet', 'orders-main', changes);

function statusOf(changes: Partial<Observed>, facts: Partial<StatusFacts> = {}) {
  const observed: Observed = {
    manifest,
    isPaused: false,
    isDeleting: false,
    hasFinalizer: true,
    children: [servers(), main()],
    foreign: [],
    version: '9.9.9',
    ...changes,
  };
  return clusterStatus({
    observed,
    plan: planCluster(observed),
    unusable: undefined,
    monitoring: undefined,
    wait: undefined,
    before: {},
    key: { name: 'orders', namespace: 'shop' },
    generation: 4,
    nowMs: 0,
    ...facts,
  });
}

const conditionOf = (status: ReturnType<typeof statusOf>, type: string) =>
  status.conditions?.find((condition) => condition.type === type);

describe('a cluster', () => {
  test('shows what a person has to do, though it serves', () => {
    expect(conditionOf(statusOf({}), 'NeedsAction')?.status).toBe('False');
    const problems = [{ message: 'it is full' }, { message: 'help' }];
    const status = statusOf({ children: [servers(), main({ problems })] });
    expect(conditionOf(status, 'Ready')?.status).toBe('True');
    expect(conditionOf(status, 'NeedsAction')).toMatchObject({
      status: 'True',
      reason: 'ComponentProblem',
      message: 'BrokerSet/orders-main: it is full\nBrokerSet/orders-main: help',
    });
  });

  test.each([
    ['BackedUp', 'Failed', 29, 'False'],
    ['BackedUp', 'Failed', 30, 'True'],
    ['BackedUp', 'Overdue', 0, 'True'],
    ['Tiered', 'Failed', 1, 'False'],
    ['Restored', 'Failed', 30, 'True'],
    ['DrainBlocked', 'NotEmpty', 600, 'False'],
    ['DrainBlocked', 'NotRead', 0, 'True'],
    ['DrainBlocked', 'Immovable', 0, 'True'],
  ])('whose set has %s: %s for %i minutes has NeedsAction %s', (type, reason, minutes, needs) => {
    const lastTransitionTime = new Date(0).toISOString();
    const problems = problemsOf([{ type, reason, message: 'so it is', lastTransitionTime }]);
    const children = [servers(), main({ problems })];
    const status = statusOf({ children }, { nowMs: minutes * 60_000 });
    expect(conditionOf(status, 'NeedsAction')?.status).toBe(needs);
  });

  test.each<[Partial<StatusFacts>, string]>([
    [{ unusable: { reason: 'InvalidSpec', message: 'so it is' } }, 'True'],
    [{ wait: { reason: 'Supervised', message: 'so it is' } }, 'True'],
    [{ wait: { reason: 'WaitsForTurn', message: 'so it is' } }, 'False'],
  ])('with %j has NeedsAction %s', (facts, needs) => {
    expect(conditionOf(statusOf({}, facts), 'NeedsAction')?.status).toBe(needs);
  });

  test('whose only set was deleted is ready as long as that set takes messages', () => {
    const beside = (readyGroups: number) =>
      statusOf({ children: [servers(), main({ isDeleting: true, isReady: false, readyGroups })] });
    expect(beside(1)).toMatchObject({ phase: 'Draining', readyGroups: 1 });
    expect([1, 0].map((it) => conditionOf(beside(it), 'Ready')?.status)).toEqual(['True', 'False']);
  });

  test('shows the size that the claims of a component have, ready or not', () => {
    const children = [
      servers({ volumeFloor: '1Gi' }),
      main({ volumeFloor: '2Gi', isReady: false }),
    ];
    const { components = [] } = statusOf({ children });
    expect(components.map(({ volumeFloor }) => volumeFloor)).toEqual(['1Gi', '2Gi']);
  });

  test('that is healthy shows its versions and where clients connect', () => {
    expect(statusOf({})).toMatchObject({
      observedGeneration: 4,
      phase: 'Ready',
      version: '1.0.0',
      groups: 2,
      readyGroups: 1,
      components: [
        { kind: 'NameServer', name: 'orders', ready: true },
        { kind: 'BrokerSet', name: 'orders-main', ready: true },
      ],
      endpoints: [
        { name: 'nameservers', address: 'a:9876;b:9876' },
        { name: 'nameserver-service', address: 'orders-nameserver.shop.svc:9876' },
      ],
    });
    expect(conditionOf(statusOf({}), 'Ready')).toMatchObject({ status: 'True' });
    expect(conditionOf(statusOf({}), 'Reconciling')).toBeUndefined();
  });

  test('that is being created names what is missing, and what it waits for', () => {
    const status = statusOf({ children: [servers({ isReady: false, message: 'no pod yet' })] });
    expect(status.phase).toBe('Creating');
    expect(conditionOf(status, 'Reconciling')).toMatchObject({
      reason: 'Creating',
      message: 'BrokerSet/orders-main, after NameServer/orders: no pod yet',
    });
    expect(status.components?.[1]).toMatchObject({ name: 'orders-main', ready: false });
  });

  test('is stalled when a component is stalled, and names it', () => {
    const stalled = { reason: 'ImagePull', message: 'no such image' } as const;
    const status = statusOf({ children: [servers(), main({ isReady: false, stalled })] });
    expect(status.phase).toBe('Failed');
    expect(conditionOf(status, 'Stalled')).toMatchObject({
      reason: 'ImagePull',
      message: 'BrokerSet/orders-main: no such image',
    });
  });

  test.each([
    [1, 'Degraded'],
    [0, 'Failed'],
  ])('that is stalled with %d ready name servers is %s', (readyReplicas, phase) => {
    const stalled = { reason: 'ProgressDeadline', message: 'its node does not answer' } as const;
    const children = [servers({ isReady: false, stalled, readyReplicas }), main({ stalled })];
    expect(statusOf({ children }).phase).toBe(phase);
  });

  test('with an invalid spec says why, and copies nothing from that spec into the status', () => {
    const unusable = { reason: 'InvalidSpec', message: 'spec.brokerSets: is missing' } as const;
    const status = statusOf({ manifest: undefined, children: [] }, { unusable });
    expect(conditionOf(status, 'Stalled')).toMatchObject(unusable);
    expect(conditionOf(status, 'Ready')).toMatchObject({ status: 'False', reason: 'Stalled' });
    expect(status.components).toBeUndefined();
  });

  test('that is paused says so', () => {
    expect(conditionOf(statusOf({ isPaused: true }), 'Paused')).toMatchObject({
      status: 'True',
      reason: 'ByAnnotation',
    });
  });

  test('that is being deleted says what is left', () => {
    const status = statusOf({ isDeleting: true });
    expect(status.phase).toBe('Deleting');
    expect(conditionOf(status, 'Reconciling')?.message).toBe(
      'still to be deleted: NameServer/orders, BrokerSet/orders-main',
    );
  });
});

describe('an upgrade', () => {
  const old = { release: { version: '0.9.0', image: undefined }, version: '0.9.0' };

  test('has its new version in the end although a set names the old one', () => {
    const brokerSets = manifest.spec.brokerSets.map((set) => ({ ...set, version: '0.9.0' }));
    const mixed = { ...manifest, spec: { ...manifest.spec, brokerSets } };
    const observed = { manifest: mixed, children: [servers(), main(old)] };
    expect(statusOf(observed, { before: { version: '0.9.0' } }).version).toBe('1.0.0');
  });

  test('shows the old and the new version, and which component is being upgraded', () => {
    const before = { version: '0.9.0' };
    const first = statusOf({ children: [servers(old), main(old)] }, { before });
    expect(first.upgrade).toEqual({ from: '0.9.0', to: '1.0.0', step: 'NameServer/orders' });
    expect(first.phase).toBe('Updating');
    const rolling = servers({ isReady: false, version: undefined });
    const next = statusOf({ children: [rolling, main(old)] }, { before: first });
    expect(next.upgrade).toEqual(first.upgrade);
    const last = statusOf({ children: [servers(), main({ isReady: false })] }, { before: next });
    expect(last.upgrade).toMatchObject({ from: '0.9.0', step: 'BrokerSet/orders-main' });
    expect(statusOf({}, { before: last }).upgrade).toBeUndefined();
  });

  test('is still in progress while brokers serve during their rolling update', () => {
    const before = { version: '0.9.0', upgrade: { to: '1.0.0', step: 'NameServer/orders' } };
    const status = statusOf({ children: [servers(), main({ isSettled: false })] }, { before });
    expect(status.upgrade).toMatchObject({ step: 'BrokerSet/orders-main' });
    expect(conditionOf(status, 'Ready')).toMatchObject({
      status: 'False',
      message: 'BrokerSet/orders-main gets 1.0.0',
    });
  });

  test('is not reported during the first start', () => {
    expect(statusOf({ children: [servers({ isReady: false })] }).upgrade).toBeUndefined();
  });
});

test('missing answers make the cluster unknown, and hide no known fault', () => {
  const silent = main({ isReady: false, reason: 'NoAnswer', doubts: ['cannot be asked: a'] });
  const statesWith = (other: LiveChild) =>
    ['Ready', 'Redundant'].map(
      (type) => conditionOf(statusOf({ children: [other, silent] }), type)?.status,
    );
  expect(statesWith(servers())).toEqual(['Unknown', 'Unknown']);
  const down = servers({ isReady: false, reason: 'NotReady', risks: ['it has only one pod'] });
  expect(statesWith(down)).toEqual(['False', 'False']);
});

test('every status fits its schema, so that the API server takes it', () => {
  const unusable = { reason: 'InvalidSpec', message: 'x' } as const;
  const statuses = [
    statusOf({}),
    statusOf({ children: [] }),
    statusOf({ children: [servers({ isReady: false, isDeleting: true })] }),
    statusOf({ isDeleting: true, children: [] }),
    statusOf({ manifest: undefined }, { unusable }),
    statusOf({ foreign: ['NameServer/orders'] }),
  ];
  expect(statuses.flatMap((status) => check(kinds.RocketMQCluster.status, status))).toEqual([]);
});

test('says which set stays until the one in its place is ready', () => {
  const former = child('BrokerSet', 'orders-former', {});
  const status = statusOf({ children: [servers(), main({ isReady: false }), former] });
  expect(conditionOf(status, 'Reconciling')).toMatchObject({
    reason: 'GateHeld',
    message: 'until another set is ready: BrokerSet/orders-former stays',
  });
});

test('is under way while a component is, though all of them serve', () => {
  const work = { reason: 'RollingUpdate', message: 'outdated: orders-main-0' } as const;
  const children = [servers(), main({ phase: 'Updating', isSettled: false, work })];
  const status = statusOf({ children });
  expect(status.phase).toBe('Updating');
  expect(status.conditions).toContainEqual(
    expect.objectContaining({
      type: 'Reconciling',
      reason: 'RollingUpdate',
      message: 'BrokerSet/orders-main: outdated: orders-main-0',
    }),
  );
});

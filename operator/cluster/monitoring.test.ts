import { beforeEach, describe, expect, test } from 'vitest';
import type { ClusterStatus, RocketMQCluster } from '../../manifest/mod.ts';
import { KubeContext } from '../../test/fakes/operator/kube-context.ts';
import { KubeError, type KubeObject, resources } from '../kube/mod.ts';
import { clusterReconciler } from './reconciler.ts';

const { rocketMQClusters, podMonitors, prometheusRules, configMaps } = resources;

/** Longer than the answer about kinds is cached. */
const LATER_MS = 60_000;

let world: KubeContext;
let reconciler: ReturnType<typeof clusterReconciler>;

beforeEach(() => {
  world = new KubeContext();
  reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
});

/** A cluster that is ready, except for its monitoring. */
async function cluster(
  monitoring: Partial<RocketMQCluster['spec']['monitoring']> = {},
  annotations: Readonly<Record<string, string>> = {},
): Promise<void> {
  world.put({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name: 'orders', namespace: 'shop', annotations },
    spec: { brokerSets: [{ name: 'main', replicas: 1, durability: 'Async' }], monitoring },
  });
  await settle();
}

const settle = () => world.settle(reconciler as never, 'orders');
const withAddOn = () =>
  [podMonitors, prometheusRules].map(({ plural }) => world.addOns.add(plural));
const condition = (name = 'MonitoringApplied') => {
  const found = world.find<KubeObject & { status: ClusterStatus }>(rocketMQClusters, 'orders');
  return found?.status.conditions?.find(({ type }) => type === name);
};
const made = () =>
  [podMonitors, prometheusRules].flatMap((resource) =>
    world.find(resource, 'orders') === undefined ? [] : [resource.kind],
  );
const dashboard = () => world.find(configMaps, 'orders-dashboard');

describe('Auto', () => {
  test('creates objects of the kinds that Kubernetes knows, owned by the cluster, once', async () => {
    withAddOn();
    await cluster();
    expect(made()).toEqual(['PodMonitor', 'PrometheusRule']);
    const owner = { kind: 'RocketMQCluster', name: 'orders', controller: true };
    expect(world.find(podMonitors, 'orders')?.metadata.ownerReferences).toMatchObject([owner]);
    expect(condition()).toMatchObject({
      status: 'True',
      reason: 'Applied',
      message: 'PodMonitor/orders, PrometheusRule/orders',
    });
    world.writes.length = 0;
    await settle();
    expect(world.writes).toEqual([]);
  });

  test('creates nothing while the kinds are unknown, and everything once they are installed', async () => {
    await cluster();
    expect(condition()).toMatchObject({ status: 'True', reason: 'NothingWanted' });
    expect(world.writes.filter((write) => /monitor|prometheus|configmap/.test(write))).toEqual([]);
    withAddOn();
    world.nowMs += LATER_MS;
    await settle();
    expect(made()).toEqual(['PodMonitor', 'PrometheusRule']);
  });
});

test('Enabled without the kind reports what is missing, blocks nothing else, and takes effect once the kind exists', async () => {
  await cluster({ podMonitor: 'Enabled' });
  expect(condition()).toMatchObject({
    status: 'False',
    reason: 'KindMissing',
    message:
      'spec.monitoring.podMonitor is Enabled, but Kubernetes does not know the kind PodMonitor: install the Prometheus operator, or say Auto',
  });
  expect(world.writes).toContain('apply nameservers shop/orders');
  const { status } = world.find<KubeObject & { status: ClusterStatus }>(
    rocketMQClusters,
    'orders',
  ) ?? { status: {} as ClusterStatus };
  expect(status.conditions?.map(({ type }) => type)).not.toContain('Stalled');
  withAddOn();
  world.nowMs += LATER_MS;
  await settle();
  expect(condition()).toMatchObject({ status: 'True', reason: 'Applied' });
});

test('objects that are switched off are deleted', async () => {
  withAddOn();
  await cluster({ dashboards: true });
  expect(made()).toHaveLength(2);
  expect(dashboard()?.metadata.labels).toHaveProperty('grafana_dashboard', '1');
  await cluster({ podMonitor: 'Disabled', prometheusRule: 'Disabled', dashboards: false });
  expect(made()).toEqual([]);
  expect(dashboard()).toBeUndefined();
  expect(condition()).toMatchObject({ status: 'True', reason: 'NothingWanted' });
});

test('a foreign object with the same name is not changed', async () => {
  withAddOn();
  const { apiVersion, kind } = podMonitors;
  world.put({ apiVersion, kind, metadata: { name: 'orders', namespace: 'shop' }, spec: { a: 1 } });
  await cluster();
  expect(world.find(podMonitors, 'orders')?.spec).toEqual({ a: 1 });
  expect(condition()).toMatchObject({
    status: 'False',
    reason: 'Refused',
    message: expect.stringContaining('it exists and belongs to nobody'),
  });
  await cluster({ podMonitor: 'Disabled' });
  expect(made()).toEqual(['PodMonitor', 'PrometheusRule']);
});

test('refusals and time-outs of the API server are reported and block nothing else', async () => {
  withAddOn();
  const facts = { status: 403, reason: 'Forbidden' };
  const error = new KubeError('prometheusrules is forbidden', facts);
  world.refusal = { plural: 'prometheusrules', error };
  await cluster();
  expect(condition()).toMatchObject({ reason: 'Refused', message: 'prometheusrules is forbidden' });
  expect(made()).toEqual(['PodMonitor']);
  const silence = new KubeError('no answer', { status: 0, reason: 'Timeout' });
  world.refusal = { plural: 'prometheusrules', error: silence };
  await settle();
  expect(condition()).toMatchObject({ status: 'Unknown', message: 'no answer' });
  world.refusal = undefined;
  await settle();
  expect(condition()).toMatchObject({ reason: 'Applied' });
});

test('a paused cluster keeps its monitoring objects and their condition', async () => {
  withAddOn();
  await cluster();
  await cluster({ podMonitor: 'Disabled' }, { 'gantrymq.io/paused': 'true' });
  expect(made()).toHaveLength(2);
  expect(condition()).toMatchObject({ reason: 'Applied' });
});

describe('single alerts', () => {
  interface Alert {
    readonly alert?: string;
    readonly expr: string;
    readonly annotations?: Readonly<Record<string, string>>;
  }
  const rules = (): Alert[] => {
    const spec = world.find(prometheusRules, 'orders')?.spec as { groups: { rules: Alert[] }[] };
    return spec.groups.flatMap((group) => group.rules);
  };
  const ruleOf = (name: string) => rules().find(({ alert }) => alert === name);

  beforeEach(withAddOn);

  test('change as the spec says, leave the others alone, and change back', async () => {
    await cluster();
    const usual = rules();
    const alerts = {
      GantryConsumerLag: { threshold: 3600, for: '1h', severity: 'critical' },
      GantryDeadLetters: { enabled: false },
      GantryDiskFull: { enabled: true },
    } as const;
    await cluster({ alerts });
    expect(ruleOf('GantryConsumerLag')).toMatchObject({
      expr: expect.stringContaining('> 3600 * 1000'),
      for: '1h',
      labels: { severity: 'critical' },
    });
    const except = (all: Alert[], ...names: string[]) =>
      all.filter(({ alert = '' }) => !names.includes(alert));
    expect(except(rules(), 'GantryConsumerLag')).toEqual(
      except(usual, 'GantryConsumerLag', 'GantryDeadLetters'),
    );
    expect(condition()).toMatchObject({ status: 'True', reason: 'Applied' });
    await cluster();
    expect(rules()).toEqual(usual);
  });

  test.each([
    ['GantryConsumerLags', { enabled: false }, 'no such alert; did you mean GantryConsumerLag?'],
    ['DiskFull', { enabled: false }, 'no such alert; did you mean GantryDiskFull?'],
    ['constructor', {}, 'there is no such alert'],
    ['GantryOperatorDown', { for: '1m' }, "`monitoring.alerts` of the operator's chart"],
    ['GantryBrokerDown', { threshold: 2 }, '.threshold: this alert has no threshold'],
    ['GantryTenantNearLimit', { threshold: 101 }, '.threshold: it is 101 percent, limit is 100'],
  ])('%s with %j is reported, and the other settings apply', async (name, tuning, message) => {
    await cluster();
    const usual = rules().filter(({ alert }) => alert !== 'GantryDeadLetters');
    await cluster({ alerts: { [name]: tuning, GantryDeadLetters: { enabled: false } } });
    expect(condition()).toMatchObject({ status: 'False', reason: 'InvalidAlert' });
    expect(condition()?.message).toContain(`spec.monitoring.alerts.${name}`);
    expect(condition()?.message).toContain(message);
    expect(condition('NeedsAction')?.message).toContain(message);
    expect(rules()).toEqual(usual);
  });

  test('link to the page that the operator was given', async () => {
    const turns = { pauseMs: 0, isSupervised: false, window: '' };
    reconciler = clusterReconciler(turns, 'gantry', 'ops', 'https://git.example/alerts.md');
    await cluster();
    expect(ruleOf('GantryDiskFull')?.annotations).toMatchObject({
      runbook_url: 'https://git.example/alerts.md#gantrydiskfull',
    });
  });
});

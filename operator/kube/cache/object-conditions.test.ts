import { expect, test } from 'vitest';
import { MetricsRegistry } from '../../../runtime/metrics/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { metricsPageOf } from '../../../test/fakes/metrics-page.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import type { ClusterAccess } from '../../admin/mod.ts';
import { operatorMeter } from '../../metrics.ts';
import { ApiServer } from '../api/api-server.ts';
import type { Transport } from '../api/transport.ts';
import type { KubeObject, ObjectMeta } from '../objects/object.ts';
import { type Resource, resources } from '../objects/resources.ts';
import { Reconcilers, type ReconcilersOptions } from '../reconciling/reconcilers.ts';
import { objectsNeedingAction } from './object-metrics.ts';

const { rocketMQClusters, topics, brokerSets } = resources;

const SINCE = '1970-01-01T00:00:00Z';

/** Each condition is written as `type status reason`. */
function object(
  { apiVersion, kind }: Resource,
  metadata: Partial<ObjectMeta> & { readonly name: string },
  ...conditions: readonly string[]
): KubeObject {
  const usual = { namespace: 'shop', uid: metadata.name, resourceVersion: '1' };
  return {
    apiVersion,
    kind,
    metadata: { ...usual, creationTimestamp: '', ...metadata },
    status: {
      conditions: conditions
        .map((text) => text.split(' '))
        .map(([type, status, reason]) => ({ type, status, reason, lastTransitionTime: SINCE })),
    },
  };
}

const held = object(
  rocketMQClusters,
  { name: 'orders', labels: { team: 'shop' } },
  'Ready True AllReady',
  'NeedsAction True ChangeHeld',
);
const stalled = object(topics, { name: 'carts' }, 'Stalled True InvalidSpec');

/** An operator whose API server lists `objects`. Another process holds every lease. */
function operatorOf(runtime: Runtime, objects: KubeObject[], more: Partial<ReconcilersOptions>) {
  const watched = [rocketMQClusters, topics];
  let version = 1;
  const bodyOf = (path: string) => {
    const metadata = { name: 'lease', resourceVersion: String(version++) };
    const { kind } = watched.find(({ plural }) => path.includes(plural)) ?? {};
    const spec = { holderIdentity: 'another', leaseDurationSeconds: 15 };
    return { metadata, spec, items: objects.filter((one) => one.kind === kind) };
  };
  const transport: Transport = {
    send: async ({ path, signal }) => {
      await sleep(runtime.clock, 1, signal);
      return { status: 200, retryAfter: undefined, body: JSON.stringify(bodyOf(path)) };
    },
    stream: async ({ signal }) => {
      await sleep(runtime.clock, 240_000, signal);
      return { status: 200, retryAfter: undefined, body: '' };
    },
    close: () => undefined,
  };
  const registry = new MetricsRegistry();
  const options: ReconcilersOptions = {
    reconcilers: [{ name: 'topic', resource: topics, owns: [], reconcile: async () => ({}) }],
    namespaces: [],
    watched,
    selector: () => true,
    concurrency: 1,
    identity: 'test',
    access: {} as ClusterAccess,
    version: '0.0.0',
    ...more,
  };
  const server = new ApiServer(runtime, transport);
  new Reconcilers(runtime, server, options, operatorMeter(registry)).start();
  return async (afterMs = 1000): Promise<string[]> => {
    await sleep(runtime.clock, afterMs);
    const series = /^gantry_operator_(?:cluster_condition|object_needs_action)\b.*/gm;
    return metricsPageOf(registry).match(series) ?? [];
  };
}

test('each condition of a cluster is a series that names it, until the cluster is deleted', () =>
  simulated(1, async (runtime) => {
    const objects = [held, stalled];
    const scrape = operatorOf(runtime, objects, {});
    const orders = 'gantry_operator_cluster_condition{cluster_namespace="shop",cluster="orders"';
    expect(await scrape()).toEqual([
      `${orders},type="Ready",status="True",reason="AllReady"} 1`,
      `${orders},type="NeedsAction",status="True",reason="ChangeHeld"} 1`,
      'gantry_operator_object_needs_action{kind="Topic",object_namespace="shop",name="carts",reason="InvalidSpec"} 1',
    ]);
    objects.length = 0;
    expect(await scrape(900_000)).toEqual([]);
  }));

test('an operator that does not lead shows no conditions', () =>
  simulated(1, async (runtime) => {
    const lease = { namespace: 'mq', name: 'lease', identity: 'test' };
    expect(await operatorOf(runtime, [held, stalled], { lease })()).toEqual([]);
  }));

test('an operator shows only the objects that its selector matches', () =>
  simulated(1, async (runtime) => {
    const other = object(rocketMQClusters, { name: 'other' }, 'NeedsAction True ChangeHeld');
    const selector: ReconcilersOptions['selector'] = (labels) => labels['team'] === 'shop';
    const shown = await operatorOf(runtime, [held, other, stalled], { selector })();
    expect(shown).toEqual(Array(2).fill(expect.stringContaining('cluster="orders"')));
  }));

const namesOf = (objects: readonly KubeObject[], nowMs = 0) =>
  objectsNeedingAction(objects, nowMs).map(({ labels }) => labels.name);

test('an object needs a person if it is stalled or held, or if a problem lasts, unless a cluster speaks for it', () => {
  const { apiVersion, kind } = rocketMQClusters;
  const ownerReferences = [{ apiVersion, kind, name: 'orders', uid: 'u', controller: true }];
  const objects = [
    object(rocketMQClusters, { name: 'cluster' }, 'Stalled True CrashLoop'),
    object(brokerSets, { name: 'component', ownerReferences }, 'Stalled True CrashLoop'),
    object(brokerSets, { name: 'held' }, 'ChangeHeld True WouldLose'),
    object(brokerSets, { name: 'starting' }, 'Ready False Creating'),
    object(brokerSets, { name: 'unlucky' }, 'BackedUp False Failed'),
    object(brokerSets, { name: 'twice' }, 'Stalled True CrashLoop', 'ChangeHeld True WouldLose'),
  ];
  expect(namesOf(objects)).toEqual(['held', 'twice']);
  expect(namesOf(objects, 3_600_000)).toEqual(['held', 'twice', 'unlucky']);
});

test('a namespace with many refused objects has few series, and hides no other namespace', () => {
  const many = Array.from({ length: 500 }, (_, index) =>
    object(topics, { name: `a${index}`, namespace: 'red' }, 'Stalled True OutsideTenant'),
  );
  const names = namesOf([...many, stalled]);
  expect(names).toHaveLength(21);
  expect(names).toContain('carts');
  expect(namesOf([stalled, ...many.toReversed()])).toEqual(names);
});

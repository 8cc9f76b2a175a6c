import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ClusterStatus } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { runsOf } from '../../../test/levels/level.ts';
import { type KubeObject, type Resource, resources } from '../../kube/mod.ts';
import type { LiveComponent } from '../components.ts';
import { clusterReconciler } from '../reconciler.ts';

const [OLD, NEW] = ['0.9.0', '1.0.0'];
const { rocketMQClusters, nameServers, brokerSets } = resources;
const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });
const HEAD = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
const set = (name: string, groups: number) => ({ name, groups, replicas: 1, durability: 'Async' });
const SETS = [set('main', 3), set('spare', 0)];

interface Played {
  readonly resource: Resource;
  readonly name: string;
  /** The version of each pod. */
  readonly pods: string[];
  /** A paused or stalled component replaces no pod, and shows no work. */
  halt?: 'Paused' | 'Stalled' | undefined;
}

const isTrue = (type: string, reason: string) => ({ type, status: 'True', reason, message: '' });

/** The cluster `orders`, whose components the test plays. It starts with the version `OLD`. */
class Upgraded {
  readonly kube = new KubeContext();
  readonly components: readonly Played[] = [
    { resource: nameServers, name: 'orders', pods: [OLD, OLD] },
    { resource: brokerSets, name: 'orders-main', pods: [OLD, OLD, OLD] },
    { resource: brokerSets, name: 'orders-spare', pods: [] },
  ];

  static async start(): Promise<Upgraded> {
    const it = new Upgraded();
    it.edit({ version: OLD });
    await it.finish();
    return it;
  }

  get status(): ClusterStatus {
    const cluster = this.kube.find<KubeObject>(rocketMQClusters, 'orders');
    return (cluster?.status as ClusterStatus | undefined) ?? {};
  }

  get pods(): string[] {
    return this.components.flatMap(({ pods }) => pods);
  }

  get ends(): string[] {
    return this.kube.events.filter((event) => event.startsWith('Upgraded'));
  }

  wanted({ resource, name }: Played): string | undefined {
    return this.kube.find<LiveComponent>(resource, name)?.spec.version;
  }

  edit(spec: object): void {
    this.kube.put({ ...HEAD, metadata: { name: 'orders' }, spec: { brokerSets: SETS, ...spec } });
  }

  pause(isPaused: boolean): void {
    const annotations = { 'gantrymq.io/paused': String(isPaused) };
    this.kube.put({ ...HEAD, metadata: { name: 'orders', annotations } });
  }

  /** Another cluster that has the new version. While it is not ready, no upgrade may begin. */
  neighbour(isReady: boolean): void {
    const ready = { ...isTrue('Ready', 'AllReady'), lastTransitionTime: '2025-01-01T00:00:00Z' };
    const status = { version: NEW, conditions: isReady ? [ready] : [] };
    this.kube.put({ ...HEAD, metadata: { name: 'other' }, spec: {}, status });
  }

  replacePod(one: Played): void {
    const wanted = this.wanted(one);
    const index = one.pods.findIndex((version) => version !== wanted);
    if (wanted !== undefined && index >= 0 && one.halt === undefined) one.pods[index] = wanted;
  }

  async reconcile(): Promise<void> {
    for (const one of this.components) await this.#report(one);
    const cluster = this.kube.find(rocketMQClusters, 'orders');
    await reconciler.reconcile(cluster as never, this.kube.context);
  }

  /** As if the operator ended between its actions and its status. */
  async reconcileWithoutStatus(): Promise<void> {
    const error = new Error('the operator has ended');
    this.kube.refusal = { plural: 'rocketmqclusters', error };
    await this.reconcile().catch((thrown: unknown) => {
      if (thrown !== error) throw thrown;
    });
    this.kube.refusal = undefined;
  }

  async finish(): Promise<void> {
    for (let round = 0; round < 10; round++) {
      for (const one of this.components) this.replacePod(one);
      await this.reconcile();
    }
  }

  async #report(one: Played): Promise<void> {
    const { resource, name, pods, halt } = one;
    const live = this.kube.find<LiveComponent>(resource, name);
    if (live === undefined) return;
    const updatedReplicas = pods.filter((version) => version === live.spec.version).length;
    const work = updatedReplicas < pods.length ? [isTrue('Reconciling', 'RollingUpdate')] : [];
    const reason = halt === 'Paused' ? 'ByAnnotation' : 'HandOverFailed';
    await this.kube.context.client.applyStatus(resource, live.metadata, {
      observedGeneration: live.metadata.generation,
      conditions: [isTrue('Ready', 'AllReady'), ...(halt ? [isTrue(halt, reason)] : work)],
      replicas: pods.length,
      updatedReplicas,
      ...(new Set(pods).size === 1 && { version: pods[0] }),
    });
  }
}

type Step = (it: Upgraded) => unknown;

const named = (name: string, step: Step): Step => Object.assign(step, { toString: () => name });
const progress = named('progress', async (it) => {
  await it.reconcile();
  for (const one of it.components) it.replacePod(one);
});
const interruptions = [
  ...[0, 1].flatMap((index) =>
    (['Paused', 'Stalled', undefined] as const).map((halt) =>
      named(`component ${index}: ${halt}`, (it) =>
        Object.assign(it.components[index] ?? {}, { halt }),
      ),
    ),
  ),
  ...[true, false].flatMap((is) => [
    named(`cluster paused: ${is}`, (it) => it.pause(is)),
    named(`neighbour ready: ${is}`, (it) => it.neighbour(is)),
    named(`spec invalid: ${is}`, (it) => it.edit(is ? { brokerSets: 'main' } : {})),
  ]),
  named('status lost', (it) => it.reconcileWithoutStatus()),
];
const steps = fc.array(fc.oneof(fc.constant(progress), fc.constantFrom(...interruptions)), {
  minLength: 10,
  maxLength: 30,
});

test('whatever interrupts an upgrade, no version falls, and it ends once, with the last pod', () =>
  fc.assert(
    fc.asyncProperty(steps, async (some) => {
      const it = await Upgraded.start();
      it.edit({});
      const upgraded = new Set<Played>();
      for (const step of some) {
        await step(it);
        for (const one of upgraded) expect(it.wanted(one), one.name).toBe(NEW);
        for (const one of it.components) if (it.wanted(one) === NEW) upgraded.add(one);
        const isDeclared = it.ends.length > 0 || it.status.version === NEW;
        expect(isDeclared ? it.pods : []).not.toContain(OLD);
      }
      for (const one of it.components) one.halt = undefined;
      it.pause(false);
      it.neighbour(true);
      it.edit({});
      await it.finish();
      expect(it.pods).not.toContain(OLD);
      expect([it.status.version, it.status.upgrade]).toEqual([NEW, undefined]);
      expect(it.ends).toEqual([`Upgraded: Every component runs ${NEW}`]);
    }),
    { numRuns: runsOf(25) },
  ));

test.each([1, 3, 6])('a person can roll back after %i steps, whoever waits', async (count) => {
  const it = await Upgraded.start();
  it.edit({});
  for (let step = 0; step < count; step++) await progress(it);
  it.neighbour(false);
  it.edit({ version: OLD });
  await it.finish();
  expect(it.pods).not.toContain(NEW);
  expect(it.ends.at(-1)).toBe(`Upgraded: Every component runs ${OLD}`);
});

test('the version of one set gives a waiting cluster no turn, and stays without its field', async () => {
  const it = await Upgraded.start();
  it.neighbour(false);
  it.edit({ brokerSets: [{ ...SETS[0], version: '0.9.5' }, SETS[1]] });
  await it.finish();
  const pods = [OLD, OLD, '0.9.5', '0.9.5', '0.9.5'];
  expect(it.ends).toEqual([
    'Upgraded: NameServer/orders runs 0.9.0, BrokerSet/orders-main runs 0.9.5, BrokerSet/orders-spare runs 0.9.0',
  ]);
  it.edit({});
  await it.finish();
  expect(it.pods).toEqual(pods);
});

test('the status names the paused component that an upgrade waits for', async () => {
  const it = await Upgraded.start();
  Object.assign(it.components[1] ?? {}, { halt: 'Paused' });
  it.edit({});
  await it.finish();
  expect(it.status.conditions?.find(({ type }) => type === 'Reconciling')?.message).toBe(
    'BrokerSet/orders-main gets 1.0.0: it is paused',
  );
});

/** The life of a set with `tiering`, with simulated brokers and a bucket in memory. */
import { expect, test } from 'vitest';
import { DirectAdmin } from '../../../../client/mod.ts';
import { annotations } from '../../../../manifest/mod.ts';
import { sleep } from '../../../../runtime/mod.ts';
import { at, BROKER_KEYS, ScaledCluster } from '../../../../test/fakes/operator/scaled-cluster.ts';
import { isAtLeast } from '../../../../test/levels/level.ts';
import { resources } from '../../../kube/mod.ts';
import { brokerSetReconciler } from '../reconciler.ts';

const reconciler = brokerSetReconciler(BROKER_KEYS);
const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', prefix: 'a', secretName: 'keys' };
const TIERED = { tiering: { s3, diskHours: 0 }, retentionHours: 1, update: { settle: '0s' } };
const MESSAGES = 12;
const LIMITS = { connectTimeoutMs: 1000, callTimeoutMs: 5000, connectionsMax: 2 };

/** The last group has one tiered file, which has left its disk. */
function withHistory(groups: number, body: (it: ScaledCluster) => Promise<void>, spec = {}) {
  return ScaledCluster.run(reconciler, [], async (it) => {
    it.kube.nowMs = it.runtime.clock.wallMs();
    it.spec = { ...TIERED, ...spec };
    await it.putTopic('orders');
    await it.scale(groups);
    await it.reconcile();
    for (let count = 0; count < MESSAGES; count++) {
      await it.send(`it-${groups - 1}`, 'orders', `${count}`.padEnd(30_000));
    }
    await goOn(it, 40_000);
    expect(it.statusOf().tiering?.files).toBe(1);
    await body(it);
  });
}

async function goOn(it: ScaledCluster, ms: number): Promise<void> {
  await sleep(it.runtime.clock, ms);
  it.kube.nowMs = it.runtime.clock.wallMs();
  await it.reconcile();
}

async function countAt(it: ScaledCluster, brokerName: string): Promise<number> {
  await using inspector = DirectAdmin.start(it.runtime, LIMITS);
  const queue = { topic: 'orders', brokerName, queueId: 0 };
  return (await inspector.readMessages(at(brokerName), queue, { from: 0, to: 100 })).length;
}

const stepsOf = (it: ScaledCluster) => it.statusOf().groupStatus?.map(({ drain }) => drain?.step);
const idOf = (it: ScaledCluster, group: string) => /^tierId=(.+)/m.exec(it.fileOf(group))?.[1];
const kept = (it: ScaledCluster) => it.kube.events.filter((one) => one.startsWith('ObjectsKept'));

test('a removed group serves its history, holds up no other, and goes with its objects', () =>
  withHistory(3, async (it) => {
    const id = idOf(it, 'it-2');
    await it.scale(1);
    await it.reconcile();
    await goOn(it, 62_000);
    await it.reconcile();
    expect(stepsOf(it)).toEqual([undefined, 'History']);
    expect(it.statusOf()).toMatchObject({ phase: 'Ready', groups: 1 });
    expect([it.said('Reconciling'), await it.writable()]).toEqual(['', ['it-0']]);
    expect(await countAt(it, 'it-2')).toBe(MESSAGES);
    await it.pass(3_600_000);
    await it.reconcile();
    await goOn(it, 62_000);
    expect([it.running, it.bucket.keys(), kept(it)]).toEqual([['it-0'], [], []]);
    await it.scale(3);
    expect(idOf(it, 'it-2')).toBe(id);
  }));

test('a version that lacks tiered storage is refused, and the bucket can be switched off', () =>
  withHistory(1, async (it) => {
    const file = it.fileOf('it-0');
    const { tiering, ...without } = TIERED;
    it.spec = { ...TIERED, version: '0.2.0' };
    await it.scale(1);
    expect(it.said('Stalled')).toContain('spec.version: expected 0.3.0 or later');
    expect(it.fileOf('it-0')).toBe(file);
    it.spec = { ...TIERED, tiering: { ...tiering, discard: true } };
    await it.scale(1);
    await goOn(it, 62_000);
    expect([it.said('Tiered'), it.bucket.keys()]).toEqual(['it-0 has no objects left', []]);
    it.spec = without;
    await it.scale(1);
    expect([it.said('Stalled'), idOf(it, 'it-0')]).toEqual(['', undefined]);
  }));

test('a failing bucket is in the status, and no reader takes it for the end of a queue', () =>
  withHistory(1, async (it) => {
    it.bucket.refuses = () => true;
    await expect(countAt(it, 'it-0')).rejects.toThrow('cannot load offset 0');
    await it.reconcile();
    expect(it.said('Tiered')).toContain('the bucket is away');
    it.bucket.refuses = () => false;
    await goOn(it, 61_000);
    const { length } = it.kube.writes;
    expect(await countAt(it, 'it-0')).toBe(MESSAGES);
    await it.reconcile();
    expect(it.kube.writes).toHaveLength(length);
    await goOn(it, 61_000);
    expect(it.statusOf().tiering?.cacheHits).toBeGreaterThan(0);
  }));

const DELETIONS = [
  ['Delete', false, undefined],
  ['Retain', false, 'its kept claims need them'],
  ['Delete', true, 'its brokers could not delete them'],
] as const;

test.each(DELETIONS.slice(0, isAtLeast('release') ? undefined : 2))(
  'a deleted set with whenDeleted: %s, a failing bucket: %s',
  (whenDeleted, fails, why) =>
    withHistory(
      1,
      async (it) => {
        it.bucket.refuses = () => fails;
        it.kube.delete(resources.brokerSets, 'it');
        await it.reconcile();
        await goOn(it, 62_000);
        if (fails) await it.pass(600_000).then(() => it.reconcile());
        expect(it.kube.find(resources.brokerSets, 'it')).toBeUndefined();
        expect(it.bucket.keys().length > 0).toBe(why !== undefined);
        expect(kept(it).map((event) => /\/: (.+)\. Delete/.exec(event)?.[1])[0]).toBe(why);
      },
      { storage: { retention: { whenDeleted } } },
    ),
);

test('without a history, a group waits for its bucket until a person gives up', () =>
  withHistory(
    2,
    async (it) => {
      it.bucket.refuses = (verb) => verb === 'remove';
      await it.scale(1);
      await it.reconcile();
      await goOn(it, 62_000);
      const [step] = /leave-objects-[\w-]+/.exec(it.said('DrainBlocked')) ?? [];
      expect(it.running).toHaveLength(2);
      await it.scale(1, 'it', { [annotations.approve.name]: step });
      expect([it.running, kept(it)]).toEqual([['it-0'], [expect.stringContaining('/it-1/')]]);
    },
    { tiering: { ...TIERED.tiering, historyReplicas: 0 } },
  ));

test.each([
  [{}, '512Mi'],
  [{ cacheSize: '1Gi' }, '2432Mi'],
])('with %j, a broker asks for %s by default', (more, memory) =>
  ScaledCluster.run(reconciler, [], async (it) => {
    it.spec = { tiering: { s3, ...more } };
    await it.scale(1);
    const containers = [{ resources: { requests: { cpu: '200m', memory } } }];
    expect(it.kube.find(resources.statefulSets, 'it-0')).toMatchObject({
      spec: { template: { spec: { containers } } },
    });
  }),
);

/** Valid and invalid changes to the spec of a running broker set. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { fewestReady } from '../fewest-ready.ts';
import { World } from '../world.ts';

const SPEC = { groups: [{ name: 'it-0' }, { name: 'it-1' }] };

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, {
    isOfComponents: true,
    brokerSet: { update: { settle: '1s', progressDeadline: '5s' } },
  });
});

afterAll(() => world[Symbol.asyncDispose]());

const patch = (spec: object) => world.patch('brokersets', 'it', { spec });
const condition = (wanted: Record<string, string>) =>
  world.awaitCondition('brokersets', 'it', wanted);

const setting = async (key: string): Promise<(string | undefined)[]> =>
  Promise.all(
    ['it-0-0', 'it-1-0'].map((pod) =>
      cluster.admin(async (admin) => (await admin.brokerConfig(world.broker(pod))).get(key)),
    ),
  );

test('a dynamic key reaches running brokers, and its removal brings the default back', async () => {
  const before = await world.podUids();
  await patch({ config: { shortPollingTimeMills: '700' } });
  await cluster.heal();
  expect(await setting('shortPollingTimeMills')).toEqual(['700', '700']);
  await patch({ config: { shortPollingTimeMills: null } });
  await cluster.heal();
  expect(await setting('shortPollingTimeMills')).toEqual(['1000', '1000']);
  expect(await world.podUids()).toEqual(before);
});

test('a restart key rolls one group after the other, and nothing acknowledged is lost', async () => {
  await cluster.admin((admin) => admin.putTopic({ topic: 'ledger', cluster: 'it' }));
  const before = await world.podUids();
  await using traffic = await world.traffic('ledger');
  const fewest = await fewestReady(world.api);
  await patch({ config: { flushConsumerOffsetInterval: '4000' } });
  await condition({ type: 'AvailabilityRisk', reason: 'SingleReplica' });
  await cluster.heal();
  expect(fewest(), 'of two brokers and a name server').toBe(2);
  const outcome = await traffic.finish();
  const after = await world.podUids();
  for (const pod of ['it-0-0', 'it-1-0']) expect(after.get(pod)).not.toBe(before.get(pod));
  expect(after.get('it-nameserver-0')).toBe(before.get('it-nameserver-0'));
  expect(outcome).toMatchObject({ violations: [], refused: 0 });
  expect(Object.keys(outcome.groups).toSorted()).toEqual(['it-0', 'it-1']);
  expect(await setting('flushConsumerOffsetInterval')).toEqual(['4000', '4000']);
});

test('an image that does not exist stops at the first group, and reverting it repairs', async () => {
  const before = await world.podUids();
  await patch({ image: 'absent:1' });
  await condition({ type: 'Stalled', reason: 'ImagePull' });
  await condition({ type: 'Paused', reason: 'RollFailed' });
  expect((await world.podUids()).get('it-1-0')).toBe(before.get('it-1-0'));
  await patch({ image: null });
  await cluster.heal();
  expect((await world.podUids()).get('it-1-0')).toBe(before.get('it-1-0'));
});

test('a key that brokers refuse is named, keeps its value, and the others are applied', async () => {
  const before = await world.podUids();
  await patch({ config: { shortPolingTimeMills: '1', maxMsgsNumBatch: '65' } });
  await condition({
    type: 'Stalled',
    reason: 'InvalidConfig',
    message:
      'config.shortPolingTimeMills: "shortPolingTimeMills" is no option of the broker: did you mean "shortPollingTimeMills"?',
  });
  await expect.poll(() => setting('maxMsgsNumBatch'), { timeout: 30_000 }).toEqual(['65', '65']);
  await patch({ config: { shortPolingTimeMills: null, maxMsgsNumBatch: null } });
  await cluster.heal();
  expect(await world.podUids()).toEqual(before);
});

test('a setting that somebody changes is set again, unless an annotation says not to', async () => {
  const change = () =>
    cluster.admin((admin) =>
      admin.updateBrokerConfig(world.broker('it-0-0'), { maxMsgsNumBatch: '99' }),
    );
  const annotate = (annotations: object) =>
    world.patch('brokersets', 'it', { metadata: { annotations } });
  /** An annotation makes no new generation, so only a change of the spec can be waited for. */
  const reconcile = async (shortPollingTimeMills: string | null) => {
    await patch({ config: { shortPollingTimeMills } });
    await cluster.heal();
  };
  await change();
  await annotate({ look: '1' });
  await expect.poll(() => setting('maxMsgsNumBatch'), { timeout: 30_000 }).toEqual(['64', '64']);
  await annotate({ 'gantrymq.io/unmanaged-config': 'maxMsgsNumBatch' });
  await reconcile('700');
  await change();
  await reconcile(null);
  expect(await setting('maxMsgsNumBatch')).toEqual(['99', '64']);
});

test('pod options that the API server refuses are told, and nothing that serves is touched', async () => {
  const before = await world.podUids();
  await patch({
    pod: { affinity: { nodeAffinity: { nonsense: true } }, env: [{ value: 'x' }] },
  });
  await condition({ type: 'Stalled', reason: 'InvalidPodOptions' });
  await patch({ pod: null });
  await cluster.heal();
  expect(await world.podUids()).toEqual(before);
});

test('nothing is changed while it is paused', async () => {
  const before = await world.podUids();
  const annotate = (paused: string | null) =>
    world.patch('brokersets', 'it', {
      metadata: { annotations: { 'gantrymq.io/paused': paused } },
    });
  await annotate('true');
  await condition({ type: 'Paused', reason: 'ByAnnotation' });
  await patch({ config: { flushConsumerOffsetInterval: '3000' } });
  await world.awaitObject(
    'brokersets',
    'it',
    ({ status, metadata }) => status?.['observedGeneration'] === metadata.generation,
  );
  expect(await world.podUids()).toEqual(before);
  await annotate(null);
  await condition({ type: 'Paused', status: 'False' });
  await cluster.heal();
  expect((await world.podUids()).get('it-0-0')).not.toBe(before.get('it-0-0'));
});

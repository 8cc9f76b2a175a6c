/** New groups get the others' topics and groups before clients use them; leaving ones are empty. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const SPEC = { groups: [{ name: 'it-0' }, { name: 'it-1' }] };

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true });
});

afterAll(() => world[Symbol.asyncDispose]());

const patch = (spec: object) => world.patch('brokersets', 'it', { spec });
const condition = (wanted: Record<string, string>) =>
  world.awaitCondition('brokersets', 'it', wanted);

const brokersOf = async (topic: string): Promise<string[]> => {
  const route = await cluster.admin((admin) => admin.findRoute(topic));
  return (route?.brokers ?? []).map(({ brokerName }) => brokerName).toSorted();
};

test('a new group is given the topics of the others, and only then clients are led to it', async () => {
  await cluster.admin((admin) => admin.putTopic({ topic: 'orders', cluster: 'it' }));
  await world.server.kubectl(['scale', 'brokerset', 'it', '--replicas=3']);
  await condition({ type: 'Reconciling', reason: 'ScaleOut' });
  await cluster.heal();
  await expect
    .poll(() => brokersOf('orders'), { timeout: 30_000 })
    .toEqual(['it-0', 'it-1', 'it-2']);
  const route = () => cluster.admin((admin) => admin.findRoute('orders'));
  await expect.poll(async () => (await route())?.queues.map(({ perm }) => perm)).toEqual([6, 6, 6]);
  const file = await world.require('configmaps', 'it-2');
  expect(file['data']?.['broker.conf']).not.toContain('brokerPermission');
});

test('a group with unread messages stays, and gets updates meanwhile', async () => {
  const runtime = nodeRuntime();
  const options = { nameServers: cluster.nameServers, host: '127.0.0.1', group: 'readers' };
  await using producer = Producer.start(runtime, options);
  const sent = Array.from({ length: 48 }, (_, count) => `message ${count}`);
  for (const body of sent) await producer.send({ topic: 'orders', body });
  await patch({ groups: 2 });
  await condition({ type: 'DrainBlocked', status: 'True', reason: 'NotEmpty' });
  expect(await brokersOf('orders')).toContain('it-2');
  const before = (await world.podUids()).get('it-2-0');
  await patch({ config: { flushConsumerOffsetInterval: '4000' } });
  await until(
    async () => ((await world.podUids()).get('it-2-0') ?? before) !== before,
    () => 'the leaving group keeps its outdated pod',
  );
  await condition({ type: 'DrainBlocked', status: 'True', reason: 'NotEmpty' });

  const seen = new Set<string>();
  await using _consumer = await Consumer.start(runtime, {
    ...options,
    subscriptions: { orders: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => {
      seen.add(body.toString('utf8'));
    },
  });
  await until(
    () => seen.size >= sent.length,
    () => `${seen.size} messages were read`,
  );
  expect(seen).toEqual(new Set(sent));
});

test('once everything is read it goes, and its claim is kept with what it was', async () => {
  await until(
    async () => (await world.find('statefulsets', 'it-2')) === undefined,
    async () => JSON.stringify((await world.require('brokersets', 'it'))['status']),
  );
  await cluster.heal();
  expect(await world.find('configmaps', 'it-2')).toBeUndefined();
  expect(await world.find('poddisruptionbudgets', 'it-2')).toBeUndefined();
  await expect.poll(() => brokersOf('orders'), { timeout: 30_000 }).toEqual(['it-0', 'it-1']);
  const claim = await world.require('persistentvolumeclaims', 'data-it-2-0');
  expect(claim.metadata.annotations).toMatchObject({
    'gantrymq.io/owner': 'BrokerSet/default/it/it-2/it',
    'gantrymq.io/drained-at': expect.any(String),
  });
});

test('a group that comes back takes its own claim again', async () => {
  await patch({ groups: 3 });
  await cluster.heal();
  await expect
    .poll(
      async () => {
        const claim = await world.require('persistentvolumeclaims', 'data-it-2-0');
        return claim.metadata.annotations?.['gantrymq.io/drained-at'];
      },
      { timeout: 30_000 },
    )
    .toBeUndefined();
});

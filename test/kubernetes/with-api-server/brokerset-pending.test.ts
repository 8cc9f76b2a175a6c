/** A group leaves once it has delivered everything that waits in it, and says what that is. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Consumer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { COMMIT, endHalf, send, sendHalf } from '../../java/pending.ts';
import { Wire } from '../../processes/wire.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const TOPIC = 'orders';
const stays = { type: 'DrainBlocked', status: 'True', reason: 'NotEmpty' };

const SPEC = { groups: [{ name: 'it-0' }, { name: 'it-1' }] };

let world: World;
let cluster: KubernetesCluster;
let wire: Wire;
let half: Readonly<Record<string, string>>;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true });
  await cluster.admin((admin) => admin.putTopic({ topic: TOPIC, cluster: 'it' }));
  wire = await Wire.connect(world.broker('it-1-0'));
});

afterAll(async () => {
  wire[Symbol.dispose]();
  await world[Symbol.asyncDispose]();
});

const patch = (spec: object) => world.patch('brokersets', 'it', { spec });
const condition = (wanted: Record<string, string>) =>
  world.awaitCondition('brokersets', 'it', wanted);

test('the status names delayed and timed messages and open transactions, with their numbers', async () => {
  half = await sendHalf(wire, TOPIC);
  for (let count = 0; count < 2; count++) await send(wire, TOPIC, { DELAY: 5 });
  for (let count = 0; count < 3; count++) await send(wire, TOPIC, { TIMER_DELAY_SEC: 60 });
  await patch({ groups: 1 });
  await condition(stays);
  const { status } = await world.require('brokersets', 'it');
  const message = [
    'it-1 stays: 3 messages with a delivery time: the broker delivers them then',
    '2 messages delayed by 1m: the broker delivers them then',
    '1 message of open transactions: their producers have to commit them or roll them back',
  ].join('; ');
  expect(status).toMatchObject({
    conditions: expect.arrayContaining([expect.objectContaining({ ...stays, message })]),
  });
});

test('a group that is wanted again takes messages again', async () => {
  await patch({ groups: 2 });
  await condition({ type: 'DrainBlocked', status: 'False' });
  await cluster.heal();
  const route = () => cluster.admin((admin) => admin.findRoute(TOPIC));
  await expect.poll(async () => (await route())?.queues.map(({ perm }) => perm)).toEqual([6, 6]);
  await send(wire, TOPIC);
});

test('it goes when all is delivered and read', async () => {
  await patch({ groups: 1 });
  await condition(stays);
  await endHalf(wire, TOPIC, half, COMMIT);
  const bodies: string[] = [];
  await using _consumer = await Consumer.start(nodeRuntime(), {
    nameServers: cluster.nameServers,
    host: '127.0.0.1',
    group: 'readers',
    subscriptions: { [TOPIC]: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => {
      bodies.push(body.toString('utf8'));
    },
  });
  await until(
    async () => (await world.find('statefulsets', 'it-1')) === undefined,
    async () => JSON.stringify((await world.require('brokersets', 'it'))['status']),
    180_000,
  );
  expect(bodies).toHaveLength(7);
});

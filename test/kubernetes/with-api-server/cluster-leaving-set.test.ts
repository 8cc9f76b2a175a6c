/** A cluster is secured while one of its broker sets waits for its readers. Pods are real processes. */
import { expect, test } from 'vitest';
import { Admin, type ClientOptions, Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const SET = 'replicas: 1, durability: Async, update: { settle: 1s }, drain: { settle: 2s }';
const SECURED = 'tls: { mode: Enforcing }, auth: { enabled: true }';
const COUNT = 32;

const manifest = (sets: readonly string[], more = 'auth: { enabled: false }'): string => `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it, namespace: default }
spec: {
  nameServer: { replicas: 1 },
  brokerSets: [${sets.map((name) => `{ name: ${name}, ${SET} }`).join(', ')}],
  ${more} }
`;

function optionsOf(world: World, security: Partial<ClientOptions> = {}) {
  return { nameServers: world.nameServer('it'), host: '127.0.0.1', group: 'readers', ...security };
}

async function fillBothSets(world: World): Promise<void> {
  await using admin = Admin.start(nodeRuntime(), optionsOf(world));
  await admin.putTopic({ topic: 'sold', cluster: 'it' });
  await expect.poll(async () => (await admin.findRoute('sold'))?.brokers).toHaveLength(2);
  await using producer = Producer.start(nodeRuntime(), optionsOf(world));
  for (let count = 0; count < COUNT; count++) {
    await producer.send({ topic: 'sold', body: String(count) });
  }
}

test('the leaving set is secured too, and its messages can still be read', async () => {
  await using world = await World.start({ operator: { leaderElection: 'false' } });
  await world.server.apply(manifest(['main', 'old']));
  await world.awaitReady('rocketmqclusters', 'it');
  await fillBothSets(world);
  await world.server.apply(manifest(['main']));
  await world.approve('rocketmqclusters', 'it');
  await world.awaitCondition('brokersets', 'it-old', { type: 'DrainBlocked', reason: 'NotEmpty' });

  await world.server.apply(manifest(['main'], SECURED));
  const describe = async () =>
    JSON.stringify((await world.require('rocketmqclusters', 'it'))['status']);
  const refusesPlainText = async (name: string): Promise<boolean> => {
    const address = (await world.find('pods', name))?.['status']?.podIP;
    if (address === undefined) return false;
    const answer = await fetch(`http://${address}:8090/metrics`).catch(() => undefined);
    return answer?.status === 403;
  };
  for (const pod of ['it-nameserver-0', 'it-main-0-0', 'it-old-0-0']) {
    await until(() => refusesPlainText(pod), describe);
  }
  expect((await world.require('brokersets', 'it-old'))['spec']).toMatchObject({
    tls: { mode: 'Enforcing' },
    auth: { enabled: true, logOnly: false },
  });

  const secretKey = atob((await world.require('secrets', 'it-admin'))['data'].password);
  const seen = new Set<string>();
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...optionsOf(world, {
      tls: { verifiesServer: false },
      credentials: { accessKey: 'admin', secretKey },
    }),
    subscriptions: { sold: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => void seen.add(body.toString()),
  });
  await until(async () => (await world.find('brokersets', 'it-old')) === undefined, describe);
  expect(seen.size).toBe(COUNT);
  await world.awaitReady('rocketmqclusters', 'it');
}, 600_000);

/** Every default works: a manifest that names nothing but a broker set becomes a cluster. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { World } from '../world.ts';

let world: World;

beforeAll(async () => {
  world = await World.start();
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

test('the smallest manifest becomes a cluster that serves', async () => {
  await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: small, namespace: default }
spec: { auth: { enabled: false }, brokerSets: [{ name: main }] }
`);
  await world.awaitReady('rocketmqclusters', 'small');
  expect(await world.require('brokersets', 'small-main')).toMatchObject({
    status: { readyGroups: 1 },
  });
});

/** Groups come and go while their cluster is in use, and the operator is killed in between. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { World } from '../world.ts';

const SPEC = { groups: [{ name: 'it-0' }] };

let world: World;
let cluster: KubernetesCluster;

beforeAll(async () => {
  world = await World.start();
  cluster = await KubernetesCluster.start(world, SPEC, { isOfComponents: true });
  await cluster.admin((admin) => admin.putTopic({ topic: 'orders', cluster: 'it' }));
});

afterAll(() => world[Symbol.asyncDispose]());

/** Returns how long it took, in seconds. */
async function scaleTo(groups: number): Promise<number> {
  const fromMs = performance.now();
  await world.patch('brokersets', 'it', { spec: { groups } });
  await sleep(1500);
  await world.operator.kill();
  await world.operator.restart();
  await world.awaitObject('brokersets', 'it', ({ status }) => status?.['groups'] === groups);
  await cluster.heal();
  return Math.round((performance.now() - fromMs) / 1000);
}

test('one group becomes three and one again: nothing is lost or refused', async () => {
  await using traffic = await world.traffic('orders', { senders: 16, pauseMs: 8 });
  const took = [await scaleTo(3)];
  await traffic.untilGroupsAcknowledge(3);
  took.push(await scaleTo(1));
  const { acknowledged, violations, refused, groups } = await traffic.finish();
  console.log(`out ${took[0]} s, in ${took[1]} s, ${acknowledged} messages`);
  expect({ violations, refused }).toEqual({ violations: [], refused: 0 });
  expect(Object.keys(groups).toSorted()).toEqual(['it-0', 'it-1', 'it-2']);
});

/**
 * A new operator that renders other pod templates restarts clusters with a version of their own in
 * turns. The former operator is this one with its version changed in the notes that it left; another
 * repository of images makes the other templates.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ownVersion } from '../../../runtime/command/mod.ts';
import { converged } from '../campaigns/operations.ts';
import { fewestReady } from '../fewest-ready.ts';
import { OperatorProcess } from '../operator-process.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const NAMES = ['first', 'second'];
/** Played nodes have every image whose name begins with `gantry:`. */
const MIRROR = 'gantry:5000/mirror';

let world: World;

const calm = () => converged({ world, namespace: 'default' });
const pods = () => world.list('pods');
const podUids = async () => (await pods()).map(({ metadata }) => metadata.uid);

beforeAll(async () => {
  world = await World.start({ isOnPaper: true });
  for (const name of NAMES) {
    await world.server.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: ${name}, namespace: default }
spec:
  auth: { enabled: false }
  version: 0.3.1
  nameServer: { replicas: 1 }
  brokerSets: [{ name: main, replicas: 1, durability: Async, update: { settle: 1s } }]
`);
  }
  await calm();
  await world.operator.stop();
});

afterAll(() => world[Symbol.asyncDispose]());

async function upgradeOperator(options: object): Promise<OperatorProcess> {
  for (const plural of ['nameservers', 'brokersets'] as const) {
    for (const { metadata } of await world.list(plural)) {
      const status = { renderedBy: { operator: '0.3.1' } };
      await world.patch(plural, `${metadata.name}/status`, { status });
    }
  }
  const always = { leaderElection: 'false', supervisedUpgrades: 'true', upgradePause: 1 };
  return OperatorProcess.start(world.proxy.kubeconfig(), { ...always, ...options });
}

async function awaitRenewed(): Promise<void> {
  const operators = async () =>
    [...(await world.list('nameservers')), ...(await world.list('brokersets'))].map(
      ({ status }) => status.renderedBy.operator as string,
    );
  await until(
    async () => (await operators()).every((operator) => operator === ownVersion()),
    async () => `The pods are those of ${(await operators()).join(', ')}`,
    240_000,
  );
}

test('the same templates need no turn and restart nothing', async () => {
  const before = await podUids();
  await using _operator = await upgradeOperator({});
  await awaitRenewed();
  await calm();
  expect(await podUids()).toEqual(before);
});

test('other templates wait, and then replace one pod of all clusters at a time', async () => {
  const before = await podUids();
  await using _operator = await upgradeOperator({ imageRepository: MIRROR });
  const waiting = { type: 'UpgradePending', reason: 'Supervised' };
  for (const name of NAMES) {
    await until(
      async () =>
        (await world.require('brokersets', `${name}-main`))['status'].updatedReplicas === 0,
      () => `The broker of ${name} is not outdated`,
    );
    await world.awaitCondition('rocketmqclusters', name, waiting);
  }
  await calm();
  expect(await podUids()).toEqual(before);

  const fewest = await fewestReady(world.api);
  const annotations = { 'gantrymq.io/upgrade-to': ownVersion() };
  for (const name of NAMES) {
    await world.patch('rocketmqclusters', name, { metadata: { annotations } });
  }
  await awaitRenewed();
  expect(fewest()).toBeGreaterThanOrEqual(before.length - 1);
  const images = (await pods()).map(({ spec }) => spec.containers[0].image as string);
  expect(images).toEqual(before.map(() => `${MIRROR}:0.3.1`));
}, 900_000);

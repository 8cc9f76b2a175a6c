/**
 * A change that a component would refuse already fails in `helm upgrade`, with words that name the
 * field. Changes that the components take still pass (simulated pods).
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { root } from '../../../tools/tree.ts';
import { PROGRAMS, run } from '../api-server.ts';
import { World } from '../world.ts';

let world: World;

const SET = { name: 'main', storage: { size: '2Gi', storageClassName: 'standard' } };
const withSet = (fields: object) => ({ brokerSets: [{ ...SET, ...fields }] });
const withStorage = (fields: object) => withSet({ storage: { ...SET.storage, ...fields } });
const ready = () => world.awaitReady('rocketmqclusters', 'it');

function upgrade(values: object, ...options: readonly string[]): Promise<string> {
  const file = join(world.scratch.path, 'values.json');
  writeFileSync(
    file,
    JSON.stringify({
      auth: { enabled: false },
      nameServer: { replicas: 1 },
      ...withSet({}),
      ...values,
    }),
  );
  const release = ['it', join(root, 'charts/gantry-cluster'), '--values', file, ...options];
  const where = ['--kubeconfig', world.server.kubeconfig, '--namespace', 'default'];
  return run(join(PROGRAMS, 'helm'), ['upgrade', '--install', ...release, ...where]);
}

const tryPatch = (spec: object): Promise<string> => {
  const patch = ['--type=merge', '--dry-run=server', '--patch', JSON.stringify({ spec })];
  return world.server.kubectl(['patch', 'rmq', 'it', ...patch]);
};

beforeAll(async () => {
  world = await World.start({ isOnPaper: true });
  await upgrade({});
  await ready();
});

afterAll(() => world[Symbol.asyncDispose]());

test.each([
  [
    withStorage({ storageClassName: 'fast' }),
    'spec.brokerSets: Forbidden: in a set, `storage.storageClassName` was changed, but it cannot change without moving the data: name the new class and set `storage.migrate: true`',
  ],
  [
    withSet({ groupPrefix: 'other' }),
    'spec.brokerSets: Forbidden: in a set, `groupPrefix` was changed, but it cannot change',
  ],
  [
    { nameServer: { storage: { ephemeral: {} } } },
    'spec.nameServer.storage.ephemeral: Forbidden: a volume cannot become ephemeral',
  ],
])('helm upgrade fails for %j', async (values, words) => {
  await expect(upgrade(values)).rejects.toThrow(`"it" is invalid: ${words}`);
  expect((await world.require('rocketmqclusters', 'it')).metadata.generation).toBe(1);
});

test.each([
  ['another class with `migrate`', withStorage({ storageClassName: 'fast', migrate: true })],
  ['the prefix that it has anyway', withSet({ groupPrefix: 'it-main' })],
  ['a new set of another class', { brokerSets: [{ name: 'new', storage: {} }, SET] }],
  ['first controllers of any class', { controller: { storage: { storageClassName: 'fast' } } }],
])('the API server takes %s', async (_what, spec) => {
  expect(await tryPatch(spec)).toContain('patched');
});

test('a size that the volumes cannot reach can be taken back', async () => {
  const expansion = '{"allowVolumeExpansion": false}';
  await world.server.kubectl(['patch', 'storageclass', 'standard', '--patch', expansion]);
  await upgrade(withStorage({ size: '4Gi' }));
  await world.awaitCondition('brokersets', 'it-main', { reason: 'NotExpandable' });
  await upgrade({}, '--set', 'monitoring.dashboards=true');
  await ready();
  expect((await world.require('brokersets', 'it-main'))['spec'].storage.size).toBe('2Gi');
  expect(await world.find('configmaps', 'it-dashboard')).toBeDefined();
});

test('a cluster that differs from its component is stalled, and can go back', async () => {
  // Stands for a change that was stored before the cluster had these rules.
  await world.patch('rocketmqclusters', 'it', {
    metadata: { annotations: { 'gantrymq.io/paused': 'true' } },
    spec: withStorage({ storageClassName: 'fast', migrate: true }),
  });
  await world.patch('rocketmqclusters', 'it', {
    metadata: { annotations: { 'gantrymq.io/paused': null } },
    spec: withStorage({ storageClassName: 'fast' }),
  });
  await world.awaitCondition('rocketmqclusters', 'it', { type: 'Stalled', reason: 'InvalidSpec' });
  await world.patch('rocketmqclusters', 'it', { spec: withSet({}) });
  await ready();
  await expect(tryPatch(withStorage({ storageClassName: 'fast' }))).rejects.toThrow('Forbidden');
});

test('the most sets that a cluster can have stay within the cost limit of the rules', async () => {
  const manifest = (storage: object): string => {
    const brokerSets = Array.from({ length: 32 }, (_, at) => {
      return { name: `set-${at}`, groupPrefix: `set-${at}`, storage };
    });
    const metadata = { name: 'many', annotations: { 'gantrymq.io/paused': 'true' } };
    const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster', metadata };
    return JSON.stringify({ ...head, spec: { auth: { enabled: false }, brokerSets } });
  };
  await world.server.apply(manifest({ size: '1Gi' }));
  await world.server.apply(manifest({ size: '2Gi' }));
  await expect(world.server.apply(manifest({ ephemeral: {} }))).rejects.toThrow('cannot become');
});

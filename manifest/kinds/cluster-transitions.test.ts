import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runsOf } from '../../test/levels/level.ts';
import { childrenOf } from './cluster-children.ts';
import { type ComponentManifest, type Kind, kinds } from './kinds.ts';
import type { RocketMQCluster } from './rocketmq-cluster.ts';

function cluster(spec: object, status: object = {}): RocketMQCluster {
  const read = kinds.RocketMQCluster.read({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name: 'it' },
    spec: { brokerSets: [{ name: 'main' }], ...spec },
  });
  if (!('manifest' in read)) throw new Error(JSON.stringify(read.problems));
  return Object.assign(read.manifest, { status });
}

const main = (fields: object) => ({ brokerSets: [{ name: 'main', ...fields }] });
const refused = (before: RocketMQCluster, now: object): string[] =>
  kinds.RocketMQCluster.forbidden(cluster(now), before).map(({ path }) => path);

const some = (fields: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record(fields, { requiredKeys: [] });
const storage = some({
  size: fc.constantFrom('1Gi', '5Gi', '5120Mi', '20Gi', '1Ti'),
  storageClassName: fc.constantFrom('', 'a'),
  ephemeral: fc.constant({}),
  migrate: fc.boolean(),
});
const specs = fc.oneof(
  fc.record({ nameServer: some({ storage }) }),
  fc.record({ controller: some({ storage }) }),
  some({ storage, groupPrefix: fc.constantFrom('it-main', 'other') }).map(main),
);

/** How many changes the components themselves refuse. The operator keeps controllers. */
function countRefusals(before: RocketMQCluster, spec: object): number {
  const now = cluster({ ...(before.spec.controller && { controller: {} }), ...spec });
  return childrenOf(before).flatMap(({ kind: name, manifest }) => {
    const kind = kinds[name] as Kind<ComponentManifest>;
    const child = childrenOf(now).find((one) => one.kind === name);
    const [old, changed] = [kind.read(manifest), kind.read(child?.manifest)];
    if (!('manifest' in old && 'manifest' in changed)) throw new Error(`Invalid ${name}`);
    return kind.forbidden(changed.manifest, old.manifest);
  }).length;
}

test('a cluster refuses the changes that its components refuse, and no others', async () => {
  await fc.assert(
    fc.property(specs, specs, (before, now) => {
      expect(refused(cluster(before), now)).toHaveLength(countRefusals(cluster(before), now));
    }),
    { numRuns: runsOf(300) },
  );
});

const fast = { storage: { storageClassName: 'fast' } };

test('`migrate` lets the class change', () => {
  expect(refused(cluster({}), main(fast))).toEqual(['spec.brokerSets']);
  expect(refused(cluster({}), main({ storage: { ...fast.storage, migrate: true } }))).toEqual([]);
});

test('sets are compared by name, and a new one may have any class', () => {
  const now = { brokerSets: [{ name: 'new', ...fast }, { name: 'main' }] };
  expect(refused(cluster({}), now)).toEqual([]);
});

test('controllers count even if the spec has no block for them', () => {
  const path = 'spec.controller.storage.storageClassName';
  const kept = { components: [{ kind: 'Controller', name: 'it' }] };
  expect(refused(cluster({}), { controller: fast })).toEqual([]);
  expect(refused(cluster(main({ replicas: 3 })), { controller: fast })).toEqual([path]);
  expect(refused(cluster({}, kept), { controller: fast })).toEqual([path]);
});

test('a cluster whose change a component has refused can go back', () => {
  const conditions = [{ type: 'Stalled', reason: 'InvalidSpec' }];
  expect(refused(cluster(main(fast), { conditions }), {})).toEqual([]);
});

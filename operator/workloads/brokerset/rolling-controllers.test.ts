import { expect, test } from 'vitest';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { examplePod } from '../core/fixtures/facts.ts';
import { exampleGroup, exampleKeys, exampleObserved, exampleSet } from './fixtures/observed.ts';
import { plan } from './plan.ts';
import { areControllersRolling } from './update-holds.ts';

const rolling = { type: 'Reconciling', status: 'True', reason: 'RollingUpdate' };
const failed = { type: 'Paused', status: 'True', reason: 'RollFailed' };

test.each([
  ['at rest', 1, [], false],
  ['with a new spec', 0, [], true],
  ['in a rolling update', 1, [rolling], true],
  ['whose rolling update has failed', 1, [rolling, failed], false],
])('controllers %s', (_state, observedGeneration, conditions, isRolling) => {
  const world = new KubeContext();
  const metadata = { name: 'it', namespace: 'shop' };
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'Controller', metadata };
  world.put({ ...head, status: { observedGeneration, conditions } });
  const set = exampleSet({ controllers: { ref: { name: 'it' } } });
  const brokerSet = { ...set, metadata: { ...set.metadata, ...metadata } };
  expect(areControllersRolling(brokerSet, world.context.caches)).toBe(isRolling);
});

test('a broker that serves waits for the controllers, and a broken one does not', () => {
  const planOf = (isReady: boolean) => {
    const group = exampleGroup(0, { pod: examplePod('it-0', { revision: 'old', isReady }) });
    return plan(exampleObserved([group], { areControllersRolling: true }), exampleKeys);
  };
  expect(planOf(true).roll.gates).toMatchObject([{ gate: 'ControllersSettled' }]);
  expect(planOf(false).disruptive).toMatchObject({ kind: 'DeletePod' });
});

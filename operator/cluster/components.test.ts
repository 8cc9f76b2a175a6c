import { expect, test } from 'vitest';
import { type LiveComponent, liveChild } from './components.ts';

const component = (status: LiveComponent['status']): LiveComponent => ({
  apiVersion: 'gantrymq.io/v1alpha1',
  kind: 'BrokerSet',
  metadata: {
    name: 'orders-main',
    namespace: 'shop',
    uid: 'u',
    resourceVersion: '1',
    generation: 2,
    creationTimestamp: '2026-01-01T00:00:00Z',
  },
  spec: { version: '1.0.0' },
  ...(status === undefined ? {} : { status }),
});

const condition = (type: string, status: 'True' | 'False', reason = 'AllReady') => ({
  type,
  status,
  reason,
  message: 'so it is',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});
const ready = { observedGeneration: 2, conditions: [condition('Ready', 'True')], version: '1.0.0' };

test('a component that is ready for its current spec is ready and settled', () => {
  expect(liveChild(component(ready))).toMatchObject({ isReady: true, isSettled: true });
});

test('a status from before the latest change of the spec does not count', () => {
  expect(liveChild(component({ ...ready, observedGeneration: 1 }))).toMatchObject({
    isReady: false,
    isSettled: false,
  });
  expect(liveChild(component(undefined))).toMatchObject({ isReady: false });
});

test('a component in a rolling update is ready but not settled', () => {
  expect(liveChild(component({ ...ready, version: '0.9.0' }))).toMatchObject({
    isReady: true,
    isSettled: false,
  });
  const conditions = [...ready.conditions, condition('Reconciling', 'True', 'RollingUpdate')];
  expect(liveChild(component({ ...ready, conditions }))).toMatchObject({ isSettled: false });
});

test.each([
  ['Paused', 'ByAnnotation'],
  ['Stalled', 'HandOverFailed'],
])('a component that is %s is settled only when all pods have its image', (type, reason) => {
  const conditions = [...ready.conditions, condition(type, 'True', reason)];
  const isSettledWith = (updatedReplicas: number) =>
    liveChild(component({ ...ready, conditions, replicas: 3, updatedReplicas })).isSettled;
  expect([isSettledWith(2), isSettledWith(3)]).toEqual([false, true]);
});

test('a component that is not ready says what its claims wait for', () => {
  const notReady = { ...condition('Ready', 'False', 'NotReady'), message: 'pod a-0 is not ready' };
  const volumes = (status: 'True' | 'False') => ({
    ...condition('VolumesReady', status, 'Pending'),
    message: 'claim data-a-0 waits',
  });
  const messageWith = (...conditions: readonly ReturnType<typeof condition>[]) =>
    liveChild(component({ ...ready, conditions })).message;
  expect(messageWith(notReady, volumes('False'))).toBe(
    'pod a-0 is not ready; claim data-a-0 waits',
  );
  expect(messageWith(notReady, volumes('True'))).toBe('pod a-0 is not ready');
  expect(messageWith(condition('Ready', 'True'), volumes('False'))).toBe('so it is');
});

test('a component counts as stalled only with a known reason', () => {
  const conditions = [condition('Stalled', 'True', 'ImagePull')];
  expect(liveChild(component({ ...ready, conditions })).stalled).toMatchObject({
    reason: 'ImagePull',
  });
  const strange = [condition('Stalled', 'True', 'OfLaterVersion')];
  expect(liveChild(component({ ...ready, conditions: strange })).stalled).toBeUndefined();
});

test('a stalled component has a problem that a person has to solve', () => {
  const stalled = {
    type: 'Stalled',
    status: 'True',
    reason: 'ImagePull',
    message: 'no such image',
  };
  const component = {
    kind: 'BrokerSet',
    metadata: { name: 'main', generation: 1 },
    spec: {},
    status: { observedGeneration: 1, conditions: [stalled] },
  };
  expect(liveChild(component as unknown as LiveComponent).problems).toEqual([
    { message: 'no such image' },
  ]);
});

test('replicas that sends do not wait for are a risk', () => {
  const risksWith = (spec: LiveComponent['spec']) => liveChild({ ...component(ready), spec }).risks;
  expect(risksWith({ replicas: 3, durability: 'Async' }).join()).toContain('durability: Async');
  expect(risksWith({ replicas: 3, durability: 'Quorum' })).toEqual([]);
});

test('an upgrade that waits for room on a disk needs a person', () => {
  const conditions = [...ready.conditions, condition('Paused', 'True', 'DiskTooFull')];
  expect(liveChild(component({ ...ready, conditions })).problems).toEqual([
    { message: 'so it is' },
  ]);
});

import { expect, test } from 'vitest';
import type { KubeObject } from '../objects/object.ts';
import { countPhases, countStalled } from './object-metrics.ts';

const object = (status?: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'It',
  metadata: { name: 'it', uid: 'u', resourceVersion: '1', creationTimestamp: '' },
  ...(status && { status }),
});
const stalled = (status: string, reason: string) =>
  object({ phase: 'Ready', conditions: [{ type: 'Stalled', status, reason }] });

const all = [
  object(),
  object({ phase: 'Ready' }),
  stalled('True', 'InvalidSpec'),
  stalled('True', 'InvalidSpec'),
  stalled('True', 'NotImplemented'),
  stalled('False', 'Recovered'),
];

test('objects are counted by phase, including those not reconciled yet', () => {
  expect(countPhases(all)).toEqual(
    new Map([
      ['None', 1],
      ['Ready', 5],
    ]),
  );
});

test('objects that are still stalled are counted by reason', () => {
  expect(countStalled(all)).toEqual(
    new Map([
      ['InvalidSpec', 2],
      ['NotImplemented', 1],
    ]),
  );
});

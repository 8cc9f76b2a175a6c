import { expect, test } from 'vitest';
import { check } from '../schema/check.ts';
import { brokerSetStatus } from './broker-set.ts';
import { clusterStatus } from './rocketmq-cluster.ts';
import { nameServerStatus } from './servers.ts';

const ready = {
  type: 'Ready',
  status: 'True',
  reason: 'AllReady',
  message: 'all of them answer',
  lastTransitionTime: '2024-01-01T00:00:00Z',
};

test.each([
  ['NameServer', nameServerStatus],
  ['BrokerSet', brokerSetStatus],
  ['RocketMQCluster', clusterStatus],
])('the status of a %s has a generation, a phase and conditions', (_kind, schema) => {
  const status = { observedGeneration: 3, phase: 'Ready', conditions: [ready] };
  expect(check(schema, status)).toEqual([]);
  const wrong = {
    observedGeneration: -2,
    phase: 'Done',
    conditions: [{ ...ready, status: 'Yes' }],
  };
  expect(check(schema, wrong).map(({ path }) => path)).toEqual([
    'observedGeneration',
    'phase',
    'conditions[0].status',
  ]);
});

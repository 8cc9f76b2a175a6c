import { expect, test } from 'vitest';
import { exampleFacts } from './fixtures/observed.ts';
import { type Group, reconciled } from './fixtures/replicated.ts';

const optionOf = (key: string, group: Group, spec: object = {}) =>
  reconciled([group], spec).groups[0]?.properties[key];

const LATE = { isInSync: false };
const ALONE = { totalReplicas: '1', flushDiskType: 'SYNC_FLUSH' };

test.each<[string, Group, string]>([
  ['rises with the brokers in sync', { file: ALONE, members: [{}, {}, LATE] }, '2'],
  ['stays while brokers are away', { members: [{}, LATE, LATE] }, '3'],
  ['falls when a broker is removed', { members: [{}, {}] }, '2'],
  [
    'does not change under a broker that would refuse that',
    { file: ALONE, members: [{}, {}, { facts: exampleFacts({ former: { disk: undefined } }) }] },
    '1',
  ],
])('totalReplicas %s', (_, group, total) => {
  expect(optionOf('totalReplicas', group)).toBe(total);
});

test('a growing group waits for its disk until it has a second copy, unless flush is written', () => {
  const growing = { file: ALONE, members: [{}, LATE, LATE] };
  expect(optionOf('flushDiskType', growing)).toBe('SYNC_FLUSH');
  expect(optionOf('flushDiskType', growing, { flush: 'Async' })).toBe('ASYNC_FLUSH');
  expect(optionOf('flushDiskType', { file: ALONE })).toBe('ASYNC_FLUSH');
  expect(optionOf('flushDiskType', {}, { replicas: 1 })).toBe('SYNC_FLUSH');
});

test('a group that waits for all its brokers is not ready, and a person may end the wait', () => {
  const master = { facts: exampleFacts({ awaitsBrokers: true }) };
  const group = {
    members: [master, LATE, { ...LATE, isAlive: false }],
    preview: { brokerId: 1, masterEpoch: 7, hasCompleteBroker: false, lostBytes: 0, unknown: [] },
    was: { noMasterSince: new Date(0).toISOString() },
  };
  const spec = { durability: 'Async', uncleanElection: 'Manual' };
  const { condition, disruptive, stepIn } = reconciled([group], spec);
  expect(condition('Ready')?.message).toContain('wait for all its brokers');
  expect(condition('Stalled')?.message).toContain('bring back it-0-2');
  expect(disruptive).toBeUndefined();
  expect(reconciled([group], spec, stepIn('Stalled')).disruptive?.kind).toBe('ForceElection');
});

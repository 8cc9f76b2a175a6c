import { describe, expect, test } from 'vitest';
import { type Member, reconciled } from './fixtures/replicated.ts';

const group = (...members: Member[]) => [{ members }];

describe('the status says what one failure would cost', () => {
  test.each([
    [[{}, {}, {}], {}, 'Apart', 'it survives the loss of any node or zone'],
    [
      [{}, { pod: { node: 'node0' } }, {}],
      {},
      'SharedNode',
      'losing node node0 would stop it-0: 2 of its 3 pods run there',
    ],
    [
      [{}, { zone: 'zone0' }, { zone: 'zone0' }],
      {},
      'SharedZone',
      'losing zone zone0 would stop it-0: all 3 pods run there',
    ],
    [[{}, {}, {}], { durability: 'All' }, 'NoSpare', 'it needs all 3 pods'],
    [[{}, { pod: { node: 'node0' } }, {}, {}, {}], { replicas: 5 }, 'Apart', 'survives'],
    [[{ zone: undefined }, {}, {}], {}, 'Apart', 'zones are unknown'],
    [
      [{}, {}, { pod: { isReady: false } }],
      {},
      'NoSpare',
      'needs all its ready pods: 2 of 3 are ready',
    ],
  ] satisfies [Member[], object, string, string][])('%j %j: %s', (members, spec, reason, words) => {
    const spread = reconciled(group(...members), spec).condition('Spread');
    expect(spread?.reason).toBe(reason);
    expect(spread?.message).toContain(words);
  });
});

describe('a replica that is ready but not in sync', () => {
  const late = reconciled(group({}, {}, { isInSync: false }));

  test('stops counting for the disruption budget', () => {
    expect(late.quiet.filter(({ kind }) => kind === 'MarkInSync')).toMatchObject([
      { pod: 'it-0-2', isInSync: false },
    ]);
    expect(late.groups[0]?.latePods).toEqual(['it-0-2']);
    expect(late.condition('EvictionBlocked')).toMatchObject({
      status: 'True',
      message: 'no broker of it-0 may be evicted: 2 must stay in sync, and it waits for it-0-2',
    });
  });

  test('is named although the set is ready', () => {
    expect(late.status.phase).toBe('Degraded');
    expect(late.condition('Ready')).toMatchObject({
      status: 'True',
      reason: 'Degraded',
      message: '1 of 1 groups take messages, but in sync are it-0: 2 of 3',
    });
  });

  test('counts again when it has caught up', () => {
    const whole = reconciled(group({}, {}, { pod: { hasInSyncLabel: false } }));
    expect(whole.quiet.filter(({ kind }) => kind === 'MarkInSync')).toMatchObject([
      { pod: 'it-0-2', isInSync: true },
    ]);
    expect(whole.condition('EvictionBlocked')?.status).toBe('False');
  });
});

test('while no controller answers, the labels stay and no broker may be evicted', () => {
  const { groups, quiet, condition } = reconciled([{ isUnknown: true }]);
  expect(quiet.filter(({ kind }) => kind === 'MarkInSync')).toEqual([]);
  expect(groups[0]?.isEvictable).toBe(false);
  expect(condition('EvictionBlocked')?.message).toContain('no controller answers');
});

test('a group that is being removed is still said to lack copies', () => {
  const leaving = { isLeaving: true, members: [{}, {}, { isInSync: false }] };
  const { condition } = reconciled([{}, leaving], { groups: 1 });
  expect(condition('ReplicationHealthy')?.message).toBe('in sync are it-1: 2 of 3');
});

test('controllers are blamed only if there are some, and they are silent', () => {
  const dledger = { election: 'DLedger', controllers: undefined };
  for (const one of [{}, { isUnknown: true }, { master: -1 }, { master: -1, isUnknown: true }]) {
    expect(JSON.stringify(reconciled([one], dledger).status)).not.toMatch(/controller/i);
  }
  const { condition } = reconciled([{}, { isUnknown: true }]);
  expect(condition('EvictionBlocked')?.message).toContain('do not know its brokers yet');
});

test('a dead node is named, and the set has failed only if a group takes no messages', () => {
  const pod = { isReady: false, isCutOff: true, readinessSinceMs: 0 };
  const dead = { pod, answers: undefined, isAlive: false };
  const { status, condition } = reconciled(group({}, {}, dead));
  expect(condition('Stalled')?.message).toContain('its node node2 does not answer');
  expect(status.phase).toBe('Degraded');
  expect(reconciled([{ master: -1, members: [{}, dead, dead] }]).status.phase).toBe('Failed');
  const evicted = reconciled(group({ ...dead, pod: { ...pod, isDeleting: true } }, {}, {}));
  expect(evicted.condition('Ready')?.message).toContain('its node node0 does not answer');
});

test('a pod that is missing during an update does not announce an interruption', () => {
  const members = [{ pod: { revision: 'old' } }, {}];
  const { condition } = reconciled([{ members, set: { replicas: 3 } }]);
  expect(condition('AvailabilityRisk')?.status).toBe('False');
});

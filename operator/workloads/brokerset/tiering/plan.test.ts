/** Plans for groups with replicas, and with a second site. */
import { expect, test } from 'vitest';
import { annotations } from '../../../../manifest/mod.ts';
import { BROKER_KEYS } from '../../../../test/fakes/operator/scaled-cluster.ts';
import { claimFacts } from '../../core/claim-facts.ts';
import { exampleClaim, NOW_MS } from '../../core/fixtures/facts.ts';
import { exampleFacts, exampleGroup, exampleObserved, exampleSet } from '../fixtures/observed.ts';
import { reconciled } from '../fixtures/replicated.ts';
import type { ObservedGroup } from '../observed.ts';
import { plan } from '../plan.ts';

const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', secretName: 'keys' };
const SPEC = { tiering: { s3 }, retentionHours: 2000 };
const TIERED = { tierEndpoint: s3.endpoint, tierId: 'old', tierRetentionHours: '2000' };
const since = new Date(NOW_MS).toISOString();
const history = { drain: { step: 'History', since, checkedAt: since, blockers: [] } };

const planOf = (groups: ObservedGroup[], spec = {}) =>
  plan(exampleObserved(groups, { brokerSet: exampleSet({ ...SPEC, ...spec }) }), BROKER_KEYS);
const fileOf = (facts: Parameters<typeof exampleGroup>[1]) =>
  planOf([exampleGroup(0, facts)]).groups[0]?.properties;

test.each([
  ['one runs without the bucket', [TIERED, {}], '72', '2000'],
  ['one is silent', [TIERED, undefined], '2000', '2000'],
  ['all run with the bucket', [TIERED, TIERED], '2000', '6'],
  ['one is silent later', [TIERED, undefined], '6', '6'],
  ['one still runs with it off', [TIERED, { ...TIERED, tierRetentionHours: '0' }], '6', '2000'],
])('the volumes keep less only when no broker would lose messages: %s', (_, all, was, wanted) => {
  const brokers = all.map((settings) => ({ settings }));
  const file = { ...TIERED, fileReservedTime: was };
  expect(fileOf({ brokers, file })?.['fileReservedTime']).toBe(wanted);
});

test('a group keeps its id, a standby takes that of the primary, and a new log gets a new one', () => {
  const standby = { brokers: [{ site: { role: 'standby' } as never }], file: TIERED };
  expect(fileOf(standby)?.['tierId']).toBe('old');
  expect(fileOf({ ...standby, peerSettings: { tierId: 'east' } })?.['tierId']).toBe('east');
  const claims = [exampleClaim('it-0', { tierId: 'kept' })];
  expect(fileOf({ claims, file: undefined })?.['tierId']).toBe('kept');
  expect(fileOf({})?.['tierId']).toMatch(/^uid-of-i-\w+$/);
});

test('a copy of a claim does not have the id of the original', () => {
  const marks = { [annotations.tierId.name]: 'kept first' };
  const idOf = (uid: string) =>
    claimFacts({ metadata: { uid, annotations: marks }, spec: {} } as never).tierId;
  expect([idOf('first'), idOf('copy')]).toEqual(['kept', undefined]);
});

test.each([
  [{}, 2],
  [{ backup: { s3 } }, 1],
  [{ tiering: { s3, historyReplicas: 9 } }, 3],
])('with %o, a group of 3 serves its history with %i brokers', (spec, copies) => {
  const { groups } = reconciled([{}, { isLeaving: true, was: history }], {
    ...SPEC,
    groups: 1,
    ...spec,
  });
  expect(groups[1]).toMatchObject({ copies, replicas: copies < 3 ? 2 : 3 });
});

test('a group keeps all its brokers until its delayed messages are delivered', () => {
  const queues = [{ queueId: 0, offsetMin: 0, offsetMax: 3, consumerOffsets: new Map() }];
  const stepWith = (timed: number) => {
    const leaving = exampleGroup(1, {
      isWanted: false,
      topics: [],
      contents: [{ topic: 'a', kind: 'user', queues, newestMs: NOW_MS, retentionHours: 1 }],
      settings: { brokerPermission: '4' },
      facts: exampleFacts({ pending: { delayed: new Map(), timed, transactions: 0 } }),
    });
    return planOf([exampleGroup(0, { topics: [] }), leaving]).scaling.drains.get('it-1');
  };
  expect(stepWith(1)?.step).toBe('Emptying');
  expect(stepWith(0)).toMatchObject({
    step: 'History',
    history: { expiresMs: NOW_MS + 3_600_000 },
  });
});

test('a group that returns from its history opens when it has its copies again', () => {
  const spec = { replicas: 3, controllers: { addresses: ['c:1'] } };
  const accessWith = (inSync: number) => {
    const replicas = [0, 1, 2].map((id) => {
      return { id, address: `it-0-${id}.it-0:1`, isAlive: true, isInSync: id < inSync };
    });
    const group = exampleGroup(0, {
      file: { brokerPermission: '4' },
      brokers: [{}, {}, {}],
      replicas: { masterId: 0, masterEpoch: 1, syncStateSetEpoch: 1, replicas },
    });
    return planOf([group], spec).scaling.access.get('it-0');
  };
  expect([accessWith(1), accessWith(2)]).toEqual(['ReadOnly', 'Open']);
});

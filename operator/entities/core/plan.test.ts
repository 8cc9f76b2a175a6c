import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { BrokerView, Observed } from './observe.ts';
import { planEntity } from './plan.ts';

interface Settings {
  readonly queues: number;
}

const wishes = {
  settingsFor: () => ({ queues: 8 }),
  differences: (wanted: Settings, is: Settings) =>
    wanted.queues === is.queues ? [] : [`queues is ${is.queues}, wanted ${wanted.queues}`],
};

const broker = (group: string, found: BrokerView<Settings>['found']): BrokerView<Settings> => ({
  group,
  address: `${group}:10911`,
  found,
});

const observed: Observed<Settings> = {
  cluster: { state: 'there', shown: 'shop/orders' },
  isManaged: true,
  mayAdopt: false,
  isClaimed: true,
  wasSynced: true,
  hasFinalizer: false,
  wantsFinalizer: false,
  isNamespaceTerminating: false,
  missingSets: [],
  brokers: [broker('a', { queues: 8 }), broker('b', { queues: 8 })],
};

const plan = (changes: Partial<Observed<Settings>> = {}) =>
  planEntity({ ...observed, ...changes }, wishes);
const kinds = (changes: Partial<Observed<Settings>>) =>
  plan(changes).actions.map(({ kind }) => kind);
const conditionOf = (changes: Partial<Observed<Settings>>, type: string) =>
  plan(changes).conditions.find((condition) => condition.type === type);

describe('an object that stays', () => {
  test('is synced without an action when every broker has it as the spec says', () => {
    expect(plan()).toMatchObject({ actions: [], isSynced: true, phase: 'Ready' });
    expect(plan().requeueAfterMs).toBe(300_000);
  });

  test('is claimed once, before the first broker is changed', () => {
    const brokers = [broker('a', 'none'), broker('b', 'none')];
    expect(kinds({ brokers, isClaimed: false })).toEqual(['Claim', 'Put', 'Put']);
    expect(kinds({ brokers })).toEqual(['Put', 'Put']);
  });

  test('that exists with the same settings is adopted silently', () => {
    expect(plan({ isClaimed: false }).actions).toEqual([{ kind: 'Claim', isAdoption: true }]);
  });

  test('that exists with other settings is not touched, unless an annotation allows it', () => {
    const brokers = [broker('a', { queues: 4 }), broker('b', 'none')];
    const conflict = { brokers, isClaimed: false };
    expect(kinds(conflict)).toEqual([]);
    expect(conditionOf(conflict, 'Stalled')).toMatchObject({
      reason: 'Conflict',
      message: expect.stringContaining('a with other settings (queues is 4, wanted 8)'),
    });
    expect(kinds({ ...conflict, mayAdopt: true })).toEqual(['Claim', 'Put', 'Put']);
  });

  test('is repaired when a broker has other settings; the event tells a repair from a new spec', () => {
    const brokers = [broker('a', { queues: 4 }), broker('b', 'none')];
    expect(plan({ brokers }).actions).toMatchObject([
      { kind: 'Put', group: 'a', why: 'drift', differences: ['queues is 4, wanted 8'] },
      { kind: 'Put', group: 'b', why: 'create' },
    ]);
    expect(plan({ brokers, wasSynced: false }).actions[0]).toMatchObject({ why: 'change' });
  });

  test('has its finalizer before the first broker is changed, and only while it needs one', () => {
    const brokers = [broker('a', 'none')];
    expect(kinds({ brokers, isClaimed: false, wantsFinalizer: true })).toEqual([
      'AddFinalizer',
      'Claim',
      'Put',
    ]);
    expect(kinds({ hasFinalizer: true })).toEqual(['DropFinalizer']);
  });

  test.each(['missing', 'deleting'] as const)('has no finalizer if its cluster is %s', (state) => {
    const alone = { cluster: { state, shown: 'x/y' }, wantsFinalizer: true };
    const unusable = { reason: 'InvalidSpec', message: 'no' } as const;
    expect(kinds({ ...alone, hasFinalizer: true })).toEqual(['DropFinalizer']);
    expect(kinds({ ...alone, hasFinalizer: true, unusable })).toEqual(['DropFinalizer']);
    expect(kinds(alone)).toEqual([]);
  });

  test('is not ready while one of its broker sets is missing; the others have it', () => {
    expect(plan({ missingSets: ['extra'] })).toMatchObject({ actions: [], isSynced: false });
    expect(conditionOf({ missingSets: ['extra'] }, 'Ready')).toMatchObject({
      status: 'False',
      reason: 'ClusterNotReady',
      message: 'a, b have it, and it waits for broker set extra: no group of it serves',
    });
  });

  test('is not ready while a broker does not answer; the other brokers are updated', () => {
    const silent = broker('b', undefined);
    expect(conditionOf({ brokers: [broker('a', { queues: 8 }), silent] }, 'Ready')).toMatchObject({
      status: 'False',
      reason: 'BrokersUnreachable',
      message: 'no answer from b',
    });
    expect(kinds({ brokers: [broker('a', 'none'), silent] })).toEqual(['Put']);
  });

  test.each([
    [{ cluster: { state: 'notAllowed', shown: 'x/y' } }, 'NamespaceNotAllowed'],
    [{ olderDuplicate: 'shop/first' }, 'Duplicate'],
    [{ unusable: { reason: 'NotImplemented', message: 'later' } }, 'NotImplemented'],
  ] as const)('is stalled and nothing is done: %j', (changes, reason) => {
    const brokers = [broker('a', 'none')];
    expect(kinds({ ...changes, brokers })).toEqual([]);
    expect(conditionOf({ ...changes, brokers }, 'Stalled')).toMatchObject({ reason });
  });

  test.each([
    [{ cluster: { state: 'missing', shown: 'x/y' } }, 'ClusterNotFound', 'x/y does not exist'],
    [{ cluster: { state: 'deleting', shown: 'x/y' } }, 'ClusterNotReady', 'is being deleted'],
    [{ brokers: [] }, 'ClusterNotReady', 'has no broker group that serves yet'],
    [{ brokers: [], missingSets: ['other'] }, 'ClusterNotReady', 'serves yet in broker set other'],
    [{ isManaged: false }, 'Unmanaged', 'gantrymq.io/managed'],
  ] as const)('waits: %j', (changes, reason, message) => {
    expect(kinds(changes)).toEqual([]);
    expect(conditionOf(changes, 'Ready')).toMatchObject({
      reason,
      message: expect.stringContaining(message),
    });
  });
});

describe('an object that is deleted', () => {
  const going = { deletedForMs: 1000, hasFinalizer: true, wantsFinalizer: true };

  test('is removed from every broker, then from the routes, then loses its finalizer', () => {
    expect(kinds(going)).toEqual(['Remove', 'Remove']);
    const brokers = [broker('a', 'none'), broker('b', 'none')];
    expect(plan({ ...going, brokers }).actions).toMatchObject([
      { kind: 'Forget' },
      { kind: 'DropFinalizer', event: 'Removed' },
    ]);
  });

  test.each([
    [{ wantsFinalizer: false }, 'deletionPolicy is not Delete'],
    [{ cluster: { state: 'missing', shown: 'x/y' } }, 'x/y is gone'],
    [{ cluster: { state: 'deleting', shown: 'x/y' } }, 'x/y is being deleted'],
    [{ olderDuplicate: 'shop/first' }, 'it belongs to shop/first'],
    [{ isManaged: false }, 'not managed'],
    [{ isClaimed: false }, 'never got'],
    [{ unusable: { reason: 'InvalidSpec', message: 'x' } }, 'cannot be used'],
  ] as const)('stays on the brokers: %j', (changes, why) => {
    expect(plan({ ...going, ...changes }).actions).toEqual([
      { kind: 'DropFinalizer', event: 'Released', why: expect.stringContaining(why) },
    ]);
  });

  test('waits for brokers that do not answer, unless its namespace has been terminating for long', () => {
    const brokers = [broker('a', undefined), broker('b', { queues: 8 })];
    expect(kinds({ ...going, brokers })).toEqual(['Remove']);
    const long = { ...going, brokers, deletedForMs: 300_001 };
    expect(kinds(long)).toEqual(['Remove']);
    expect(kinds({ ...long, isNamespaceTerminating: true })).toEqual(['Remove', 'DropFinalizer']);
    expect(kinds({ ...going, brokers, isNamespaceTerminating: true })).toEqual(['Remove']);
  });

  test('is not reported as removed when the cluster shows no broker at all', () => {
    expect(kinds({ ...going, brokers: [] })).toEqual([]);
  });

  test('is left alone without our finalizer', () => {
    expect(plan({ ...going, hasFinalizer: false })).toMatchObject({ actions: [], conditions: [] });
  });
});

const found = fc.oneof(
  fc.constant(undefined),
  fc.constant('none' as const),
  fc.record({ queues: fc.constantFrom(4, 8) }),
);

const anything: fc.Arbitrary<Observed<Settings>> = fc.record({
  cluster: fc.record({
    state: fc.constantFrom('missing', 'notAllowed', 'deleting', 'there', 'there', 'there'),
    shown: fc.constant('shop/orders'),
  }),
  olderDuplicate: fc.option(fc.constant('shop/first'), { nil: undefined, freq: 8 }),
  isManaged: fc.boolean(),
  mayAdopt: fc.boolean(),
  isClaimed: fc.boolean(),
  wasSynced: fc.boolean(),
  hasFinalizer: fc.boolean(),
  wantsFinalizer: fc.boolean(),
  deletedForMs: fc.option(fc.integer({ min: 0, max: 600_000 }), { nil: undefined }),
  isNamespaceTerminating: fc.boolean(),
  missingSets: fc.subarray(['main', 'other']),
  brokers: fc
    .array(found, { maxLength: 4 })
    .map((list) => list.map((one, index) => broker(`g${index}`, one))),
});

describe('whatever is observed', () => {
  test('no silent broker is changed, and none without need', async () => {
    const idleActions = (seen: Observed<Settings>) => {
      const wasFound = (group: string) =>
        seen.brokers.find((view) => view.group === group)?.found ?? 'silent';
      return plan(seen).actions.filter((action) => {
        if (action.kind === 'Remove') return typeof wasFound(action.group) !== 'object';
        if (action.kind !== 'Put') return false;
        const was = wasFound(action.group);
        return was === 'silent' || (was !== 'none' && was.queues === action.settings.queues);
      });
    };
    await fc.assert(
      fc.property(anything, (seen) => {
        expect(idleActions(seen)).toEqual([]);
      }),
    );
  });

  test('only an object with a claim changes brokers', async () => {
    await fc.assert(
      fc.property(anything, (seen) => {
        const actions = kinds(seen);
        const put = actions.indexOf('Put');
        const claim = seen.isClaimed ? -1 : actions.indexOf('Claim');
        expect(put < 0 || seen.isClaimed || (claim >= 0 && claim < put)).toBe(true);
      }),
    );
  });

  test('brokers lose a topic or group only through an object that claims it and has deletionPolicy Delete', async () => {
    await fc.assert(
      fc.property(anything, (seen) => {
        const may = seen.isClaimed && seen.wantsFinalizer && seen.isManaged;
        expect(may || !kinds(seen).includes('Remove')).toBe(true);
      }),
    );
  });

  test('carrying out the plan leads to a state without further actions', async () => {
    await fc.assert(
      fc.property(anything, (first) => {
        let seen = first;
        for (let round = 0; round < 4; round++) seen = after(seen);
        expect(kinds(seen)).toEqual([]);
      }),
    );
  });
});

/** The observed state after the actions of a plan. */
function after(seen: Observed<Settings>): Observed<Settings> {
  let next = seen;
  for (const action of plan(seen).actions) {
    if (action.kind === 'AddFinalizer') next = { ...next, hasFinalizer: true };
    if (action.kind === 'DropFinalizer') next = { ...next, hasFinalizer: false };
    if (action.kind === 'Claim') next = { ...next, isClaimed: true };
    if (action.kind !== 'Put' && action.kind !== 'Remove') continue;
    const became = action.kind === 'Put' ? action.settings : ('none' as const);
    const brokers = next.brokers.map((view) =>
      view.group === action.group ? { ...view, found: became } : view,
    );
    next = { ...next, brokers };
  }
  return next;
}

import { describe, expect, test } from 'vitest';
import { brokerProperties } from '../../../../manifest/mod.ts';
import { timeText } from '../../../kube/mod.ts';
import { NOW_MS } from '../../core/fixtures/facts.ts';
import { exampleFacts, exampleGroup, exampleSet } from '../fixtures/observed.ts';
import { planScaling } from './plan.ts';

interface Situation {
  readonly step: string;
  readonly timed?: number;
  readonly approved?: string;
}

/** Group 1 has been closed for writing for an hour, and has `timed` messages left. */
function plan(drain: object, { step, timed = 0, approved = '' }: Situation) {
  const since = timeText(NOW_MS - 3_600_000);
  const { metadata, spec } = exampleSet({ drain }, { 'gantrymq.io/approve': approved });
  const leaving = exampleGroup(1, {
    isWanted: false,
    topics: [],
    contents: [],
    file: brokerProperties(exampleSet(), { group: 'it-1', nameServers: [], access: 'ReadOnly' }),
    settings: { brokerPermission: '4' },
    facts: exampleFacts({ pending: { delayed: new Map(), timed, transactions: 0 } }),
    was: {
      index: 1,
      name: 'it-1',
      members: [],
      drain: { step, since, startedAt: since, blockers: [] },
    },
  });
  const groups = [exampleGroup(0, { topics: [] }), leaving];
  const facts = { groups, otherGroups: [], metadata, spec, clusterName: 'it', nowMs: NOW_MS };
  const { access, blocked, drains } = planScaling(facts);
  const note = drains.get('it-1');
  return { access: access.get('it-1'), step: note?.step, startedMs: note?.startedMs, ...blocked };
}

test('with the policy Manual, an empty group stays closed until a person approves', () => {
  const waiting = plan({ policy: 'Manual' }, { step: 'WriteClosed' });
  expect(waiting).toMatchObject({
    access: 'ReadOnly',
    step: 'WriteClosed',
    reason: 'AwaitsApproval',
  });
  const [, approved = ''] = /approve=([^`]+)`/.exec(waiting.message ?? '') ?? [];
  expect(plan({ policy: 'Manual' }, { step: 'WriteClosed', approved }).step).toBe('Stopping');
  expect(plan({ policy: 'Manual' }, { step: 'WriteClosed', approved, timed: 1 }).step).toBe(
    'Emptying',
  );
});

describe('after drain.timeout', () => {
  const givenUp = { access: 'Open', step: 'TimedOut', reason: 'TimedOut' };

  test('a group that is not empty takes messages again, and stays so', () => {
    expect(plan({ timeout: '1h' }, { step: 'Emptying', timed: 1 })).toMatchObject(givenUp);
    expect(plan({ timeout: '1h' }, { step: 'TimedOut' })).toMatchObject(givenUp);
  });

  test('the wait for an approval does not count, if the group turns out not to be empty', () => {
    const drain = { policy: 'Manual', timeout: '1h' };
    expect(plan(drain, { step: 'WriteClosed' }).startedMs).toBe(NOW_MS - 3_600_000);
    expect(plan(drain, { step: 'WriteClosed', timed: 1 })).toMatchObject({
      access: 'ReadOnly',
      step: 'Emptying',
      startedMs: NOW_MS,
    });
    const unsettled = { ...drain, settle: '2h' };
    expect(plan(unsettled, { step: 'WriteClosed', timed: 1 })).toMatchObject(givenUp);
  });

  test('an empty group is still removed, and a longer timeout goes on', () => {
    expect(plan({ timeout: '1h' }, { step: 'WriteClosed' }).step).toBe('Stopping');
    expect(plan({ timeout: '2h' }, { step: 'TimedOut', timed: 1 })).toMatchObject({
      access: 'ReadOnly',
      step: 'Emptying',
    });
  });
});

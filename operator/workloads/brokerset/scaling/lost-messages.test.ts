/** Each step that gives up a broker or its volume, with each thing that the broker may say. */
import { describe, expect, test } from 'vitest';
import { exampleClaim, exampleStatefulSet, NOW_MS } from '../../core/fixtures/facts.ts';
import { type Group, type Member, reconciled } from '../fixtures/replicated.ts';

const SITE = { site: { name: 'east', other: { name: 'west', namespace: 'west' } } };
const EPHEMERAL = { storage: { ephemeral: {} } };
const NONE = { lostMessages: 0 };

interface Step {
  readonly spec?: object;
  readonly group?: Group;
  /** The broker `it-0-2`, which the step gives up. */
  readonly broker?: Member;
  readonly others?: Member;
}

const claim = (facts: object) => [exampleClaim('it-0', { name: 'data-it-0-2', ...facts })];
const LEAVES = { spec: { replicas: 2 }, broker: { isWanted: false } };
const MOVES = {
  spec: { storage: { storageClassName: 'fast', migrate: true } },
  others: { claims: claim({ storageClass: 'fast' }) },
  group: {
    set: {
      claimTemplates: exampleStatefulSet('it-0').claimTemplates.map((template) => ({
        ...template,
        spec: { ...template.spec, storageClassName: 'fast' },
      })),
    },
  },
};
const STOPPING = { step: 'Stopping', since: new Date(NOW_MS).toISOString(), blockers: [] };
const GROUP_LEAVES = {
  spec: { groups: 0 },
  group: {
    isLeaving: true,
    master: -1,
    was: { drain: STOPPING },
    peerSettings: { siteGroupRemoved: 'true' },
  },
};
const DELETED = { claims: claim({ isDeleting: true }) };

/** The steps for a broker that runs. */
const STEPS: Readonly<Record<string, Step>> = {
  'replicas is lowered': LEAVES,
  'replicas is lowered, and it is the master': { ...LEAVES, group: { master: 2 } },
  'its group is removed': GROUP_LEAVES,
  'the storage class changes': MOVES,
  'its claim is deleted, and its pod is outdated': {
    broker: { ...DELETED, pod: { revision: 'old' } },
  },
  'its claim is deleted, and the set is suspended': { spec: { suspend: true }, broker: DELETED },
  'its storage is ephemeral, and its pod is outdated': {
    spec: EPHEMERAL,
    broker: { claims: [], pod: { revision: 'old' } },
  },
  'its storage is ephemeral, and the set is suspended': {
    spec: { ...EPHEMERAL, suspend: true },
    broker: { claims: [] },
  },
};

/** The steps for a broker that does not answer. */
const SILENT_STEPS: Readonly<Record<string, Step>> = {
  'replicas is lowered': LEAVES,
  'replicas is lowered, and it has no pod': {
    spec: LEAVES.spec,
    group: { members: [NONE, NONE], set: { replicas: 3 } },
  },
  'its group is removed': GROUP_LEAVES,
};

function outcomeOf(step: Step, { spec, broker, group }: Step, approved = '') {
  const other = { ...NONE, ...step.others };
  const members = [other, other, { ...step.broker, ...broker }];
  const was = { ...step.group?.was, ...group?.was };
  const { disruptive, groups, status } = reconciled(
    [{ members, ...step.group, was }],
    { ...step.spec, ...spec },
    approved,
  );
  const said = (status.conditions ?? []).map(({ message }) => message).join('\n');
  const [noted] = status.groupStatus ?? [];
  return {
    goesOn: disruptive !== undefined || groups[0]?.replicas !== 3,
    said,
    drainStep: noted?.drain?.step,
    approval: /approve=([^`]+)`/.exec(said)?.[1],
    mayKeepLostMessages: noted?.mayKeepLostMessages,
  };
}

describe.each([
  ['with a second site', SITE],
  ['after `site` is removed', {}],
])('%s', (_when, spec) => {
  test.each(Object.entries(STEPS))('a broker keeps its lost messages when %s', (_name, step) => {
    expect(outcomeOf(step, { spec, broker: NONE }).goesOn).toBe(true);
    const { goesOn, said, approval } = outcomeOf(step, { spec, broker: { lostMessages: 2 } });
    expect([goesOn, approval]).toEqual([false, undefined]);
    expect(said).toContain('it-0-2 keeps 2 lost messages. Run `gantry admin site resend`');
  });
});

describe.each(Object.entries(SILENT_STEPS))('a broker does not answer when %s', (_name, step) => {
  const broker = { answers: undefined, isAlive: false };

  test('with a second site, the step waits for an approval', () => {
    const { goesOn, said, approval } = outcomeOf(step, { spec: SITE, broker });
    expect([goesOn, said]).toEqual([false, expect.stringMatching(/it-0-2.*may keep lost mess/)]);
    expect(outcomeOf(step, { spec: SITE, broker }, approval).goesOn).toBe(true);
  });

  test('after `site` is removed, it waits unless the broker has said that it keeps none', () => {
    const goesOnAfter = (before: Member) => {
      const { mayKeepLostMessages = [] } = outcomeOf({}, { spec: SITE, broker: before });
      return outcomeOf(step, { broker, group: { was: { mayKeepLostMessages } } }).goesOn;
    };
    expect([NONE, { lostMessages: 2 }, broker].map(goesOnAfter)).toEqual([true, false, false]);
  });
});

test('no approval gives up a broker that is known to keep lost messages', () => {
  const { approval } = outcomeOf(LEAVES, { spec: SITE });
  const broker = { lostMessages: 1 };
  expect(outcomeOf(LEAVES, { spec: SITE, broker }, approval).goesOn).toBe(false);
});

test('a suspension does not end the wait of a group that is being removed', () => {
  const spec = { ...SITE, suspend: true };
  const stepWith = (broker: Member) => outcomeOf(GROUP_LEAVES, { spec, broker }).drainStep;
  expect([NONE, { lostMessages: 2 }, {}].map(stepWith)).toEqual([
    'Stopping',
    'Checking',
    'Checking',
  ]);
});

test('a broker that never got a volume keeps nothing', () => {
  const broker = { answers: undefined, claims: claim({ phase: 'Pending', volume: undefined }) };
  expect(outcomeOf(LEAVES, { spec: SITE, broker }).goesOn).toBe(true);
});

test('a volume that no node can reach is replaced without a person', () => {
  const spec = { ...SITE, recovery: { replaceLostVolumes: true } };
  const pod = { isReady: false, ip: undefined, node: undefined };
  const broker = { answers: undefined, isAlive: false, volumeLoss: 'Certain', pod } as const;
  expect(outcomeOf({}, { spec, broker }).goesOn).toBe(true);
});

test('a pod is replaced as usual if its volume stays', () => {
  const broker = { lostMessages: 2, pod: { revision: 'old' } };
  expect(outcomeOf({}, { spec: SITE, broker }).goesOn).toBe(true);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { SiteSpec, SiteStatus } from '../../../manifest/mod.ts';
import type { SiteGroup } from '../../admin/mod.ts';
import { isSwitchoverDue, siteStatusOf, withFewWrites } from './status.ts';

const SPEC: SiteSpec = { name: 'west', primary: 'west', secretName: 'a', other: { name: 'east' } };
const FACTS = {
  spec: SPEC,
  uid: 'a',
  before: undefined,
  unopened: new Set<string>(),
  isSecond: false,
  nowMs: 0,
};

function group(brokerName: string, role: SiteGroup['role'], elected: object = {}): SiteGroup {
  const all = { generation: 1, own: { epoch: 1, logEnd: 1 }, ...elected };
  return { brokerName, role, obstacles: [], elected: all as never };
}

const STEPS = [
  'edit',
  'revert',
  'guess',
  'take',
  'give',
  'replaceGroup',
  'silence',
  'look',
] as const;

test('only a manifest that was applied since the site last gave up its role, with a number not used before, switches over', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom(...STEPS), fc.nat(9)), { size: 'large', maxLength: 40 }),
      (steps) => {
        let [name, generation, isPrimary, isFresh, spec] = ['a', 1, false, false, SPEC];
        let before: SiteStatus | undefined;
        const [used, spent]: [SiteSpec[], SiteSpec[]] = [[], []];
        const look = (seen = group(name, isPrimary ? 'primary' : 'standby', { generation })) =>
          (before = siteStatusOf({ ...FACTS, spec, before, groups: [seen] }));
        look();
        for (const [step, number] of steps) {
          ({
            edit: () => {
              [spec, isFresh] = [{ ...SPEC, generation: look().generation }, true];
              used.push(spec);
              expect(isSwitchoverDue(spec, look())).toBe(!isPrimary);
            },
            revert: () => ([spec, isFresh] = [spent[number] ?? SPEC, false]),
            guess: () =>
              ([spec, isFresh] = [{ ...SPEC, generation: look().generation + 1 + number }, false]),
            take: () => (isPrimary = true),
            give: () => {
              [generation, isPrimary, isFresh] = [generation + 2, false, false];
              spent.push(...used.splice(0));
            },
            replaceGroup: () => {
              look();
              [name, generation] = [`${name}a`, isPrimary ? 0 : 1];
              look();
            },
            silence: () => look({ brokerName: name, role: 'unknown', obstacles: [] }),
            look: () => expect(isSwitchoverDue(spec, look()) && !isFresh).toBe(false),
          })[step]();
        }
      },
    ),
  );
});

test('an approval fits no other log, election, set of groups or cluster', () => {
  const cut = (more = {}) => group('a', 'standby', { problem: 'no answer', ...more });
  const steps = [
    { groups: [cut()] },
    { groups: [cut()], uid: 'b' },
    { groups: [cut({ own: { epoch: 2, logEnd: 1 } })] },
    { groups: [cut({ own: { epoch: 1, logEnd: 2 } })] },
    { groups: [cut(), group('b', 'unknown')] },
  ].map((facts) => siteStatusOf({ ...FACTS, ...facts }).promotion?.approve);
  expect(new Set(steps).size).toBe(steps.length);
});

test('figures are those of the worst group, and are renewed twice a minute unless more has changed', () => {
  const at = (nowMs: number, elected = {}) => {
    const one = {
      ...group('a', 'standby', elected),
      behindBytes: 1,
      obstacles: [`${nowMs} ms behind`],
    };
    const groups = [
      { ...one, completeUntilMs: nowMs },
      { ...one, brokerName: 'b', completeUntilMs: 1000 },
    ];
    return siteStatusOf({ ...FACTS, groups, nowMs });
  };
  const before = at(5000);
  expect(before).toMatchObject({ behindBytes: 2, completeUntil: '1970-01-01T00:00:01Z' });
  expect(withFewWrites(at(34_000), before)).toBe(before);
  expect(withFewWrites(at(35_000), before)).not.toBe(before);
  const missed = { bytes: 7, fromMs: 0, untilMs: 1000 };
  expect(withFewWrites(at(6000, { missed }), before).missed).toContain('a, b: 7 bytes');
});

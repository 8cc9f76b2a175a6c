/** No answer means unknown. The tests know the true state of a group, and hide parts of it. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { retentionFactsOf } from '../../../admin/mod.ts';
import type { BrokerSetStatus } from '../../../manifest/mod.ts';
import { exampleClaim, NOW_MS } from '../core/fixtures/facts.ts';
import { exampleFacts } from './fixtures/observed.ts';
import { type Group, type Member, reconciled } from './fixtures/replicated.ts';

const SILENT: Member = {
  answers: undefined,
  brokerId: undefined,
  facts: undefined,
  settings: undefined,
};
const DOWN: Member = { ...SILENT, pod: { isReady: false }, isAlive: false, isInSync: false };
const ORDINALS = [0, 1, 2];

/** A moment of a group that serves with all its messages. At most one replica is down. */
const moments = fc.record({
  master: fc.constantFrom(...ORDINALS),
  down: fc.option(fc.constantFrom(...ORDINALS), { freq: 2 }),
  /** Whether the replica that is down has no volume that a node can reach. */
  isVolumeLost: fc.boolean(),
  silent: fc.subarray(ORDINALS),
  areControllersSilent: fc.boolean(),
  isRolling: fc.boolean(),
});

type Moment = typeof moments extends fc.Arbitrary<infer T> ? T : never;

function groupAt(moment: Moment, before: BrokerSetStatus | undefined): Group {
  const { master, down, isVolumeLost, silent, areControllersSilent, isRolling } = moment;
  const members = ORDINALS.map((ordinal): Member => {
    // As in most groups, the claims are older than the oldest message.
    const claims = [exampleClaim('it-0', { uid: `uid-${ordinal}`, createdAtMs: 0 })];
    if (ordinal === down && ordinal !== master) {
      const pod = { isReady: false, readinessSinceMs: isVolumeLost ? 0 : NOW_MS };
      return { ...DOWN, pod, claims, ...(isVolumeLost && { volumeLoss: 'Certain' }) };
    }
    const pod = isRolling && ordinal === master ? { revision: 'former' } : {};
    return { pod, claims, ...(silent.includes(ordinal) && SILENT) };
  });
  return { members, master, isUnknown: areControllersSilent, was: before?.groupStatus?.[0] ?? {} };
}

const UNTRUE = /are lost|empty volume|restore a backup|no master|is within|not in sync: it-0-\d,/;

test('whoever does not answer, a group that serves gets no bad verdict and loses nothing', async () => {
  await fc.assert(
    fc.property(fc.array(moments, { minLength: 2, maxLength: 6 }), (history) => {
      let before: BrokerSetStatus | undefined;
      for (const moment of history) {
        const now = reconciled([groupAt(moment, before)], {}, '', before?.conditions);
        const { status, condition, disruptive } = now;
        const isWhole = moment.down === null || moment.down === moment.master;
        const [{ inSync, noMasterSince } = {}] = status.groupStatus ?? [];
        for (const { message } of status.conditions ?? []) expect(message).not.toMatch(UNTRUE);
        const good = [
          ...(condition('Stalled') ? [] : ['Ready']),
          ...(isWhole ? ['ReplicationHealthy'] : []),
        ];
        expect(good.filter((type) => condition(type)?.status === 'False')).toEqual([]);
        expect([undefined, isWhole ? 3 : 2]).toContain(inSync);
        expect(noMasterSince).toBeUndefined();
        expect([undefined, 'HandOver']).toContain(disruptive?.kind);
        before = status;
      }
    }),
  );
});

test.each([
  ['the controllers say so', { members: [SILENT, {}, {}], master: -1 }],
  ['the pod of the elected broker is down', { members: [DOWN, SILENT, {}] }],
  ['no other pod is ready', { members: [DOWN, {}, DOWN], isUnknown: true }],
])('a group has no master if %s', (_, group) => {
  const { condition } = reconciled([group]);
  expect(condition('ReplicationHealthy')).toMatchObject({ status: 'False', reason: 'NoMaster' });
  expect(condition('Ready')).toMatchObject({ status: 'False' });
});

test('a master that answers ends the time without a master, also without the controllers', () => {
  const was = { noMasterSince: '1970-01-01T00:00:00Z' };
  const since = (members: Member[]) =>
    reconciled([{ members, was, isUnknown: true }]).status.groupStatus?.[0]?.noMasterSince;
  expect(since([{}, {}, {}])).toBeUndefined();
  expect(since([SILENT, {}, {}])).toBe(was.noMasterSince);
});

test('only an answer ends the warning about a disk that fills up', () => {
  const state = { retentionBlockedBy: 'group billing on topic orders', diskFillRatio: '0.85' };
  const facts = exampleFacts({ retention: retentionFactsOf(new Map(Object.entries(state))) });
  const { conditions } = reconciled([{ members: [{ facts }, {}, {}] }]).status;
  const next = (master: Member) =>
    reconciled([{ members: [master, {}, {}] }], {}, '', conditions).condition('DiskFilling');
  expect(next(SILENT)?.message).toContain('group billing');
  expect(next({})).toBeUndefined();
});

import { expect, test } from 'vitest';
import type { GroupRestore } from '../../../manifest/mod.ts';
import { backupFactsOf } from '../../admin/facts.ts';
import { stampConditions } from '../../kube/mod.ts';
import { exampleFacts, exampleGroup, exampleSet } from '../brokerset/fixtures/observed.ts';
import { examplePod } from '../core/fixtures/facts.ts';
import type { Group } from './group.ts';
import { backupConditions, groupBackupStatus, setBackupStatus } from './set-status.ts';
import { backupsOfComponent, clusterBackupConditions, clusterBackupStatus } from './summary.ts';

const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', secretName: 's3' };
const nowMs = 100 * 60_000;
const at = (minute: number): string => new Date(minute * 60_000).toISOString();
const bucket = { id: 'one', restore: undefined, properties: {} };

/** What a broker says whose group can be restored between these minutes. */
const covers = (from: number, last: number, more: object = {}) => ({
  backupWindows: 1,
  backupFromTimestamp: from * 60_000,
  backupLastTimestamp: last * 60_000,
  backupLastBytes: last,
  ...more,
});

function groupOf(index: number, ...answers: readonly object[]): Group {
  const brokers = answers.map((answer) => {
    const state = new Map(Object.entries(answer).map(([key, value]) => [key, String(value)]));
    return { facts: exampleFacts(backupFactsOf(state)) };
  });
  return exampleGroup(index, { brokers, bucket });
}

const setOf = (...groups: Group[]) => ({
  brokerSet: exampleSet({ backup: { s3 } }),
  groups,
  nowMs,
});

test('a group has the newest backup that a broker knows, a set the times of all its groups', () => {
  const [one, other] = [groupOf(0, covers(10, 80), covers(20, 90)), groupOf(1, covers(5, 85))];
  const set = setOf(one, other);
  const backup = { lastAt: at(90), restorableFrom: at(20), lastBytes: 90 };
  expect(groupBackupStatus(one, set)).toEqual({ backup });
  expect(setBackupStatus(set).backup).toEqual({
    id: 'one',
    lastAt: at(85),
    restorableFrom: at(20),
  });
  expect(setBackupStatus(setOf(one, groupOf(1, covers(1, 2)))).backup).toEqual({
    id: 'one',
    lastAt: at(2),
  });
  const was = { index: 0, name: 'it-0', members: [], backup };
  expect(groupBackupStatus({ ...groupOf(0, {}), was }, set)).toEqual({ backup });
  expect(groupBackupStatus({ ...groupOf(0, { backupWindows: 0 }), was }, set)).toEqual({});
});

test.each([
  ['Current', 'True', covers(1, 90, { backupDueTimestamp: nowMs - 60_000 }), 'every group'],
  ['Gap', 'True', covers(50, 90, { backupGapTimestamp: 60_000 }), `${at(1)} and ${at(50)}`],
  ['Overdue', 'False', covers(1, 2, { backupDueTimestamp: 180_000 }), `due since ${at(3)}`],
  ['Failed', 'False', { backupFailure: 'no bucket' }, 'it-1-0: no bucket'],
  ['NoBackupYet', 'False', { backupWindows: 0 }, 'it-1 has no backup'],
  ['Unknown', 'Unknown', {}, 'no broker of it-1'],
])('the worst group decides the condition: %s', (reason, status, answer, words) => {
  expect(backupConditions(setOf(groupOf(0, covers(1, 90)), groupOf(1, answer)))).toEqual([
    { type: 'BackedUp', status, reason, message: expect.stringContaining(words) },
  ]);
});

test('a backup is not called overdue while a broker that may have taken it is silent', () => {
  const { brokers, ...group } = groupOf(0, covers(1, 2, { backupDueTimestamp: 180_000 }), {});
  const silent = brokers.map((one, index) => (index === 0 ? one : { ...one, answers: undefined }));
  const [condition] = backupConditions(setOf({ ...group, brokers: silent }));
  expect(condition).toMatchObject({ type: 'BackedUp', status: 'Unknown' });
});

const ended = 'its container ended: {"msg":"Started"}\nCannot restore group "shop-0": why';
test.each<[GroupRestore, string, string, string]>([
  ['Restored', '', 'Done', 'the groups are restored'],
  ['Restoring', '', 'Restoring', 'it-0 is being restored'],
  ['Restoring', ended, 'Failed', 'Cannot restore group "shop-0": why'],
  ['Skipped', '', 'Skipped', 'it-0 is not restored'],
])(
  'a group that is %s, with the trouble "%s", is shown as %s',
  (restore, message, reason, words) => {
    const pod = examplePod('it-0', { trouble: { reason: 'CrashLoop', message } });
    const groups = [exampleGroup(0, { pod, bucket: { ...bucket, restore } }), exampleGroup(1)];
    const brokerSet = exampleSet({ restore: { s3, cluster: 'shop' } });
    expect(backupConditions({ brokerSet, groups, nowMs })).toMatchObject([
      { type: 'Restored', reason, message: expect.stringMatching(`^${words}`) },
    ]);
  },
);

test('a cluster sums up the sets that have backups', () => {
  const componentOf = (set: Parameters<typeof setBackupStatus>[0]) =>
    backupsOfComponent({
      ...setBackupStatus(set),
      conditions: stampConditions(backupConditions(set), { generation: 1, nowMs }),
    });
  const without = componentOf({ ...setOf(groupOf(0, {})), brokerSet: exampleSet() });
  expect([without, clusterBackupStatus([without])]).toEqual([{}, {}]);
  const good = componentOf(setOf(groupOf(0, covers(1, 90))));
  const failing = componentOf(setOf(groupOf(1, covers(3, 60, { backupFailure: 'no bucket' }))));
  expect(clusterBackupStatus([without, good, failing])).toEqual({
    backup: { id: 'one', lastAt: at(60), restorableFrom: at(3) },
  });
  expect(clusterBackupConditions([without, good, failing])).toMatchObject([{ reason: 'Failed' }]);
  const young = componentOf(setOf(groupOf(1, { backupWindows: 0 })));
  expect(clusterBackupStatus([good, young])).toEqual({ backup: { id: 'one' } });
});

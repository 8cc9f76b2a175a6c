import { expect, test } from 'vitest';
import type { GroupRow } from '../../admin/mod.ts';
import { Snapshot } from './snapshot.ts';

function row(group: string, lag: number | null): GroupRow {
  const unknown = {
    members: null,
    lagMs: null,
    inPerSecond: null,
    outPerSecond: null,
    deadLetters: null,
  };
  return { group, lag, topics: [], isEnabled: true, ...unknown };
}

function snapshotOf(
  timestamp: number,
  groups: GroupRow[],
  before?: Snapshot,
  silent: string[] = [],
) {
  const gaps = silent.map((brokerName) => ({ brokerName, error: 'silent' }));
  return new Snapshot({ timestamp, groups, topics: [], gaps }, before);
}

test('unknown figures come last in both orders, and equal ones stay in the order of their names', () => {
  const { groups } = snapshotOf(0, [row('a', null), row('b', 5), row('c', 1), row('d', 5)]);
  const namesBy = (isDescending: boolean) =>
    groups
      .sorted('lag', isDescending)
      .map(({ group }) => group)
      .join('');
  expect([namesBy(true), namesBy(false)]).toEqual(['bdca', 'cbda']);
});

test('a search gives the same name first, then names that begin with it', () => {
  const { groups } = snapshotOf(0, [
    row('a-pay', 0),
    row('other', 0),
    row('Pay', 0),
    row('payers', 0),
  ]);
  expect(groups.search('pay', () => true, 9).map(({ group }) => group)).toEqual([
    'Pay',
    'payers',
    'a-pay',
  ]);
});

test('the trend follows its group when others come, and is unknown when a broker falls silent', () => {
  const first = snapshotOf(0, [row('b', 100)]);
  const second = snapshotOf(10_000, [row('a', 7), row('b', 50)], first);
  expect(second.groups.rows.map((one) => second.withTrend(one).lagPerSecond)).toEqual([null, -5]);
  const partial = snapshotOf(20_000, [row('b', 10)], second, ['broker-b']);
  expect(partial.withTrend(row('b', 10)).lagPerSecond).toBeNull();
});

/** The rows of topics and groups without the names that a person may not see. */
import type { TopicRow } from '../../admin/mod.ts';
import type { Person } from '../login/person.ts';
import type { GroupWithTrend, Snapshot } from '../state/snapshot.ts';

export function visibleTopic(person: Person, row: TopicRow): TopicRow {
  return { ...row, groups: row.groups.filter((group) => person.may('viewer', group)) };
}

/** The topics of a group belong to its description, so they stay. */
export function visibleGroups(
  snapshot: Snapshot,
  person: Person,
  names: readonly string[],
): GroupWithTrend[] {
  return names
    .filter((name) => person.may('viewer', name))
    .flatMap((name) => snapshot.groups.find(name) ?? [])
    .map((row) => snapshot.withTrend(row));
}

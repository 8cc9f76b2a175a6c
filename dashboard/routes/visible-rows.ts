/** Filters the rows of topics and groups, so that a person sees only the allowed names. */
import type { TopicRow } from '../../admin/mod.ts';
import type { Person } from '../login/person.ts';
import type { GroupWithTrend, Snapshot } from '../state/snapshot.ts';

export function visibleTopic(person: Person, row: TopicRow): TopicRow {
  return { ...row, groups: row.groups.filter((group) => person.may('viewer', group)) };
}

/** A visible group lists all its topics, even topics that the person may not see. */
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

/** Lists of topics and groups: the rows that a person may see, and one page of them. */

import type { TopicRow } from '../../admin/mod.ts';
import { oneOf, optional, text, whole } from '../../admin/shapes/mod.ts';
import type { Person } from '../login/person.ts';
import type { PageQuery } from '../state/catalog.ts';
import type { GroupWithTrend, Snapshot } from '../state/snapshot.ts';

const ROWS = 50;
const ROWS_MAX = 500;

export function pageFields<Column extends string>(columns: Readonly<Record<Column, unknown>>) {
  return {
    search: optional(text),
    sort: optional(oneOf(...(Object.keys(columns) as Column[]))),
    order: optional(oneOf('ascending', 'descending')),
    offset: optional(whole(0)),
    limit: optional(whole(1, ROWS_MAX)),
  };
}

export function pageQueryOf<Column extends string>(input: {
  readonly search?: string;
  readonly sort?: Column;
  readonly order?: 'ascending' | 'descending';
  readonly offset?: number;
  readonly limit?: number;
}): PageQuery<Column | 'name'> {
  const { search, sort = 'name', order, offset = 0, limit = ROWS } = input;
  const isDescending = order === undefined ? sort !== 'name' : order === 'descending';
  return { search, sort, isDescending, offset, limit };
}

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

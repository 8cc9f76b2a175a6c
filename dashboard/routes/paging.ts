/** The fields with which a request selects one page of a list. */
import { oneOf, optional, text, whole } from '../../admin/shapes/mod.ts';
import type { PageQuery } from '../state/catalog.ts';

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

/** A table defined by a list of columns. A long list shows only its first rows until it is expanded. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { changeQuery } from '../address.ts';
import { showCount } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { Empty } from './states.tsx';

const PAGE_ROWS = 50;

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  readonly kind?: 'number' | 'mono' | 'narrow' | 'wide';
  /** The column's name in the API's `sort` parameter. */
  readonly sort?: string;
}

export interface Order {
  readonly sort: string;
  readonly order: 'ascending' | 'descending';
}

interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row, index: number) => string | number;
  readonly empty?: readonly [title: string, hint?: string];
  readonly order?: Order;
  readonly isMarked?: (row: Row) => boolean;
  readonly rowsAtFirst?: number;
}

export function Table<Row>(props: TableProps<Row>) {
  const { label, columns, rows, keyOf, empty, order, isMarked, rowsAtFirst = 200 } = props;
  const [isWhole, setWhole] = useState(false);
  if (rows.length === 0) return empty ? <Empty title={empty[0]} hint={empty[1]} /> : null;
  return (
    <>
      <div class="table" tabIndex={0} role="group" aria-label={label}>
        <table>
          <thead>
            <tr>
              {columns.map((column) => (
                <Heading key={column.title} column={column} order={order} />
              ))}
            </tr>
          </thead>
          <tbody>
            {(isWhole ? rows : rows.slice(0, rowsAtFirst)).map((row, index) => (
              <tr key={keyOf(row, index)} class={isMarked?.(row) ? 'marked' : undefined}>
                {columns.map(({ title, kind, cell }) => (
                  <td key={title} class={kind}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {!isWhole && rows.length > rowsAtFirst && (
        <div class="card-footer">
          <button type="button" onClick={() => setWhole(true)}>
            {t('Show all {count}', { count: showCount(rows.length) })}
          </button>
        </div>
      )}
    </>
  );
}

function Heading<Row>({
  column,
  order,
}: {
  readonly column: Column<Row>;
  readonly order: Order | undefined;
}) {
  const { title, kind, sort } = column;
  const direction = sort !== undefined && order?.sort === sort ? order.order : undefined;
  const opposite = { ascending: 'descending', descending: 'ascending' };
  const change = (): void =>
    changeQuery({ sort, order: direction && opposite[direction], offset: undefined });
  return (
    <th scope="col" class={kind === 'mono' ? undefined : kind} aria-sort={direction}>
      {order && sort ? (
        <button type="button" onClick={change}>
          {title}
        </button>
      ) : (
        title
      )}
    </th>
  );
}

export function orderOf(query: Readonly<Record<string, string | undefined>>, usual: string): Order {
  const { sort = usual, order = sort === 'name' ? 'ascending' : 'descending' } = query;
  return { sort, order: order === 'ascending' ? order : 'descending' };
}

export function Pager({ offset, total }: { readonly offset: number; readonly total: number }) {
  if (total === 0) return null;
  const last = Math.min(total, offset + PAGE_ROWS);
  const counts = {
    first: showCount(Math.min(last, offset + 1)),
    last: showCount(last),
    total: showCount(total),
  };
  return (
    <div class="card-footer">
      <span class="muted" role="status">
        {t('{first}–{last} of {total}', counts)}
      </span>
      <div class="row" hidden={offset === 0 && last === total}>
        <button
          type="button"
          disabled={offset === 0}
          onClick={() => changeQuery({ offset: Math.max(0, offset - PAGE_ROWS) })}
        >
          {t('Previous')}
        </button>
        <button
          type="button"
          disabled={last === total}
          onClick={() => changeQuery({ offset: last })}
        >
          {t('Next')}
        </button>
      </div>
    </div>
  );
}

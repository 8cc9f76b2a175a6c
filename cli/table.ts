/** Prints rows as a table for people, or as JSON for programs. Cells are escaped. */
import stringWidth from 'string-width';
import type { Columns } from '../admin/operations/mod.ts';
import { showText } from '../runtime/mod.ts';
import type { OutputForm } from './output.ts';

/** How many rows a list shows without `--count`. */
export const DEFAULT_ROWS = 20;

type Cells = readonly string[];

export function rowsText<Row extends object>(
  form: OutputForm,
  rows: readonly Row[],
  columns: Columns<Row>,
): string {
  if (form === 'json') return jsonText(rows);
  return table(
    Object.keys(columns),
    rows.map((row) => cellsOf(row, columns)),
  );
}

export function jsonText(value: unknown): string {
  return JSON.stringify(value, undefined, 2);
}

export function table(headings: Cells, rows: readonly Cells[]): string {
  return align([headings, ...rows], []).join('\n');
}

/**
 * Prints rows as they arrive. In JSON form, each row is one line. In a table, a column is as wide as
 * its widest cell so far, so that similar rows stay aligned.
 */
export class RowStream<Row extends object> {
  readonly #output: Output;
  readonly #columns: Columns<Row>;
  readonly #widths: number[] = [];

  constructor(output: Output, columns: Columns<Row>) {
    this.#output = output;
    this.#columns = columns;
  }

  add(row: Row): void {
    if (this.#output.form === 'json') {
      this.#output.print(JSON.stringify(row));
      return;
    }
    const headings = this.#widths.length === 0 ? [Object.keys(this.#columns)] : [];
    const lines = align([...headings, cellsOf(row, this.#columns)], this.#widths);
    for (const line of lines) this.#output.print(line);
  }
}

interface Output {
  readonly form: OutputForm;
  print(text: string): void;
}

function cellsOf<Row>(row: Row, columns: Columns<Row>): Cells {
  return Object.values(columns).map((cell) => cell(row));
}

/** Widens `widths` to fit the rows. A width counts a terminal's columns: a Chinese character has two. */
function align(rows: readonly Cells[], widths: number[]): string[] {
  const escaped = rows.map((cells) => cells.map(showText));
  for (const cells of escaped) {
    for (const [column, cell] of cells.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, stringWidth(cell));
    }
  }
  const pad = (cell: string, column: number) =>
    cell + ' '.repeat((widths[column] ?? 0) - stringWidth(cell));
  return escaped.map((cells) => cells.map(pad).join('  ').trimEnd());
}

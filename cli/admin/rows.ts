/** Prints rows as a table for people or as JSON for programs, all at once or one by one. */
import { showText } from '../../runtime/mod.ts';
import { type OutputForm, table } from '../output.ts';
import type { Invocation } from './invocation.ts';

export const DEFAULT_ROWS = 20;

/** Maps each column heading to the function that formats its cells. */
export type Columns<Row> = Readonly<Record<string, (row: Row) => string>>;

export function rowsText<Row extends object>(
  form: OutputForm,
  rows: readonly Row[],
  columns: Columns<Row>,
): string {
  if (form === 'json') return jsonText(rows);
  const cells = rows.map((row) => Object.values(columns).map((cell) => cell(row)));
  return table(Object.keys(columns), cells);
}

export function jsonText(value: unknown): string {
  return JSON.stringify(value, undefined, 2);
}

export function showAttributes(attributes: Readonly<Record<string, string>> = {}): string {
  const pairs = Object.entries(attributes).map((pair) => pair.join('='));
  return pairs.toSorted().join(' ') || '-';
}

export function showYesOrNo(value: boolean): string {
  return value ? 'yes' : 'no';
}

/**
 * Prints rows as they arrive. In JSON form, each row is one line. In a table, a column is as wide as
 * its widest cell so far, so that similar rows stay aligned.
 */
export class RowStream<Row extends object> {
  readonly #invocation: Pick<Invocation, 'form' | 'print'>;
  readonly #columns: Columns<Row>;
  readonly #widths: number[];
  #hasBegun = false;

  constructor(invocation: Pick<Invocation, 'form' | 'print'>, columns: Columns<Row>) {
    this.#invocation = invocation;
    this.#columns = columns;
    this.#widths = Object.keys(columns).map(() => 0);
  }

  add(row: Row): void {
    if (this.#invocation.form === 'json') {
      this.#invocation.print(JSON.stringify(row));
      return;
    }
    const cells = Object.values(this.#columns).map((cell) => showText(cell(row)));
    const lines = this.#hasBegun ? [cells] : [Object.keys(this.#columns), cells];
    this.#hasBegun = true;
    for (const line of lines) {
      for (const [column, cell] of line.entries()) {
        this.#widths[column] = Math.max(this.#widths[column] ?? 0, cell.length);
      }
    }
    for (const line of lines) this.#invocation.print(this.#aligned(line));
  }

  #aligned(cells: readonly string[]): string {
    return cells
      .map((cell, column) => cell.padEnd(this.#widths[column] ?? 0))
      .join('  ')
      .trimEnd();
  }
}

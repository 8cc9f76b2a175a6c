/** How a command talks to its user. */

/** Maps each column heading to the function that formats its cells. */
export type Columns<Row> = Readonly<Record<string, (row: Row) => string>>;

export interface Terminal {
  /** Prints `text` for people, or `json` for programs. */
  print(text: string, json: unknown): void;
  /** Prints a table for people, or the rows for programs. */
  printRows<Row extends object>(rows: readonly Row[], columns: Columns<Row>): void;
  tableOf<Row extends object>(rows: readonly Row[], columns: Columns<Row>): string;
  /** Writes to standard error. */
  note(text: string): void;
  /** Throws unless the user agrees. */
  confirm(what: string): Promise<void>;
}

export function showAttributes(attributes: Readonly<Record<string, string>> = {}): string {
  const pairs = Object.entries(attributes).map((pair) => pair.join('='));
  return pairs.toSorted().join(' ') || '-';
}

export function showYesOrNo(value: boolean): string {
  return value ? 'yes' : 'no';
}

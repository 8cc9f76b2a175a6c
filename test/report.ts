/** How a long test reports its results. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';

/** For the file or folder of a run that starts now. */
export function runName(seed: number): string {
  return `${new Date().toISOString().replaceAll(':', '-')}-seed-${seed}`;
}

/** Returns a function that prints a text and adds it to the file, so that it survives the terminal. */
export function reportTo(file: string): (text: string) => void {
  mkdirSync(dirname(file), { recursive: true });
  return (text) => {
    appendFileSync(file, `${text}\n`);
    console.log(text);
  };
}

/** Each column has a title and makes its own cells. */
export type Columns<Row> = Readonly<Record<string, (row: Row) => string | number>>;

export function markdownTable<Row>(columns: Columns<Row>, rows: readonly Row[]): string {
  const titles = Object.keys(columns);
  const cells = rows.map((row) => Object.values(columns).map((column) => column(row)));
  const lines = [titles, titles.map(() => '---'), ...cells];
  return lines.map((line) => `| ${line.join(' | ')} |`).join('\n');
}

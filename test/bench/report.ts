/** Prints the final table, which compares the first side with each other one, a row per figure. */
import { type Figure, type FigureName, type Figures, figures } from './figures.ts';
import type { SideName } from './sides/sides.ts';
import { ratiosOf, type Spread, spreadOf } from './statistics.ts';

/** The figures of each side's runs, in the order of the runs. */
export type Results = ReadonlyMap<SideName, readonly Figures[]>;

export function report(results: Results): string {
  const [ours, ...others] = [...results.keys()];
  if (ours === undefined) return '';
  const header = ['figure', ours, ...others.flatMap((side) => [side, 'ratio'])];
  // The goals compare us with the Java broker, so they mean nothing for a prototype.
  if (others.includes('java')) header.push('wanted');
  const rows = (Object.keys(figures) as FigureName[])
    .filter((name) => [...results.values()].flat().some((run) => run[name] !== undefined))
    .map((name) => rowOf(name, ours, others, results));
  return layOut([header, ...rows]);
}

function rowOf(
  name: FigureName,
  ours: SideName,
  others: readonly SideName[],
  results: Results,
): string[] {
  const figure: Figure = figures[name];
  const runs = (side: SideName): number[] =>
    Array.from(results.get(side) ?? [], (run: Figures | undefined) => run?.[name] ?? NaN);
  const measured = (side: SideName): string =>
    show(spreadOf(runs(side)), figure.digits, ` ${figure.unit}`);
  return [
    figure.title,
    measured(ours),
    ...others.flatMap((side) => [
      measured(side),
      show(spreadOf(ratiosOf(runs(ours), runs(side))), 2, '×'),
    ]),
    ...(others.includes('java') ? [figure.wanted ?? ''] : []),
  ];
}

/** `median unit (min–max)`. */
function show(spread: Spread | undefined, digits: number, unit: string): string {
  if (!spread) return '–';
  const text = (value: number): string =>
    value.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits });
  const range = spread.min === spread.max ? '' : ` (${text(spread.min)}–${text(spread.max)})`;
  return `${text(spread.median)}${unit}${range}`;
}

function layOut(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  );
  const line = (row: readonly string[]): string =>
    `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  const rule = widths.map((width) => '-'.repeat(width));
  return rows
    .flatMap((row, index) => (index === 0 ? [line(row), line(rule)] : [line(row)]))
    .join('\n');
}

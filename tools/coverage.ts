/**
 * Prints the coverage that `vitest run --coverage` has measured, by component. Fails if a component
 * is below its minimum, or if no test runs any function of a source.
 *
 * Only code that runs inside the test's process is measured. What the tests of real processes and
 * of Kubernetes run does not count.
 */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { componentOf } from './architecture.ts';
import { root } from './tree.ts';

const MEASURES = ['lines', 'branches', 'functions'] as const;

type Measure = (typeof MEASURES)[number];
export type FileCoverage = Readonly<
  Record<Measure, { readonly total: number; readonly covered: number }>
>;
/** By path in the repository. */
export type Coverage = ReadonlyMap<string, FileCoverage>;

/** Percent of a component's lines. */
const LINES_MIN = 90;
/** Components of which large parts are only run by tests of real processes. */
const linesMinOf: Readonly<Record<string, number>> = { cli: 60, local: 85, testing: 10 };

/** Sources that tests run only in a separate process, mostly those of `test/integration`. */
const runByProcesses: readonly RegExp[] = [
  /^cli\/(?:main|configuration|roles?|local-mode|name-server-with-controller|starting-signals|tier-threads|tier-thread|young-heap|scripts\/run-script)\.ts$/,
  /^local\/main\.ts$/,
  /^testing\//,
  /^cli\/(?:commands|container(?!\/server))\//,
  /^cli\/admin\/(?:invoke|consent|[a-z-]+\/commands)\.ts$/,
  /^(?:cli\/)?admin\/brokers\/hand-over\.ts$/,
  /^cli\/admin\/messages\/redeliver\.ts$/,
];

function byComponent(coverage: Coverage): Map<string, FileCoverage[]> {
  const groups = Map.groupBy(coverage, ([path]) => componentOf(path));
  return new Map([...groups].map(([name, files]) => [name, files.map(([, file]) => file)]));
}

function percent(files: readonly FileCoverage[], measure: Measure): number {
  const sum = (key: 'total' | 'covered'): number =>
    files.reduce((count, file) => count + file[measure][key], 0);
  return sum('total') === 0 ? 100 : (100 * sum('covered')) / sum('total');
}

export function coverageTable(coverage: Coverage): string[] {
  const row = (name: string, cells: readonly string[]): string =>
    name.padEnd(12) + cells.map((cell) => cell.padStart(11)).join('');
  const groups = [...byComponent(coverage), ['all', [...coverage.values()]] as const];
  return [
    row('coverage', MEASURES),
    ...groups.map(([name, files]) =>
      row(
        name,
        MEASURES.map((measure) => `${percent(files, measure).toFixed(1)} %`),
      ),
    ),
  ];
}

/** One sentence for each component and source that needs more tests. */
export function coverageGaps(coverage: Coverage): string[] {
  const components = [...byComponent(coverage)].flatMap(([name, files]) => {
    const [lines, min] = [percent(files, 'lines'), linesMinOf[name] ?? LINES_MIN];
    return lines < min ? [`Tests run ${lines.toFixed(1)} % of ${name}/, at least ${min} %`] : [];
  });
  const sources = [...coverage]
    .filter(([, { functions }]) => functions.total > 0 && functions.covered === 0)
    .filter(([path]) => !runByProcesses.some((paths) => paths.test(path)))
    .map(([path]) => `No test runs a function of ${path}`);
  return [...components, ...sources];
}

function readCoverage(): Coverage {
  const text = readFileSync(join(root, 'coverage/coverage-summary.json'), 'utf8');
  const files = Object.entries(JSON.parse(text) as Record<string, FileCoverage>);
  return new Map(
    files.filter(([path]) => path !== 'total').map(([path, file]) => [relative(root, path), file]),
  );
}

if (import.meta.main) {
  const coverage = readCoverage();
  const gaps = coverageGaps(coverage);
  process.stdout.write([...coverageTable(coverage), ...gaps, ''].join('\n'));
  process.exitCode = gaps.length === 0 ? 0 : 1;
}

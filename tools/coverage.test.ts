import { expect, test } from 'vitest';
import { coverageGaps, coverageTable, type FileCoverage } from './coverage.ts';

const file = (covered: number, total: number): FileCoverage => {
  const counts = { covered, total };
  return { lines: counts, branches: counts, functions: counts };
};

test('the table weighs the files of a component by their size', () => {
  const coverage = new Map([
    ['store/log/a.ts', file(90, 90)],
    ['store/b.ts', file(5, 10)],
    ['raft/a.ts', file(100, 100)],
  ]);
  expect(coverageTable(coverage).map((line) => line.split(/ {2,}/).slice(0, 2))).toEqual([
    ['coverage', 'lines'],
    ['store', '95.0 %'],
    ['raft', '100.0 %'],
    ['all', '97.5 %'],
  ]);
  expect(coverageGaps(coverage)).toEqual([]);
});

test('a component below its minimum is a gap', () => {
  expect(coverageGaps(new Map([['store/a.ts', file(89, 100)]]))).toEqual([
    'Tests run 89.0 % of store/, at least 90 %',
  ]);
});

test('a source that is imported but never called is a gap, a table is not', () => {
  const coverage = new Map([
    ['store/a.ts', file(999, 999)],
    ['store/imported.ts', { ...file(2, 2), functions: { covered: 0, total: 1 } }],
    ['store/table.ts', { ...file(2, 2), functions: { covered: 0, total: 0 } }],
  ]);
  expect(coverageGaps(coverage)).toEqual(['No test runs a function of store/imported.ts']);
});

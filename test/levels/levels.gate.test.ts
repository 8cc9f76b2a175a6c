/** The rules of the levels, checked on what vitest really runs. */
import { expect, test } from 'vitest';
import { readTree } from '../../tools/tree.ts';
import { levels } from './level.ts';
import { listSteps } from './steps.ts';
import { listTestFiles } from './test-files.ts';

const tree = readTree();
const paths = tree.map(({ path }) => path).filter((path) => /\.test\.tsx?$/.test(path));
const listed = levels.map(listTestFiles);
const lowestLevelOf = (path: string) =>
  levels[listed.findIndex((files) => files.some((file) => file.path === path))];

test('a release runs each test file exactly once', () => {
  const steps = listSteps(listed[levels.indexOf('release')] ?? []);
  const files = steps.flatMap(({ hasCommands, items }) => (hasCommands ? [] : items));
  expect(files.toSorted()).toEqual(paths.toSorted());
});

test('each level has the files of the level before it, in the same project', () => {
  for (const [index, files] of listed.slice(1).entries()) {
    const known = new Set(files.map((file) => JSON.stringify(file)));
    expect(listed[index]?.filter((file) => !known.has(JSON.stringify(file)))).toEqual([]);
  }
});

test('a suffix gives the level of a file, and a misspelt one is refused', () => {
  const misplaced = paths.filter((path) => {
    const suffix = /\.([^./]+)\.test\.ts$/.exec(path)?.[1];
    return suffix !== undefined && suffix !== lowestLevelOf(path);
  });
  expect(misplaced).toEqual([]);
});

test.each([
  ['store/message-store.test.ts', 'quick'],
  ['test/architecture.test.ts', 'quick'],
  ['test/integration/admin.test.ts', 'gate'],
  ['test/java/stores.test.ts', 'release'],
])('without a suffix, the folder gives it: %s is %s', (path, level) => {
  expect(lowestLevelOf(path)).toBe(level);
});

test('nothing that chooses tests names a test file', () => {
  const chooser = /^(?:vitest\.config\.ts|Makefile|\.ci\/run|test\/levels\/[a-z-]+\.ts)$/;
  const name = /[\w}]\.test\.ts/;
  const naming = tree
    .filter(({ path }) => chooser.test(path))
    .filter(({ text }) => name.test(text.replaceAll(/(?:x\.gate|\$\{level\})\.test\.ts/g, '')));
  expect(naming.map(({ path }) => path)).toEqual([]);
});

test('no level switches an upper bound off', () => {
  const unbounded = /toBeLessThan\w*\([^;]*Infinity|_(?:MS|MIB)\w* = (?:byLevel|is)[^;]*Infinity/i;
  const files = tree.filter(({ text }) => text.includes("/level.ts'") && unbounded.test(text));
  expect(files.map(({ path }) => path)).toEqual([]);
});

test('no simulation has a time limit of its own, because it gets only idle processor time', () => {
  const ownLimit = /^(?:\}, \w+\);|  (?:\d[\d_]{4,}|\w*TIMEOUT\w*),)$|\{ timeout: \w+ \},/m;
  const simulations = (listed.at(-1) ?? []).filter(({ project }) => project === 'simulation');
  const own = new Set(simulations.map(({ path }) => path));
  const files = tree.filter(({ path, text }) => own.has(path) && ownLimit.test(text));
  expect(files.map(({ path }) => path)).toEqual([]);
});

import { expect, test } from 'vitest';
import { byLevel, levelOf, levels } from './level.ts';

test.each([
  [{}, 'quick'],
  [{ GANTRY_LEVEL: 'gate' }, 'gate'],
  [{ GANTRY_LEVEL: 'release' }, 'release'],
  [{ GANTRY_LEVEL: 'search' }, 'search'],
])('%o chooses the level %s', (env, level) => {
  expect(levelOf(env)).toBe(level);
});

test('a level without a value has that of the level before it', () => {
  expect(levels.map((it) => byLevel({ quick: 1, gate: 2, search: 4 }, it))).toEqual([1, 2, 2, 4]);
  expect(levels.map((it) => byLevel({ quick: 1, gate: 2, release: 3 }, it))).toEqual([1, 2, 3, 3]);
});

test('a misspelt level is refused, so that it does not run the quick one', () => {
  expect(() => levelOf({ GANTRY_LEVEL: 'lang' })).toThrow('not quick, gate, release, search');
});

import { expect, test } from 'vitest';
import { byForm, formOf, forms } from './form.ts';

test.each([
  [{}, 'quick'],
  [{ GANTRY_FORM: 'gate' }, 'gate'],
  [{ GANTRY_FORM: 'release' }, 'release'],
  [{ GANTRY_FORM: 'search' }, 'search'],
])('%o chooses the form %s', (env, form) => {
  expect(formOf(env)).toBe(form);
});

test('a level without a value has that of the level before it', () => {
  expect(forms.map((it) => byForm({ quick: 1, gate: 2, search: 4 }, it))).toEqual([1, 2, 2, 4]);
  expect(forms.map((it) => byForm({ quick: 1, gate: 2, release: 3 }, it))).toEqual([1, 2, 3, 3]);
});

test('a misspelt form is refused, so that it does not run the quick one', () => {
  expect(() => formOf({ GANTRY_FORM: 'lang' })).toThrow('not quick, gate, release, search');
});

import { expect, test } from 'vitest';
import { formOf } from './form.ts';

test.each([
  [{}, 'quick'],
  [{ GANTRY_FORM: 'gate' }, 'gate'],
  [{ GANTRY_FORM: 'long' }, 'long'],
  [{ GANTRY_CAMPAIGN: 'long' }, 'long'],
  [{ GANTRY_COMPARE: 'long' }, 'long'],
])('%o chooses the form %s', (env, form) => {
  expect(formOf(env)).toBe(form);
});

test('a misspelt form is refused, so that it does not run the quick one', () => {
  expect(() => formOf({ GANTRY_FORM: 'lang' })).toThrow('not quick, gate, long');
});

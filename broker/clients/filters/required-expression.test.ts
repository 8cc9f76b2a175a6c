import { expect, test } from 'vitest';
import { Failure } from '../../../protocol/mod.ts';
import { requireExpression } from './required-expression.ts';

const enabled = { enablePropertyFilter: true };

test('an expression is read where filters by properties are enabled', () => {
  const stated = { expression: 'a IS NULL', expressionType: 'SQL92' };
  expect(requireExpression(enabled, stated)(new Map())).toBe(true);
  expect(() => requireExpression({ enablePropertyFilter: false }, stated)).toThrow('by SQL92');
});

test('the refusal says what is wrong with the expression', () => {
  const refused = (stated: Parameters<typeof requireExpression>[1]) => () =>
    requireExpression(enabled, stated);
  expect(refused({ expression: 'a', expressionType: 'XPATH' })).toThrow('by XPATH');
  expect(refused({ expression: 'a >', expressionType: 'SQL92' })).toThrow(Failure);
  expect(refused({ expression: 'a >', expressionType: 'SQL92' })).toThrow(
    'cannot read the filter "a >": expected a property or a value at position 3, found the end',
  );
});

test('the refusal of a long expression is short', () => {
  const stated = { expression: `a IS ${'b'.repeat(10_000)}`, expressionType: 'SQL92' };
  expect(() => requireExpression(enabled, stated)).toThrow(/^.{1,1100}$/);
});

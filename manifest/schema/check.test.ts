import Type from 'typebox';
import { expect, test } from 'vitest';
import { check } from './check.ts';

test.each([
  [Type.Array(Type.Integer(), { maxItems: 2 }), [1, 2, 3], 'at most 2 entries'],
  [Type.Array(Type.Integer(), { minItems: 1 }), [], 'at least 1 entry'],
  [Type.String({ minLength: 1 }), '', 'must not be empty'],
  [Type.String({ maxLength: 2 }), 'abc', 'at most 2 letters'],
])('a value of the wrong size is refused with its limit: %#', (field, value, limit) => {
  const [problem] = check(Type.Object({ field }), { field: value });
  expect(problem?.message).toContain(limit);
});

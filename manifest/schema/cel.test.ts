import { expect, test } from 'vitest';
import { celValue, isTrue } from './cel.ts';

test.each([
  ['whole numbers are integers', 'self.a + size(self.b) == 3', { a: 2, b: [0.5] }],
  ['`namespace` is escaped', "self.ref.__namespace__ == 'a'", { ref: { namespace: 'a' } }],
  ['an undefined field is absent', '!has(self.a) && size(self) == 0', { a: undefined }],
  ['a key may have any name', 'has(self.constructor) && !has(self.toString)', { constructor: '1' }],
])('%s', (_name, cel, self) => {
  expect(isTrue(cel, { self: celValue(self) })).toBe(true);
});

test('a rule that cannot be evaluated is broken, but a rule that cannot be parsed is a bug', () => {
  const self = celValue({});
  expect(isTrue('self.a == 1', { self })).toBe(false);
  expect(() => isTrue('self.a ==', { self })).toThrow('Unexpected');
});

test('a very deep value does not overflow the stack', () => {
  let deep = {};
  for (let level = 0; level < 100_000; level++) deep = { deep };
  expect(isTrue('has(self.deep.deep)', { self: celValue(deep) })).toBe(true);
});

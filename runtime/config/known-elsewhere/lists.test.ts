import { expect, test } from 'vitest';
import { brokerElsewhere } from './broker.ts';
import { atDefault, keyList } from './lists.ts';
import { nameServerElsewhere } from './small-roles.ts';

test('a list is keys between blanks and line ends', () => {
  expect(keyList('\n  one two\n  three\n')).toEqual(['one', 'two', 'three']);
});

test('rows share a reason, and one without a default has none', () => {
  expect(atDefault('why', { a: 'false', b: undefined })).toEqual({
    a: { fallback: 'false', reason: 'why' },
    b: { reason: 'why' },
  });
});

test.each([
  ['broker', brokerElsewhere],
  ['name server', nameServerElsewhere],
])('what becomes of a key of the %s is said once', (_role, { refused, unsupported = {} }) => {
  const keys = [refused, unsupported].flatMap(Object.keys);
  expect(keys.filter((key, index) => keys.indexOf(key) !== index)).toEqual([]);
});

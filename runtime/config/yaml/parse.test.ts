import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { describeYamlError, parseYaml } from './parse.ts';

const doubling = Array.from({ length: 40 }, (_, n) => `- &a${n + 1} [*a${n}, *a${n}]\n`).join('');
const TOO_MUCH = 'line 1 (nested too deep, or too many aliases)';

test('a document with aliases has the value that the library gives it', async () => {
  await fc.assert(
    fc.property(fc.array(fc.jsonValue({ maxDepth: 3 })), (shared) => {
      const text = stringify({ first: shared, again: [shared, ...shared] });
      const [document] = parseYaml(text).documents;

      expect(document?.errors).toEqual([]);
      expect(document?.toJS()).toEqual(parse(text));
    }),
  );
});

test('merges work, and an alias means the last anchor of its name', () => {
  const text = '- { <<: &a { x: 1 }, z: 2 }\n- { <<: *a }\n- &a 3\n- *a';
  const [document] = parseYaml(text, { version: '1.1' }).documents;

  expect(document?.toJS()).toEqual([{ x: 1, z: 2 }, { x: 1 }, 3, 3]);
});

test.each([
  ['deep lists', `${'['.repeat(70)}${']'.repeat(70)}`, TOO_MUCH],
  ['more levels than the stack has', `${'- '.repeat(20_000)}a`, TOO_MUCH],
  ['a list in itself', '&a [*a, *a]', TOO_MUCH],
  ['aliases that double', `- &a0 x\n${doubling}`, TOO_MUCH],
  [
    'an alias without anchor',
    'a: 1\nb: *secret',
    'line 2 (a value that begins with * needs quotes)',
  ],
  ['a key twice', 'a: 1\rb: 2\r"a": 3', 'line 3 (duplicate key)'],
  ['a block as a key', 'a: {{ secret }}', 'line 1 (non string key)'],
  ['a merge of a text', '<<: secret', 'line 1 (bad collection type)'],
])('refuses %s', (_, text, expected) => {
  const { documents, lines } = parseYaml(text, { version: '1.1' });

  expect(documents[0]?.errors.map((error) => describeYamlError(error, lines))[0]).toBe(expected);
});

test.each([
  ['a: 1\nb: f\ufffdr', 'line 2 (this is not text in UTF-8'],
  ['a\0:\0 \0b\0', 'line 1 (this is not text in UTF-8'],
  ['```yaml\na: 1\n```', 'line 1 (this is a fence of Markdown'],
  ['a:\n  b:\u00a01\n  c: 2', 'line 2 (this has a no-break space'],
])('the error of %j names the cause', (text, cause) => {
  const { documents, lines } = parseYaml(text);
  expect(documents[0]?.errors.map((one) => describeYamlError(one, lines))[0]).toContain(cause);
});

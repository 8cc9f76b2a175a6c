import { expect, test } from 'vitest';
import { secret, text } from './options.ts';
import { readSetting } from './read-setting.ts';

test('what looks like a comment stays in a text, with a remark that shows no secret', () => {
  const row = { fallback: '', doc: '' };
  const options = { path: text(row), password: secret(row) };
  const schema = { role: 'broker', options, elsewhere: { refused: {}, ignored: [] } };
  const read = (key: string, raw: string) => readSetting(schema, key, raw);
  expect([read('path', '/data # SSD'), read('path', '/a#b'), read('password', 'a #b')]).toEqual([
    { kind: 'value', value: '/data # SSD', remark: expect.stringContaining('a line of its own') },
    { kind: 'value', value: '/a#b' },
    { kind: 'value', value: 'a #b' },
  ]);
});

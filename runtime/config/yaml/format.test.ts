import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { formatYaml } from './format.ts';

test.each(['1.1', '1.2'] as const)('texts stay texts for a reader of YAML %s', (version) => {
  const texts = ['On', 'off', 'y', 'NO', 'true', '010', '0o7', '1_000', '1e3', '12:30', '~'];
  const value = Object.fromEntries(texts.map((text) => [text, text]));
  expect(parse(formatYaml(value), { version })).toEqual(value);
});

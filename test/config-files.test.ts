import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { nameServerSchema } from '../nameserver/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import { expected } from './config-files/expected.ts';

const folder = new URL('config-files/', import.meta.url);
const names = readdirSync(folder).filter((name) => name.endsWith('.conf'));
const host = { name: 'box', address: '10.1.2.3', homeFolder: '/home/mq', environment: {} };

function load(name: string, text: string | Uint8Array) {
  const sources = { host, file: { name, text } };
  return name.includes('.broker.')
    ? loadConfig(brokerSchema, sources)
    : loadConfig(nameServerSchema, sources);
}

const utf16 = (text: string) => Buffer.from(text, 'utf16le');
/** The same text, as different editors save it. */
const forms: Readonly<Record<string, (text: string) => Uint8Array>> = {
  'as it is': (text) => Buffer.from(text),
  'with a byte-order mark': (text) => Buffer.from(`\ufeff${text}`),
  'in UTF-16': (text) => utf16(`\ufeff${text}`),
  'in UTF-16, the other way round': (text) => utf16(`\ufeff${text}`).swap16(),
  'with the line ends of Windows': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'with the line ends of an old Mac': (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'without a last line end': (text) => Buffer.from(text.trimEnd()),
  'with blank lines': (text) => Buffer.from(`\n\n${text}\n \n`),
  'with comments in another encoding': (text) =>
    Buffer.concat([Buffer.from([0x23, 0xd6, 0xd0, 0xb9, 0xfa, 0x0a]), Buffer.from(text)]),
};

test('every file has what it comes to, and the other way round', () => {
  expect(names.toSorted()).toEqual(Object.keys(expected).toSorted());
});

describe.each(names)('%s', (name) => {
  const text = readFileSync(new URL(name, folder), 'utf8');
  const { options, named } = expected[name] ?? { options: {}, named: [] };

  test.each(Object.keys(forms))('%s has the same meaning', (form) => {
    const { config, notes } = load(name, forms[form]?.(text) ?? '');
    expect(config).toMatchObject(options);
    // A blank line or a comment at the start of the file changes the line numbers.
    if (form !== 'as it is') return;
    const said = JSON.stringify(notes).replaceAll('\\"', '"');
    expect(named.filter((part) => !said.includes(part))).toEqual([]);
  });
});

describe('a letter of a value that could be several is refused, not guessed', () => {
  test.each([
    ['Latin-1', [0xe9]],
    ['GBK', [0xd6, 0xd0]],
    ['UTF-8 that was cut', [0xc3]],
  ])('%s', (_encoding, letter) => {
    const text = Buffer.concat([
      Buffer.from('brokerName=a\nstorePathRootDir=/data/'),
      Buffer.from(letter),
      Buffer.from('\n'),
    ]);
    expect(() => load('it.broker.conf', text)).toThrow(
      'it.broker.conf:2: this is not text in UTF-8: save the file as UTF-8',
    );
  });
});

test.each(names)('%s in UTF-16 without a mark is refused with the cause', (name) => {
  const bytes = utf16(readFileSync(new URL(name, folder), 'utf8'));
  expect(() => load(name, bytes)).toThrow('not text in UTF-8');
  expect(() => load(name, bytes.swap16())).toThrow('not text in UTF-8');
});

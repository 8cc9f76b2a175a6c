import { expect, test } from 'vitest';
import { replaceFile } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { idOf, keyLine } from '../../../test/stores/keys.ts';
import { Key, withoutPauses } from './key.ts';
import { KeyFile } from './key-file.ts';

const { disk, random } = new Simulation(1).host('a').boot();
const key = new Key(Buffer.alloc(32, 1));
const [ONE, TWO] = [keyLine(1), keyLine(2)];

function keysOf(text: string): KeyFile {
  replaceFile(disk, '/data/keys', text);
  return new KeyFile(disk, '/data/keys');
}

test('ids, sums and texts keep their format', () => {
  const fixed = { ...random, bytes: (count: number) => Buffer.alloc(count, 2) };
  const bytes = withoutPauses(key.encrypt('here', Buffer.from('text'), fixed));
  expect([key.id, key.hide('sum'), bytes.toString('base64')]).toMatchInlineSnapshot(`
    [
      "3ca0749d8dc4",
      "b0777be8607ff14b833bf3245feb6996f6b5ecf265aeebcfeae6ac57a206effc",
      "AgICAgICAgICAgICAgICAvYr8x0tiAv83BLyWtmCuHNvL3sx",
    ]
  `);
});

test('a text is valid only whole, unchanged, in its place and with its key', () => {
  const encrypt = () => withoutPauses(key.encrypt('here', Buffer.from('text'), random));
  const bytes = encrypt();
  expect(encrypt()).not.toEqual(bytes);
  expect(withoutPauses(key.decrypt('here', bytes))?.toString()).toBe('text');
  const wrong = [key.decrypt('there', bytes), new Key(Buffer.alloc(32)).decrypt('here', bytes)];
  for (const [at, byte] of bytes.entries()) {
    const changed = Buffer.from(bytes).fill(byte ^ 1, at, at + 1);
    wrong.push(key.decrypt('here', changed), key.decrypt('here', bytes.subarray(0, at)));
  }
  expect(wrong.map(withoutPauses).filter(Boolean)).toEqual([]);
});

test('a large text is converted in slices', () => {
  const plain = Buffer.alloc(1_000_000, 'abcdefg');
  const bytes = withoutPauses(key.encrypt('', plain, random));
  expect([...key.encrypt('', plain, random), ...key.decrypt('', bytes)]).toHaveLength(6);
  expect(withoutPauses(key.decrypt('', bytes))?.equals(plain)).toBe(true);
});

test('the first key of a file encrypts, and a bad change leaves the keys as they are', () => {
  const keys = keysOf(`\ufeff# ours\r\n# ${keyLine(3)}\n${ONE}\r\n\r\n${TWO}\nnone`);
  replaceFile(disk, keys.path, `${TWO}\nhalf`);
  expect(() => keys.reload()).toThrow('line 2 is no key');
  expect([keys.current?.id, keys.ids]).toEqual([idOf(ONE), [idOf(ONE), idOf(TWO), 'none']]);
});

test.each([
  ['it has no key', '# empty'],
  ['line 1 is no key, expected 32 bytes in base64', ONE.slice(1)],
  ...[TWO, `${TWO} `, `# ${TWO}`, '# ours'].map((end) => [
    'line 1 has a key in its comment',
    end + ONE,
  ]),
  ['expected at most 16384 bytes', `${ONE}\n`.repeat(300)],
])('a file is refused without a quotation: %s', (reason, text) => {
  expect(() => keysOf(text)).toThrow(new RegExp(`^(?!.*${ONE.slice(4, 20)}).*${reason}`));
});

test('a missing file, or a key in place of its path, is refused', () => {
  expect(() => new KeyFile(disk, '/missing')).toThrow('Cannot use the key file /missing');
  expect(() => new KeyFile(disk, `/${ONE.slice(0, 44)}`)).toThrow('file: expected its path');
});

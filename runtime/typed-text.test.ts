import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { requireAsciiValues, requireTypedText, typedValueOf } from './typed-text.ts';

const values = fc.stringMatching(/^[!-~äß][ -~äß]{0,20}$/);
const marks = fc.constantFrom('', '\uFEFF');
const ends = fc.constantFrom('', '\n', '\r\n', '\r', '\r\n\r\n');
const read = (bytes: Buffer) => typedValueOf(requireTypedText(bytes, 'the file'));

test('a value in UTF-8 is the same with any mark and line end', async () => {
  await fc.assert(
    fc.property(values, marks, ends, (value, mark, end) => {
      expect(read(Buffer.from(mark + value + end))).toBe(value);
    }),
  );
});

test('a value in UTF-16 is the same with its mark', async () => {
  await fc.assert(
    fc.property(values, ends, (value, end) => {
      const wide = Buffer.from(`\uFEFF${value}${end}`, 'utf16le');
      expect([read(wide), read(wide.swap16())]).toEqual([value, value]);
    }),
  );
});

test('a value in another encoding is refused with the cause', async () => {
  await fc.assert(
    fc.property(values, ends, (value, end) => {
      const wide = () => Buffer.from(value + end, 'utf16le');
      for (const bytes of [wide(), wide().swap16(), Buffer.from(`ü${value}${end}`, 'latin1')]) {
        expect(() => read(bytes)).toThrow('Cannot read the file: this is not text in UTF-8');
      }
    }),
  );
});

test('a value in UTF-8 may contain the replacement character', () => {
  expect(read(Buffer.from('f\ufffdr'))).toBe('f\ufffdr');
});

test('a file of keys may have comments in another code page, but may not be in UTF-16', () => {
  const text = '# Schlüssel\nkey\n';
  expect(requireAsciiValues(Buffer.from(text, 'latin1'), 'keys')).toMatch(/\nkey\n$/);
  expect(() => requireAsciiValues(Buffer.from(text, 'utf16le'), 'keys')).toThrow(
    'not text in UTF-8',
  );
});

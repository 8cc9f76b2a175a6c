import { expect, test } from 'vitest';
import { requirePassword } from './typed-password.ts';

const read = (text: string, encoding?: BufferEncoding) =>
  requirePassword(Buffer.from(text, encoding), 'the file');

test('a password from Windows is the one that the file shows', () => {
  expect(read('\uFEFFgrüße im sommer\r\n')).toBe('grüße im sommer');
  expect(read('\uFEFFgrüße im sommer\r\n', 'utf16le')).toBe('grüße im sommer');
});

test.each([
  ['\r\n', 'utf8', 'is empty'],
  ['one\ntwo\n', 'utf8', 'several lines'],
  ['from-echo \r\n', 'utf8', 'a space before or after'],
  ['pas\u200bted', 'utf8', 'invisible'],
  ['wide\r\n', 'utf16le', 'not text in UTF-8'],
  ['grüße', 'latin1', 'not text in UTF-8'],
] as const)('%j in %s is refused: %s', (text, encoding, reason) => {
  expect(() => read(text, encoding)).toThrow(reason);
});

import { expect, test } from 'vitest';
import { decodeHandle, encodeHandle } from './recall-handle.ts';

test('recall handles are those of RocketMQ', () => {
  const handle = {
    topic: 'TopicTest',
    brokerName: 'broker-a',
    timeMs: 1_700_000_010_000,
    uniqueKey: '7F000001000118B4AAC2000000000000',
  };
  const text =
    'djEgVG9waWNUZXN0IGJyb2tlci1hIDE3MDAwMDAwMTAwMDAgN0YwMDAwMDEwMDAxMThCNEFBQzIwMDAwMDAwMDAwMDA=';
  expect(encodeHandle(handle)).toBe(text);
  expect(decodeHandle(text)).toEqual(handle);
  for (const wrong of ['', 'abc', 'djEg', '%%%', text.slice(4), text.slice(0, 40)]) {
    expect(() => decodeHandle(wrong)).toThrow(/handle/);
  }
});

test('each character is encoded in the alphabet for URLs, wherever it stands', () => {
  for (let code = 33; code < 300; code++) {
    for (const other of '_o9 %-z') {
      const uniqueKey = `${String.fromCharCode(code)}${other}`.repeat(4);
      const handle = encodeHandle({ topic: 't', brokerName: 'b', timeMs: 1, uniqueKey });
      const expected = Buffer.from(`v1 t b 1 ${uniqueKey}`).toString('base64url');
      expect([handle.replaceAll('=', ''), handle.length % 4]).toEqual([expected, 0]);
    }
  }
});

test('a key keeps its blanks', () => {
  const handle = { topic: 't', brokerName: 'b', timeMs: 1, uniqueKey: 'order 17  paid' };
  expect(decodeHandle(encodeHandle(handle))).toEqual(handle);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BLOCK_BYTES, readTarHeader, tarHeader } from './tar.ts';

const LOG_FILE = { name: 'commitlog/00000000000000000000', bytes: 2 ** 30 };

test('a header gives back its name and its size', async () => {
  await fc.assert(
    fc.property(fc.stringMatching(/^config\/\w{1,60}$/), fc.maxSafeNat(), (name, bytes) => {
      expect(readTarHeader(tarHeader({ name, bytes }))).toEqual({ name, bytes });
    }),
  );
});

test('a header that version 0.1.0 wrote is read', () => {
  const block = Buffer.alloc(BLOCK_BYTES);
  block.write(LOG_FILE.name);
  const numbers = ['0000640', '0000000', '0000000', '10000000000', '00000000000', '011624', ' 0'];
  block.write(numbers.join('\0'), 100);
  block.write('ustar\u000000', 257);
  expect(readTarHeader(block)).toEqual(LOG_FILE);
});

test('a damaged block is no header', () => {
  expect(readTarHeader(tarHeader(LOG_FILE).fill('1', 10, 11))).toBeUndefined();
  expect(readTarHeader(Buffer.alloc(BLOCK_BYTES, 0x81))).toBeUndefined();
});

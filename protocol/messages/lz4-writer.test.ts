import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decompressLz4Frame } from './lz4-frame.ts';
import { writeLz4Frame } from './lz4-writer.ts';

const frameOf = (bytes: Buffer): Buffer => Buffer.concat([...writeLz4Frame(bytes)]);

test('a frame gives its bytes back', () => {
  const run = fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 600, size: 'max' }), fc.nat(300));
  return fc.assert(
    fc.property(fc.array(run, { maxLength: 5 }), (runs) => {
      const bytes = Buffer.concat(
        runs.map(([one, times]) => Buffer.alloc(one.length * times, one)),
      );
      expect(decompressLz4Frame(frameOf(bytes), 2 ** 20).equals(bytes)).toBe(true);
    }),
    { numRuns: 50 },
  );
});

test('a block ends with five literals, as other readers demand', () => {
  const frame = '04224d18604082' + '0b000000' + '1f6101004b' + '506161616161' + '00000000';
  expect(frameOf(Buffer.alloc(100, 'a')).toString('hex')).toBe(frame);
});

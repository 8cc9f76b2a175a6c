import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ReceivedMessage } from '../../client/mod.ts';
import { mayBeCut } from './copies.ts';

const MiB = 2 ** 20;
const RECORD_BYTES = 200;
const memory = Buffer.alloc(4 * MiB);
const hitsOf = (sizes: readonly number[]) =>
  sizes.map(
    (size) =>
      ({ body: memory.subarray(0, size), properties: new Map() }) as unknown as ReceivedMessage,
  );

test('an answer that a broker has ended before its limit of 8 MiB is taken as cut', () => {
  const sizes = fc.array(fc.integer({ min: MiB / 2, max: 4 * MiB }), {
    minLength: 16,
    maxLength: 16,
  });
  fc.assert(
    fc.property(sizes, (all) => {
      let bytes = 0;
      const answered = all.filter((size) => (bytes += size + RECORD_BYTES) <= 8 * MiB);
      expect(mayBeCut(hitsOf(answered))).toBe(true);
    }),
  );
  expect(mayBeCut(hitsOf([3_000_000]))).toBe(false);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { includesVersion } from './object.ts';

test('versions are ordered as numbers, however long', async () => {
  const anyVersion = fc.bigInt({ min: 0n, max: 2n ** 80n });
  await fc.assert(
    fc.property(anyVersion, anyVersion, (seen, version) => {
      expect(includesVersion(String(seen), String(version))).toBe(seen >= version);
    }),
  );
});

test('versions that are not numbers can only be equal or unknown', () => {
  expect(includesVersion('x', 'x')).toBe(true);
  expect(includesVersion('x', '1')).toBeUndefined();
  expect(includesVersion('1', '')).toBeUndefined();
});

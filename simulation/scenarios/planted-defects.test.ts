import { expect, test } from 'vitest';
import { brokenBy } from './planted-defects.ts';

test('without a defect nothing is found', async () => {
  const plant = (): Disposable => ({ [Symbol.dispose]: () => undefined });
  expect(await brokenBy({ defect: 'none', found: 'anything', seed: 1, plant }, 1)).toBe('');
});

import { expect, test } from 'vitest';
import { brokenBy, replace } from './planted-defects.ts';

class Counter {
  #count = 0;

  add(amount: number): number {
    this.#count += amount;
    return this.#count;
  }
}

test('a method is replaced until the defect is removed, and can still be called', () => {
  const counter = new Counter();
  {
    using _ = replace(Counter.prototype, 'add', (add) => (amount) => add(2 * amount));
    expect(counter.add(5)).toBe(10);
  }
  expect(counter.add(5)).toBe(15);
});

test('without a defect nothing is found', async () => {
  const plant = (): Disposable => ({ [Symbol.dispose]: () => undefined });
  expect(await brokenBy({ defect: 'none', found: 'anything', seed: 1, plant }, 1)).toBe('');
});

import { expect, test } from 'vitest';
import { replace } from './planted-defects.ts';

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

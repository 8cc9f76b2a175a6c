import { expect, test } from 'vitest';
import { clientPage } from './client-reference.ts';

const tree = [
  { path: 'client/package.ts', text: "export { Shop, Tool } from './shop.ts';" },
  {
    path: 'client/shop.ts',
    text: `/** The file. */
import type { Order } from './order.ts';
/** Sells … things. */
export class Shop {
  readonly #secret = 1;
  private constructor() {}
  static start(runtime: Runtime): Shop;
  /**
   * Rejects if
   * it is closed.
   */
  async sell(
    order: Order,
  ): Promise<void> {
    await this.#secret;
  }
}
export class Tool {}`,
  },
  {
    path: 'client/order.ts',
    text: `/** The file. */
export interface Order {
  /** Small or large. */
  readonly size?: 1 | 2;
}`,
  },
];

test('has the public members of the documented classes, and the types that they lead to', () => {
  const page = clientPage(tree, ['Shop']);
  expect(page).toContain('### Shop\n\nSells … things.\n');
  expect(page).toContain(
    '| `sell(order: Order): Promise<void>` | Rejects if it is closed. See [Order](#order). |',
  );
  expect(page).toContain('| `size?: 1 \\| 2` | Small or large. |');
  expect(page).not.toMatch(/secret|constructor|Runtime|Tool|The file/);
  expect(() => clientPage(tree, ['Gone'])).toThrow('does not export it');
});

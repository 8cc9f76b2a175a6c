import { expect, test } from 'vitest';
import { subscriptionOf } from './subscription.ts';

test('a filter that is no text is refused, with an example', () => {
  expect(() => subscriptionOf('orders', { sql: 'a > 5' }, 0)).toThrow(
    /type object, expected a text/,
  );
});

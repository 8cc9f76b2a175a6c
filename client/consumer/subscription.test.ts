import { expect, test } from 'vitest';
import { subscriptionOf } from './subscription.ts';

test.each([5, null, {}, { sql: ' ' }, { sql: 5 }, { SQL: 'a > 5' }])(
  'the filter %j is refused, with examples',
  (filter) => {
    expect(() => subscriptionOf('orders', filter, 0)).toThrow(/expected "\*", .* or \{ sql: /);
  },
);

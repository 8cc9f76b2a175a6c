import { expect, test } from 'vitest';
import type { UniqueKeys } from '../../protocol/mod.ts';
import { batchPayloadOf, payloadOf } from '../producer/send-payload.ts';

const options = { keys: { next: () => 'id' } as UniqueKeys, isIdempotent: false };
const message = { topic: 'orders', body: 'm', priority: 0 };

test.each([
  [{ priority: -1 }, 'priority is -1, expected a whole number from 0'],
  [{ priority: 1.5 }, 'priority is 1.5'],
  [{ priority: 2 ** 31 }, 'priority is 2147483648'],
  [{ delayMs: 5 }, 'cannot have a delay or a message group'],
  [{ messageGroup: 'a' }, 'cannot have a delay or a message group'],
])('a priority that a broker would ignore is refused: %j', (fields, reason) => {
  expect(() => payloadOf({ ...message, ...fields }, options)).toThrow(reason);
});

test('a batch has one queue, so its messages have no priority', () => {
  expect(() => batchPayloadOf([message], options)).toThrow('a priority cannot be in a batch');
});

import { expect, test } from 'vitest';
import { failuresOf, originOf } from './origin.ts';

test.each([
  ['a_b', 3],
  ['%RETRY%my_group_a_b', 2],
  ['%RETRY%my_group+a_b', 2],
])('a letter from %s names its own topic, and has failed %d times', (from, failures) => {
  const letter = {
    topic: '%DLQ%my_group',
    properties: new Map([['RETRY_TOPIC', from]]),
    reconsumeTimes: 3,
  };
  expect([originOf(letter), failuresOf(letter)]).toEqual(['a_b', failures]);
});

import { describe, expect, test } from 'vitest';
import { readExpression } from './expression.ts';
import { FAILED } from './values.ts';
import { FilterSyntaxError } from './words.ts';

const message: Readonly<Record<string, string>> = {
  city: 'Rome',
  count: '7',
  price: '10.5',
  big: '3000000000',
  open: 'true',
  quoted: "it's",
};

function evaluate(expression: string): unknown {
  const value = readExpression(expression)(new Map(Object.entries(message)));
  return value === FAILED ? 'failed' : value;
}

describe('RocketMQ answers for the same message', () => {
  test.each([
    ["city = 'Rome'", true],
    ["city <> 'Rome'", false],
    ["City = 'Rome'", null],
    ['count > 5 AND count <= 7', true],
    ['count = 7.0', true],
    ['price > 10', 'failed'],
    ['price > 10.0', true],
    ['big > 5', 'failed'],
    ['big = 3000000000', true],
    ['big > count', true],
    ['city > count', 'failed'],
    ['open = TRUE', true],
    ['open', false],
    ['missing', null],
    ['missing = 1 OR count = 7', true],
    ['price > 10 OR count = 7', 'failed'],
    ['count = 7 OR price > 10', true],
    ['missing IS NULL AND city IS NOT NULL', true],
    ["quoted = 'it''s'", true],
    ["city IN ('Oslo', 'Rome')", true],
    ["missing NOT IN ('Oslo')", null],
    ["city CONTAINS 'om' AND city startswith 'R' AND city NOT ENDSWITH 'x'", true],
    ["missing NOT CONTAINS 'x'", false],
    ["(price > 10) CONTAINS ''", false],
    ['count BETWEEN 1 AND 7', true],
    ['count NOT BETWEEN 1 AND 7', false],
    ['count = -7', false],
    ['count = 7 -- the rest is a comment\n AND count = 8', false],
    ['count = 7 /* all */ whatever follows is ignored', true],
  ])('%s: %s', (expression, expected) => {
    expect(evaluate(expression)).toBe(expected);
  });
});

test.each([
  ['', 'expected a property or a value at position 0, found the end'],
  ['count >', 'expected a property or a value at position 7, found the end'],
  ['count NOT 5', 'expected BETWEEN, IN, CONTAINS or the like at position 10, found "5"'],
  ["city > 'a'", 'only properties and numbers can be compared by <, >, BETWEEN'],
  ['city = NULL', 'NULL equals nothing: use IS NULL'],
  ['count BETWEEN 7 AND 1', 'the first number after BETWEEN is larger than the second'],
  ['count IN (5)', `expected a text in ' ' at position 10, found "5"`],
  ['count = 0.0', '0.0 is out of range: decimal numbers are above 0 and finite'],
  ['count = 9223372036854775808', '9223372036854775808 is larger than 2^63 - 1'],
  ['5', 'a value alone is neither true nor false'],
  ['count = #', 'expected a word at position 8, found "#"'],
  ['('.repeat(10_000), 'nested more than 200 times'],
  ['NOT '.repeat(10_000), 'nested more than 200 times'],
])('"%.30s" is refused: %s', (expression, message) => {
  expect(() => readExpression(expression)).toThrow(new FilterSyntaxError(message));
});

test('a long list of conditions needs no stack', () => {
  expect(evaluate(`${'count = 1 OR '.repeat(20_000)}count = 7`)).toBe(true);
  expect(evaluate(`${'count = 7 AND '.repeat(20_000)}missing = 7`)).toBe(null);
});

test.each([
  ['a OR ', 50_001, 'more than 50000 values'],
  ['a = ', 2000, 'more than 1000 comparisons'],
  [' ', 4_000_001, 'longer than 4000000 characters'],
])('"%s" %i times is refused', (part, times, message) => {
  expect(() => readExpression(part.repeat(times))).toThrow(message);
});

test('the longest filter may consist of quotes or comments', () => {
  expect(evaluate(`city = '${"''".repeat(1_999_990)}'`)).toBe(false);
  expect(evaluate(`/*${'*a'.repeat(1_999_990)}*/ TRUE`)).toBe(true);
  expect(evaluate(`${' --\n'.repeat(999_990)} TRUE`)).toBe(true);
});

test('nested ranges read their property once', () => {
  let reads = 0;
  const nested = readExpression(`${'-('.repeat(10)}a${' BETWEEN 1 AND 2)'.repeat(10)} IS NULL`);
  nested({ has: () => true, get: () => String(++reads) });
  expect(reads).toBe(1);
});

test('a long property that is almost a number is compared without backtracking', () => {
  const compare = (value: string, to: string) =>
    readExpression(`a = ${to}`)(new Map([['a', value]]));
  expect(compare(`${'1'.repeat(2_000_000)}x`, '1.5')).toBe(FAILED);
  expect(compare(`${'0'.repeat(100)}7`, '7')).toBe(true);
});

/** Filters by tag and by SQL92. An expression that can be read is also evaluated. */
import {
  FilterSyntaxError,
  PropertyList,
  parseTagExpression,
  readExpression,
} from '../../../protocol/mod.ts';
import { type Parsers, textParser } from '../parser.ts';

const messages = [{}, { a: '1', b: '2.5', c: 'text', d: 'true' }].map((properties) =>
  PropertyList.of(new Map(Object.entries(properties))),
);
const comparisons = ['a > 1.5', 'a = 1', '3000000000 <= a', 'a < a', 'a = TRUE'].map((text) =>
  readExpression(text),
);

export const parsers: Parsers = {
  expression: textParser(
    (text) => messages.map(readExpression(text)),
    [
      'a = 2 OR a <> 3 AND b >= .5e1',
      "NOT (c NOT IN ('it''s', 'text')) /* one */ AND d = TRUE -- two\n",
      '-(a BETWEEN 1 AND 2) NOT BETWEEN +1 AND 3000000000L',
      "c CONTAINS 'x' IS NOT NULL OR c NOT STARTSWITH 't' OR c ENDSWITH '' OR a < b",
    ],
    FilterSyntaxError,
  ),
  value: textParser(
    (text) => comparisons.map((evaluate) => evaluate(new Map([['a', text]]))),
    ['12', '-1.5e3d', ' +007 x', 'NaN'],
  ),
  tags: textParser(parseTagExpression, ['*', 'a || b||c']),
};

import { expect, test } from 'vitest';
import { parseTagExpression, splitTagExpression } from './tag-expression.ts';

test.each([
  ['', []],
  [' * ', []],
  ['red', ['red']],
  [' red ||dark green|| red', ['red', 'dark green', 'red']],
  ['|| red || ', ['red']],
  ['red | green', ['red | green']],
  ['red || *', ['red', '*']],
  [' || ', undefined],
])('"%s" names the tags %j', (expression, tags) => {
  expect(parseTagExpression(expression)).toEqual(tags);
});

test('the parts of an expression include empty ones', () => {
  expect(splitTagExpression(' red || ')).toEqual(['red', '']);
});

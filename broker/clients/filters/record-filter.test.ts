import { expect, test } from 'vitest';
import { Failure, PropertyList, readExpression } from '../../../protocol/mod.ts';
import { QueueQuery, QueueRead } from '../../../store/mod.ts';
import { DrivenStore } from '../../../test/stores/driven-store.ts';
import { recordFilter, requireExpression } from './record-filter.ts';

function passes(expression: string, properties: string | undefined): boolean {
  const buffer = Buffer.from(`before${properties ?? ''}after`);
  const list = new PropertyList().read(buffer, 6, buffer.length - 5);
  const find = () => (properties === undefined ? undefined : list);
  return recordFilter({ find }, readExpression(expression))(0, 100, 0);
}

test.each([
  ["a = 'x'", 'a\u0001x\u0002b\u0001y\u0002', true],
  ["a = 'x'", 'ab\u0001x\u0002a\u0001y\u0002', false],
  ["b = 'Grüße'", 'a\u0001x\u0002b\u0001Grüße', true],
  ["a = 'new'", 'a\u0001old\u0002a\u0001new\u0002', true],
  ['a IS NULL', 'a\u0001\u0002a\u0002\u0002', true],
  ['a > 5', 'a\u0001many\u0002', false],
])('%s of the properties %j: %s', (expression, properties, expected) => {
  expect(passes(expression, properties)).toBe(expected);
});

test('a damaged record passes, since the queue is repaired when it is sent', () => {
  expect(passes('a > 5', undefined)).toBe(true);
});

test('a read examines fewer messages if the filter is long', async () => {
  const driven = new DrivenStore();
  const store = await driven.open();
  driven.turn(Array.from({ length: 100 }, () => ({})));
  const examinedWith = (terms: number): number => {
    const [query, read] = [new QueueQuery(), new QueueRead()];
    query.queue = store.topic('orders').queue(0);
    query.accepts = recordFilter(
      store.properties,
      readExpression(Array(terms).fill('a = 1').join(' OR ')),
    );
    store.read(query, read);
    return read.nextOffset;
  };
  expect([examinedWith(10), examinedWith(1000)]).toEqual([100, 50]);
});

test('long properties count as work, and too much work for one message is refused', () => {
  const find = () => new Map([['a', 'x'.repeat(30_000)]]);
  const filterOf = (terms: number) =>
    recordFilter({ find }, readExpression(Array(terms).fill("a = 'y'").join(' OR ')));
  const filter = filterOf(100);
  expect([filter(0, 100, 0), filter.endsRead?.(), filter.endsRead?.()]).toEqual([
    false,
    true,
    false,
  ]);
  expect(() => filterOf(1000)(0, 100, 0)).toThrow('Cannot apply the filter');
});

const enabled = { enablePropertyFilter: true };

test('an expression is read where filters by properties are enabled', () => {
  const stated = { expression: 'a IS NULL', expressionType: 'SQL92' };
  expect(requireExpression(enabled, stated)(new Map())).toBe(true);
  expect(() => requireExpression({ enablePropertyFilter: false }, stated)).toThrow('by SQL92');
});

test('the refusal says what is wrong with the expression', () => {
  const refused = (stated: Parameters<typeof requireExpression>[1]) => () =>
    requireExpression(enabled, stated);
  expect(refused({ expression: 'a', expressionType: 'XPATH' })).toThrow('by XPATH');
  expect(refused({ expression: 'a >', expressionType: 'SQL92' })).toThrow(Failure);
  expect(refused({ expression: 'a >', expressionType: 'SQL92' })).toThrow(
    'cannot read the filter "a >": expected a property or a value at position 3, found the end',
  );
});

test('the refusal of a long expression is short', () => {
  const stated = { expression: `a IS ${'b'.repeat(10_000)}`, expressionType: 'SQL92' };
  expect(() => requireExpression(enabled, stated)).toThrow(/^.{1,1100}$/);
});

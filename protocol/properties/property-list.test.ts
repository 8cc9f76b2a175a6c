import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runsOf } from '../../test/levels/level.ts';
import { parseProperties } from './properties.ts';
import { PropertyList } from './property-list.ts';
import { PropertyNames } from './property-names.ts';

const NAMES = ['a', 'b', 'ab', 'bb', 'REAL_TOPIC'];
const letters = fc.constantFrom(...NAMES, '\u0000', '\u0001', '\u0003', '"', 'ü', '😀');
const value = fc.array(letters, { maxLength: 60 }).map((all) => all.join(''));
const name = fc.constantFrom(...NAMES);
/** With duplicates, and with items that lack a name, a value or a separator. */
const text = fc
  .array(
    fc.oneof(
      value,
      fc.tuple(name, value).map((item) => item.join('\u0001')),
    ),
  )
  .map((items) => items.join('\u0002'));
const long = value.map((short) => `x${short}`.repeat(20));
const change = fc.tuple(name, fc.option(fc.oneof(name, long)));
const message = fc.record({ text, isEscaped: fc.boolean(), changes: fc.array(change) });

/** Messages of one length, each with one other byte than the last, and with similar changes. */
const alike = fc
  .array(
    fc.record({
      at: fc.nat(23),
      byte: fc.constantFrom('a', 'b', 'x', 'y', '\u0001', '\u0002'),
      changes: fc.array(
        fc.tuple(fc.constantFrom('bb', 'REAL_TOPIC'), fc.constantFrom('1', '2', 'ü', '1ü', '33')),
        { maxLength: 2 },
      ),
    }),
    { minLength: 20 },
  )
  .map((steps) => {
    const bytes = Buffer.from('a\u0001first one\u0002ab\u0001second\u0002b\u0001c');
    return steps.map(({ at, byte, changes }) => {
      bytes.write(byte, at + 1);
      return { text: bytes.toString(), isEscaped: false, changes };
    });
  });

test('a reused list is the map of parseProperties, whatever is set and deleted', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.array(message), alike), (messages) => {
      const list = new PropertyList();
      for (const { changes, isEscaped, text } of messages) {
        const quoted = isEscaped ? JSON.stringify(text) : `"${text}"`;
        const source = Buffer.from(quoted);
        list[isEscaped ? 'readEscaped' : 'read'](source, 1, source.length - 1);
        const model = parseProperties(text);
        for (const [name, value] of changes) {
          for (const one of [list, model]) {
            if (value === null) one.delete(name);
            else one.set(name, value);
          }
        }
        expect(list.toMap()).toEqual(model);
        expect(NAMES.map((one) => [list.has(one), list.get(one)])).toEqual(
          NAMES.map((one) => [model.has(one), model.get(one)]),
        );
        expect([...parseProperties(list.bytes())]).toEqual([...model]);
        expect(source.toString()).toBe(quoted);
      }
    }),
    { numRuns: runsOf(600), seed: 1 },
  );
});

test('a value is not mistaken for an earlier one whose characters equal its bytes', () => {
  const list = new PropertyList();
  const values = ['Ã¼', 'ü'];
  expect(values.map((one) => list.read(Buffer.from(`a\u0001${one}`)).get('a'))).toEqual(values);
});

test('a hash depends on which name has which value, but not on the order or on names left out', () => {
  const hashOf = (properties: Record<string, string>) =>
    PropertyList.of(new Map(Object.entries(properties))).hashWithout(new PropertyNames(['c']));
  const hash = hashOf({ a: '1', b: '2' });
  expect(hashOf({ b: '2', c: '3', a: '1' })).toBe(hash);
  expect([hashOf({ a: '2', b: '1' }), hashOf({ a: '1' })]).not.toContain(hash);
});

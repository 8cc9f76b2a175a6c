import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseProperties } from './properties.ts';
import { PropertyList } from './property-list.ts';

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

test('a reused list is the map of parseProperties, whatever is set and deleted', () => {
  fc.assert(
    fc.property(fc.array(message), (messages) => {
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
        expect(NAMES.map((one) => [list.has(one), list.get(one)])).toEqual(
          NAMES.map((one) => [model.has(one), model.get(one)]),
        );
        expect([...parseProperties(list.bytes())]).toEqual([...model]);
        expect(source.toString()).toBe(quoted);
      }
    }),
    { numRuns: 300, seed: 1 },
  );
});

test('a value is not mistaken for an earlier one whose characters equal its bytes', () => {
  const list = new PropertyList();
  const values = ['Ã¼', 'ü'];
  expect(values.map((one) => list.read(Buffer.from(`a\u0001${one}`)).get('a'))).toEqual(values);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runsOf } from '../../test/levels/level.ts';
import { consumerOffsetTable } from '../bodies/mod.ts';
import { type JsonObject, parseLenient, printJson, printLegacy } from './json.ts';
import { splitTable } from './json-split.ts';

/** Texts that look like structure, or like the name of the table. */
const anyText = fc.string({
  unit: fc.constantFrom('table', '"table":{', ...'" \' \\ { } [ ] , : a é'.split(' ')),
});
const anyTable = fc.dictionary(
  anyText,
  fc.oneof(anyText, fc.array(fc.nat()), fc.dictionary(anyText, fc.dictionary(anyText, fc.nat()))),
);

const partsOf = (json: string, partBytes: number): JsonObject[] =>
  Array.from(splitTable(Buffer.from(json), 'table', partBytes), (part) => {
    return parseLenient(part.toString()) as JsonObject;
  });

test('the parts have each entry once, and the last part has the other members', async () => {
  const anyBody = fc.record({ before: anyTable, table: anyTable, under: anyTable });
  const anyPrinter = fc.constantFrom(printJson, printLegacy);
  await fc.assert(
    fc.property(anyBody, anyPrinter, fc.integer({ min: 1, max: 80 }), (body, print, partBytes) => {
      const parts = partsOf(print(body), partBytes);
      const entries = parts.flatMap(({ table }) => Object.entries(table as JsonObject));
      expect(entries).toHaveLength(Object.keys(body.table).length);
      expect({ ...parts.at(-1), table: Object.fromEntries(entries) }).toEqual(body);
      expect(partsOf(print(body), 1)).toHaveLength(Math.max(1, entries.length));
    }),
    { numRuns: runsOf(500) },
  );
});

test('keys without quotes and strings in single quotes stay whole', () => {
  expect(partsOf(`{"table":{0:'a,"}',1:{2:3,4:5}},"z":1}`, 1)).toEqual([
    { table: { 0: 'a,"}' } },
    { table: { 1: { 2: 3, 4: 5 } }, z: 1 },
  ]);
});

test.each(['{}', '{"other":{"table":{"a":1,"b":2}}}', '{"table": {"a":1,"b":2}}'])(
  '%s is one part',
  (json) => {
    expect(partsOf(json, 1)).toEqual([JSON.parse(json)]);
  },
);

function decodeOffsets(bytes: Buffer) {
  const slices = consumerOffsetTable.decodeInSlices(bytes, 'offsetTable');
  for (let pauses = 0; ; pauses++) {
    const slice = slices.next();
    if (slice.done === true) return { pauses, value: slice.value };
  }
}

function offsetsOf(count: number): Buffer {
  const entries = Array.from(
    { length: count },
    (_, at) => [`t${at}@g`, new Map([[0, at]])] as const,
  );
  const dataVersion = { counter: 3, stateVersion: 2, timestamp: 1 };
  return consumerOffsetTable.encode({ dataVersion, offsetTable: new Map(entries) });
}

test.each([
  [0, 0],
  [1000, 0],
  [10_000, 5],
])('a table of %i entries is decoded with %i pauses, to the same value', (count, pauses) => {
  const bytes = offsetsOf(count);
  expect(decodeOffsets(bytes)).toEqual({ pauses, value: consumerOffsetTable.decode(bytes) });
});

test('a body that is cut off is refused', () => {
  const bytes = offsetsOf(10_000);
  for (const length of [0, 30, 40_000, bytes.length - 2, bytes.length - 1]) {
    expect(() => decodeOffsets(bytes.subarray(0, length))).toThrow('Cannot read the body');
  }
});

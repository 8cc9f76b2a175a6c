import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bodyText } from './search.ts';

test('no body moves the cursor, and none fills the terminal', async () => {
  const isLoose = /[^\P{Cc}\n\t]|[\p{Cf}\p{Zl}\p{Zp}]/u;
  const body = fc.oneof(
    fc.uint8Array({ maxLength: 600 }).map((bytes) => Buffer.from(bytes)),
    fc.string({ unit: 'binary', maxLength: 6000 }).map((text) => Buffer.from(text)),
  );
  await fc.assert(
    fc.property(body, (bytes) => {
      const text = bodyText(bytes);
      expect(isLoose.test(text)).toBe(false);
      expect(text.split('\n').length).toBeLessThanOrEqual(61);
    }),
    { seed: 1, numRuns: 50 },
  );
});

test('text keeps its lines', () => {
  expect(bodyText(Buffer.from('{\r\n\t"a": "ä"\n}'))).toBe('{\n\t"a": "ä"\n}');
});

test('a long text is cut, and said to be', () => {
  const text = bodyText(Buffer.from('x'.repeat(5000)));
  expect(text).toBe(`${'x'.repeat(4000)}\n… cut, 5000 characters in all: --save FILE writes them`);
});

test('what is no text is a table of its bytes', () => {
  const bytes = Buffer.concat([Buffer.from('GIF89a'), Buffer.alloc(300)]);
  const lines = bodyText(bytes).split('\n');
  expect(lines[0]).toBe(`0000  47 49 46 38 39 61${' 00'.repeat(10)}  GIF89a..........`);
  expect(lines.at(-1)).toBe('… cut, 306 bytes in all: --save FILE writes them');
});

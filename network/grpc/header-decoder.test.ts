import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { hpackString, integer } from './fixtures/wire.ts';
import { ConnectionError, ERROR } from './frames.ts';
import { HeaderDecoder, INVALID_TIMEOUT, parseTimeoutMs } from './header-decoder.ts';
import { HeaderNames } from './header-names.ts';

function decoderOf(...wanted: string[]) {
  const names = new HeaderNames(wanted);
  const decoder = new HeaderDecoder(names);
  return (block: string | Buffer) => {
    const bytes = typeof block === 'string' ? Buffer.from(block, 'hex') : block;
    // Bytes around the block must not be read.
    decoder.decode(Buffer.concat([Buffer.of(1), bytes, Buffer.alloc(9)]), 1, 1 + bytes.length);
    return names.metadataSlots.map((slot) => decoder.values[slot]);
  };
}

test.each([
  [
    'C.3',
    '828684410f7777772e6578616d706c652e636f6d',
    '828684be58086e6f2d6361636865',
    '828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565',
  ],
  [
    'C.4',
    '828684418cf1e3c2e5f23a6ba0ab90f4ff',
    '828684be5886a8eb10649cbf',
    '828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf',
  ],
])('decodes the requests of RFC 7541, %s', (_name, ...blocks) => {
  const decode = decoderOf(
    ':method',
    ':scheme',
    ':path',
    ':authority',
    'cache-control',
    'custom-key',
  );
  expect(blocks.map((block) => decode(block))).toEqual([
    ['GET', 'http', '/', 'www.example.com', undefined, undefined],
    ['GET', 'http', '/', 'www.example.com', 'no-cache', undefined],
    ['GET', 'https', '/index.html', 'www.example.com', undefined, 'custom-value'],
  ]);
});

test('evicts entries as in RFC 7541, C.6', () => {
  const decode = decoderOf(':status', 'date', 'location');
  const rest = ['Mon, 21 Oct 2013 20:13:21 GMT', 'https://www.example.com'];
  decode(integer(0x20, 31, 256));
  expect(
    decode(
      '488264025885aec3771a4b6196d07abe941054d444a8200595040b8166e082a62d1bff' +
        '6e919d29ad171863c78f0b97c8e9ae82ae43d3',
    ),
  ).toEqual(['302', ...rest]);
  expect(decode('4883640effc1c0bf')).toEqual(['307', ...rest]);
  expect(() => decode('c2')).toThrow('from 1 to 65, is 66');
});

test.each([
  ['index 0', '80'],
  ['an index beyond the table', 'be'],
  ['a cut integer', 'ff80'],
  ['an endless integer', 'ff808080808000'],
  ['a missing value', '44'],
  ['a cut string', '440561'],
  ['padding with a 0 bit', '448118'],
  ['8 bits of padding', '4481ff'],
  ['the EOS symbol', '4484ffffffff'],
  ['a table above the limit', '3fe21f'],
  ['a late table size', '8220'],
])('%s is a compression error', (_name, block) => {
  expect(() => decoderOf()(block)).toThrow(expect.objectContaining({ code: ERROR.COMPRESSION }));
});

test('the table holds exactly what a simple model holds, whether or not values are wanted', async () => {
  const anyBytes = fc
    .uint8Array({ maxLength: 200, size: 'max' })
    .map((bytes) => Buffer.from(bytes).toString('latin1'));
  const field = fc.record({
    name: fc.constantFrom('wanted', 'other'),
    value: fc.oneof(anyBytes, fc.uuid(), fc.string()),
    isHuffman: fc.boolean(),
    kind: fc.constantFrom(0x40, 0x40, 0x40, 0x10, 0),
  });
  const fields = fc.array(field, { maxLength: 400, size: 'max' });
  const property = fc.property(fc.constantFrom(0, 150, 4096), fields, (tableBytes, all) => {
    const decode = decoderOf('wanted');
    decode(integer(0x20, 31, tableBytes));
    const model: { size: number; seen: string | undefined }[] = [];
    for (const { name, value, isHuffman, kind } of all) {
      const seen = name === 'wanted' ? value : undefined;
      const block = [Buffer.of(kind), hpackString(name, isHuffman), hpackString(value, isHuffman)];
      expect(decode(Buffer.concat(block))[0]).toBe(seen);
      if (kind === 0x40) model.unshift({ size: name.length + value.length + 32, seen });
      while (model.reduce((sum, { size }) => sum + size, 0) > tableBytes) model.pop();
    }
    const at = (age: number) => decode(integer(0x80, 127, 62 + age))[0];
    expect(model.map((_entry, age) => at(age))).toEqual(model.map(({ seen }) => seen));
    expect(() => at(model.length)).toThrow(ConnectionError);
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

test.each<[string, number]>([
  ['1n', 1],
  ['2999001u', 3000],
  ['0m', 0],
  ['3S', 3000],
  ['2M', 120_000],
  ['1H', 3_600_000],
  ...['', 'm', '12', '-1m', '1s', '1234567890m'].map((text): [string, number] => [
    text,
    INVALID_TIMEOUT,
  ]),
])('the timeout "%s" is read as %d', (text, timeoutMs) => {
  expect(parseTimeoutMs(Buffer.from(text), 0, text.length)).toBe(timeoutMs);
});

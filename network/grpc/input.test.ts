import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runsOf } from '../../test/levels/level.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { OPENING, RawClient } from './fixtures/raw-client.ts';
import { Service } from './fixtures/service.ts';
import {
  cut,
  data,
  frame,
  headers,
  int32,
  lastData,
  message,
  requestBlock,
  unary,
} from './fixtures/wire.ts';
import { ERROR, FLAG, FRAME, INT31_MAX, PREFACE } from './frames.ts';
import { encodeSetting } from './settings.ts';

const { CONTINUATION, DATA, GOAWAY, HEADERS, PING, PRIORITY, RST_STREAM, SETTINGS, WINDOW_UPDATE } =
  FRAME;
const { FLOW_CONTROL, FRAME_SIZE, PROTOCOL } = ERROR;
const GZIP = { 'grpc-encoding': 'gzip' };
const zeros = (count: number) => Buffer.alloc(count);
const setting = (id: number, value: number) => frame(SETTINGS, 0, 0, encodeSetting(id, value));
const anySizes = fc.array(
  fc.oneof(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 900 })),
  { minLength: 1 },
);
const echo = headers(1, '/t/Echo');

function feed(parts: Buffer[], sizes: readonly number[] = []) {
  return simulated(1, async (runtime) => {
    const service = new Service(runtime);
    const client = new RawClient(runtime.clock, service.server);
    for (const piece of cut(Buffer.concat(parts), sizes)) client.send(piece);
    return { lines: await client.exchange(), client, service };
  });
}

test.each([
  ['another preface', [Buffer.from('PRI * HTTP/1.1\r\n')]],
  ['no SETTINGS', [PREFACE, echo]],
])('an opening with %s is refused', async (_name, parts) => {
  expect((await feed(parts)).lines.at(-1)).toBe('goaway 1 after 0');
});

test.each<[string, number, ...Buffer[]]>([
  ['a frame that is too long', FRAME_SIZE, data(1, zeros(16_385)).subarray(0, 9)],
  ['DATA on stream 0', PROTOCOL, data(0)],
  ['DATA before HEADERS', PROTOCOL, data(1)],
  ['an even stream id', PROTOCOL, headers(2, '/t/Echo')],
  ['too much padding', PROTOCOL, echo, frame(DATA, FLAG.PADDED, 1, Buffer.of(2, 0))],
  ['a cut priority', FRAME_SIZE, frame(HEADERS, FLAG.PRIORITY, 1, zeros(4))],
  ['a short PRIORITY', FRAME_SIZE, frame(PRIORITY, 0, 1, zeros(4))],
  ['a reset before HEADERS', PROTOCOL, frame(RST_STREAM, 0, 1, zeros(4))],
  ['a short PING', FRAME_SIZE, frame(PING, 0, 0, zeros(7))],
  ['PING on a stream', PROTOCOL, frame(PING, 0, 1, zeros(8))],
  ['a short GOAWAY', FRAME_SIZE, frame(GOAWAY, 0, 0, zeros(7))],
  ['a cut setting', FRAME_SIZE, frame(SETTINGS, 0, 0, zeros(5))],
  ['settings in an acknowledgement', FRAME_SIZE, frame(SETTINGS, FLAG.ACK, 0, zeros(6))],
  ['ENABLE_PUSH 2', PROTOCOL, setting(2, 2)],
  ['an initial window of 2 GiB', FLOW_CONTROL, setting(4, 2 ** 31)],
  [
    'a setting that overflows a window',
    FLOW_CONTROL,
    echo,
    frame(WINDOW_UPDATE, 0, 1, int32(1)),
    setting(4, INT31_MAX),
  ],
  ['a small frame size', PROTOCOL, setting(5, 100)],
  ['PUSH_PROMISE', PROTOCOL, frame(FRAME.PUSH_PROMISE, 0, 1, zeros(4))],
  ['a window increment of 0', PROTOCOL, frame(WINDOW_UPDATE, 0, 0, int32(0))],
  ['a window overflow', FLOW_CONTROL, frame(WINDOW_UPDATE, 0, 0, int32(INT31_MAX))],
  ['CONTINUATION alone', PROTOCOL, frame(CONTINUATION, 0, 1)],
  ['CONTINUATION of another stream', PROTOCOL, frame(HEADERS, 0, 1), frame(CONTINUATION, 0, 3)],
  ['a frame inside a header block', PROTOCOL, frame(HEADERS, 0, 1), frame(99, 0, 1)],
  [
    'endless headers',
    ERROR.ENHANCE_YOUR_CALM,
    frame(HEADERS, 0, 1),
    ...Array.from({ length: 5 }, () => frame(CONTINUATION, 0, 1, zeros(14_000))),
  ],
  ['broken HPACK', ERROR.COMPRESSION, frame(HEADERS, FLAG.END_HEADERS, 1, Buffer.of(0x80))],
])('%s ends the connection with code %d', async (_name, code, ...parts) => {
  const property = fc.property(anySizes, async (sizes) => {
    const { lines, service } = await feed([OPENING, ...parts], sizes);
    expect(lines.at(-1)).toContain(`goaway ${code} after`);
    expect(service.server.counts).toEqual({ connections: 0, openCalls: 0, protocolErrors: 1 });
  });
  await fc.assert(property, { seed: 1, numRuns: 3 });
});

const withLength = (text: string) => headers(1, '/t/Echo', { 'content-length': text });

test('a request with the right content-length is served', async () => {
  const { lines } = await feed([OPENING, withLength('6'), lastData(1, message('a'))]);
  expect(lines.at(-1)).toBe('1 status 0');
});

test.each<[string, string, ...Buffer[]]>([
  ['an empty path', 'reset 1', headers(1, '')],
  ['a capital letter in a name', 'reset 1', headers(1, '/t/Echo', { Name: '' })],
  ['a header of HTTP/1', 'reset 1', headers(1, '/t/Echo', { connection: 'close' })],
  ['a late pseudo-header', 'reset 1', headers(1, '/t/Echo', { ':authority': 'a' })],
  [
    'a repeated pseudo-header',
    'reset 1',
    frame(HEADERS, FLAG.END_HEADERS, 1, Buffer.of(0x83), requestBlock('/t/Echo')),
  ],
  ['a te other than trailers', 'reset 1', headers(1, '/t/Echo', { te: 'gzip' })],
  ['a line break in a value', 'reset 1', headers(1, '/t/Echo', { 'x-id': 'a\r\nb' })],
  ['NUL in a value that is not read', 'reset 1', headers(1, '/t/Echo', { other: 'a\0b' })],
  ['a blank after a value', 'reset 1', headers(1, '/t/Echo', { other: 'a ' })],
  ['a length that is no number', 'reset 1', withLength('+6')],
  ['more DATA than the length', 'reset 1', withLength('5'), data(1, message('a'))],
  ['less DATA than the length', 'reset 1', withLength('7'), lastData(1, message('a'))],
  [
    'a pseudo-header in trailers',
    'reset 1',
    echo,
    data(1, message('a')),
    frame(HEADERS, FLAG.END_HEADERS | FLAG.END_STREAM, 1, Buffer.of(0x83)),
  ],
  ['headers twice', 'reset 1', echo, echo],
  ['DATA after the end', 'reset 5', unary(1, '/t/Hold'), data(1)],
  ['a window increment of 0', 'reset 1', echo, frame(WINDOW_UPDATE, 0, 1, int32(0))],
  ['a window overflow', 'reset 3', echo, frame(WINDOW_UPDATE, 0, 1, int32(INT31_MAX))],
  ['an unknown path', 'status 12', unary(1, '/t/None')],
  ['an unknown encoding', 'status 12', headers(1, '/t/Echo', { 'grpc-encoding': 'snappy' })],
  ['a wrong timeout', 'status 13', headers(1, '/t/Echo', { 'grpc-timeout': 'soon' })],
  [
    'too many headers',
    'status 8',
    frame(HEADERS, FLAG.END_HEADERS, 1, requestBlock('/t/Echo'), Buffer.alloc(400, 0x90)),
  ],
  ['the head of a huge message', 'status 8', echo, data(1, Buffer.of(0), int32(2 ** 32 - 1))],
  ['no message', 'status 12', echo, lastData(1)],
  ['two messages', 'status 12', echo, data(1, message('a')), lastData(1, message('b'))],
  ['half a message', 'status 13', echo, lastData(1, message('abc').subarray(0, 6))],
  ['compression without an encoding', 'status 13', echo, lastData(1, message(gzipSync('a'), 1))],
  [
    'gzip that states a small size and is large',
    'status 13',
    headers(1, '/t/Echo', GZIP),
    lastData(1, message(Buffer.concat([gzipSync(zeros(40_000)), gzipSync('a')]), 1)),
  ],
  ['broken gzip', 'status 13', headers(1, '/t/Echo', GZIP), lastData(1, message('not gzip', 1))],
  [
    'gzip that grows too large',
    'status 8',
    headers(1, '/t/Echo', GZIP),
    lastData(1, message(gzipSync(zeros(1_000_001)), 1)),
  ],
])('%s fails only its call, with %s', async (_name, outcome, ...parts) => {
  const { lines, service } = await feed([OPENING, ...parts, unary(3, '/t/Echo')]);
  expect(lines.find((line) => line.startsWith('1 '))).toBe(`1 ${outcome}`);
  expect(lines.at(-1)).toBe('3 status 0');
  expect(service.server.counts.openCalls).toBe(0);
});

const anyCall = fc
  .record({
    isChat: fc.boolean(),
    isGzip: fc.boolean(),
    bodies: fc.array(fc.uint8Array({ maxLength: 200, size: 'medium' }), {
      minLength: 1,
      maxLength: 3,
    }),
    sizes: anySizes,
    padding: fc.nat(20),
    end: fc.constantFrom('flag', 'empty frame', 'trailers'),
  })
  .map((call) => ({ ...call, bodies: call.isChat ? call.bodies : call.bodies.slice(0, 1) }));
const anyCalls = fc.array(anyCall, { minLength: 1, maxLength: 4 });
type PlannedCall = typeof anyCall extends fc.Arbitrary<infer Value> ? Value : never;

/** The whole header block is one element, because no other frame may come between its parts. */
function framesOf(
  { isChat, isGzip, bodies, sizes, padding, end }: PlannedCall,
  id: number,
): Buffer[] {
  const pad = (...parts: Buffer[]) => [Buffer.of(padding), ...parts, zeros(padding)];
  const block = cut(requestBlock(isChat ? '/t/Chat' : '/t/Echo', GZIP), sizes).map(
    (piece, index, all) => {
      const flags = index === all.length - 1 ? FLAG.END_HEADERS : 0;
      if (index > 0) return frame(CONTINUATION, flags, id, piece);
      return frame(HEADERS, flags | FLAG.PADDED | FLAG.PRIORITY, id, ...pad(zeros(5), piece));
    },
  );
  const messages = bodies.map((body) => (isGzip ? message(gzipSync(body), 1) : message(body)));
  const content = cut(Buffer.concat(messages), sizes).map((piece, index, all) => {
    const flags = end === 'flag' && index === all.length - 1 ? FLAG.END_STREAM : 0;
    return frame(DATA, flags | FLAG.PADDED, id, ...pad(piece));
  });
  const ends = {
    flag: [],
    'empty frame': [lastData(id)],
    trailers: [frame(HEADERS, FLAG.END_HEADERS | FLAG.END_STREAM, id)],
  };
  return [
    Buffer.concat(block),
    frame(PRIORITY, 0, id, zeros(5)),
    ...content,
    frame(99, 0, id),
    ...ends[end],
  ];
}

function interleave(calls: readonly PlannedCall[]): Buffer[] {
  return calls
    .flatMap((call, index) => framesOf(call, 2 * index + 1).map((bytes, turn) => ({ bytes, turn })))
    .toSorted((one, other) => one.turn - other.turn)
    .map(({ bytes }) => bytes);
}

test('messages arrive unchanged, however they are framed, interleaved and cut', async () => {
  const property = fc.property(anyCalls, anySizes, async (calls, sizes) => {
    const { lines, client } = await feed([OPENING, ...interleave(calls)], sizes);
    for (const [index, { bodies }] of calls.entries()) {
      const expected = Buffer.concat(bodies.map((body) => message(body)));
      expect(client.dataOf(2 * index + 1).toString('hex')).toBe(expected.toString('hex'));
      expect(lines).toContain(`${2 * index + 1} status 0`);
    }
  });
  await fc.assert(property, { seed: 2, numRuns: runsOf(300) });
});

test('damaged input throws nothing, and leaves no call and no used budget behind', () =>
  simulated(3, async (runtime) => {
    const { server } = new Service(runtime, { budgetBytes: 10_000 });
    const anyFrame = fc
      .tuple(fc.nat(10), fc.nat(63), fc.nat(7), fc.uint8Array())
      .map((parts) => frame(...parts));
    const damage = fc.array(fc.noBias(fc.tuple(fc.nat(), fc.nat(255))), { maxLength: 3 });
    const cases = await fc.sample(fc.tuple(anyCalls, anySizes, damage, anyFrame, fc.nat(30)), {
      seed: 3,
      numRuns: runsOf(1000),
    });
    for (const [calls, sizes, changes, extra, position] of cases) {
      const bytes = Buffer.concat([
        setting(4, 20),
        ...interleave(calls).toSpliced(position, 0, extra),
      ]);
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
      const client = new RawClient(runtime.clock, server);
      for (const piece of [OPENING, ...cut(bytes, sizes)]) client.send(piece);
      client.close();
    }
    const client = await RawClient.open(runtime.clock, server);
    expect(server.counts).toMatchObject({ connections: 1, openCalls: 0 });
    expect(server.counts.protocolErrors).toBeGreaterThan(cases.length / 2);
    // This call needs almost every byte of both budgets.
    client.send(setting(4, 0), echo, data(1, message(zeros(9990))));
    expect(await client.exchange(lastData(1), setting(4, 10_000))).toContain('1 status 0');
  }));

import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MalformedFrame, WireWriter } from '../../protocol/mod.ts';
import { runsOf } from '../../test/levels/level.ts';
import { calls } from './calls.ts';
import type { MessageCodec, Written } from './protobuf.ts';
import { CODE } from './status.ts';

const official = loadSync('apache/rocketmq/v2/service.proto', {
  includeDirs: ['node_modules/rocketmq-client-nodejs/proto'],
  longs: Number,
});
const service = official['apache.rocketmq.v2.MessagingService'] as ServiceDefinition;
const writer = new WireWriter();

function encode<T>(codec: MessageCodec<T>, value: Written<T>): Buffer {
  codec.encode(writer, value);
  return Buffer.from(writer.buffer.subarray(0, writer.at));
}

test.each([
  [
    calls.QueryRoute.response,
    '0a0808a09c0112024f4b122f0a081206546f706963411804221e0a0862726f6b65722d611a120801120e0a093132372e302e302e3110913f2a0101',
  ],
  [
    calls.Telemetry.response,
    '0a0808a09c0112024f4b123108011a14080312100a051080ade204120208011d00000040220208032a110a081206546f70696341108080800218014200',
  ],
  [calls.SendMessage.response, '0a0808a09c0112024f4b12120a0808a09c0112024f4b12014d1a014d2007'],
  [
    calls.ReceiveMessage.request,
    '0a0712054749445f4112230a081206546f7069634110ffffffffffffffffff011804220a0a0862726f6b65722d611a05080112012a20202a02081e3a0208144203616263',
  ],
  [calls.ReceiveMessage.response, '1a0b0880e2cfaa0610c0a9d33a'],
  [calls.EndTransaction.request, '0a081206546f7069634112014d1a014d20012801'],
] as [MessageCodec<object>, string][])(
  'golden bytes %# are written back unchanged',
  (codec, hex) => {
    expect(encode(codec, codec.decode(Buffer.from(hex, 'hex'))).toString('hex')).toBe(hex);
  },
);

test('the status codes are the official ones', () => {
  const { type } = official['apache.rocketmq.v2.Code'] as unknown as {
    type: { value: { name: string; number: number }[] };
  };
  // The definitions in the library for Node are older than this code, which that for Java has.
  const newer = { INVALID_CLIENT_PROPERTIES: 40_021 };
  const codes = Object.fromEntries(type.value.map(({ name, number }) => [name, number]));
  expect({ ...newer, ...codes }).toMatchObject(CODE);
});

test('the official codec and ours read each other', async () => {
  const text = fc.string({ unit: 'binary', maxLength: 60 });
  const system = fc.record({
    tag: text,
    keys: fc.array(fc.oneof(text, fc.constantFrom('a', 'é', 'Ã©')), { minLength: 1 }),
    queueOffset: fc.maxSafeInteger(),
    deliveryAttempt: fc.integer(),
  });
  const size = fc.oneof(
    fc.integer({ min: 1, max: 300 }),
    fc.integer({ min: 16_000, max: 16_500 }),
    fc.integer({ min: 65_000, max: 66_000 }),
  );
  const { request } = calls.SendMessage;
  await fc.assert(
    fc.property(system, size, (systemProperties, bytes) => {
      const body = Buffer.alloc(bytes, 'abc');
      const value = { messages: [{ systemProperties, body }] };
      const ours = encode(request, value);
      expect(service['SendMessage']?.requestSerialize(value).equals(ours)).toBe(true);
      const [read] = request.decode(ours).messages;
      expect(read?.systemProperties).toMatchObject(systemProperties);
      expect(read?.body.equals(body)).toBe(true);
    }),
    { seed: 1, numRuns: runsOf(300) },
  );
});

test('fields of later versions are skipped', () => {
  const unknown = 'f80105' + 'f9010102030405060708' + 'fa01026162' + 'fd0101020304';
  expect(calls.Heartbeat.request.decode(Buffer.from(`${unknown}1003`, 'hex')).clientType).toBe(3);
});

test.each([
  ['a cut field', '0a05'],
  ['a field beyond its message', '0a02220501020304050607'],
  ['a negative length', '0affffffffffffffffff01'],
  ['an endless number', `08${'80'.repeat(11)}`],
  ['field 0', '0000'],
  ['a group', '0b'],
  ['too many fields', '0a00'.repeat(200_001)],
])('%s is malformed', (_, hex) => {
  expect(() => calls.SendMessage.request.decode(Buffer.from(hex, 'hex'))).toThrow(MalformedFrame);
});

test('the texts of a request are limited before they are built', () => {
  const writer = new WireWriter();
  const keys = Array.from({ length: 100 }, (_, index) => String(index).padEnd(131_072, 'x'));
  const { request } = calls.SendMessage;
  request.encode(writer, { messages: [{ systemProperties: { keys } }] });
  expect(() => request.decode(writer.buffer, 0, writer.at)).toThrow('its texts have more than');
});

/** All messages of the gRPC API. The first byte of an input chooses the codec. */
import { MalformedFrame, WireWriter } from '../../../protocol/mod.ts';
import { calls } from '../../../proxy/api/calls.ts';
import type { Kind, MessageCodec } from '../../../proxy/api/protobuf.ts';
import type { Parsers } from '../parser.ts';

const codecs = Object.values(calls).flatMap(
  ({ request, response }) => [request, response] as MessageCodec<object>[],
);
const writer = new WireWriter();
const scalars = {
  int32: 1,
  int64: -1,
  bool: true,
  float: 1.5,
  bytes: Buffer.of(1),
  string: 'ab',
  'packed int32': [1, 2],
  Duration: 1500,
  Timestamp: 1_700_000_000_001,
};

/** A value with all fields. */
function sampleOf({ type, isRepeated }: Kind<unknown>): unknown {
  const value =
    typeof type === 'string'
      ? scalars[type]
      : Object.fromEntries(Object.entries(type).map(([name, [, kind]]) => [name, sampleOf(kind)]));
  return isRepeated ? [value] : value;
}

export const parsers: Parsers = {
  message: {
    samples: codecs.map((codec, index) => {
      codec.encode(writer, sampleOf(codec) as object);
      return Buffer.from([index, ...writer.buffer.subarray(0, writer.at)]);
    }),
    refusals: [MalformedFrame],
    read(input) {
      const codec = codecs[(input[0] ?? 0) % codecs.length];
      codec?.encode(writer, codec.decode(input, 1));
    },
  },
};

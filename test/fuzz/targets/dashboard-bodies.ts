/** The views and exports of message bodies. Any bytes are a body, so nothing is refused. */
import { inspectMessages } from '../../../client/messages/message-decoding.ts';
import { previewOf, viewOf } from '../../../dashboard/bodies/body-views.ts';
import { EXPORT_FORMATS } from '../../../dashboard/bodies/export-formats.ts';
import type { Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';

const messagePack = Buffer.from('83a16191910ca162cb3ff8000000000000a163dc0002c3d40102', 'hex');
const protobuf = Buffer.from('089601120208011a01611d0000803f21000000000000f03f', 'hex');

export const parsers: Parsers = {
  view: {
    samples: [
      '{"a":[[1,"\\n"], { }]}',
      'text é',
      Buffer.from('d6d0cec4', 'hex'),
      messagePack,
      protobuf,
    ],
    refusals: [],
    // Tries all formats.
    slowness: 2,
    read: (body) => [previewOf(body), viewOf(body)],
  },
  export: {
    samples: [' =1;\t"+2"\n', 'TAGS\u0001@a\u0002'],
    refusals: [],
    read: (body) =>
      inspectMessages(sampleRecord({ body, properties: body.subarray(0, 32_000) }), 'a').map(
        (message) => Object.values(EXPORT_FORMATS).map(({ print }) => print(message)),
      ),
  },
};

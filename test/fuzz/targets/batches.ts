/** Batches, stored messages as consumers get them, and LZ4. */
import { equal } from 'node:assert/strict';
import { inspectMessages } from '../../../client/messages/message-decoding.ts';
import { countBatch, decodeBatch, encodeBatch } from '../../../protocol/messages/batch.ts';
import { decompressLz4Frame } from '../../../protocol/messages/lz4-frame.ts';
import {
  compress,
  decodeRecords,
  Failure,
  MalformedFrame,
  parseIp,
  WHOLE_BATCH,
} from '../../../protocol/mod.ts';
import type { Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';

const item = { flag: 1, body: Buffer.from('body'), properties: 'TAGS\u0001a\u0002' };
const batch = encodeBatch([item, item]);

export const parsers: Parsers = {
  batch: {
    samples: [batch],
    refusals: [Failure],
    read: (input) => equal(countBatch(input), decodeBatch(input).length),
  },
  records: {
    samples: [
      sampleRecord(),
      sampleRecord({ body: batch, sysFlag: WHOLE_BATCH }),
      sampleRecord(compress(item.body)),
      sampleRecord({
        topic: 't'.repeat(130),
        bornHost: { address: parseIp('2001:db8::1'), port: 1 },
      }),
    ],
    refusals: [MalformedFrame, Failure],
    read: (input) => [inspectMessages(input, 'a'), ...decodeRecords(input)],
  },
  lz4: {
    // The header, a block with a long match, a stored block, the end.
    samples: [
      Buffer.from(
        '04224d18604082 090000002f61620200ff011063 020000806465 00000000'.replaceAll(' ', ''),
        'hex',
      ),
    ],
    refusals: [/^Cannot decompress: /],
    read: (input) => decompressLz4Frame(input, 1_000_000),
  },
};

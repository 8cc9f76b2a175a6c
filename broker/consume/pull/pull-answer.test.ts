import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  ANSWER_FLAG,
  brokerRequests,
  encodeCommand,
  JAVA,
  NO_BODY,
  VERSION,
} from '../../../protocol/mod.ts';
import { codeOf, PULL_HEADER_BYTES_MAX, type PullStatus, putPullHeader } from './pull-answer.ts';

const statuses: readonly PullStatus[] = [
  'FOUND',
  'NO_MATCHED_MESSAGE',
  'MESSAGE_WAS_REMOVING',
  'NO_MESSAGE_IN_QUEUE',
  'OFFSET_FOUND_NULL',
  'OFFSET_TOO_SMALL',
  'OFFSET_OVERFLOW_ONE',
  'OFFSET_OVERFLOW_BADLY',
  'OFFSET_RESET',
];
const offset = fc.oneof(
  fc.integer({ min: -1, max: 20 }),
  fc.nat().map((value) => value * 4e6),
);
const outcome = fc.record({
  status: fc.constantFrom(...statuses),
  bodyBytes: fc.nat(),
  offset,
  nextOffset: offset,
  minOffset: offset,
  maxOffset: offset,
  topicSysFlag: fc.integer(),
  groupSysFlag: fc.integer(),
  nextBrokerId: fc.nat(),
  offsetDelta: fc.option(offset, { nil: undefined }),
});

test('the header of a pull’s answer equals that of the general encoder', async () => {
  const output = Buffer.alloc(PULL_HEADER_BYTES_MAX + 8);
  await fc.assert(
    fc.property(outcome, fc.integer(), fc.boolean(), (told, opaque, isBinary) => {
      const end = putPullHeader(output, 8, { opaque, isBinary }, told);
      const { status, bodyBytes, offset: asked, ...numbers } = told;
      const { nextBrokerId: suggestWhichBrokerId, nextOffset: nextBeginOffset, ...rest } = numbers;
      const header = { suggestWhichBrokerId, nextBeginOffset, ...rest };
      const expected = encodeCommand({
        code: codeOf(status, asked),
        language: JAVA,
        version: VERSION,
        opaque,
        flag: ANSWER_FLAG,
        remark: status,
        fields: brokerRequests.PULL_MESSAGE.response.encode(header),
        body: NO_BODY,
        serialization: isBinary ? 'ROCKETMQ' : 'JSON',
      });
      expected.writeInt32BE((expected.readInt32BE(0) + bodyBytes) | 0, 0);
      expect(output.toString('latin1', 8, end)).toBe(expected.toString('latin1'));
    }),
  );
});

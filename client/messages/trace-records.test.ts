import { expect, test } from 'vitest';
import { parseTrace } from './trace-records.ts';

const ID = '7F000001000118B4AAC2000000000000';
const record = (...fields: readonly string[]): string => `${fields.join('\u0001')}\u0002`;
const parse = (...records: readonly string[]) => parseTrace(Buffer.from(records.join('')));

test('what a producer of RocketMQ writes is understood, byte for byte', () => {
  // Made by RocketMQ's client.
  const bytes =
    '50756201313730303030303030303030300144656661756c74526567696f6e014749445f7001546f7069635465737401' +
    '3746303030303031303030313138423441414332303030303030303030303030015461674101' +
    '6b310131302e302e302e313a3130393131013501330130013041303030303031303030303241394630303030303030' +
    '3030303030303030300174727565' +
    '02';
  expect(parseTrace(Buffer.from(bytes, 'hex'))).toEqual([
    {
      kind: 'sent',
      timestamp: 1_700_000_000_000,
      group: 'GID_p',
      topic: 'TopicTest',
      messageId: ID,
      storeHost: '10.0.0.1:10911',
      costMs: 3,
      isSuccess: true,
    },
  ]);
});

test('a consumer writes what it begins, and how it ended', () => {
  const begun = record('SubBefore', '17', 'DefaultRegion', 'g', 'r1', ID, '2', 'k');
  const failed = record('SubAfter', 'r1', ID, '5', 'false', 'k', '4', '22', 'g');
  expect(parse(begun, failed)).toEqual([
    { kind: 'begun', timestamp: 17, group: 'g', messageId: ID, requestId: 'r1', retries: 2 },
    {
      kind: 'consumed',
      messageId: ID,
      requestId: 'r1',
      costMs: 5,
      isSuccess: false,
      outcome: 'failed',
    },
  ]);
});

test('older clients write less, and some records mean nothing', () => {
  const old = ['Pub', '17', 'r', 'g', 'T', ID, 'TagA', 'k', 'host', '5', '3', '0'];
  expect(parse(record(...old), record(...old, 'false'))).toMatchObject([
    { kind: 'sent', isSuccess: true },
    { kind: 'sent', isSuccess: false },
  ]);
  expect(parse(record('Pub', '17'), record('Other', '17'), 'rest')).toEqual([]);
});

import { expect, test } from 'vitest';
import {
  ANSWER_FLAG,
  brokerRequests,
  decodeCommand,
  encodeCommand,
  MalformedFrame,
} from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { type Outgoing, toCommand } from '../command-to-send.ts';
import { dispatcher } from '../dispatcher.ts';
import { ADDRESS, Peer } from '../fixtures/peer.ts';
import { RemotingServer } from '../server.ts';
import { limitedAnswer } from './large-commands.ts';
import { heldBytesOf } from './waiting-bodies.ts';

const KIB = 1024;
const [HEART_BEAT, GET_BROKER_CONFIG] = [34, 26];
const valuesOf = (count: number): Buffer => Buffer.from(`[${Array(count).fill(0).join()}]`);
const fieldsOf = (length: number) =>
  Object.fromEntries(Array.from({ length }, (_, index) => [`k${index}`, '1']));

const CASES: [string, Outgoing, string | undefined][] = [
  ['the default body', { code: GET_BROKER_CONFIG, body: Buffer.alloc(64 * KIB) }, undefined],
  ['a larger one', { code: GET_BROKER_CONFIG, body: Buffer.alloc(64 * KIB + 1) }, '65537 bytes'],
  ['the most values', { code: HEART_BEAT, body: valuesOf(200_000) }, undefined],
  ['one more value', { code: HEART_BEAT, body: valuesOf(200_001) }, 'more than 200000 values'],
  [
    'commas in a text',
    { code: HEART_BEAT, body: Buffer.from(`"${valuesOf(300_000).toString()}"`) },
    undefined,
  ],
  ['the most fields', { code: HEART_BEAT, fields: fieldsOf(256) }, undefined],
  ['one more field', { code: HEART_BEAT, fields: fieldsOf(257) }, '257 fields'],
  ['a long header', { code: HEART_BEAT, fields: { a: 'x'.repeat(256 * KIB) } }, 'limit is 262144'],
];

test.each(CASES)('only requests within the limits reach the access check: %s', (_, request, why) =>
  simulated(1, async (runtime) => {
    let checks = 0;
    const handlers = { HEART_BEAT: () => ({}), GET_BROKER_CONFIG: () => ({}) };
    await using _server = await RemotingServer.listen(
      runtime,
      { address: ADDRESS },
      {
        dispatcher: dispatcher(runtime, brokerRequests, handlers as never),
        access: () => void checks++,
        fast: new Map([[GET_BROKER_CONFIG, () => false]]),
      },
    );
    const peer = await Peer.connect(runtime);
    peer.write(encodeCommand(toCommand(request, 1, 0)));
    await sleep(runtime.clock, 1000);
    expect(peer.received.map(({ code }) => code)).toEqual([why === undefined ? 0 : 1]);
    expect(peer.received[0]?.remark ?? '').toContain(why ?? '');
    expect([checks, peer.isClosed]).toEqual([why === undefined ? 1 : 0, false]);
  }),
);

test.each(['JSON', 'ROCKETMQ'] as const)('a huge header is not decoded: %s', (serialization) => {
  const frame = encodeCommand(toCommand({ code: 1, fields: fieldsOf(5000) }, 1, 0, serialization));
  expect(() => decodeCommand(frame)).toThrow('more than 4096');
  const long = Buffer.alloc(8 + 3 * KIB * KIB);
  long.writeInt32BE(long.length - 4);
  long.writeInt32BE(long.length - 8, 4);
  expect(() => decodeCommand(long)).toThrow(
    new MalformedFrame('Header has 3145728 bytes, the limit is 2097152'),
  );
});

test('the answer of a client becomes a refusal if it has too many values', () => {
  const answerOf = (body: Buffer) => limitedAnswer(toCommand({ code: 0, body }, 1, ANSWER_FLAG));
  expect(answerOf(valuesOf(200_000)).code).toBe(0);
  expect(answerOf(valuesOf(200_001))).toMatchObject({ code: 1, body: Buffer.alloc(0) });
});

test('a waiting request counts with its header if that is large', () => {
  const heldBy = (value: string) => heldBytesOf(toCommand({ code: 1, fields: { value } }, 1, 0));
  expect(heldBy('x')).toBe(0);
  expect(heldBy('x'.repeat(100_000))).toBeGreaterThan(100_000);
});

/** Whatever is wrong with a send, its refusal states a fate, and `notStored` leaves the log as it was. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  encodeBatch,
  FATE_FIELD,
  formatProperties,
  NO_BODY,
  responseCodes,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import { sendHeader, withBroker } from '../../test/fakes/broker-world.ts';

const settings = fc.subarray([
  'autoCreateTopicEnable=false',
  'brokerPermission=4',
  'brokerRole=SYNC_MASTER',
  'messageIndexEnable=false',
  'rejectTransactionMessage=true',
  'timerWheelEnable=false',
]);

const property = fc.constantFrom<[string, string]>(
  ['DELAY', '2'],
  ['DELAY', 'soon'],
  ['TIMER_DELAY_SEC', '5'],
  ['TIMER_DELAY_SEC', '99999999'],
  ['TRAN_MSG', 'true'],
  ['PGROUP', 'producers'],
  ['__IDEMPOTENT', 'true'],
  ['UNIQ_KEY', 'same'],
  ['INNER_MULTI_DISPATCH', '%LMQ%light'],
  ['REAL_TOPIC', 'other'],
  ['long', 'x'.repeat(32_700)],
);
const properties = fc
  .array(property, { maxLength: 3 })
  .map((all) => formatProperties(new Map(all)));
const body = fc.constantFrom(1, 1, 1, 0, 40_000, 70_000).map((bytes) => Buffer.alloc(bytes, 'x'));
const batch = fc
  .array(fc.tuple(body, properties), { minLength: 1, maxLength: 3 })
  .map((items) =>
    encodeBatch(items.map(([body, text]) => ({ flag: 0, body, properties: Buffer.from(text) }))),
  );

const header = fc.record({
  topic: fc.constantFrom('orders', 'orders', 'orders', '%RETRY%g', 'SCHEDULE_TOPIC_XXXX', 'a b'),
  queueId: fc.constantFrom(0, 0, -1, 99),
  sysFlag: fc.constantFrom(0, 0, 0, SYS_FLAG.transactionPrepared, SYS_FLAG.innerBatch),
  reconsumeTimes: fc.constantFrom(0, 99),
  properties,
});
const send = fc.oneof(
  fc.tuple(fc.constantFrom('SEND_MESSAGE', 'SEND_MESSAGE_V2'), header, body),
  fc.tuple(fc.constant('SEND_BATCH_MESSAGE'), header, fc.oneof(batch, batch, fc.constant(NO_BODY))),
);

test('a refusal says notStored exactly if the message is not stored', async () => {
  const reached = new Set<string>();
  const sends = fc.array(send, { minLength: 30, maxLength: 30 });
  const check = fc.property(settings, sends, (chosen, all) =>
    withBroker(['maxMessageSize=65536', ...chosen], async ({ ask, broker }) => {
      for (const [name, fields, content] of all) {
        const { appendedEnd } = broker.store;
        const answer = await ask(name, sendHeader(fields), content);
        if (answer.code === responseCodes.SUCCESS) continue;
        const fate = answer.fields[FATE_FIELD];
        const hasGrown = broker.store.appendedEnd > appendedEnd;
        // This answer also comes for the repeat of a stored message.
        const isStored = hasGrown || answer.code === responseCodes.SLAVE_NOT_AVAILABLE;
        expect(fate, answer.remark).toBe(isStored ? 'unknown' : 'notStored');
        reached.add(`${answer.code} ${fate}`);
      }
    }),
  );
  await fc.assert(check, { numRuns: 40 });
  const wanted = ['11 unknown', '13 notStored', '16 notStored', '17 notStored', '29 notStored'];
  expect([...reached]).toEqual(expect.arrayContaining(wanted));
});

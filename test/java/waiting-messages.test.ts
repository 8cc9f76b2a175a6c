/** Transactions, timers and delays that succeed, beside the Java broker and in stores shared with it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type DecodedRecord, parseProperties } from '../../protocol/mod.ts';
import type { BrokerPlace } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { type Answer, Wire } from '../processes/wire.ts';
import { COMMIT, createTopic, endHalf, pull, ROLLBACK, send, sendHalf } from './pending.ts';
import { settingsOf } from './stores.ts';

const HEART_BEAT = 34;
const CHECK_TRANSACTION_STATE = 39;
const RECALL_MESSAGE = 370;
const TOPIC = 'Waiting';
const POLLING = { timeout: 60_000, interval: 200 };
const CHECK_MS = 2000;

function placeIn(folder: string): BrokerPlace {
  const options = {
    ...settingsOf('pending'),
    brokerName: 'broker-a',
    enablePropertyFilter: true,
    recallMessageEnable: true,
    transactionTimeOut: 1000,
    transactionCheckInterval: CHECK_MS,
    transactionCheckMax: 1000,
  };
  return { address: '127.0.19.19:10911', folder, options };
}

const keyOf = ({ properties }: DecodedRecord) => parseProperties(properties).get('UNIQ_KEY');

/** Joins the producer group, commits what the broker asks about, and returns the keys of that. */
async function answerChecks(address: string, count: number): Promise<unknown[]> {
  using wire = await Wire.connect(address);
  const heartbeat = { clientID: 'writer', producerDataSet: [{ groupName: 'writer' }] };
  await wire.success({ code: HEART_BEAT, body: Buffer.from(JSON.stringify(heartbeat)) });
  const newest = (): Map<unknown, Answer['fields']> => {
    const checks = wire.requests.filter(({ code }) => code === CHECK_TRANSACTION_STATE);
    return new Map(checks.map(({ fields }) => [fields['msgId'], fields]));
  };
  await expect.poll(() => newest().size, POLLING).toBeGreaterThanOrEqual(count);
  for (const { offsetMsgId = '', tranStateTableOffset = '' } of newest().values()) {
    await endHalf(wire, TOPIC, { msgId: offsetMsgId, queueOffset: tranStateTableOffset }, COMMIT);
  }
  await sleep(CHECK_MS);
  return [...newest().keys()];
}

test.each([
  ['Java to Gantry', startJavaBroker, startBroker],
  ['Gantry to Java', startBroker, startJavaBroker],
])(
  'after a move from %s, producers are asked about open transactions only',
  async (_name, from, to) => {
    using scratch = new Scratch();
    const place = placeIn(scratch.path);
    const options = { ...place.options, transactionCheckInterval: 3_600_000 };
    await using first = await from({ ...place, options });
    using before = await Wire.connect(first.address);
    await createTopic(before, TOPIC);
    // It comes first, so that the saved progress cannot skip the others.
    const open = (await sendHalf(before, TOPIC))['transactionId'];
    const committed = (await sendHalf(before, TOPIC, COMMIT))['transactionId'];
    await sendHalf(before, TOPIC, ROLLBACK);
    // Java notes ended transactions some seconds later.
    const ended = async () =>
      (await pull(before, 'RMQ_SYS_TRANS_OP_HALF_TOPIC')).map(({ body }) => body).join('');
    await expect.poll(ended, POLLING).toBe('1,2,');
    await first.process.stop('SIGTERM');

    await using second = await to(place);
    expect(await answerChecks(second.address, 1)).toEqual([open]);
    using after = await Wire.connect(second.address);
    await expect
      .poll(async () => (await pull(after, TOPIC)).map(keyOf), POLLING)
      .toEqual([committed, open]);
  },
);

/** Keys and times differ from run to run. */
const masked = (entries: Iterable<readonly [string, string]>) =>
  Object.fromEntries(
    [...entries].map(([name, value]) => [name, /^[\w=-]{13,}$/.test(value) ? '…' : value]),
  );

/** The answers to one message of each kind, and what a consumer gets with and without a filter. */
async function observe(start: typeof startBroker) {
  using scratch = new Scratch();
  await using broker = await start(placeIn(scratch.path));
  using wire = await Wire.connect(broker.address);
  await createTopic(wire, TOPIC);
  const recalled = await send(wire, TOPIC, { TIMER_DELAY_SEC: 8 });
  const fields = { topic: TOPIC, recallHandle: recalled['recallHandle'] ?? '' };
  const answers = [
    await sendHalf(wire, TOPIC, ROLLBACK),
    await sendHalf(wire, TOPIC, COMMIT),
    await send(wire, TOPIC, { DELAY: 1, size: 1 }),
    await send(wire, TOPIC, { TIMER_DELAY_MS: 2000, size: 2 }),
    await send(wire, TOPIC, { TIMER_DELIVER_MS: Date.now() + 10_000, size: 3 }),
    // Last, because Gantry stores it in two forms, which moves the offsets of later timers.
    (await wire.success({ code: RECALL_MESSAGE, fields })).fields,
  ];
  await expect
    .poll(async () => (await pull(wire, TOPIC)).length, POLLING)
    .toBeGreaterThanOrEqual(4);
  const shown = (records: DecodedRecord[]) =>
    records
      .toSorted((a, b) => String(keyOf(a)).localeCompare(String(keyOf(b))))
      .map(({ sysFlag, properties }) => ({ sysFlag, ...masked(parseProperties(properties)) }));
  return {
    answers: answers.map((answer) => masked(Object.entries(answer))),
    all: shown(await pull(wire, TOPIC)),
    filtered: shown(await pull(wire, TOPIC, 'size >= 2')),
  };
}

test('answers and delivered messages are those of the Java broker', async () => {
  const ours = await observe(startBroker);
  expect([ours.all.length, ours.filtered.length]).toEqual([4, 2]);
  expect(ours).toEqual(await observe(startJavaBroker));
});

import { expect, test } from 'vitest';
import {
  encodeRecord,
  HALF_TOPIC,
  OPERATION_HALF_TOPIC,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../../../protocol/mod.ts';
import { sleep } from '../../../../runtime/mod.ts';
import { withBroker } from '../../../../test/fakes/broker-world.ts';
import { end, ROLLBACK, records, sendHalf } from '../../../../test/fakes/transaction-requests.ts';
import { TailSurvey } from './tail-survey.ts';

test('a given-up send counts once, and the rollback of an equal send does not hide it', () =>
  withBroker(['transactionCheckMax=0'], async (world) => {
    await sendHalf(world, 'paid');
    await sleep(world.runtime.clock, 60_000);
    await end(world, await sendHalf(world, 'paid'), ROLLBACK);
    const topics = [HALF_TOPIC, OPERATION_HALF_TOPIC, TRANSACTION_EXPIRED_TOPIC];
    const stored = await Promise.all(topics.map((topic) => records(world, topic, 0)));
    const tail = stored.flat().toSorted((one, other) => one.logOffset - other.logOffset);
    const survey = new TailSurvey();
    survey.add({ damagedBytes: 0, next: 0, records: tail.map((record) => encodeRecord(record)) });
    expect([...survey.summary.resent]).toEqual([['open transaction', 1]]);
  }));

/** Transactions, as seen by producers and consumers. */
import { expect, test } from 'vitest';
import {
  brokerRequests,
  decodeRecord,
  HALF_TOPIC,
  OPERATION_HALF_TOPIC,
  parseProperties,
} from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { BROKER_AT, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import {
  CheckedProducer,
  COMMIT,
  end,
  type Half,
  PREPARED,
  ROLLBACK,
  records,
  sendHalf,
  textsIn,
  UNKNOWN,
} from '../../../test/fakes/transaction-requests.ts';
import { replace } from '../../../test/planted-defects.ts';
import { HalfMessages } from './half-messages.ts';

const quick = ['transactionTimeOut=1000', 'transactionCheckInterval=2000', 'transactionCheckMax=3'];

function hex16(value: number): string {
  return value.toString(16).padStart(16, '0');
}

test('a committed message appears once, one that is rolled back never', async () => {
  await withBroker(quick, async (world) => {
    const [kept, dropped] = [await sendHalf(world, 'kept'), await sendHalf(world, 'dropped')];
    expect(await textsIn(world)).toEqual([]);
    expect(await end(world, kept, COMMIT)).toMatchObject({ code: 0 });
    expect(await end(world, dropped, ROLLBACK)).toMatchObject({ code: 0 });
    // A second decision changes nothing, and succeeds only if it is the same. Also after a restart.
    for (const _start of [1, 2]) {
      const again = [kept, dropped].flatMap((half) => [
        end(world, half, COMMIT),
        end(world, half, ROLLBACK),
      ]);
      expect((await Promise.all(again)).map(({ code }) => code)).toEqual([0, 604, 604, 0]);
      await world.restart();
    }
    expect(await textsIn(world)).toEqual(['kept']);
    const [message] = await records(world);
    expect(message).toMatchObject({
      sysFlag: COMMIT,
      preparedTransactionOffset: kept.commitLogOffset,
      queueOffset: 0,
    });
    expect(await textsIn(world, OPERATION_HALF_TOPIC, 0)).toEqual(['0,', '1,']);
  });
});

test('lost progress repeats no commit, and is saved again without a new transaction', async () => {
  await withBroker(quick, async (world) => {
    const half = await sendHalf(world, 'paid');
    await end(world, half, COMMIT);
    const place = { consumerGroup: 'CID_RMQ_SYS_TRANS', topic: HALF_TOPIC, queueId: 0 };
    await sleep(world.runtime.clock, 100);
    await world.ask(
      'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
      {},
      Buffer.from(`{"groupName":"${place.consumerGroup}"}`),
    );
    expect((await world.ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: 0 })).code).toBe(0);
    await world.restart();
    await end(world, half, COMMIT);
    expect(await textsIn(world)).toEqual(['paid']);
    await sleep(world.runtime.clock, 2500);
    expect((await world.ask('QUERY_CONSUMER_OFFSET', place)).fields['offset']).toBe('1');
  });
});

test('a producer that does not decide is asked, and its answer counts after a restart too', async () => {
  await withBroker(quick, async (world) => {
    const producer = new CheckedProducer(world.runtime);
    await producer.join();
    const half = await sendHalf(world, 'late');
    expect(await end(world, await sendHalf(world, 'soon'), COMMIT)).toMatchObject({ code: 0 });
    await sleep(world.runtime.clock, 4_500);
    const [check] = producer.asked;
    const asked = decodeRecord(check?.body ?? Buffer.alloc(0));
    expect(asked).toMatchObject({ topic: 'orders', queueId: 2 });
    expect(asked.body.toString()).toBe('late');
    expect(check).toMatchObject({ code: 39, fields: { msgId: 'key of late', topic: HALF_TOPIC } });
    await producer.leave();
    await world.restart();
    const answer = {
      tranStateTableOffset: Number(check?.fields['tranStateTableOffset']),
      commitLogOffset: Number(check?.fields['commitLogOffset']),
    };
    expect(answer.tranStateTableOffset).toBeGreaterThan(half.tranStateTableOffset);
    expect(await end(world, answer, COMMIT, { fromTransactionCheck: true })).toMatchObject({
      code: 0,
    });
    // The producer's own late decision is about the same transaction.
    await end(world, half, COMMIT);
    expect(await textsIn(world)).toEqual(['soon', 'late']);
  });
});

test('a transaction that nobody decides is given up after the last answer', async () => {
  await withBroker(quick, async (world) => {
    const producer = new CheckedProducer(world.runtime, UNKNOWN);
    await producer.join();
    await sendHalf(world, 'open');
    await sleep(world.runtime.clock, 20_000);
    expect(producer.asked).toHaveLength(3);
    const times = producer.asked.map(({ body }) =>
      parseProperties(decodeRecord(body).properties).get('TRANSACTION_CHECK_TIMES'),
    );
    expect(times).toEqual(['1', '2', '3']);
    expect(await textsIn(world, 'TRANS_CHECK_MAX_TIME_TOPIC', 0)).toEqual(['open']);
    expect(await textsIn(world)).toEqual([]);
    await producer.leave();
  });
});

test('an operator lets a producer be asked again, also after its transaction was given up', async () => {
  await withBroker(quick, async (world) => {
    const resume = (msgId: string) => world.ask('RESUME_CHECK_HALF_MESSAGE', { msgId });
    const idOf = (logOffset: number): string => '0'.repeat(16) + hex16(logOffset);
    const half = await sendHalf(world, 'open');
    expect(await resume(idOf(half.commitLogOffset))).toMatchObject({ code: 0 });
    const undecided = await CheckedProducer.join(world.runtime, UNKNOWN);
    await sleep(world.runtime.clock, 20_000);
    await undecided.leave();
    const [expired] = await records(world, 'TRANS_CHECK_MAX_TIME_TOPIC', 0);
    expect(expired?.body.toString()).toBe('open');

    const producer = new CheckedProducer(world.runtime);
    await producer.join();
    expect(await resume(idOf(expired?.logOffset ?? 0))).toMatchObject({ code: 0 });
    await world.restart();
    await producer.join();
    await sleep(world.runtime.clock, 4_500);
    const [check] = producer.asked;
    const answer = {
      tranStateTableOffset: Number(check?.fields['tranStateTableOffset']),
      commitLogOffset: Number(check?.fields['commitLogOffset']),
    };
    await end(world, answer, COMMIT, { fromTransactionCheck: true });
    expect(await textsIn(world)).toEqual(['open']);
    expect((await resume(idOf(half.commitLogOffset))).remark).toContain('has ended');
    await producer.leave();
  });
});

test('only the message of a transaction can be resumed', async () => {
  await withBroker([], async ({ ask }) => {
    const { fields } = await ask('SEND_MESSAGE', sendHeader(), Buffer.from('a'));
    const { remark } = await ask('RESUME_CHECK_HALF_MESSAGE', { msgId: fields['msgId'] });
    expect(remark).toContain('no message of a transaction');
    expect(await ask('RESUME_CHECK_HALF_MESSAGE', { msgId: 'x' })).toMatchObject({ code: 29 });
  });
});

test('a producer is not asked during the time that it has named, and then decides too late', async () => {
  await withBroker(quick, async (world) => {
    const producer = new CheckedProducer(world.runtime);
    await producer.join();
    const bornTimestamp = world.runtime.clock.wallMs();
    const named = 'CHECK_IMMUNITY_TIME_IN_SECONDS\u00018\u0002';
    const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002UNIQ_KEY\u0001k\u0002${named}`;
    const header = sendHeader({ sysFlag: PREPARED, properties, bornTimestamp });
    const { fields } = await world.ask('SEND_MESSAGE', header, Buffer.from('slow'));
    const half = {
      tranStateTableOffset: Number(fields['queueOffset']),
      commitLogOffset: Number.parseInt((fields['msgId'] ?? '').slice(-16), 16),
    };
    await sleep(world.runtime.clock, 7_500);
    expect(producer.asked).toEqual([]);
    await sleep(world.runtime.clock, 5_000);
    // The time applies to the first check only.
    expect(producer.asked.length).toBeGreaterThan(1);
    expect(await end(world, half, COMMIT)).toMatchObject({ code: 604 });
    await producer.leave();
  });
});

test('checks go to the sender, and without it to producers of the topic', async () => {
  await withBroker([...quick, 'transactionCheckMax=100'], async (world) => {
    const producers = [0, 1, 2].map(() => new CheckedProducer(world.runtime));
    const [sender, ofTopic, other] = producers as [
      CheckedProducer,
      CheckedProducer,
      CheckedProducer,
    ];
    for (const producer of producers) await producer.join();
    await end(world, await sendHalf({ ...world, ask: ofTopic.ask }, 'ended'), COMMIT);
    for (const text of 'abcdefgh') await sendHalf({ ...world, ask: sender.ask }, text);
    await sleep(world.runtime.clock, 2_500);
    expect(producers.map(({ asked }) => asked.length)).toEqual([8, 0, 0]);
    await sender.leave();
    await sleep(world.runtime.clock, 2_000);
    expect([ofTopic.asked.length, other.asked.length]).toEqual([8, 0]);
    await Promise.all([ofTopic.leave(), other.leave()]);
  });
});

test.each(['has connected again', 'is on the same host after a restart'])(
  'checks go to a sender that %s',
  async (event) => {
    await withBroker(quick, async (world) => {
      const isRestart = event.includes('restart');
      const here = world.simulation.host('sender').boot();
      const [before, after] = [new CheckedProducer(here), new CheckedProducer(here)];
      const other = new CheckedProducer(isRestart ? world.runtime : here);
      await before.join('sender');
      for (const text of 'abcdefgh') await sendHalf({ ...world, ask: before.ask }, text);
      await before.leave();
      if (isRestart) await world.restart();
      await other.join('other');
      await after.join('sender');
      await sleep(world.runtime.clock, 2_500);
      expect([after.asked.length, other.asked.length]).toEqual([8, 0]);
      await Promise.all([after.leave(), other.leave()]);
    });
  },
);

test('a delay begins when the message is committed', async () => {
  await withBroker(['messageDelayLevel=1s 2s'], async (world) => {
    const half = await sendHalf(world, 'delayed', 'DELAY\u00012\u0002');
    await sleep(world.runtime.clock, 3_000);
    await end(world, half, COMMIT);
    expect(await end(world, half, COMMIT)).toMatchObject({ code: 0 });
    await sleep(world.runtime.clock, 1_900);
    expect(await textsIn(world)).toEqual([]);
    await sleep(world.runtime.clock, 200);
    expect(await textsIn(world)).toEqual(['delayed']);
  });
});

test('wrong requests are refused with what is wrong', async () => {
  await withBroker([], async (world) => {
    const half = await sendHalf(world, 'm');
    const wrong = async (more: object) => (await end(world, half, COMMIT, more)).remark;
    expect(await wrong({ producerGroup: 'others' })).toContain('producer group wrong');
    expect(await wrong({ tranStateTableOffset: 5 })).toContain('table offset wrong');
    expect(await wrong({ commitLogOffset: 1 })).toContain('Find prepared transaction');
    const flagged = await world.ask(
      'SEND_MESSAGE',
      sendHeader({ sysFlag: PREPARED }),
      Buffer.from('a'),
    );
    expect(flagged).toMatchObject({ code: 13, remark: expect.stringContaining('TRAN_MSG') });
  });
  await withBroker(['rejectTransactionMessage=true'], async ({ ask }) => {
    const properties = 'TRAN_MSG\u0001true\u0002';
    const { code } = await ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from('a'));
    expect(code).toBe(16);
  });
});

test.each(['JSON', 'ROCKETMQ'] as const)(
  'a decision without an answer has the same effect as one with an answer: %s',
  async (serialization) => {
    const cases = {
      committed: {},
      'rolled back': { commitOrRollback: '12' },
      undecided: { commitOrRollback: '0' },
      'no decision': { commitOrRollback: '9' },
      'with a sign': { commitOrRollback: '+8' },
      'other group': { producerGroup: 'others' },
      'other offset': { tranStateTableOffset: '99' },
      'no message': { commitLogOffset: '3' },
      'no number': { commitLogOffset: 'x' },
      'further field': { ns: 'shop' },
      'wrong id': { msgId: '7F000001'.repeat(4) },
      ['A'.repeat(32)]: { msgId: '7F000001'.repeat(4) },
      ['B'.repeat(32)]: { msgId: '7F000001'.repeat(4), transactionId: 'B'.repeat(32) },
      ['C'.repeat(32)]: { msgId: 'x' },
    };
    const outcome = (how: 'call' | 'notify') =>
      withBroker([], async (world) => {
        for (const [text, changes] of Object.entries(cases)) {
          const { code, request } = brokerRequests.END_TRANSACTION;
          const header = { producerGroup: 'producers', commitOrRollback: COMMIT, topic: 'orders' };
          const usual = request.encode({ ...header, ...(await sendHalf(world, text)) });
          const command = { code, fields: { ...usual, ...changes }, serialization };
          // An undecided transaction is never answered.
          await world.client[text === 'undecided' ? 'notify' : how](BROKER_AT, command);
        }
        await sleep(world.runtime.clock, 1000);
        return [await textsIn(world), await textsIn(world, OPERATION_HALF_TOPIC, 0)];
      });
    const expected = [
      ['committed', 'with a sign', 'further field', 'B'.repeat(32)],
      ['0,', '1,', '4,', '9,', '12,'],
    ];
    expect(await outcome('notify')).toEqual(expected);
    expect(await outcome('call')).toEqual(expected);
  },
);

test('the saved progress moves although some commit is always waiting for the disk', async () => {
  await withBroker(['flushDiskType=SYNC_FLUSH'], async (world) => {
    const texts = Array.from({ length: 2000 }, (_, number) => `m${number}`);
    const halves = await Promise.all(texts.map((text) => sendHalf(world, text)));
    const saved = async (topic: string): Promise<number> => {
      const header = { consumerGroup: 'CID_RMQ_SYS_TRANS', topic, queueId: 0 };
      return Number((await world.ask('QUERY_CONSUMER_OFFSET', header)).fields['offset']);
    };
    world.disk.syncUsMin = world.disk.syncUsMax = 20_000;
    const commit = async (some: readonly Half[]): Promise<void> => {
      // The next one comes before the answer to this one.
      for (const half of some) {
        void end(world, half, COMMIT);
        await sleep(world.runtime.clock, 1);
      }
    };
    await commit(halves.slice(0, 500));
    expect(await saved(HALF_TOPIC)).toBeGreaterThan(250);
    expect(await saved(HALF_TOPIC)).toBeLessThan(500);

    // One open transaction holds back the progress in both topics, however many end after it.
    await commit(halves.slice(501));
    await sleep(world.runtime.clock, 100);
    expect([await saved(HALF_TOPIC), await saved(OPERATION_HALF_TOPIC)]).toEqual([500, 500]);
    await commit(halves.slice(500, 501));
    await sleep(world.runtime.clock, 100);
    expect([await saved(HALF_TOPIC), await saved(OPERATION_HALF_TOPIC)]).toEqual([2000, 2000]);
  });
});

test('a topic with too many open transactions gets no more, and other topics do', () =>
  withBroker(
    ['autoCreateTopicEnable=true', 'topicsMax=100'],
    async (world) => {
      const send = (topic: string) => {
        const properties = 'TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002';
        const header = sendHeader({ topic, sysFlag: PREPARED, properties });
        return world.ask('SEND_MESSAGE_V2', header, Buffer.from('x'));
      };
      const halves = [];
      for (let count = 0; count < 96; count++) halves.push(await sendHalf(world, `${count}`));
      expect((await send('orders')).remark).toContain('topic orders has 96 open ones');
      const refusals = [...world.broker.registry.families()].find(
        ({ name }) => name === 'gantry_limit_refusals_total',
      );
      expect([...(refusals?.samples() ?? [])].map(({ value }) => value)).toEqual([1]);
      expect((await send('other')).code).toBe(0);
      for (const half of halves.slice(0, 2)) await end(world, half, ROLLBACK);
      expect((await send('orders')).code).toBe(0);
    },
    1,
    (disk) => void Object.assign(disk, { memoryBytes: 128 * 2048 }),
  ));

test('a start holds only the transactions that were open at the same time', () =>
  withBroker([], async (world) => {
    await sendHalf(world, 'stays open');
    for (let count = 0; count < 50; count++) {
      await end(world, await sendHalf(world, `${count}`), ROLLBACK);
    }
    const sizes = new Set<number>();
    using _ = replace(HalfMessages.prototype, 'forget', (forget, halves) => (offset) => {
      sizes.add(halves.size);
      forget(offset);
    });
    await world.restart();
    expect([...sizes]).toEqual([2]);
  }));

test('a producer that sends one message again and again without a decision is told so', () =>
  withBroker([], async (world) => {
    const half = await sendHalf(world, 'same');
    for (let count = 1; count < 256; count++) await sendHalf(world, 'same');
    const properties = 'TRAN_MSG\u0001true\u0002PGROUP\u0001p\u0002UNIQ_KEY\u0001key of same\u0002';
    const header = sendHeader({ sysFlag: PREPARED, properties });
    const { remark } = await world.ask('SEND_MESSAGE_V2', header, Buffer.from('same'));
    expect(remark).toContain('256 open ones have the same UNIQ_KEY');
    await end(world, half, ROLLBACK);
    await sendHalf(world, 'same');
  }));

test('checks of large messages go out as fast as the producer reads, and each one arrives', () =>
  withBroker([...quick, 'mappedFileSizeCommitLog=8388608'], async (world) => {
    const producer = new CheckedProducer(world.runtime);
    await producer.join();
    for (let count = 0; count < 24; count++) {
      const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002UNIQ_KEY\u0001${count}\u0002`;
      const bornTimestamp = world.runtime.clock.wallMs();
      const header = sendHeader({ sysFlag: PREPARED, properties, bornTimestamp });
      await world.ask('SEND_MESSAGE', header, Buffer.alloc(1_000_000));
    }
    await sleep(world.runtime.clock, 3500);
    expect(new Set(producer.asked.map(({ fields }) => fields['msgId'])).size).toBe(24);
    await producer.leave();
  }));

test('a half message from a clock that was days ahead holds up no check', () =>
  withBroker(quick, async (world) => {
    world.host.jumpClock(86_400_000);
    await sendHalf(world, 'ahead');
    world.host.jumpClock(-86_400_000);
    await sendHalf(world, 'later');
    await using _producer = await CheckedProducer.join(world.runtime, COMMIT);
    await sleep(world.runtime.clock, 5000);
    expect(await textsIn(world)).toContain('later');
  }));

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { consumeQueueAnswer } from '../../../protocol/bodies/mod.ts';
import { decodeRecords, javaHash, PULL_FLAG } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';

/** Bits of a pull's system flag. */
const COMMIT = 1;
const SUSPEND = 2;
const SUBSCRIPTION = 4;

async function send({ ask }: BrokerWorld, texts: readonly string[], tag = ''): Promise<void> {
  for (const text of texts) {
    const properties = tag === '' ? '' : `TAGS\u0001${tag}\u0002`;
    await ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from(text));
  }
}

async function pull({ ask }: BrokerWorld, fields: Parameters<typeof pullHeader>[0] = {}) {
  const { code, remark, fields: header, body } = await ask('PULL_MESSAGE', pullHeader(fields));
  const texts = code === 0 ? [...decodeRecords(body)].map((record) => record.body.toString()) : [];
  return { code, remark, next: header['nextBeginOffset'], texts, header };
}

test('a pull returns the requested number of messages from its offset on', async () => {
  await withBroker([], async (world) => {
    await send(world, ['a', 'b', 'c', 'd']);
    expect(await pull(world, { queueOffset: 1, maxMsgNums: 2 })).toMatchObject({
      code: 0,
      remark: 'FOUND',
      texts: ['b', 'c'],
      next: '3',
      header: { minOffset: '0', maxOffset: '4', suggestWhichBrokerId: '0' },
    });
  });
});

test('only a large pull gets eight times the messages, and no pull more bytes', async () => {
  const limits = [
    'maxTransferCountOnMessageInMemory=2',
    'maxTransferBytesOnMessageInMemory=100000',
  ];
  await withBroker(limits, async (world) => {
    const texts = Array.from({ length: 32 }, (_, at) => String(at).padEnd(at < 20 ? 5000 : 9500));
    for (const text of texts) {
      await send(world, [text]);
      await world.ask('SEND_MESSAGE', sendHeader({ queueId: 1 }), Buffer.from('between'));
    }
    const sysFlag = SUBSCRIPTION | PULL_FLAG.large;
    expect((await pull(world, { sysFlag })).texts).toEqual(texts.slice(0, 16));
    expect((await pull(world, { sysFlag, queueOffset: 20 })).texts).toEqual(texts.slice(20, 30));
    expect((await pull(world, { sysFlag, maxMsgNums: 3 })).next).toBe('3');
    expect((await pull(world)).next).toBe('2');
  });
});

test('an offset outside of the queue is corrected', async () => {
  await withBroker([], async (world) => {
    await send(world, ['a']);
    expect(await pull(world, { queueOffset: 1 })).toMatchObject({ code: 19, next: '1' });
    expect(await pull(world, { queueOffset: 9 })).toMatchObject({ code: 21, next: '1' });
    expect(await pull(world, { queueOffset: -1 })).toMatchObject({ code: 21, next: '0' });
    expect(await pull(world, { queueId: 1 })).toMatchObject({ code: 19, next: '0' });
    expect(await pull(world, { queueId: 1, queueOffset: 5 })).toMatchObject({
      code: 21,
      next: '0',
    });
  });
});

test('an invalid pull is refused by the first check that fails', async () => {
  await withBroker(['autoCreateSubscriptionGroup=false'], async (world) => {
    await send(world, ['a']);
    const known = { consumerGroup: 'TOOLS_CONSUMER' };
    expect((await pull(world, { topic: 'nowhere' })).code).toBe(26);
    expect((await pull(world, { ...known, topic: 'nowhere' })).code).toBe(17);
    expect((await pull(world, { ...known, queueId: 4 })).code).toBe(29);
    expect(
      (await pull(world, { ...known, expressionType: 'SQL92', subscription: 'a > 1' })).code,
    ).toBe(1);
    expect((await pull(world, { ...known, expressionType: 'SQL92', subscription: '' })).code).toBe(
      23,
    );
    expect((await pull(world, { ...known, subscription: '||' })).code).toBe(23);
    expect((await pull(world, { ...known, sysFlag: 0 })).code).toBe(24);
    expect((await pull(world, known)).code).toBe(0);
  });
});

test('a pull returns the messages whose tag hash matches and skips the others', async () => {
  const tag = fc.constantFrom('', 'a', 'b', 'Aa', 'BB');
  const wanted = fc.uniqueArray(fc.constantFrom('a', 'b', 'Aa'), { minLength: 1 });
  await fc.assert(
    fc.property(fc.array(tag, { maxLength: 12 }), wanted, async (tags, wants) => {
      await withBroker([], async (world) => {
        for (const [index, each] of tags.entries()) await send(world, [`${index}`], each);
        const { texts, next, code } = await pull(world, { subscription: wants.join(' || ') });
        const hashes = wants.map(javaHash);
        const expected = [...tags.entries()].filter(
          ([, each]) => each !== '' && hashes.includes(javaHash(each)),
        );
        expect(texts).toEqual(expected.map(([index]) => `${index}`));
        const missed = tags.length === 0 ? [17, undefined] : [20, String(tags.length)];
        expect([code, next]).toEqual(expected.length > 0 ? [0, String(tags.length)] : missed);
      });
    }),
    { numRuns: 25 },
  );
});

test('a pull at the end of the queue waits for a message and returns it when it arrives', async () => {
  await withBroker([], async (world) => {
    await send(world, ['a']);
    const startMs = world.simulation.nowMs;
    const waits = { queueOffset: 1, sysFlag: SUBSCRIPTION | SUSPEND, suspendTimeoutMillis: 15_000 };
    const held = pull(world, waits);
    await sleep(world.runtime.clock, 5_000);
    await send(world, ['late']);
    expect(await held).toMatchObject({ code: 0, texts: ['late'], next: '2' });
    expect(world.simulation.nowMs - startMs).toBeLessThan(5_100);
  });
});

test('a pull that finds no message is answered when its time is up', async () => {
  await withBroker([], async (world) => {
    await send(world, ['a']);
    const startMs = world.simulation.nowMs;
    const waits = { queueOffset: 1, sysFlag: SUBSCRIPTION | SUSPEND, suspendTimeoutMillis: 3_000 };
    expect(await pull(world, waits)).toMatchObject({ code: 19, next: '1' });
    expect(world.simulation.nowMs - startMs).toBeGreaterThanOrEqual(3_000);
    expect(world.simulation.nowMs - startMs).toBeLessThan(3_300);
  });
});

test('a waiting pull skips messages that do not match, and its answer continues after them', async () => {
  await withBroker([], async (world) => {
    await send(world, ['a'], 'x');
    const fields = {
      queueOffset: 1,
      subscription: 'y',
      sysFlag: SUBSCRIPTION | SUSPEND,
      suspendTimeoutMillis: 2_000,
    };
    const waiting = pull(world, fields);
    await sleep(world.runtime.clock, 500);
    await send(world, ['b', 'c'], 'x');
    expect(await waiting).toMatchObject({ code: 20, next: '3' });
  });
});

test('a pull can commit an offset', async () => {
  await withBroker([], async (world) => {
    await send(world, ['a', 'b']);
    await pull(world, { queueOffset: 1, commitOffset: 1, sysFlag: SUBSCRIPTION | COMMIT });
    const queue = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };
    expect((await world.ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('1');
  });
});

test('large messages are sent completely, at least one per pull', async () => {
  await withBroker(['mappedFileSizeCommitLog=16777216'], async (world) => {
    const large = 'x'.repeat(600_000);
    await send(world, [large, large, 'small']);
    expect((await pull(world)).texts).toEqual([large]);
    expect((await pull(world, { queueOffset: 1 })).texts).toEqual([large]);
    expect((await pull(world, { queueOffset: 2 })).texts).toEqual(['small']);
  });
});

test('every queue returns its messages, however they are mixed with others in the log', async () => {
  const sends = fc.array(fc.tuple(fc.nat(3), fc.nat(9000)), { minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.property(sends, fc.boolean(), async (sent, again) => {
      await withBroker(['mappedFileSizeCommitLog=65536'], async (world) => {
        const expected: string[][] = [[], [], [], []];
        for (const [index, [queueId, length]] of sent.entries()) {
          const text = `${index} `.padEnd(length, 'x');
          await world.ask('SEND_MESSAGE', sendHeader({ queueId }), Buffer.from(text));
          expected[queueId]?.push(text);
        }
        if (again) await world.restart();
        for (const [queueId, texts] of expected.entries()) {
          const found: string[] = [];
          while (found.length < texts.length) {
            const pulled = await pull(world, { queueId, queueOffset: found.length });
            expect(pulled.texts.length).toBeGreaterThan(0);
            found.push(...pulled.texts);
          }
          expect(found).toEqual(texts);
        }
      });
    }),
    { numRuns: 20 },
  );
});

test('messages are found by key and by log offset', async () => {
  await withBroker([], async ({ ask }) => {
    const properties = 'KEYS\u0001one two\u0002UNIQ_KEY\u0001unique\u0002';
    const sent = await ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from('found'));
    const times = { beginTimestamp: 0, endTimestamp: Number.MAX_SAFE_INTEGER };
    for (const key of ['one', 'two', 'unique']) {
      const { body } = await ask('QUERY_MESSAGE', { topic: 'orders', key, maxNum: 5, ...times });
      expect([...decodeRecords(body)].map((record) => record.body.toString())).toEqual(['found']);
    }
    const none = await ask('QUERY_MESSAGE', { topic: 'orders', key: 'three', maxNum: 5, ...times });
    const indexEnd = none.fields['indexLastUpdatePhyoffset'];
    expect([none.code, Number(indexEnd)]).toEqual([22, expect.any(Number)]);
    const offset = Number.parseInt(sent.fields['msgId']?.slice(16) ?? '', 16);
    const { body } = await ask('VIEW_MESSAGE_BY_ID', { offset });
    expect([...decodeRecords(body)].map((record) => record.body.toString())).toEqual(['found']);
    for (const wrong of [offset + 1, 99_999, -1]) {
      expect((await ask('VIEW_MESSAGE_BY_ID', { offset: wrong })).code).toBe(1);
    }
  });
});

test('newer messages of a topic with the same hash do not hide a key', async () => {
  await withBroker([], async ({ ask }) => {
    const properties = 'KEYS\u0001key\u0002';
    for (const [index, topic] of ['Aa', 'Aa', 'Aa', 'BB', 'BB', 'BB'].entries()) {
      await ask('SEND_MESSAGE', sendHeader({ topic, properties }), Buffer.from(`${index}`));
    }
    const times = { beginTimestamp: 0, endTimestamp: Number.MAX_SAFE_INTEGER };
    const { body } = await ask('QUERY_MESSAGE', { topic: 'Aa', key: 'key', maxNum: 2, ...times });
    expect([...decodeRecords(body)].map((record) => record.body.toString())).toEqual(['1', '2']);
  });
});

test('the entries of a queue are returned with the subscription of a group', async () => {
  await withBroker([], async ({ ask }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    const entries = async () => {
      const asked = { topic: 'orders', queueId: 0, index: 0, count: 5, consumerGroup: 'g' };
      return consumeQueueAnswer.decode((await ask('QUERY_CONSUME_QUEUE', asked)).body);
    };
    const before = await entries();
    expect(before.queueData).toHaveLength(1);
    expect(before.filterData).toBe('g@orders is not online!');
    const subscription = { topic: 'orders', subString: 'red', subVersion: 1 };
    const consumer = { groupName: 'g', subscriptionDataSet: [subscription] };
    const beat = { clientID: 'c', consumerDataSet: [consumer] };
    await ask('HEART_BEAT', {}, Buffer.from(JSON.stringify(beat)));
    expect((await entries()).subscriptionData).toMatchObject({
      subString: 'red',
      tagsSet: ['red'],
    });
  });
});

test('a consumer far behind waits for the disk without blocking others', async () => {
  await withBroker(['accessMessageInMemoryMaxRatio=0'], async (world) => {
    await send(world, ['old']);
    // After this, the messages are no longer in the broker's memory.
    await world.restart();
    world.disk.readUsMin = 5_000_000;
    world.disk.readUsMax = 5_000_001;
    const { clock } = world.runtime;
    const startMs = clock.monotonicMs();
    const pulled = pull(world).then(({ texts }) => ({ texts, afterMs: clock.monotonicMs() }));
    await send(world, ['new']);
    expect(clock.monotonicMs() - startMs).toBeLessThan(1000);
    const { texts, afterMs } = await pulled;
    expect(texts).toEqual(['old', 'new']);
    expect(afterMs - startMs).toBeGreaterThanOrEqual(5000);
  });
});

test.each([
  { slaveReadEnable: true, isBehind: true, next: '1' },
  { slaveReadEnable: true, isBehind: false, next: '0' },
  { slaveReadEnable: false, isBehind: true, next: '0' },
])('after a pull the consumer is sent to broker $next: %o', async (given) => {
  const { isBehind, next, slaveReadEnable } = given;
  const settings = [`slaveReadEnable=${slaveReadEnable}`];
  if (isBehind) settings.push('accessMessageInMemoryMaxRatio=0');
  await withBroker(settings, async (world) => {
    await send(world, ['old']);
    const { fields } = await world.ask('PULL_MESSAGE', pullHeader());
    expect(fields['suggestWhichBrokerId']).toBe(next);
  });
});

test('a filter by properties selects messages in memory and in files, also while a pull waits', async () => {
  await withBroker(['enablePropertyFilter=true'], async (world) => {
    const { ask } = world;
    const sendWith = async (text: string, count: number): Promise<void> => {
      const properties = `TAGS\u0001x\u0002count\u0001${count}\u0002`;
      await ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from(text));
    };
    for (let count = 0; count < 6; count++) await sendWith(`m${count}`, count);
    const filter = { expressionType: 'SQL92', subscription: 'count BETWEEN 2 AND 3' };
    expect(await pull(world, filter)).toMatchObject({ texts: ['m2', 'm3'], next: '6' });
    await world.restart();
    expect(await pull(world, filter)).toMatchObject({ texts: ['m2', 'm3'], next: '6' });
    const none = { ...filter, subscription: "count = 9 OR colour = 'red'" };
    expect(await pull(world, none)).toMatchObject({ code: 20, next: '6' });
    const waits = { sysFlag: SUSPEND | SUBSCRIPTION, suspendTimeoutMillis: 5_000, queueOffset: 6 };
    const waiting = pull(world, { ...none, ...waits });
    await sendWith('not this', 8);
    await sendWith('this', 9);
    expect(await waiting).toMatchObject({ texts: ['this'] });
    const broken = await pull(world, { ...filter, subscription: 'count >' });
    expect(broken).toMatchObject({ code: 23, remark: expect.stringContaining('position 7') });
  });
});

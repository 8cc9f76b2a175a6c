/** What a POP consumer can rely on. */
import { describe, expect, test } from 'vitest';
import { decodeRecords } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { popperOf, type Three, withPop } from '../../test/fakes/pop-world.ts';

const all = { consumerGroup: 'g', topic: 'orders', queueId: -1 };

test('a pop names its messages as RocketMQ does, and hides them only from its own group', () =>
  withPop([], async ({ popper, send }) => {
    await send('abcd', { queueId: 1 });
    expect(await popper.ask({ maxMsgNums: 3 })).toMatchObject({
      code: 0,
      remark: 'FOUND',
      fields: {
        invisibleTime: '10000',
        restNum: '1',
        startOffsetInfo: '0 1 0',
        msgOffsetInfo: '0 1 0,1,2',
      },
    });
    expect(await popper.texts({ queueId: 0 })).toEqual([]);
    expect(await popper.texts()).toEqual(['d']);
    expect((await popper.ask()).code).toBe(210);
    expect(await popper.pop({ consumerGroup: 'other' })).toHaveLength(4);
  }));

test.each([1, 2])(
  'an unacknowledged message wakes a poll at its time, from retry topic V%i',
  (retry) =>
    withPop([`enableRetryTopicV2=${retry === 2}`], async ({ popper, runtime, send }) => {
      await send('abc');
      const [a, b, c] = (await popper.pop()) as Three;
      expect(await popper.ackAll([a, c])).toBe(0);
      let last = b;
      for (const retries of [1, 2]) {
        const again = (await popper.pop({ pollTime: 30_000 })) as Three;
        expect(again).toMatchObject([{ text: 'b', topic: 'orders', retries, handle: { retry } }]);
        expect(again[0].handle.popMs - last.handle.popMs).toBeGreaterThanOrEqual(10_000);
        expect(runtime.clock.wallMs() - last.handle.popMs).toBeLessThan(10_100);
        [last] = again;
      }
      expect(last.properties.get('1ST_POP_TIME')).toBe(String(b.handle.popMs));
      await popper.ack(last);
      expect(await popper.pop({ pollTime: 30_000 })).toEqual([]);
    }),
);

test('a change of the invisible time replaces the handle, and does not undo an acknowledgement', () =>
  withPop([], async ({ popper, send }) => {
    await send('abc');
    const [a, b, c] = (await popper.pop()) as Three;
    await popper.change(a, 20_000);
    await popper.ack(a);
    await popper.ack(await popper.change(b, 1000));
    await popper.change(b, 0);
    await popper.change(c, 0);
    expect(await popper.texts({ pollTime: 200, invisibleTime: 99_000 })).toEqual(['c']);
    expect(await popper.texts({ pollTime: 19_000 })).toEqual([]);
    expect(await popper.texts({ pollTime: 2000 })).toEqual(['a']);
  }));

test('a message whose properties have no room for a handle is still retried', () =>
  withPop([], async ({ popper, send }) => {
    await send('a', { properties: `big\u0001${'x'.repeat(32_650)}\u0002` });
    await popper.pop({ invisibleTime: 0 });
    const again = await popper.pop({ pollTime: 1000 });
    expect(again).toMatchObject([{ text: 'a', topic: '%RETRY%g_orders' }]);
    await popper.ackAll(again);
    expect(await popper.pop({ pollTime: 30_000 })).toEqual([]);
  }));

test.each([
  { expType: 'TAG', exp: 'x || y' },
  { expType: 'SQL92', exp: 'n > 5' },
])('a $expType filter skips other messages', (filter) =>
  withPop(['enablePropertyFilter=true'], async ({ popper, progress, send }) => {
    await send('-'.repeat(900));
    await send('a', { properties: 'TAGS\u0001y\u0002n\u00017\u0002' });
    await send('--');
    const popped = await popper.pop(filter);
    expect(popped).toMatchObject([{ text: 'a' }]);
    await popper.ackAll(popped);
    expect(await popper.pop({ ...filter, pollTime: 30_000 })).toEqual([]);
    expect(await progress()).toEqual({ lag: 0, inflight: 0 });
  }),
);

test.each([
  [true, 'abc'],
  [false, 'c'],
])('a new group skips only old messages (young queue: %s)', (isYoung, texts) =>
  withPop([`initPopOffsetByCheckMsgInMem=${isYoung}`], async ({ popper, send, setQueues }) => {
    await send('abc');
    expect((await popper.texts({ initMode: 1 })).join('')).toBe(texts);
    await setQueues(3);
    await send('de', { queueId: 2 });
    expect(await popper.texts({ initMode: 1 })).toEqual(['d', 'e']);
  }),
);

test.each([
  [{ maxMsgNums: 33 }, 29],
  [{ maxMsgNums: 0 }, 29],
  [{ invisibleTime: -1 }, 29],
  [{ invisibleTime: 2 ** 40 }, 29],
  [{ queueId: 2 }, 29],
  [{ consumerGroup: 'g'.repeat(250) }, 29],
  [{ attemptId: 'a'.repeat(257) }, 29],
  [{ topic: 'none' }, 17],
  [{ consumerGroup: 'a b' }, 26],
  [{ exp: '||' }, 23],
  [{ bornTime: 1 }, 210],
])('bad pop %# is refused and takes nothing', (fields, code) =>
  withPop([], async ({ popper, send }) => {
    await send('a');
    expect((await popper.ask(fields)).code).toBe(code);
    expect(await popper.texts()).toEqual(['a']);
  }),
);

test('bad acknowledgements get the codes of RocketMQ', () =>
  withPop([], async ({ ask, popper }) => {
    const good = { ...all, queueId: 0, offset: 0, extraInfo: '0 1 2 3 0 broker-a 0 0 4096' };
    const changes = [{}, { topic: 'none' }, { queueId: 2 }, { offset: 5 }, { extraInfo: '0 1' }];
    const answers = await Promise.all(
      changes.map((change) => ask('ACK_MESSAGE', { ...good, ...change })),
    );
    expect(answers.map(({ code }) => code)).toEqual([0, 17, 13, 208, 1]);
    expect(await popper.ackAll([])).toBe(208);
  }));

test.each([
  [['popCkMaxBufferSize=20'], 20],
  [['enablePopMessageThreshold=true', 'popInflightMessageThreshold=4'], 5],
])('%s stops a slow group until it acknowledges', (settings, count) =>
  withPop(settings, async ({ popper, send }) => {
    await send('a'.repeat(30));
    const popped = await Promise.all(
      Array.from({ length: 30 }, () => popper.pop({ maxMsgNums: 1 })),
    );
    expect(popped.flat()).toHaveLength(count);
    expect(await popper.pop({ consumerGroup: 'other' })).toHaveLength(30);
    const waiting = popper.pop({ pollTime: 1000 });
    await popper.ackAll(popped.flat());
    expect(await waiting).toHaveLength(30 - count);
  }),
);

test('a read-only broker retries messages and takes dead letters, so that it can drain', () =>
  withPop([], async ({ ask, popper, send }) => {
    await send('a');
    await ask('UPDATE_BROKER_CONFIG', {}, Buffer.from('brokerPermission=4\n'));
    await popper.pop({ invisibleTime: 0 });
    expect(await popper.texts({ pollTime: 1000 })).toEqual(['a']);
    await ask('CONSUMER_SEND_MSG_BACK', { offset: 0, group: 'g', delayLevel: -1 });
    const { fields } = await ask('GET_MAX_OFFSET', { topic: '%DLQ%g', queueId: 0 });
    expect(fields).toEqual({ offset: '1' });
  }));

describe('long polling', () => {
  test('each message ends one poll, and too many polls are refused', () =>
    withPop(['popPollingSize=3'], async ({ ask, popper, send, wait }) => {
      await popper.pop();
      const polls = [1, 2, 3, 4].map(() => popper.ask({ pollTime: 5000 }));
      await wait(100);
      expect((await ask('POLLING_INFO', all)).fields).toEqual({ pollingNum: '3' });
      await send('ab');
      expect((await Promise.all(polls)).map(({ code }) => code)).toEqual([0, 0, 210, 209]);
    }));

  test('a closed connection takes no messages', () =>
    withPop([], async ({ ask, popper, runtime, send, wait }) => {
      const client = new RemotingClient(runtime);
      const poll = popperOf({ client })
        .pop({ pollTime: 2000 })
        .catch(() => []);
      await wait(100);
      await client.close();
      await Promise.all([poll, wait(100)]);
      expect((await ask('POLLING_INFO', all)).fields).toEqual({ pollingNum: '0' });
      await send('a');
      expect(await popper.texts()).toEqual(['a']);
    }));

  test('a broker that becomes a slave or stops ends its polls with code 14', () =>
    withPop([], async ({ broker, popper, restart, send, wait }) => {
      await send('a');
      const popped = await popper.pop();
      const first = popper.ask({ pollTime: 5000 });
      await wait(100);
      broker.role.become(1);
      expect([(await first).code, (await popper.ask()).code, await popper.ackAll(popped)]).toEqual([
        14, 14, 14,
      ]);
      broker.role.become(0);
      const second = popper.ask({ pollTime: 5000 });
      await wait(1000);
      await restart();
      expect((await second).code).toBe(14);
    }));

  test('notification and peek take nothing', () =>
    withPop([], async ({ ask, popper, send, wait }) => {
      const notify = async () =>
        (await ask('NOTIFICATION', { ...all, bornTime: 0, pollTime: 1000 })).fields['hasMsg'];
      const peek = () => ask('PEEK_MESSAGE', { ...all, maxMsgNums: 5 });
      const waiting = notify();
      await wait(100);
      await send('ab');
      expect(await waiting).toBe('true');
      expect([...decodeRecords((await peek()).body)]).toHaveLength(2);
      expect(await popper.texts()).toEqual(['a', 'b']);
      expect([await notify(), (await peek()).code]).toEqual(['false', 19]);
    }));
});

describe('an ordered pop', () => {
  const ordered = { order: true, maxMsgNums: 3 };

  test('locks its queue until all is acknowledged, also after a restart', () =>
    withPop([], async ({ popper, restart, send, wait }) => {
      await send('abcd');
      const [a, b, c] = (await popper.pop(ordered)) as Three;
      await popper.ackAll([a, c]);
      await restart();
      expect(await popper.texts(ordered)).toEqual([]);
      const waiting = popper.texts({ ...ordered, pollTime: 500 });
      await wait(100);
      await popper.ack(b);
      expect(await waiting).toEqual(['d']);
    }));

  test('is repeated in place when its time is up, and the old handles no longer count', () =>
    withPop([], async ({ popper, send }) => {
      await send('abcd');
      const [a, b, c] = (await popper.pop(ordered)) as Three;
      await popper.ack(a);
      await popper.change(b, 15_000);
      expect(await popper.pop({ ...ordered, pollTime: 14_900 })).toEqual([]);
      const { fields } = await popper.ask({ ...ordered, pollTime: 300 });
      expect(fields).toMatchObject({
        reviveQid: '999',
        msgOffsetInfo: '0 0 1,2,3',
        orderCountInfo: '0 qo0%1 1;0 qo0%2 1;0 0 0',
      });
      await popper.ackAll([b, c]);
      expect(await popper.pop({ ...ordered, pollTime: 11_000 })).toMatchObject([
        { retries: 2 },
        { retries: 2 },
        { retries: 1 },
      ]);
    }));

  test('gets the retries from the time before its group was ordered', () =>
    withPop([], async ({ popper, send, wait }) => {
      await send('abcd');
      await popper.pop({ invisibleTime: 0 });
      const first = await popper.pop({ ...ordered, pollTime: 1000 });
      const waiting = popper.texts({ ...ordered, pollTime: 500 });
      await wait(100);
      await popper.ackAll(first);
      expect(await waiting).toEqual(['d']);
    }));

  test('gets the same messages again with the same attempt id', () =>
    withPop([], async ({ popper, send }) => {
      await send('ab');
      const pop = (attemptId: string) => popper.pop({ order: true, maxMsgNums: 1, attemptId });
      await pop('one');
      await send('x', { queueId: 1 });
      for (let time = 0; time < 5; time++) {
        expect(await pop('one')).toMatchObject([{ text: 'a', retries: 0 }]);
      }
      expect(await pop('two')).toMatchObject([{ text: 'x' }]);
    }));
});

/** What a consumer can rely on when it hands a message back. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { brokerStats } from '../../../protocol/bodies/mod.ts';
import { decodeRecords, parseProperties } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  BROKER_AT,
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';

const body = Buffer.from('hello');
/** The language code in the header. */
const GO = 9;

async function records({ ask }: BrokerWorld, topic: string) {
  const reply = await ask('PULL_MESSAGE', pullHeader({ topic }));
  return [...decodeRecords(reply.body)].map((record) => ({
    ...record,
    properties: Object.fromEntries(parseProperties(record.properties)),
  }));
}

test('a message that is handed back is delivered again after its delay, stored as in RocketMQ', async () => {
  await withBroker([], async (world) => {
    const { ask, runtime } = world;
    await ask('SEND_MESSAGE', sendHeader({ flag: 7, properties: 'TAGS\u0001t\u0002' }), body);
    const [first] = await records(world, 'orders');
    const back = { offset: 0, group: 'g', delayLevel: 0, originTopic: 'orders' };
    expect(await ask('CONSUMER_SEND_MSG_BACK', back)).toMatchObject({ code: 0, fields: {} });
    expect(await records(world, '%RETRY%g')).toEqual([]);
    await sleep(runtime.clock, 9900);
    expect(await records(world, '%RETRY%g')).toEqual([]);
    await sleep(runtime.clock, 200);
    const [again] = await records(world, '%RETRY%g');
    expect(again).toMatchObject({
      body,
      flag: 7,
      bornTimestamp: first?.bornTimestamp,
      bornHost: first?.bornHost,
      reconsumeTimes: 1,
      properties: {
        ...first?.properties,
        RETRY_TOPIC: 'orders',
        ORIGIN_MESSAGE_ID: '7F00000100002A9F0000000000000000',
        REAL_TOPIC: '%RETRY%g',
        REAL_QID: '0',
        DELAY: '3',
        WAIT: 'false',
      },
    });
  });
});

test('a master without its slave stores no copy, because the consumer keeps the message', () =>
  withBroker(['brokerRole=SYNC_MASTER'], async ({ ask, broker }) => {
    await ask('SEND_MESSAGE', sendHeader(), body);
    const { appendedEnd } = broker.store;
    for (const delayLevel of [0, -1]) {
      const answer = await ask('CONSUMER_SEND_MSG_BACK', { offset: 0, group: 'g', delayLevel });
      expect(answer).toMatchObject({ code: 1, fields: { fate: 'notStored' } });
    }
    expect(broker.store.appendedEnd).toBe(appendedEnd);
  }));

async function answers({ ask }: BrokerWorld, fields: object) {
  const header = { offset: 0, group: 'g', delayLevel: 0, ...fields };
  const { code, remark = '' } = await ask('CONSUMER_SEND_MSG_BACK', header);
  return [code, remark] as const;
}

test('each retry waits longer, and after the last one the message becomes a dead letter', async () => {
  await withBroker(['messageDelayLevel=1s 1s 1s 2s 4s'], async (world) => {
    const { ask, runtime } = world;
    await ask('SEND_MESSAGE', sendHeader(), body);
    let [message] = await records(world, 'orders');
    for (const [retry, seconds] of [1, 2, 4].entries()) {
      const header = { offset: message?.logOffset, maxReconsumeTimes: 3 };
      expect(await answers(world, header)).toEqual([0, '']);
      await sleep(runtime.clock, seconds * 1000 - 100);
      expect(await records(world, '%RETRY%g')).toHaveLength(retry);
      await sleep(runtime.clock, 200);
      message = (await records(world, '%RETRY%g'))[retry];
      expect(message?.reconsumeTimes).toBe(retry + 1);
    }
    await answers(world, { offset: message?.logOffset, maxReconsumeTimes: 3 });
    const [dead] = await records(world, '%DLQ%g');
    expect(dead).toMatchObject({
      reconsumeTimes: 4,
      properties: {
        DELAY: '0',
        RETRY_TOPIC: 'orders',
        ORIGIN_MESSAGE_ID: '7F00000100002A9F0000000000000000',
      },
    });
  });
});

test('a group limits retries if its consumers do not; its retry policy is kept for proxies', async () => {
  await withBroker([], async (world) => {
    const { ask, runtime } = world;
    const policy = {
      type: 'EXPONENTIAL',
      exponentialRetryPolicy: { initial: 1, max: 9, multiplier: 3 },
    };
    const group = { groupName: 'g', retryMaxTimes: 1, groupRetryPolicy: policy };
    await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, Buffer.from(JSON.stringify(group)));
    await world.restart();
    const { body: saved } = await ask('GET_SUBSCRIPTIONGROUP_CONFIG', { group: 'g' });
    expect(JSON.parse(saved.toString())).toMatchObject(group);

    await ask('SEND_MESSAGE', sendHeader(), body);
    await answers(world, {});
    await sleep(runtime.clock, 9900);
    expect(await records(world, '%RETRY%g')).toEqual([]);
    await sleep(runtime.clock, 200);
    const [retry] = await records(world, '%RETRY%g');
    await answers(world, { offset: retry?.logOffset });
    expect(await records(world, '%DLQ%g')).toHaveLength(1);
    await sleep(runtime.clock, 10_000);
    const sentBack = { statsName: 'SNDBCK_PUT_NUMS', statsKey: 'orders@g' };
    const stats = brokerStats.decode((await ask('VIEW_BROKER_STATS_DATA', sentBack)).body);
    expect(stats.statsMinute.sum).toBe(2);
  });
});

test.each([
  [{ type: 'CUSTOMIZED', customizedRetryPolicy: { next: [500, 2500] } }, [500, 2500, 2500]],
  [
    { type: 'EXPONENTIAL', exponentialRetryPolicy: { initial: 700, max: 4000, multiplier: 3 } },
    [700, 2100, 4000],
  ],
  [{ type: 'EXPONENTIAL' }, [5000, 10_000]],
  [{ type: 'CUSTOMIZED' }, [10_000, 30_000]],
])(
  'with applyGroupRetryPolicy, retries of %j wait for %j ms',
  async (groupRetryPolicy, delaysMs) => {
    await withBroker(['applyGroupRetryPolicy=true'], async (world) => {
      const { ask, runtime } = world;
      const group = { groupName: 'g', retryMaxTimes: delaysMs.length, groupRetryPolicy };
      await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, Buffer.from(JSON.stringify(group)));
      // The message's own delay must not count again.
      await ask('SEND_MESSAGE', sendHeader({ properties: 'TIMER_DELAY_SEC\u00011\u0002' }), body);
      await sleep(runtime.clock, 1100);
      let [message] = await records(world, 'orders');
      for (const [retry, delayMs] of delaysMs.entries()) {
        expect(await answers(world, { offset: message?.logOffset })).toEqual([0, '']);
        await sleep(runtime.clock, delayMs - 100);
        expect(await records(world, '%RETRY%g')).toHaveLength(retry);
        await sleep(runtime.clock, 200);
        message = (await records(world, '%RETRY%g'))[retry];
        expect(message).toMatchObject({
          reconsumeTimes: retry + 1,
          properties: { RETRY_TOPIC: 'orders' },
        });
      }
      await answers(world, { offset: message?.logOffset });
      expect(await records(world, '%DLQ%g')).toHaveLength(1);
    });
  },
);

test('with a negative delay level a message becomes a dead letter at once, any other level is used', async () => {
  await withBroker([], async (world) => {
    await world.ask('SEND_MESSAGE', sendHeader(), body);
    await answers(world, { delayLevel: -1 });
    expect(await records(world, '%DLQ%g')).toHaveLength(1);
    await answers(world, { delayLevel: 1 });
    await sleep(world.runtime.clock, 1100);
    expect(await records(world, '%RETRY%g')).toHaveLength(1);
  });
});

test('an invalid request is refused by the first check that fails', async () => {
  await withBroker(['autoCreateSubscriptionGroup=false'], async (world) => {
    const { ask } = world;
    expect(await answers(world, {})).toEqual([26, expect.stringContaining('not exist, g')]);
    const group = (fields: object) =>
      ask(
        'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
        {},
        Buffer.from(JSON.stringify({ groupName: 'g', ...fields })),
      );
    await group({ retryQueueNums: 0 });
    expect(await answers(world, {})).toEqual([0, '']);
    await group({ retryQueueNums: 1 });
    expect(await answers(world, {})).toEqual([1, 'look message by offset failed, 0']);
    await ask('UPDATE_AND_CREATE_TOPIC', { ...topicOf('%RETRY%g'), perm: 4 });
    expect(await answers(world, {})).toEqual([16, expect.stringContaining('%RETRY%g')]);
    await ask('UPDATE_BROKER_CONFIG', {}, Buffer.from('brokerPermission=4'));
    expect(await answers(world, {})).toEqual([16, expect.stringContaining('the broker[')]);
  });
});

test('the Go client, which treats any answer as a success, gets no answer to a refused request', async () => {
  await withBroker([], async ({ client }) => {
    const fields = { offset: '0', group: 'g', delayLevel: '0' };
    const asked = client.call(BROKER_AT, { code: 36, fields, language: GO }, { timeoutMs: 3000 });
    await expect(asked).rejects.toMatchObject({ code: 'TimedOut' });
  });
});

test('an old message above a lowered size limit is still retried, and new ones are refused', async () => {
  await withBroker(['maxMessageSize=2048'], async (world) => {
    const { ask, runtime } = world;
    await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(2000));
    await ask('UPDATE_BROKER_CONFIG', {}, Buffer.from('maxMessageSize=1024'));
    expect(await answers(world, { delayLevel: 1 })).toEqual([0, '']);
    await sleep(runtime.clock, 1100);
    expect(await records(world, '%RETRY%g')).toHaveLength(1);
    expect((await ask('SEND_MESSAGE_V2', sendHeader(), Buffer.alloc(2000))).code).toBe(13);
  });
});

test('a group with a too long name for its retry topic is refused without affecting others', async () => {
  await withBroker([], async (world) => {
    await world.ask('SEND_MESSAGE', sendHeader(), body);
    const longest = 'g'.repeat(255 - '%RETRY%'.length);
    const tooLong = [26, expect.stringContaining('subscription group not exist')];
    expect(await answers(world, { group: `${longest}g`, delayLevel: 1 })).toEqual(tooLong);
    expect(await answers(world, { group: longest, delayLevel: 1 })).toEqual([0, '']);
    await sleep(world.runtime.clock, 1100);
    expect(await records(world, `%RETRY%${longest}`)).toHaveLength(1);
  });
});

test('messages that are sent back do not stay in memory while they wait', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const usedBytes = (): number => {
    collect();
    collect();
    return getHeapStatistics().external_memory;
  };
  const settings = ['mappedFileSizeCommitLog=8388608', 'maxMessageSize=4194304'];
  await withBroker(settings, async ({ ask, runtime }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(1_000_000));
    const before = usedBytes();
    // They wait until the new retry topic is on disk.
    const back = { offset: 0, group: 'g', delayLevel: 0 };
    const replies = Array.from({ length: 40 }, () => ask('CONSUMER_SEND_MSG_BACK', back));
    await sleep(runtime.clock, 0.5);
    expect(usedBytes() - before).toBeLessThan(10_000_000);
    expect((await Promise.all(replies)).map(({ code }) => code)).toEqual(replies.map(() => 0));
  });
});

import { expect, test } from 'vitest';
import {
  brokerStats,
  consumeStats,
  consumeStatsList,
  consumeTimeSpans,
  kvTable,
} from '../../protocol/bodies/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';
import { pullHeader, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { Statistics } from './statistics.ts';

const body = Buffer.from('hello');
const queue = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };

test('the progress of a group is shown for each queue', async () => {
  await withBroker([], async ({ ask }) => {
    for (let count = 0; count < 4; count++) await ask('SEND_MESSAGE', sendHeader(), body);
    await ask('PULL_MESSAGE', pullHeader({ maxMsgNums: 3 }));
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1 });
    const stats = consumeStats.decode(
      (await ask('GET_CONSUME_STATS', { consumerGroup: 'consumers' })).body,
    );
    const [first] = [...stats.offsetTable.values()];
    expect(first).toMatchObject({ brokerOffset: 4, consumerOffset: 1, pullOffset: 3 });
    const all = consumeStatsList.decode((await ask('GET_BROKER_CONSUME_STATS', {})).body);
    const groups = all.consumeStatsList.flatMap((of) =>
      [...of].map(([name, it]) => [name, it.length]),
    );
    expect(groups).toEqual(
      expect.arrayContaining([
        ['consumers', 1],
        ['TOOLS_CONSUMER', 0],
      ]),
    );
    const ordered = await ask('GET_BROKER_CONSUME_STATS', { isOrder: true });
    expect(consumeStatsList.decode(ordered.body).totalDiff).toBe(0);
    expect(all).toMatchObject({
      totalDiff: 3,
      totalInflightDiff: 2,
      brokerAddr: '127.0.0.1:10911',
    });
  });
});

test('a queue without messages has no store time, and an empty list of topics selects none', async () => {
  await withBroker([], async ({ ask }) => {
    await ask('SEND_MESSAGE', sendHeader({ defaultTopicQueueNums: 2 }), body);
    const group = { group: 'consumers', topic: 'orders' };
    const spans = consumeTimeSpans.decode((await ask('QUERY_CONSUME_TIME_SPAN', group)).body);
    const empty = { minTimeStamp: -1, maxTimeStamp: -1, consumeTimeStamp: -1 };
    expect(spans.consumeTimeSpanSet[1]).toMatchObject(empty);
    const asked = { consumerGroup: 'consumers', topic: 'orders', topicList: ' ' };
    const { offsetTable } = consumeStats.decode((await ask('GET_CONSUME_STATS', asked)).body);
    expect(offsetTable.size).toBe(2);
  });
});

test('tables whose keys are queues are written as Java clients need them', async () => {
  await withBroker([], async ({ ask }) => {
    await ask('SEND_MESSAGE', sendHeader({ defaultTopicQueueNums: 1 }), body);
    const { body: answer } = await ask('GET_TOPIC_STATS_INFO', { topic: 'orders' });
    expect(answer.toString()).toContain(
      '"offsetTable":{{"brokerName":"broker-a","queueId":0,"topic":"orders"}:{',
    );
  });
});

test('the broker’s runtime information has the keys that tools parse', async () => {
  await withBroker([], async ({ ask }) => {
    await ask('SEND_MESSAGE', sendHeader(), body);
    const { table } = kvTable.decode((await ask('GET_BROKER_RUNTIME_INFO', {})).body);
    for (const key of ['putTps', 'getTotalTps', 'getTransferredTps', 'getFoundTps', 'getMissTps']) {
      expect(table.get(key)?.split(' ').map(Number)).toEqual([0, 0, 0]);
    }
    for (const key of ['msgPutTotalTodayNow', 'earliestMessageTimeStamp']) {
      expect(Number(table.get(key)), key).toBeGreaterThan(0);
    }
    expect(Number(table.get('commitLogDiskRatio'))).toBeLessThan(1);
    expect(table.get('brokerVersionDesc')).toBe('V5_3_3');
    expect(table.get('brokerActive')).toBe('true');
    expect(table.get('putMessageTimesTotal')).toBe('1');
  });
});

/** What the older exporter reads, each as it does. */
const exported: Readonly<Record<string, RegExp>> = {
  putMessageDistributeTime: /^(?:\[[^\] :]+\]:\d+ ){13}$/,
  commitLogDirCapacity: /^Total : [\d.]+ \w?i?B, Free : [\d.]+ \w?i?B\.$/,
  remainHowManyDataToFlush: /^[\d.]+ /,
  runtime: /^\[ \d+ days, /,
  brokerVersion: /^\d+$/,
};
const exportedNumbers = `
  msgPutTotalTodayNow sendThreadPoolQueueHeadWaitTimeMills queryThreadPoolQueueHeadWaitTimeMills
  msgGetTotalTodayNow queryThreadPoolQueueSize bootTimestamp msgPutTotalYesterdayMorning
  msgGetTotalYesterdayMorning pullThreadPoolQueueSize commitLogMinOffset dispatchMaxBuffer
  pullThreadPoolQueueHeadWaitTimeMills consumeQueueDiskRatio pageCacheLockTimeMills
  commitLogDiskRatio commitLogMaxOffset getMessageEntireTimeMax msgPutTotalTodayMorning
  putMessageTimesTotal msgGetTotalTodayMorning sendThreadPoolQueueSize putMessageEntireTimeMax
  startAcceptSendRequestTimeStamp earliestMessageTimeStamp remainTransientStoreBufferNumbs
  queryThreadPoolQueueCapacity putMessageAverageSize dispatchBehindBytes putMessageSizeTotal
  sendThreadPoolQueueCapacity pullThreadPoolQueueCapacity putLatency99 putLatency999`;

test('RocketMQ’s older exporter can read the runtime information', async () => {
  await withBroker([], async ({ ask }) => {
    const { table } = kvTable.decode((await ask('GET_BROKER_RUNTIME_INFO', {})).body);
    for (const [key, pattern] of Object.entries(exported)) expect(table.get(key)).toMatch(pattern);
    for (const key of exportedNumbers.trim().split(/\s+/)) {
      expect(table.get(key), key).toMatch(/^-?\d+(?:\.\d+)?$/);
    }
  });
});

test('the times of sends are those of the last minute', async () => {
  await withBroker([], async ({ ask, runtime }) => {
    for (let count = 0; count < 5; count++) await ask('SEND_MESSAGE', sendHeader(), body);
    await sleep(runtime.clock, 61_000);
    const { table } = kvTable.decode((await ask('GET_BROKER_RUNTIME_INFO', {})).body);
    const counts = [...(table.get('putMessageDistributeTime') ?? '').matchAll(/:(\d+) /g)];
    expect(counts.reduce((sum, [, count]) => sum + Number(count), 0)).toBe(5);
  });
});

test('messages with a delivery time are counted while they wait', async () => {
  await withBroker([], async ({ ask, runtime }) => {
    const sendIn = (ms: number) =>
      ask('SEND_MESSAGE', sendHeader({ properties: `TIMER_DELAY_MS\u0001${ms}\u0002` }), body);
    await sleep(runtime.clock, 10_500);
    for (let count = 0; count < 5; count++) await sendIn(count < 2 ? 3000 : 3_600_000);
    await sleep(runtime.clock, 10_000);
    const { table } = kvTable.decode((await ask('GET_BROKER_RUNTIME_INFO', {})).body);
    const keys = ['CongestNum', 'EnqueueTps', 'DequeueTps', 'OffsetBehind', 'ReadBehind'];
    expect(keys.map((key) => table.get(`timer${key}`))).toEqual(['3', '0.5', '0.2', '0', '0']);
  });
});

test('rates use the last samples, and statistics exist only for existing topics and groups', async () => {
  await withBroker([], async ({ ask, runtime }) => {
    const asked = { statsName: 'TOPIC_PUT_NUMS', statsKey: 'orders' };
    await ask('SEND_MESSAGE', sendHeader(), body);
    const early = await ask('VIEW_BROKER_STATS_DATA', asked);
    expect(brokerStats.decode(early.body).statsMinute.sum).toBe(0);
    await sleep(runtime.clock, 10_500);
    for (let count = 0; count < 20; count++) await ask('SEND_MESSAGE', sendHeader(), body);
    await sleep(runtime.clock, 10_000);
    const { statsDay, statsMinute } = brokerStats.decode(
      (await ask('VIEW_BROKER_STATS_DATA', asked)).body,
    );
    // Also the message that came before the first sample.
    expect(statsMinute).toMatchObject({ sum: 21, tps: 1.05 });
    expect(statsDay.sum).toBe(21);
    const unknown = await ask('VIEW_BROKER_STATS_DATA', { ...asked, statsKey: 'nothing' });
    expect(unknown.code).toBe(1);
    await ask('DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
    expect((await ask('VIEW_BROKER_STATS_DATA', asked)).code).toBe(1);
  });
});

test('a removed total is forgotten; a total at midnight is remembered', async () => {
  let wallMs = new Date(2026, 0, 1, 23, 59, 55).getTime();
  const clock = { monotonicMs: () => wallMs, wallMs: () => wallMs } as Clock;
  let totals = [{ name: 'N', key: 'k', value: 5 }];
  const statistics = new Statistics(clock, () => totals);
  await statistics.sample();
  wallMs += 10_000;
  totals = [{ name: 'N', key: 'k', value: 9 }];
  await statistics.sample();
  expect(statistics.atMidnight('N', 'k', 0)).toBe(9);
  expect(statistics.rate('N', 'k', 'minute')).toEqual({ sum: 9, perSecond: 0.9 });
  totals = [];
  await statistics.sample();
  expect(statistics.rate('N', 'k', 'minute')).toBeUndefined();
});

test('a request changes settings or is answered with the reason why it cannot', async () => {
  await withBroker([], async ({ ask }) => {
    const update = async (text: string) =>
      (await ask('UPDATE_BROKER_CONFIG', {}, Buffer.from(text))).code;
    expect(await update('autoCreateTopicEnable=false\n')).toBe(0);
    expect((await ask('SEND_MESSAGE', sendHeader(), body)).code).toBe(17);
    expect(await update('listenPort=1\n')).toBe(29);
    expect(await update('nonsense=1\n')).toBe(29);
    expect(await update('configBlackList=\n')).toBe(16);
    const settings = (await ask('GET_BROKER_CONFIG', {})).body.toString();
    expect(settings).toContain('autoCreateTopicEnable=false\n');
    expect(settings).toContain('brokerName=broker-a\n');
  });
});

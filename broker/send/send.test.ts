import { expect, test } from 'vitest';
import { decodeRecords, encodeBatch, parseProperties } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';

const body = Buffer.from('hello');

async function codeOf(
  { ask }: BrokerWorld,
  fields: Parameters<typeof sendHeader>[0],
  content = body,
): Promise<readonly [number, string]> {
  const { code, remark = '' } = await ask('SEND_MESSAGE', sendHeader(fields), content);
  return [code, remark];
}

async function records({ ask }: BrokerWorld, fields: Parameters<typeof pullHeader>[0] = {}) {
  const reply = await ask('PULL_MESSAGE', pullHeader(fields));
  return [...decodeRecords(reply.body)].map((record) => ({
    ...record,
    body: record.body.toString(),
    properties: parseProperties(record.properties),
  }));
}

test('a send to an unknown topic creates it within the limits of the default topic and the producer', async () => {
  await withBroker([], async (world) => {
    expect(await codeOf(world, { defaultTopicQueueNums: 3 })).toEqual([0, '']);
    const { body: answer } = await world.ask('GET_TOPIC_CONFIG', { topic: 'orders' });
    const wanted = { topicName: 'orders', readQueueNums: 3, writeQueueNums: 3, perm: 6 };
    expect(JSON.parse(answer.toString())).toMatchObject(wanted);
    expect(await codeOf(world, { topic: 'more', defaultTopicQueueNums: 99, queueId: 7 })).toEqual([
      0,
      '',
    ]);
    expect((await codeOf(world, { topic: 'more', queueId: 8 }))[0]).toBe(29);
  });
});

test('messages that follow each other to a new topic stay in order while topics are saved', async () => {
  await withBroker([], async (world) => {
    Object.assign(world.disk, { syncUsMin: 5000, syncUsMax: 5000 });
    await sleep(world.runtime.clock, 100);
    const answers: Promise<unknown>[] = [];
    for (let number = 0; number < 30; number++) {
      answers.push(codeOf(world, {}, Buffer.from(String(number))));
      // Its save follows that of the first topic.
      if (number === 5) answers.push(codeOf(world, { topic: 'another' }));
      await sleep(world.runtime.clock, 1);
    }
    await Promise.all(answers);
    const found = (await records(world)).map((record) => Number(record.body));
    expect(found).toEqual(Array.from({ length: 30 }, (_, number) => number));
  });
});

test('an unknown topic is not created without a default topic that allows it', async () => {
  await withBroker(['autoCreateTopicEnable=false'], async (world) => {
    expect((await codeOf(world, {}))[0]).toBe(17);
    expect((await codeOf(world, { defaultTopic: 'SELF_TEST_TOPIC' }))[0]).toBe(17);
    expect((await codeOf(world, { topic: '%RETRY%g' }))[0]).toBe(0);
  });
});

test('an invalid send is refused by the first check that fails', async () => {
  await withBroker([], async (world) => {
    expect((await codeOf(world, { topic: 'a b' }))[0]).toBe(29);
    expect((await codeOf(world, { topic: 'SCHEDULE_TOPIC_XXXX', queueId: 99 }))[0]).toBe(16);
    expect((await codeOf(world, { topic: 'BenchmarkTest', queueId: 1024 }))[0]).toBe(29);
    expect((await codeOf(world, {}, Buffer.alloc(0)))[0]).toBe(13);
    expect((await codeOf(world, {}, Buffer.alloc(4 * 1024 * 1024 + 1)))[0]).toBe(13);
    const properties = `p\u0001${'x'.repeat(40_000)}\u0002`;
    expect((await codeOf(world, { properties }))[0]).toBe(13);
    expect(await records(world)).toEqual([]);
  });
});

test('a plain message that says it is a batch is refused', async () => {
  await withBroker([], async (world) => {
    const [code, remark] = await codeOf(world, { properties: 'INNER_NUM\u00013\u0002' });
    expect(code).toBe(13);
    expect(remark).toContain('INNER_NUM=3');
    expect(await records(world)).toEqual([]);
  });
});

test('a plain message is stored with the properties of the client and the broker', async () => {
  await withBroker([], async (world) => {
    await codeOf(world, { properties: 'TAGS\u0001t\u0002POP_CK\u0001mine\u0002', flag: 7 });
    const [record] = await records(world);
    expect(record).toMatchObject({ body: 'hello', flag: 7, queueOffset: 0, topic: 'orders' });
    expect(Object.fromEntries(record?.properties ?? [])).toEqual({
      TAGS: 't',
      UNIQ_KEY: expect.stringMatching(/^7F000001[\dA-F]{24}$/),
      MSG_REGION: 'DefaultRegion',
      TRACE_ON: 'true',
      CLUSTER: 'DefaultCluster',
    });
  });
});

test('a message of a topic with several tags per message has a flag for that', async () => {
  await withBroker([], async ({ ask }) => {
    const topic = { topic: 'orders', defaultTopic: 'TBW102', perm: 6, order: false };
    const queues = { readQueueNums: 1, writeQueueNums: 1 };
    for (const [topicFilterType, sysFlag] of [
      ['MULTI_TAG', 2],
      ['SINGLE_TAG', 0],
    ] as const) {
      await ask('UPDATE_AND_CREATE_TOPIC', { ...topic, ...queues, topicFilterType });
      const { fields } = await ask('SEND_MESSAGE_V2', sendHeader({ queueId: 0 }), body);
      const offset = Number.parseInt(fields['msgId']?.slice(16) ?? '', 16);
      const found = await ask('VIEW_MESSAGE_BY_ID', { offset });
      expect([...decodeRecords(found.body)].map((record) => record.sysFlag)).toEqual([sysFlag]);
    }
  });
});

test('without a queue id the broker chooses a writable queue', async () => {
  await withBroker([], async ({ ask }) => {
    for (let count = 0; count < 20; count++) {
      const reply = await ask('SEND_MESSAGE', sendHeader({ queueId: -1 }), body);
      expect(Number(reply.fields['queueId'])).toBeLessThan(4);
    }
  });
});

test('messages of a batch are stored separately, with their own properties before the shared ones', async () => {
  await withBroker([], async (world) => {
    const items = ['a', 'b', 'c'].map((name, flag) => ({
      flag,
      body: Buffer.from(name),
      properties: Buffer.from(`KEYS\u0001key ${name}\u0002UNIQ_KEY\u0001${name}`),
    }));
    const header = sendHeader({ batch: true, properties: 'UNIQ_KEY\u0001all\u0002' });
    const { code, fields } = await world.ask('SEND_BATCH_MESSAGE', header, encodeBatch(items));
    expect(code).toBe(0);
    expect(fields['msgId']?.split(',')).toHaveLength(3);
    expect(fields).toMatchObject({ queueOffset: '0', transactionId: 'all' });
    const stored = await records(world);
    expect(stored.map(({ flag, body, queueOffset }) => [flag, body, queueOffset])).toEqual([
      [0, 'a', 0],
      [1, 'b', 1],
      [2, 'c', 2],
    ]);
    expect(stored.map(({ properties }) => properties.get('KEYS'))).toEqual([
      'key a',
      'key b',
      'key c',
    ]);
    expect(stored.map(({ properties }) => properties.get('UNIQ_KEY'))).toEqual([
      'all',
      'all',
      'all',
    ]);
  });
});

test('a batch is accepted completely or not at all', async () => {
  await withBroker([], async (world) => {
    const good = { flag: 0, body, properties: Buffer.alloc(0) };
    const long = { ...good, properties: Buffer.alloc(32_767, 'x') };
    const delayed = { ...good, properties: Buffer.from('DELAY\u00013\u0002') };
    for (const bad of [long, delayed, { ...good, body: Buffer.alloc(0) }]) {
      const header = sendHeader({ batch: true });
      const reply = await world.ask('SEND_BATCH_MESSAGE', header, encodeBatch([good, bad, good]));
      expect(reply.code).toBe(13);
    }
    const cut = encodeBatch([good, good]).subarray(0, -1);
    expect((await world.ask('SEND_BATCH_MESSAGE', sendHeader(), cut)).code).toBe(13);
    expect((await world.ask('SEND_BATCH_MESSAGE', sendHeader(), Buffer.alloc(0))).code).toBe(13);
    expect(await records(world)).toEqual([]);
  });
});

test('a message without remaining retries becomes a dead letter', async () => {
  await withBroker([], async (world) => {
    const retry = { topic: '%RETRY%g', reconsumeTimes: 2, maxReconsumeTimes: 2 };
    expect((await codeOf(world, retry))[0]).toBe(0);
    expect(await records(world, { topic: '%RETRY%g' })).toHaveLength(1);
    const delayed = { ...retry, reconsumeTimes: 3, properties: 'DELAY\u00015\u0002a\u0001b\u0002' };
    expect((await codeOf(world, delayed))[0]).toBe(0);
    const [dead] = await records(world, { topic: '%DLQ%g' });
    expect(dead?.properties.get('a')).toBe('b');
    expect(dead?.properties.get('DELAY')).toBe('-1');
  });
});

test('failed messages of a group that consumes in order become dead letters at once', async () => {
  await withBroker([], async (world) => {
    const lock = {
      consumerGroup: 'g',
      clientId: 'c',
      mqSet: [{ topic: 't', brokerName: 'b', queueId: 0 }],
    };
    await world.ask('LOCK_BATCH_MQ', {}, Buffer.from(JSON.stringify(lock)));
    await codeOf(world, { topic: '%RETRY%g', reconsumeTimes: 1, maxReconsumeTimes: 5 });
    expect(await records(world, { topic: '%DLQ%g' })).toHaveLength(1);
  });
});

test('sends are refused before the configured start time', async () => {
  const later = 'startAcceptSendRequestTimeStamp=8640000000000000';
  await withBroker([later], async (world) => {
    expect((await codeOf(world, {}))[0]).toBe(1);
  });
});

test('a reply is stored even if no client waits for it, but not in a queue that its topic lacks', async () => {
  await withBroker(['flushDiskType=ASYNC_FLUSH'], async ({ ask }) => {
    const topic = 'DefaultCluster_REPLY_TOPIC';
    const properties = 'REPLY_TO_CLIENT\u0001nobody\u0002';
    const stored = async (queueId: number) => {
      const header = sendHeader({ topic, queueId, properties });
      const { code, fields } = await ask('SEND_REPLY_MESSAGE', header, body);
      return [code, fields['msgId']?.length];
    };
    expect([await stored(0), await stored(-1)]).toEqual([
      [1, 32],
      [1, 32],
    ]);
    expect([await stored(1), await stored(2_147_483_647)]).toEqual([
      [29, undefined],
      [29, undefined],
    ]);
    const { fields } = await ask('GET_MAX_OFFSET', { topic, queueId: 0 });
    expect(fields['offset']).toBe('2');
  });
});

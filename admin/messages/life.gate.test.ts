import { expect, test } from 'vitest';
import {
  Consumer,
  newGroupConfig,
  Producer,
  type ReceivedMessage,
  TransactionProducer,
} from '../../client/mod.ts';
import { assert, sleep } from '../../runtime/mod.ts';
import { type AdminWorld, withAdminWorld } from '../../test/fakes/admin-world.ts';
import { BROKER_A, NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

interface World {
  readonly it: AdminWorld;
  readonly connection: admin.Connection;
  /** The first message of a topic. */
  readonly first: (topic: string) => Promise<ReceivedMessage>;
  /** The steps in short, with `?` for those that are inferred. */
  readonly story: (message: ReceivedMessage) => Promise<string>;
}

function withTopic(body: (world: World) => Promise<void>): Promise<void> {
  const run = async (it: AdminWorld): Promise<void> => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('my_T');
    const first = async (topic: string): Promise<ReceivedMessage> => {
      const [message] = await it.stored(topic);
      assert(message !== undefined, `a message in ${topic}`);
      return message;
    };
    const story = async (message: ReceivedMessage): Promise<string> => {
      const { steps } = await admin.readMessageLife(connection, message);
      return steps
        .map((one) => `${one.kind}${one.attempt ?? ''}${one.isRecorded ? '' : '?'}`)
        .join(' ');
    };
    await body({ it, connection, first, story });
  };
  return withAdminWorld(1, run, 1);
}

test('a message, its retry and its dead letter have the same life', () =>
  withTopic(async ({ it, connection, first, story }) => {
    await it.send('my_T', ['a']);
    const consumer = await Consumer.start(it.runtime, {
      nameServers: NAME_SERVER,
      group: 'g',
      subscriptions: { my_T: '*' },
      startFrom: 'first',
      onMessage: () => Promise.reject(new Error('no')),
    });
    await sleep(it.runtime.clock, 2000);
    await consumer.close();
    expect(await story(await first('my_T'))).toBe('born stored failed1 waiting?');
    await sleep(it.runtime.clock, 10_000);
    await it.giveUp('g', await first('%RETRY%g'));
    const preview = await admin.previewResend(connection, 'g', {});
    for await (const { topic } of admin.applyResend(connection, preview)) {
      expect(topic).toBe('my_T');
    }
    for (const topic of ['my_T', '%RETRY%g', '%DLQ%g']) {
      expect(await story(await first(topic))).toBe(
        'born stored failed1 retried2 failed2 deadLetter resent',
      );
    }
  }));

test('a popped message is not passed until it or its retry is acknowledged', () =>
  withTopic(async ({ it, first, story }) => {
    const popClient = it.popClient({ consumerGroup: 'my_g', topic: 'my_T' });
    await it.send('my_T', ['a']);
    await popClient.pop();
    await sleep(it.runtime.clock, 7000);
    expect(await story(await first('my_T'))).toBe('born stored received waiting?');
    await sleep(it.runtime.clock, 5000);
    const again = await popClient.pop();
    const retry = await first('%RETRY%my_g_my_T');
    expect(await story(retry)).toBe('born stored received1 failed1? retried2 waiting?');
    await popClient.ackAll(again);
    expect(await story(retry)).toBe('born stored received1 failed1? retried2 passed?');
  }));

test('a timed message waits, and is stored when it is due', () =>
  withTopic(async ({ it, connection, first, story }) => {
    await it.sendLater('my_T', 'later', 20);
    expect(await story(await first('rmq_sys_wheel_timer'))).toBe('born delayed waiting?');
    await sleep(it.runtime.clock, 22_000);
    const { steps, hasTrace } = await admin.readMessageLife(connection, await first('my_T'));
    expect(steps.map(({ kind }) => kind)).toEqual(['born', 'delayed', 'stored']);
    expect(steps[1]?.durationMs).toBeCloseTo(20_000, -4);
    expect(hasTrace).toBe(false);
  }));

test('a half message is open, committed or rolled back', () =>
  withTopic(async ({ it, story }) => {
    const options = {
      nameServers: NAME_SERVER,
      group: 'payers',
      topics: ['my_T'],
      checker: () => 'unknown' as const,
    };
    await using producer = await TransactionProducer.start(it.runtime, options);
    for (const decision of ['unknown', 'commit', 'rollback'] as const) {
      await producer.send({ topic: 'my_T', body: decision }, () => decision);
    }
    await sleep(it.runtime.clock, 4000);
    expect(await Promise.all((await it.stored('RMQ_SYS_TRANS_HALF_TOPIC')).map(story))).toEqual([
      'born prepared waiting?',
      'born prepared committed stored',
      'born prepared rolledBack?',
    ]);
  }));

test('of very many groups some are left out, but never that of the given dead letter', () =>
  withTopic(async ({ it, connection, first }) => {
    await it.send('my_T', ['a']);
    const names = [...Array.from({ length: 104 }, (_, at) => `g${at}`), 'z'];
    await connection.direct.putGroups(BROKER_A, names.map(newGroupConfig));
    const begin = (group: string) =>
      connection.direct.beginAt(BROKER_A, { group, topic: 'my_T', queueId: 0 }, { offset: 0 });
    await Promise.all(names.map(begin));
    await it.giveUp('z', await first('my_T'));
    const { groups, groupsOmitted } = await admin.readMessageLife(
      connection,
      await first('%DLQ%z'),
    );
    expect([groups.length, groupsOmitted]).toEqual([100, 5]);
    expect(groups[0]).toMatchObject({ group: 'z', delivery: { state: 'dead letter' } });
  }));

test('the failure of one message of a batch is not told of the others', () =>
  withTopic(async ({ it, connection, first, story }) => {
    await using producer = Producer.start(it.runtime, { nameServers: NAME_SERVER });
    await producer.sendBatch(['good', 'bad'].map((body) => ({ topic: 'my_T', body })));
    const [good, bad] = await it.stored('my_T');
    assert(good !== undefined && bad?.messageId === good.messageId, 'two messages with one id');
    await connection.direct.beginAt(
      BROKER_A,
      { group: 'g', topic: 'my_T', queueId: 0 },
      { offset: 2 },
    );
    await it.giveUp('g', bad);
    await sleep(it.runtime.clock, 1000);
    expect(await story(good)).toBe('born stored passed?');
    expect(await story(bad)).toMatch(/deadLetter$/);
    expect(await story(await first('%DLQ%g'))).toBe(await story(bad));
  }));

test('in a failed batch with more copies than a search returns, no message is called passed', () =>
  withTopic(async ({ it, connection }) => {
    await using producer = Producer.start(it.runtime, { nameServers: NAME_SERVER });
    await producer.sendBatch(
      Array.from({ length: 40 }, (_, at) => ({ topic: 'my_T', body: `${at}` })),
    );
    await connection.direct.beginAt(
      BROKER_A,
      { group: 'g', topic: 'my_T', queueId: 0 },
      { offset: 40 },
    );
    const all = await it.stored('my_T');
    for (const message of all) await it.giveUp('g', message);
    await sleep(it.runtime.clock, 1000);
    const lives = await Promise.all(all.map((one) => admin.readMessageLife(connection, one)));
    expect(new Set(lives.map(({ groups }) => groups[0]?.delivery.state))).toEqual(
      new Set(['dead letter', 'not known']),
    );
  }));

test.each([
  ['%DLQ%g', 'dead letter'],
  ['%RETRY%g', 'to be tried again'],
])(
  'a copy in %s of another broker is found, and its silence is not taken for success',
  (topic, state) =>
    withAdminWorld(1, async (it) => {
      await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
      await it.createTopic('T');
      await it.createTopic(topic);
      await it.send('T', ['a']);
      const [message] = await it.stored('T');
      assert(message !== undefined, 'a message');
      await connection.direct.beginAt(
        BROKER_A,
        { group: 'g', topic: 'T', queueId: 0 },
        { offset: 1 },
      );
      const { body, keys, messageId } = message;
      await using producer = Producer.start(it.runtime, { nameServers: NAME_SERVER });
      const queue = { topic, brokerName: 'broker-b', queueId: 0 };
      await producer.send({ topic, body, keys, tags: 'A', messageId }, { queue });
      await sleep(it.runtime.clock, 1000);
      expect((await admin.readMessageLife(connection, message)).groups).toMatchObject([
        { group: 'g', delivery: { state } },
      ]);
      const info = await connection.admin.clusterInfo();
      const second = info.brokers.get('broker-b');
      assert(second !== undefined, 'a second broker');
      const brokers = new Map(info.brokers).set('broker-b', {
        ...second,
        addresses: new Map([[1, '127.0.0.1:1']]),
      });
      const knownBrokers = () => ({ ...info, brokers });
      expect(await admin.readMessageLife({ ...connection, knownBrokers }, message)).toMatchObject({
        gaps: [{ brokerName: 'broker-b' }],
        groups: [{ delivery: { state: 'not known' } }],
      });
    }),
);

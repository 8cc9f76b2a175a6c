import { expect, test } from 'vitest';
import { lightOffsetsFile } from '../../../../protocol/bodies/mod.ts';
import {
  decodeRecords,
  halvesOf,
  LIGHT_JOURNAL_TOPIC,
  PROPERTY,
  responseCodes,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
} from '../../../../protocol/mod.ts';
import { readBytes, replaceFile, sleep } from '../../../../runtime/mod.ts';
import {
  type BrokerWorld,
  brokerConfig,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../../../../test/fakes/broker-world.ts';
import { setTopic } from '../../../../test/stores/compacted-world.ts';
import { startBroker } from '../../../mod.ts';

const place = { topic: '%LMQ%a', queueId: 0, consumerGroup: '%LMQ%reader' };
const WAITS = { sysFlag: 6, suspendTimeoutMillis: 15_000 };

function toolsOf({ ask, restart, runtime }: BrokerWorld) {
  return {
    send: (names: string, text: string, more = '') => {
      const properties = `${PROPERTY.INNER_MULTI_DISPATCH}\u0001${names}\u0002${more}`;
      return ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from(text));
    },
    pull: async (fields: Parameters<typeof pullHeader>[0] = {}) => {
      const { body, fields: answered } = await ask(
        'PULL_MESSAGE',
        pullHeader({ ...place, ...fields }),
      );
      const texts = Array.from(decodeRecords(body), (record) => record.body.toString());
      return `${texts.join('')}>${answered['nextBeginOffset']}`;
    },
    offset: async () => (await ask('QUERY_CONSUMER_OFFSET', place)).fields['offset'],
    restart: () => restart().then(() => sleep(runtime.clock, 10)),
  };
}

function withLight(
  body: (world: Omit<BrokerWorld, 'restart'> & ReturnType<typeof toolsOf>) => Promise<void>,
) {
  return withBroker(['enableLmq=true'], (world) => body({ ...world, ...toolsOf(world) }));
}

test('a message is in its own queue and in each light queue that it names', () =>
  withLight(async ({ pull, send }) => {
    await send('%LMQ%a', '1');
    await send('%LMQ%b,%LMQ%a', '2', 'TAGS\u0001red\u0002');
    expect(await pull()).toBe('12>2');
    expect(await pull({ topic: '%LMQ%b' })).toBe('2>1');
    expect(await pull({ topic: 'orders', consumerGroup: 'g' })).toBe('12>2');
    expect(await pull({ subscription: 'red' })).toBe('2>2');
    expect(await pull({ queueOffset: 9 })).toBe('>2');
  }));

test('a pull waits for the first message of a queue', () =>
  withLight(async ({ pull, runtime, send, simulation }) => {
    const pulling = pull(WAITS);
    await sleep(runtime.clock, 1000);
    const sentMs = simulation.nowMs;
    await send('%LMQ%a', '1');
    expect(await pulling).toBe('1>1');
    expect(simulation.nowMs - sentMs).toBeLessThan(100);
  }));

test('pulls wait for one queue together, also after one of them has timed out', () =>
  withLight(async ({ pull, runtime, send, simulation }) => {
    const pulling = [pull({ ...WAITS, suspendTimeoutMillis: 500 }), pull(WAITS), pull(WAITS)];
    await sleep(runtime.clock, 1000);
    const sentMs = simulation.nowMs;
    await send('%LMQ%a', '1');
    expect(await Promise.all(pulling)).toEqual(['>0', '1>1', '1>1']);
    expect(simulation.nowMs - sentMs).toBeLessThan(100);
  }));

test('a delayed message comes into its light queue when it is due', () =>
  withLight(async ({ pull, send }) => {
    await send('%LMQ%a', 'late', 'DELAY\u00011\u0002');
    await send('%LMQ%a', 'early');
    expect(await pull()).toBe('early>1');
    expect(await pull({ ...WAITS, queueOffset: 1 })).toBe('late>2');
  }));

test('offsets survive a restart, and a deletion removes them with the queue', () =>
  withLight(async ({ ask, offset, pull, restart, send }) => {
    for (const text of '123') await send('%LMQ%a', text);
    await ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: 2 });
    await restart();
    expect([await offset(), await pull()]).toEqual(['2', '123>3']);
    await ask('DELETE_TOPIC_IN_BROKER', place);
    await restart();
    await send('%LMQ%a', '4');
    expect([await offset(), await pull()]).toEqual(['0', '4>1']);
  }));

test("a stop writes the offsets into RocketMQ's file", () =>
  withLight(async ({ ask, broker, runtime, send }) => {
    await send('%LMQ%a', '1');
    await ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: 1 });
    await broker.close();
    const file = readBytes(runtime.disk, `${STORE}/config/lmqConsumerOffset.json`);
    expect([...lightOffsetsFile.decode(file).lmqOffsetTable]).toEqual([['%LMQ%a@%LMQ%reader', 1]]);
  }));

test.each([0, 30, -1])('a start does not mind damage to byte %i of that file', (at) =>
  withLight(async ({ ask, broker, restart, runtime: { disk }, send }) => {
    await send('%LMQ%a', '1');
    await ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: 1 });
    await broker.close();
    const path = `${STORE}/config/lmqConsumerOffset.json`;
    const bytes = readBytes(disk, path);
    bytes.subarray(at).write('"');
    replaceFile(disk, path, bytes, disk.modifiedMs(path));
    await restart();
    expect((await ask('QUERY_CONSUMER_OFFSET', place)).fields['offset']).toBe('1');
  }),
);

test('no topic can have the name of a light queue, because a stop gives them one folder', () =>
  withLight(async (world) => {
    await world.send('%LMQ%a', '1');
    const answers = [
      await world.ask('SEND_MESSAGE', sendHeader({ topic: '%LMQ%a' }), Buffer.from('2')),
      await setTopic(world, '', '%LMQ%a'),
    ];
    for (const { remark } of answers) expect(remark).toContain('are those of light queues');
    expect(await world.pull()).toBe('1>1');
  }));

test('a topic with such a name from before enableLmq stays a topic', () =>
  withBroker([], async (world) => {
    const { pull, send } = toolsOf(world);
    await world.ask('SEND_MESSAGE', sendHeader({ topic: '%LMQ%a' }), Buffer.from('1'));
    await world.broker.close();
    await using _broker = await startBroker(world.runtime, brokerConfig(['enableLmq=true']));
    await sleep(world.runtime.clock, 10);
    expect((await send('%LMQ%a', '2')).remark).toContain('a topic has this name');
    expect(await pull({ consumerGroup: 'g' })).toBe('1>1');
  }));

test.each([
  ['DELAY\u00011\u0002', SCHEDULE_TOPIC],
  [`${PROPERTY.LITE_TOPIC}\u0001a\u0002DELAY\u00011\u0002`, SCHEDULE_TOPIC],
  [`${PROPERTY.LITE_TOPIC}\u0001a\u0002TIMER_DELAY_SEC\u00019\u0002`, TIMER_TOPIC],
])('a message that waits has no offset that an earlier version could deliver (%#)', (more, topic) =>
  withLight(async ({ ask, send }) => {
    await send('%LMQ%a', 'late', `${more}${PROPERTY.INNER_MULTI_QUEUE_OFFSET}\u00010\u0002`);
    const { body } = await ask('PULL_MESSAGE', pullHeader({ topic }));
    expect(body.toString()).toContain(PROPERTY.INNER_MULTI_DISPATCH);
    expect(body.toString()).not.toContain(PROPERTY.INNER_MULTI_QUEUE_OFFSET);
  }),
);

test('a message that is sent again is a duplicate only for the same queues', () =>
  withLight(async ({ pull, send }) => {
    const once = `${PROPERTY.IDEMPOTENT}\u0001true\u0002UNIQ_KEY\u0001key\u0002`;
    const lite = (name: string) => `${once}${PROPERTY.LITE_TOPIC}\u0001${name}\u0002`;
    for (const name of 'aba') await send(`%LMQ%${name}`, '1', once);
    for (const name of 'aba') await send('%LMQ%unused', '2', lite(name));
    const topics = ['%LMQ%a', '%LMQ%b', '%LMQ%$orders$a', '%LMQ%$orders$b'];
    const pulled = await Promise.all(topics.map((topic) => pull({ topic })));
    expect(pulled).toEqual(['1>1', '1>1', '2>1', '2>1']);
  }));

test('a store that an earlier version has copied gets its light queues from the log', () =>
  withLight(async ({ broker, pull, restart, runtime, send }) => {
    await send('%LMQ%a', '1');
    await sleep(runtime.clock, 100);
    await broker.close();
    // That version has none of these.
    for (const path of ['gantry-light', 'consumequeue/%LMQ%a', 'config/lmqConsumerOffset.json']) {
      await runtime.disk.remove(`${STORE}/${path}`);
    }
    await restart();
    expect(await pull()).toBe('1>1');
  }));

test('no client can write to the journal', () =>
  withLight(async ({ ask, pull, runtime, send }) => {
    await send('%LMQ%a', '1');
    const removal = Buffer.from('[["remove","%LMQ%a","",0]]');
    const direct = await ask('SEND_MESSAGE', sendHeader({ topic: LIGHT_JOURNAL_TOPIC }), removal);
    const properties = `DELAY\u00011\u0002REAL_TOPIC\u0001${LIGHT_JOURNAL_TOPIC}\u0002`;
    await ask('SEND_MESSAGE', sendHeader({ properties }), removal);
    await sleep(runtime.clock, 3000);
    expect(direct.code).not.toBe(responseCodes.SUCCESS);
    expect(await pull()).toBe('1>1');
  }));

test.each([
  ['a', 'it does not begin with %LMQ%'],
  ['%LMQ%../a', 'it contains "/"'],
  ['%LMQ%a,%LMQ%a', 'it is named twice'],
  [`%LMQ%${'é'.repeat(126)}`, 'it has 257 bytes'],
])('a message for %s is refused', (names, reason) =>
  withLight(async ({ send }) => {
    expect((await send(names, '1')).remark).toContain(reason);
  }),
);

test('queues and groups that are named after devices each keep their own offset', () =>
  withLight(async ({ ask, pull, restart, send }) => {
    const names = ['van.7', '02:00:07', 'a@@@7', 'a@', 'a', '..', '车 "7"'].map(
      (id) => `%LMQ%${id}`,
    );
    const groups = [...names, '%LMQ%a/b,c@%LMQ%d', 'TOOLS_CONSUMER'];
    const places = names.flatMap((topic) =>
      groups.map((consumerGroup) => ({ topic, consumerGroup, queueId: 0 })),
    );
    for (const text of '1234') await send(names.join(), text);
    for (const [index, one] of places.entries()) {
      await ask('UPDATE_CONSUMER_OFFSET', { ...one, commitOffset: 1 + (index % 4) });
    }
    await restart();
    for (const [index, one] of places.entries()) {
      const { fields } = await ask('QUERY_CONSUMER_OFFSET', one);
      expect([Number(fields['offset']), await pull(one)]).toEqual([1 + (index % 4), '1234>4']);
      expect(halvesOf(`${one.topic}@${one.consumerGroup}`)).toEqual([one.topic, one.consumerGroup]);
    }
    expect((await send('%LMQ%a@%LMQ%b', '5')).remark).toContain('it contains "@%LMQ%"');
  }));

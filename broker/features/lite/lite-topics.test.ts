import { describe, expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { liteGroupInfo, liteTopicInfo, parentTopicInfo } from '../../../protocol/bodies/mod.ts';
import { type Command, clientRequests, PROPERTY, responseCodes } from '../../../protocol/mod.ts';
import { readBytes, sleep } from '../../../runtime/mod.ts';
import {
  BROKER_AT,
  type BrokerWorld,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';
import { LiteClient, type LiteMessage } from '../../../test/simulation/mod.ts';
import { age } from '../../../test/stores/aging.ts';

interface LiteWorld extends BrokerWorld {
  readonly lite: LiteClient;
  readonly another: (clientId: string, group?: string) => LiteClient;
  readonly notices: Command[];
  readonly wait: (ms: number) => Promise<void>;
  /** Sends each letter. */
  readonly send: (liteTopic: string, texts: string) => Promise<void>;
}

function withLite(
  { group = {}, settings = [] }: { group?: Record<string, string>; settings?: string[] },
  body: (world: LiteWorld) => Promise<void>,
): Promise<void> {
  return withBroker(settings, async (world) => {
    const notices: Command[] = [];
    const onRequest = (command: Command) => void notices.push(command);
    await using client = new RemotingClient(world.runtime, { callTimeoutMs: 60_000, onRequest });
    const another = (clientId: string, name?: string) =>
      new LiteClient((request) => client.call(BROKER_AT, request), clientId, name);
    const lite = another('client');
    await lite.putTopic();
    await lite.putGroup(group);
    const wait = (ms: number) => sleep(world.runtime.clock, ms);
    const send = async (liteTopic: string, texts: string) => {
      for (const text of texts) await lite.send(liteTopic, text);
    };
    const restart = async () => {
      const broker = await world.restart();
      await wait(10);
      return broker;
    };
    await body({ ...world, lite, another, notices, wait, send, restart });
  });
}

const shown = (messages: readonly LiteMessage[]) =>
  messages.map(({ count, text }) => `${text}${count}`).join(' ');

describe('delivery', () => {
  test('a client gets the lite topics that it has subscribed to, from their beginning', () =>
    withLite({}, async ({ lite, send }) => {
      await send('a', '12');
      await send('b', 'xy');
      await lite.change('PARTIAL_ADD', ['a']);
      expect(await lite.drain()).toBe('12');
      await lite.change('COMPLETE_ADD', ['b']);
      await send('a', '3');
      expect(await lite.drain()).toBe('xy');
      await lite.change('PARTIAL_REMOVE', ['b']);
      await send('b', 'z');
      expect(await lite.drain()).toBe('');
    }));

  test('a waiting pop gets a new message at once, also if it came before the subscription', () =>
    withLite({}, async ({ lite, send, simulation, wait }) => {
      const popping = lite.pop({ pollTime: 20_000 });
      await wait(100);
      await lite.change('PARTIAL_ADD', ['a']);
      const sentMs = simulation.nowMs;
      await send('a', '1');
      expect(shown(await popping)).toBe('10');
      expect(simulation.nowMs - sentMs).toBeLessThan(100);
    }));

  test('a lite topic waits for its acknowledgements, and does not hold up others', () =>
    withLite({}, async ({ lite, send, wait }) => {
      await lite.change('PARTIAL_ADD', ['a', 'b']);
      await send('a', 'abc');
      const [, second] = await lite.pop({ maxMsgNum: 2, invisibleTime: 1000 });
      await send('b', 'x');
      expect(await lite.drain()).toBe('x');
      await lite.ack(second as LiteMessage);
      expect(await lite.pop()).toEqual([]);
      await wait(1100);
      expect(shown(await lite.pop())).toBe('a1 b1 c0');
    }));

  test('a message comes again although the clock is set back after its invisible time', () =>
    withLite({}, async ({ lite, send, wait, wallClock }) => {
      await lite.change('PARTIAL_ADD', ['a']);
      await send('a', 'a');
      await lite.pop({ invisibleTime: 1000 });
      await wait(1500);
      wallClock.offsetMs -= 2000;
      expect(shown(await lite.pop({ pollTime: 10_000 }))).toBe('a1');
    }));

  test('a suspension is no retry', () =>
    withLite({}, async ({ lite, send }) => {
      await lite.change('PARTIAL_ADD', ['a']);
      await send('a', 'ab');
      const [first] = await lite.pop();
      await lite.changeInvisibleTime(first as LiteMessage, 500, true);
      expect(await lite.pop()).toEqual([]);
      expect(shown(await lite.pop({ pollTime: 1000 }))).toBe('a0 b0');
    }));

  test('a repeated attempt gets the same messages', () =>
    withLite({}, async ({ lite, send }) => {
      await lite.change('PARTIAL_ADD', ['a']);
      await send('a', 'a');
      await lite.pop({ attemptId: 'one' });
      expect(shown(await lite.pop({ attemptId: 'one' }))).toBe('a0');
      expect(await lite.pop({ attemptId: 'two' })).toEqual([]);
    }));

  test('offsets survive a restart, and a client learns that it must subscribe again', () =>
    withLite({}, async ({ lite, restart, send }) => {
      await lite.change('PARTIAL_ADD', ['a']);
      await send('a', 'abc');
      const [first, second] = await lite.pop();
      await lite.ack(first as LiteMessage);
      await restart();
      const answer = await lite.askToPop({ hasSubscribed: true, pollTime: 30_000 });
      expect(answer.fields['lacksSubscription']).toBe('true');
      await lite.ack(second as LiteMessage);
      await lite.change('COMPLETE_ADD', ['a']);
      expect(await lite.drain()).toBe('c');
    }));

  test('each group has its own offsets', () =>
    withLite({}, async ({ another, lite, send }) => {
      const other = another('client', 'others');
      await other.putGroup();
      await send('a', 'ab');
      for (const client of [lite, other]) await client.change('PARTIAL_ADD', ['a']);
      expect([await lite.drain(), await other.drain()]).toEqual(['ab', 'ab']);
    }));
});

describe('subscriptions', () => {
  test('an exclusive one evicts the former client, whose repeat does not undo that', () =>
    withLite(
      { group: { '+lite.sub.model': 'Exclusive' } },
      async ({ another, lite, notices, send }) => {
        const other = another('other');
        await lite.change('PARTIAL_ADD', ['a']);
        await other.change('PARTIAL_ADD', ['a']);
        await lite.change('COMPLETE_ADD', ['a']);
        await send('a', '1');
        expect([await lite.drain(), await other.drain()]).toEqual(['', '1']);
        expect(notices[0]).toMatchObject({
          code: clientRequests.NOTIFY_UNSUBSCRIBE_LITE.code,
          fields: { clientId: 'client', liteTopic: 'a' },
        });
      },
    ));

  test('the clients of a wildcard group share all lite topics', () =>
    withLite({ group: { '+lite.sub.wildcard': 'true' } }, async ({ another, lite, send, wait }) => {
      await send('a', '1');
      const other = another('other');
      for (const client of [lite, other]) await client.change('COMPLETE_ADD', []);
      await wait(100);
      await send('b', '2');
      expect(shown(await lite.pop({ maxMsgNum: 1 }))).toBe('10');
      expect(await other.drain()).toBe('2');
    }));

  test.each([
    ['POLICY', 0, 'cd'],
    ['POLICY', 1, 'abcd'],
    ['POLICY', 2, ''],
    ['OFFSET', 3, 'd'],
    ['TAIL_N', 1, 'bcd'],
    ['TIMESTAMP', 0, 'abcd'],
  ] as const)('the offset option %s %d delivers "%s"', (type, value, expected) =>
    withLite({}, async ({ lite, send }) => {
      await lite.change('PARTIAL_ADD', ['a']);
      await send('a', 'ab');
      await lite.drain();
      await send('a', 'cd');
      await lite.change('PARTIAL_ADD', ['a'], { type, value });
      expect(await lite.drain()).toBe(expected);
    }),
  );
});

describe('the settings of the parent', () => {
  test('retention.hours hides the older messages of its lite topics', () =>
    withLite({}, async ({ broker, lite, send, wallClock }) => {
      await lite.putTopic(',+retention.hours=1');
      await send('a', 'x'.repeat(40));
      await send('b', 'y');
      age({ wallClock }, broker.store, 3_700_000);
      await send('a', '12');
      await lite.change('PARTIAL_ADD', ['a', 'b']);
      expect(await lite.drain()).toBe('12');
    }));

  test('a lite topic cannot be pulled by the name of its queue if the parent is not readable', () =>
    withLite({}, async ({ ask, send }) => {
      const pull = () => ask('PULL_MESSAGE', pullHeader({ topic: '%LMQ%$sessions$a' }));
      await send('a', '1');
      expect((await pull()).code).toBe(responseCodes.SUCCESS);
      await ask('UPDATE_AND_CREATE_TOPIC', { ...topicOf('sessions'), perm: 2 });
      expect((await pull()).code).toBe(responseCodes.NO_PERMISSION);
    }));

  test('queue.type=BatchCQ does not keep consumers from its lite topics', () =>
    withLite({}, async ({ ask, lite, send }) => {
      await ask('DELETE_TOPIC_IN_BROKER', { topic: 'sessions' });
      await lite.putTopic(',+queue.type=BatchCQ');
      await send('a', '12');
      await lite.change('PARTIAL_ADD', ['a']);
      expect(await lite.drain()).toBe('12');
    }));
});

describe('the end of lite topics', () => {
  test('an idle one expires, and its name can be used again', () =>
    withLite(
      { settings: ['minLiteTTl=0', 'liteTtlCheckInterval=5000'] },
      async ({ ask, lite, send, wait }) => {
        await lite.putTopic(',+lite.topic.expiration=1');
        await lite.change('PARTIAL_ADD', ['a']);
        await send('a', 'ab');
        await lite.drain();
        await wait(50_000);
        await send('b', 'x');
        await wait(25_000);
        const { body } = await ask('GET_PARENT_TOPIC_INFO', { topic: 'sessions' });
        expect(parentTopicInfo.decode(body)).toMatchObject({
          liteTopicCount: 1,
          groups: ['agents'],
        });
        await send('a', 'c');
        expect(await lite.pop()).toMatchObject([{ text: 'c', offset: 0 }]);
      },
    ));

  test('they go with their parent, for good', () =>
    withLite({}, async ({ ask, lite, restart, send }) => {
      await send('a', 'ab');
      await ask('DELETE_TOPIC_IN_BROKER', { topic: 'sessions' });
      await restart();
      await lite.putTopic();
      await lite.putGroup();
      await send('a', 'c');
      await lite.change('PARTIAL_ADD', ['a']);
      expect(await lite.drain()).toBe('c');
    }));
});

test.each([
  ['the offset that its client gave', 'QUEUE_OFFSET\u00010'],
  ['no queue', 'QUEUE_NOTHING\u0001'],
])('a message that an earlier version has stored with %s is delivered in its place', (_, stored) =>
  withLite({}, async ({ broker, lite, restart, runtime, send }) => {
    await send('a', '123');
    await broker.close();
    const path = `${STORE}/commitlog/${'0'.repeat(20)}`;
    const at = readBytes(runtime.disk, path).indexOf('QUEUE_OFFSET\u00011');
    const file = runtime.disk.open(path, 'existing');
    file.write(Buffer.from(stored), at);
    file.close();
    await runtime.disk.remove(`${STORE}/gantry-light`);
    await restart();
    await lite.change('PARTIAL_ADD', ['a']);
    const messages = await lite.pop();
    expect(messages.map(({ offset, text }) => `${offset}:${text}`)).toEqual(['0:1', '1:2', '2:3']);
  }),
);

test('the fast paths answer like the others', async () => {
  const answersWith = async (more: Command['fields']): Promise<Command[]> => {
    const answers: Command[] = [];
    await withLite({}, async ({ runtime, send }) => {
      await using client = new RemotingClient(runtime);
      const lite = new LiteClient(async (request) => {
        const fields = { ...request.fields, ...more };
        const answer = await client.call(BROKER_AT, { ...request, fields });
        const body = Buffer.from(shown(LiteClient.messagesIn(answer)));
        answers.push({ ...answer, fields: { ...answer.fields, popTime: '' }, body });
        return answer;
      });
      await lite.pop({ hasSubscribed: true });
      await lite.change('COMPLETE_ADD', ['a']);
      await send('a', '12');
      for (const wrong of [{ maxMsgNum: 0 }, { topic: 'none' }, { bornTime: 1 }]) {
        await lite.pop(wrong);
      }
      const [first, second] = (await lite.pop({ attemptId: 'x' })) as [LiteMessage, LiteMessage];
      await lite.pop({ attemptId: 'x', maxMsgNum: 1 });
      await lite.ack({ ...second, offset: 9 });
      await lite.ack({ ...first, extraInfo: 'none' });
      await lite.ack(first);
      await lite.pop({ pollTime: 500 });
    });
    return answers;
  };
  // A fast path takes no header with an unknown field.
  const slow = await answersWith({ unknown: '1' });
  expect(await answersWith({})).toEqual(slow);
  expect(new Set(slow.map(({ code }) => code)).size).toBeGreaterThan(4);
});

test('tools see offsets, subscribers and lag', () =>
  withLite({}, async ({ ask, lite, send }) => {
    await lite.change('PARTIAL_ADD', ['a']);
    await send('a', 'ab');
    await lite.drain();
    await send('a', 'cde');
    const topic = await ask('GET_LITE_TOPIC_INFO', { parentTopic: 'sessions', liteTopic: 'a' });
    expect(liteTopicInfo.decode(topic.body)).toMatchObject({
      subscriber: [{ clientId: 'client', group: 'agents' }],
      topicOffset: { minOffset: 0, maxOffset: 5 },
    });
    const group = await ask('GET_LITE_GROUP_INFO', { group: 'agents', topK: 5 });
    expect(liteGroupInfo.decode(group.body)).toMatchObject({
      totalLagCount: 3,
      lagCountTopK: [{ liteTopic: 'a', lagCount: 3 }],
    });
  }));

test('bad requests are refused with the reason', () =>
  withLite({ settings: ['enableLmq=true'] }, async ({ another, ask, lite }) => {
    const foreign = `${PROPERTY.INNER_MULTI_DISPATCH}\u0001%LMQ%$sessions$a\u0002`;
    const answers = [
      await lite.send('a/b', 'm'),
      await lite.send('x'.repeat(121), 'm'),
      await ask('SEND_MESSAGE', sendHeader({ properties: foreign }), Buffer.from('m')),
      await lite.change('PARTIAL_ADD', ['a b']),
      await another('client', 'unbound').askToPop(),
      await lite.askToPop({ maxMsgNum: 0 }),
    ];
    expect(answers.filter(({ code }) => code === responseCodes.SUCCESS)).toEqual([]);
    expect(answers.map(({ remark }) => remark)).toEqual([
      expect.stringContaining('it contains "/"'),
      expect.stringContaining('at most 120'),
      expect.stringContaining('only __LITE_TOPIC can name a lite topic'),
      expect.stringContaining('it contains " "'),
      expect.stringContaining('does not have lite.bind.topic=sessions'),
      expect.stringContaining('maxMsgNum'),
    ]);
  }));

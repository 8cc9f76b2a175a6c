import { describe, expect, test } from 'vitest';
import {
  decodeBatch,
  decompress,
  type FailureName,
  parseProperties,
  queueIndexOf,
} from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { SENDS } from '../../test/simulation/clusters/tap.ts';
import { Producer } from './producer.ts';

/** The topic has two queues on each broker. */
function world(brokers: number, body: (it: TopicT) => Promise<void>): Promise<void> {
  return withTopic({ brokers, queues: 2 }, body);
}

const byNumber = (left: number, right: number): number => left - right;

describe('Producer', () => {
  test('sends a lite topic to the broker group that a proxy chooses, and never to another', () =>
    world(2, async ({ tap, brokers, producer, admin, pass, stored }) => {
      const attributes = { 'message.type': 'LITE' };
      await admin.putTopic({ topic: 'T', readQueues: 2, writeQueues: 2, attributes });
      const names = Array.from('abcdefgh');
      const brokerOf = (name: string) => (queueIndexOf(name, 4) < 2 ? 'broker-a' : 'broker-b');
      const send = (liteTopic: string) =>
        producer.send({ topic: 'T', body: 'm', liteTopic }).then(
          ({ queue }) => queue.brokerName,
          () => 'refused',
        );
      for (const name of [...names, ...names]) expect(await send(name)).toBe(brokerOf(name));
      tap.refuse(brokers[1], SENDS, 'ServiceNotAvailable');
      for (const liteTopic of names) {
        expect(await send(liteTopic)).toBe(brokerOf(liteTopic).replace('broker-b', 'refused'));
      }
      const liteTopic = names.find((name) => brokerOf(name) === 'broker-b');
      const storedCount = stored().length;
      for (const body of 'wxyz') await producer.sendOneway({ topic: 'T', body, liteTopic });
      await pass(100);
      expect(stored()).toHaveLength(storedCount);
    }));

  test('sends a message as it was given, with an id of its own', () =>
    world(1, async ({ brokers, producer, stored, sendsTo }) => {
      const result = await producer.send({
        topic: 'T',
        body: 'hello',
        tags: 'A',
        keys: ['k1', 'k2'],
        properties: { colour: 'red' },
        flag: 9,
      });
      expect(stored()).toMatchObject([{ body: Buffer.from('hello'), flag: 9, sysFlag: 0 }]);
      const [request] = sendsTo(brokers[0]);
      expect(Object.fromEntries(parseProperties(request?.fields['i'] ?? ''))).toEqual({
        colour: 'red',
        KEYS: 'k1 k2',
        TAGS: 'A',
        UNIQ_KEY: result.messageId,
        WAIT: 'true',
      });
      expect(result).toMatchObject({ status: 'SEND_OK', queueOffset: 0, queue: { topic: 'T' } });
      expect(result.offsetMessageId).toHaveLength(32);
    }));

  test('sends to all queues in turn', () =>
    world(2, async ({ producer, admin }) => {
      for (let count = 0; count < 8; count++) await producer.send({ topic: 'T', body: 'x' });
      const sizes = (await admin.topicStatus('T')).map(({ offsetMax }) => offsetMax);
      expect(sizes).toEqual([2, 2, 2, 2]);
    }));

  test.each<[FailureName, boolean]>([
    ['SystemBusy', true],
    ['ServiceNotAvailable', true],
    ['NoPermission', true],
    ['TopicNotFound', true],
    ['IllegalMessage', false],
    ['InvalidParameter', false],
  ])('after %s tries another broker: %s', (refusal, isTriedAgain) =>
    world(2, async ({ tap, brokers, producer, sendsTo }) => {
      const [bad, good] = brokers;
      tap.refuse(bad, SENDS, refusal);
      const sends = Array.from({ length: 4 }, () => producer.send({ topic: 'T', body: 'x' }));
      const outcomes = await Promise.allSettled(sends);
      const failed = outcomes.filter(({ status }) => status === 'rejected');
      expect(failed).toHaveLength(isTriedAgain ? 0 : 2);
      expect(sendsTo(good)).toHaveLength(isTriedAgain ? 4 : 2);
    }),
  );

  test('goes to another broker when one cannot be reached', () =>
    world(2, async ({ cluster, brokers, producer, sendsTo }) => {
      const [gone, there] = brokers;
      await producer.queues('T');
      await cluster.killUnnoticed(gone);
      for (let count = 0; count < 4; count++) await producer.send({ topic: 'T', body: 'x' });
      expect(sendsTo(there)).toHaveLength(4);
    }));

  test('tries another broker at once, though name servers are silent too', () =>
    world(2, async ({ brokers, cluster, producer, sendsTo, runtime: { clock } }) => {
      const [gone, there] = brokers;
      await producer.queues('T');
      await cluster.killUnnoticed(gone);
      cluster.server('names0').kill();
      const fromMs = clock.monotonicMs();
      for (let count = 0; count < 4; count++) await producer.send({ topic: 'T', body: 'x' });
      expect(clock.monotonicMs() - fromMs).toBeLessThan(50);
      expect(sendsTo(there)).toHaveLength(4);
    }));

  test('with idempotent: false, waits for a silent broker no longer than half of its time', () =>
    withTopic(
      { brokers: 2, queues: 2, producer: { idempotent: false } },
      async ({ brokers, producer, sendsTo, runtime: { clock } }) => {
        const [silent, there] = brokers;
        silent.host.pause(60_000);
        const took: number[] = [];
        const send = async (): Promise<void> => {
          const fromMs = clock.monotonicMs();
          await producer.send({ topic: 'T', body: 'x' });
          took.push(clock.monotonicMs() - fromMs);
        };
        // Each broker gets two of them.
        const first = Promise.all([send(), send(), send(), send()]);
        await sleep(clock, 600);
        expect(took).toHaveLength(2);
        for (let count = 0; count < 10; count++) await send();
        expect(Math.max(...took)).toBeLessThan(100);
        await first;
        expect(Math.max(...took)).toBeLessThan(1_600);
        for (let count = 0; count < 10; count++) await send();
        expect(sendsTo(silent)).toHaveLength(2);
        expect(sendsTo(there)).toHaveLength(24);
      },
    ));

  test('sends to a broker again soon after it is back, without a message to find out', () =>
    world(2, async ({ brokers, cluster, producer, sendsTo, runtime: { clock } }) => {
      const [gone, there] = brokers;
      await producer.queues('T');
      await cluster.killUnnoticed(gone);
      for (let count = 0; count < 4; count++) await producer.send({ topic: 'T', body: 'x' });
      await sleep(clock, 20_000);
      await producer.send({ topic: 'T', body: 'x' });
      await cluster.heal();
      await sleep(clock, 1_500);
      for (let count = 0; count < 8; count++) await producer.send({ topic: 'T', body: 'x' });
      expect([sendsTo(gone).length, sendsTo(there).length]).toEqual([4, 9]);
    }));

  test('tries a broker that failed lately when there is no other', () =>
    world(1, async ({ cluster, brokers, producer, sendsTo }) => {
      const [broker] = brokers;
      await cluster.killUnnoticed(broker);
      const lost = producer.send({ topic: 'T', body: 'x' });
      await expect(lost).rejects.toMatchObject({ code: 'Refused' });
      await cluster.heal();
      await producer.send({ topic: 'T', body: 'x' });
      expect(sendsTo(broker)).toHaveLength(1);
    }));

  test('gives up after its tries, with what the last one failed with', () =>
    world(2, async ({ tap, brokers, producer, sendsTo }) => {
      for (const broker of brokers) tap.refuse(broker, SENDS, 'SystemBusy');
      await expect(producer.send({ topic: 'T', body: 'x' })).rejects.toMatchObject({ code: 2 });
      expect(brokers.map((broker) => sendsTo(broker).length).toSorted(byNumber)).toEqual([1, 2]);
    }));

  test('looks again for a queue when no broker takes messages', () =>
    world(1, async ({ producer, setQueues, stored }) => {
      await setQueues(0);
      expect(await producer.queues('T')).toEqual([]);
      await setQueues(2);
      await producer.send({ topic: 'T', body: 'x' });
      expect(stored()).toHaveLength(1);
    }));

  test('when there is no broker left to try, says what the one before failed with', () =>
    world(1, async ({ tap, brokers, producer, setQueues, sendsTo }) => {
      await producer.queues('T');
      await setQueues(0);
      const [broker] = brokers;
      tap.refuse(broker, SENDS, 'SystemBusy');
      await expect(producer.send({ topic: 'T', body: 'x' })).rejects.toMatchObject({
        message: 'Cannot send to "T": no queue takes messages now',
        cause: { code: 2 },
      });
      expect(sendsTo(broker)).toHaveLength(1);
    }));

  test('sends to the given queue, and nowhere else when that fails', () =>
    world(2, async ({ tap, brokers, producer, sendsTo }) => {
      const [queue] = await producer.queues('T');
      const result = await producer.send({ topic: 'T', body: 'x' }, { queue });
      expect(result.queue).toEqual(queue);
      for (const broker of brokers) tap.refuse(broker, SENDS, 'SystemBusy');
      const refused = producer.send({ topic: 'T', body: 'x' }, { queue });
      await expect(refused).rejects.toMatchObject({ code: 2 });
      expect(brokers.map((broker) => sendsTo(broker).length).toSorted(byNumber)).toEqual([0, 2]);
    }));

  test('makes a topic by sending to it, with few queues', () =>
    world(1, async ({ producer, stored }) => {
      expect(await producer.queues('New')).toHaveLength(4);
      await producer.send({ topic: 'New', body: 'x' });
      expect(stored('New')).toHaveLength(1);
    }));

  test('makes no topic if no broker allows that', () =>
    withTopic({ settings: ['autoCreateTopicEnable=false'] }, async ({ producer }) => {
      await expect(producer.send({ topic: 'Other', body: 'x' })).rejects.toThrow('no broker has');
    }));

  test('compresses large bodies, and says so', () =>
    world(1, async ({ producer, stored }) => {
      const body = 'compress me '.repeat(400);
      await producer.send({ topic: 'T', body });
      const [message] = stored();
      expect(message?.sysFlag).toBe(0x301);
      expect(message?.body.length).toBeLessThan(1000);
      expect(decompress(message?.body ?? Buffer.alloc(0), 0x301).toString()).toBe(body);
    }));

  test('sends a batch in one request, each message with an id of its own', () =>
    world(1, async ({ brokers, producer, sendsTo }) => {
      const bodies = ['one', 'two', 'three'];
      const result = await producer.sendBatch(
        bodies.map((body) => ({ topic: 'T', body, tags: body })),
      );
      const [broker] = brokers;
      const [send] = sendsTo(broker);
      expect(send).toMatchObject({ code: 320, fields: { m: 'true' } });
      const items = decodeBatch(send?.body ?? Buffer.alloc(0));
      expect(items.map(({ body }) => body.toString())).toEqual(bodies);
      const ids = items.map(({ properties }) => parseProperties(properties).get('UNIQ_KEY'));
      expect(result.messageId).toBe(ids.join(','));
      expect(new Set(ids).size).toBe(3);
    }));

  test('refuses a batch that no broker takes', () =>
    world(1, async ({ producer }) => {
      const message = { topic: 'T', body: 'x' };
      const batches = [
        [],
        [message, { ...message, topic: 'U' }],
        [message, { ...message, delayLevel: 1 }],
        [message, { ...message, waitForStore: false }],
        [{ topic: '%RETRY%g', body: 'x' }],
        Array.from({ length: 5 }, () => ({ ...message, body: Buffer.alloc(1_000_000) })),
      ];
      for (const batch of batches) {
        await expect(producer.sendBatch(batch)).rejects.toMatchObject({ name: 'IllegalMessage' });
      }
    }));

  test.each([
    ['an empty body', { body: '' }],
    ['a body that is too large', { body: Buffer.alloc(4_194_305) }],
    ['a reserved property', { properties: { KEYS: 'k' } }],
    ['a property without a value', { properties: { a: '' } }],
    ['a property with a separator', { properties: { a: 'b\u0002c' } }],
    ['a topic that is none', { topic: 'a b' }],
  ])('refuses a message with %s before it leaves', (_name, wrong) =>
    world(1, async ({ brokers, producer, sendsTo }) => {
      await expect(producer.send({ topic: 'T', body: 'x', ...wrong })).rejects.toMatchObject({
        name: expect.stringMatching(/^(IllegalMessage|InvalidParameter)$/),
      });
      expect(sendsTo(brokers[0])).toEqual([]);
    }),
  );

  test('sends oneway without waiting, and nobody answers', () =>
    world(1, async ({ brokers, producer, pass, sendsTo }) => {
      await producer.sendOneway({ topic: 'T', body: 'x' });
      await pass(50);
      expect(sendsTo(brokers[0])).toMatchObject([{ flag: 2, code: 310 }]);
    }));

  test('an aborted send is not tried again', () =>
    world(1, async ({ brokers, producer, sendsTo }) => {
      const signal = AbortSignal.abort(new Error('enough'));
      await expect(producer.send({ topic: 'T', body: 'x' }, { signal })).rejects.toThrow('enough');
      expect(sendsTo(brokers[0])).toEqual([]);
    }));

  test('looks routes up anew, and goes on with the old ones while it cannot', () =>
    withTopic(
      { queues: 2, producer: { routePollMs: 1000 } },
      async ({ cluster, tap, producer, pass, setQueues, stored }) => {
        await producer.send({ topic: 'T', body: 'x' });
        await setQueues(5);
        await pass(1500);
        expect(await producer.queues('T')).toHaveLength(5);
        tap.refuse(cluster.server('names0'), ['GET_ROUTEINFO_BY_TOPIC'], 'TopicNotFound');
        await pass(1500);
        await producer.send({ topic: 'T', body: 'x' });
        expect(stored()).toHaveLength(2);
      },
    ));

  test('uses another name server when one is down, and fails when all are', () =>
    world(1, async ({ runtime }) => {
      const nameServers = `127.0.0.1:1;${NAME_SERVER};127.0.0.1:2`;
      for (let count = 0; count < 5; count++) {
        await using producer = Producer.start(runtime, { nameServers });
        await producer.send({ topic: 'T', body: 'x' });
      }
      await using lost = Producer.start(runtime, { nameServers: '127.0.0.1:1' });
      await expect(lost.send({ topic: 'T', body: 'x' })).rejects.toMatchObject({ code: 'Refused' });
      expect(() => Producer.start(runtime, { nameServers: 'nowhere' })).toThrow('host:port');
      expect(() => Producer.start(runtime, { nameServers: '' })).toThrow('without name servers');
    }));
});

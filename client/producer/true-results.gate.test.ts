/** With default options a send is stored once, and its rejection says whether it may be stored. */
import { expect, test } from 'vitest';
import { slowDown, type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';
import type { SimulatedServer } from '../../test/simulation/clusters/simulated-server.ts';
import { MissingReply, Producer, UnconfirmedSend } from '../mod.ts';

const message = { topic: 'T', body: 'x' };
const SYNC = ['flushDiskType=SYNC_FLUSH'];
const bodies = Array.from({ length: 40 }, (_, index) => `m${index}`);

const sortedBodies = ({ stored }: TopicT): string[] =>
  stored()
    .map(({ body }) => String(body))
    .toSorted();
const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

/** The broker dies with the messages in its log, before it has answered. */
async function dieWithMessages({ pass }: TopicT, broker: SimulatedServer): Promise<void> {
  slowDown(broker);
  await pass(200);
  broker.kill();
  Object.assign(broker.host.diskFaults, { syncUsMin: 100, syncUsMax: 100 });
}

test.each([true, false])(
  'sends wait for the group that died with them; autoBatch %s',
  (autoBatch) =>
    withTopic({ brokers: 2, settings: SYNC, producer: { autoBatch } }, async (it) => {
      const { brokers, pass, producer } = it;
      await producer.queues('T');
      const sends = Promise.all(bodies.map((body) => producer.send({ topic: 'T', body })));
      await dieWithMessages(it, brokers[0]);
      await pass(6000);
      brokers[0].start();
      await sends;
      expect(sortedBodies(it)).toEqual(bodies.toSorted());
    }),
);

test('if the group comes back late, the sends are unconfirmed, and can be sent again', () =>
  withTopic({ brokers: 2, settings: SYNC }, async (it) => {
    const { brokers, cluster, producer } = it;
    await producer.queues('T');
    const sends = Promise.all(bodies.map((body) => errorOf(producer.send({ topic: 'T', body }))));
    await dieWithMessages(it, brokers[0]);
    const outcomes = await sends;
    await cluster.heal();
    expect(outcomes.filter((one) => one instanceof UnconfirmedSend).length).toBeGreaterThan(10);
    for (const [index, error] of outcomes.entries()) {
      if (!(error instanceof UnconfirmedSend)) continue;
      const again = { topic: 'T', body: bodies[index] ?? '', messageId: error.messageId };
      await producer.send(again, { queue: error.queue });
    }
    expect(sortedBodies(it)).toEqual(bodies.toSorted());
  }));

test.each([2000, 5000])('a broker that is frozen for %i ms stores each message once', (pauseMs) =>
  withTopic({ brokers: 2 }, async (it) => {
    const { brokers, pass, producer } = it;
    for (const body of bodies.slice(0, 2)) await producer.send({ topic: 'T', body });
    brokers[0].host.pause(pauseMs);
    await Promise.all(bodies.slice(2).map((body) => producer.send({ topic: 'T', body })));
    await pass(1000);
    expect(sortedBodies(it)).toEqual(bodies.toSorted());
  }),
);

test('a stall of the client at any moment of its first send costs no try', () =>
  withTopic({}, async ({ cluster, nameServers, pass, stored }) => {
    const host = cluster.simulation.host('stalling');
    const runtime = host.boot();
    const moments = Array.from({ length: 30 }, (_, index) => index / 10);
    for (const atMs of moments) {
      await using producer = Producer.start(runtime, { nameServers, triesMax: 1 });
      const sending = producer.send(message);
      await pass(atMs);
      host.pause(20_000);
      await sending;
    }
    expect(stored()).toHaveLength(moments.length);
  }));

test.each(['send', 'request'] as const)('an aborted %s says whether it has left', (call) =>
  withTopic({ settings: SYNC }, async ({ brokers, pass, producer, stored }) => {
    const reason = new Error('enough');
    const abortAfter = async (wait: () => Promise<void>): Promise<unknown> => {
      const stop = new AbortController();
      const outcome = errorOf(producer[call](message, { signal: stop.signal }));
      await wait();
      stop.abort(reason);
      return outcome;
    };
    expect(await abortAfter(() => Promise.resolve())).toBe(reason);
    await pass(100);
    expect(stored()).toHaveLength(0);
    slowDown(brokers[0]);
    expect(await abortAfter(() => pass(100))).toMatchObject({
      name: 'UnconfirmedSend',
      cause: reason,
    });
    expect(stored()).toHaveLength(1);
  }),
);

test('a request without a reply says whether it is stored', () =>
  withTopic({}, async ({ brokers, cluster, producer }) => {
    const error = await errorOf(producer.request(message));
    expect(error).toBeInstanceOf(MissingReply);
    expect(error).toMatchObject({ code: 'TimedOut', placement: { queueOffset: 0 } });
    brokers[0].host.pause(10_000);
    expect(await errorOf(producer.request(message))).toBeInstanceOf(UnconfirmedSend);
    await cluster.killUnnoticed(brokers[0]);
    expect(await errorOf(producer.request(message))).toMatchObject({ code: 'Refused' });
  }));

test('a reply whose answer is lost is unconfirmed', () =>
  withTopic({}, async ({ brokers, consume, producer }) => {
    await using consumer = await consume();
    const asking = errorOf(producer.request(message));
    for await (const request of consumer) {
      brokers[0].host.pause(10_000);
      expect(await errorOf(consumer.reply(request, { body: '!' }))).toBeInstanceOf(UnconfirmedSend);
      break;
    }
    await asking;
  }));

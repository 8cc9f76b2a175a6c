/** What a producer does and says after each kind of refusal. */

import { expect, test } from 'vitest';
import {
  type FailureName,
  failures,
  offsetMessageId as idOf,
  parseIp,
} from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  HASTY_FLUSH,
  slowDown,
  type TopicOptions,
  type TopicT,
  withTopic,
} from '../../test/fakes/client/topic-t.ts';
import { type SimulatedServer } from '../../test/simulation/clusters/simulated-server.ts';
import { SENDS } from '../../test/simulation/clusters/tap.ts';
import { UnconfirmedSend } from '../messages/unconfirmed-send.ts';
import { Producer } from './producer.ts';

interface World extends Omit<TopicT, 'send'> {
  readonly first: SimulatedServer;
  readonly second: SimulatedServer;
  /** Sends one message, which tries `first` first. Resolves with the error, if there is one. */
  readonly send: () => Promise<unknown>;
}

const message = { topic: 'T', body: 'x' };
const IDEMPOTENT = { producer: { idempotent: true } };
const names = Object.keys(failures) as FailureName[];

function world(options: TopicOptions, body: (world: World) => Promise<void>) {
  return withTopic({ brokers: 2, ...options }, async (it) => body(await aim(it)));
}

async function aim(it: TopicT): Promise<World> {
  const { brokers, producer, tap } = it;
  // The queues take turns, so the next message goes to the broker that this one did not reach.
  const { queue } = await producer.send(message);
  const [one, other] = brokers;
  const [first, second] = queue.brokerName === one.group ? [other, one] : brokers;
  tap.requests.length = 0;
  const send = () =>
    producer.send(message).then(
      () => undefined,
      (error: unknown) => error,
    );
  return { ...it, first, second, send };
}

test('after each refusal, an idempotent send leaves its group only if nothing is stored', () =>
  withTopic({ brokers: 2 }, async (it) => {
    const { nameServers, runtime, sendsTo, tap } = it;
    for (const name of names) {
      await using producer = Producer.start(runtime, { nameServers, idempotent: true });
      const { first, second, send } = await aim({ ...it, producer });
      tap.refuse(first, SENDS, name);
      const error = await send();
      expect(sendsTo(first).length, name).toBeGreaterThan(0);
      expect(error instanceof UnconfirmedSend, name).toBe(failures[name].fate === 'unknown');
      expect(sendsTo(second), name).toHaveLength(error === undefined ? 1 : 0);
      tap.refuse(first, SENDS, undefined);
    }
  }));

test.each(['NotReady', 'ServiceNotAvailable'] as const)(
  'an idempotent send goes on after %s, whose code alone leaves a doubt',
  (name) =>
    world(IDEMPOTENT, async ({ tap, send, first }) => {
      tap.refuse(first, SENDS, name);
      expect(await send()).toBeUndefined();
    }),
);

test('a certain refusal of the last try does not hide the doubt of an earlier one', () =>
  world({ producer: { idempotent: false } }, async ({ tap, send, first, second }) => {
    tap.refuse(first, SENDS, 'NotConfirmed');
    tap.refuse(second, SENDS, 'IllegalMessage');
    expect(await send()).toMatchObject({
      name: 'UnconfirmedSend',
      queue: { brokerName: first.group },
      cause: { code: failures.NotConfirmed.remoting },
    });
  }));

test('an idempotent send in doubt waits while its group changes the master', () =>
  world(IDEMPOTENT, async ({ runtime: { clock }, first, second, send, sendsTo, tap }) => {
    tap.refuse(first, SENDS, 'NotConfirmed');
    const sending = send();
    while (sendsTo(first).length === 0) await sleep(clock, 0.01);
    tap.refuse(first, SENDS, 'ServiceNotAvailable');
    await sleep(clock, 1000);
    tap.refuse(first, SENDS, undefined);
    expect([await sending, sendsTo(second)]).toEqual([undefined, []]);
  }));

test.each(['FlushDiskTimeout', 'FlushSlaveTimeout', 'SlaveNotAvailable'] as const)(
  'a message that got %s is not sent again, and the next ones avoid its broker for a while',
  (name) =>
    world({}, async ({ tap, pass, send, sendsTo, first, second }) => {
      tap.refuse(first, SENDS, name);
      expect(await send()).toBeInstanceOf(UnconfirmedSend);
      for (let count = 0; count < 4; count++) expect(await send()).toBeUndefined();
      expect([sendsTo(first).length, sendsTo(second).length]).toEqual([1, 4]);
      tap.refuse(first, SENDS, undefined);
      await pass(6000);
      for (let count = 0; count < 2; count++) await send();
      expect(sendsTo(first)).toHaveLength(2);
    }),
);

test('the error says where a broker has put a message that it could not confirm', () =>
  world({ settings: HASTY_FLUSH }, async ({ send, first }) => {
    slowDown(first);
    const offsetMessageId = idOf({ address: parseIp(first.host.address), port: 10_911 }, 0);
    expect(await send()).toMatchObject({ placement: { offsetMessageId, queueOffset: 0 } });
  }));

test('each message of an automatic batch is reported with its own id', () =>
  world({}, async ({ tap, brokers, send, sendsTo, first }) => {
    for (const broker of brokers) tap.refuse(broker, SENDS, 'FlushDiskTimeout');
    const errors = (await Promise.all(Array.from({ length: 9 }, send))) as UnconfirmedSend[];
    expect(sendsTo(first).length).toBeLessThan(4);
    expect(new Set(errors.map(({ messageId }) => messageId)).size).toBe(9);
  }));

test('a message that never left is not in doubt', () =>
  world(IDEMPOTENT, async ({ cluster, brokers, pass, send }) => {
    for (const broker of brokers) await cluster.killUnnoticed(broker);
    await pass(100);
    expect(await send()).toMatchObject({ name: 'NetworkError', code: 'Refused' });
  }));

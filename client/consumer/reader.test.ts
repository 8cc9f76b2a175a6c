import { describe, expect, test } from 'vitest';
import { numbered, type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';
import { Reader, type ReaderOptions } from './reader.ts';

type World = TopicT & {
  /** Returns the bodies that a reader receives. */
  readonly read: (options?: Partial<ReaderOptions>) => Promise<string[]>;
};

/** Two brokers, with two queues of the topic on each. */
function world(body: (world: World) => Promise<void>): Promise<void> {
  return withTopic({ brokers: 2, queues: 2 }, (it) => {
    const read: World['read'] = async (options) => {
      const bodies: string[] = [];
      await Reader.start(it.runtime, {
        nameServers: it.nameServers,
        topic: 'T',
        onMessage: (message) => void bodies.push(message.body.toString()),
        ...options,
      });
      return bodies;
    };
    return body({ ...it, read });
  });
}

describe('Reader', () => {
  test('every reader sees every message, and no group has moved', () =>
    world(async ({ pass, send, committed, read }) => {
      await send(40);
      const [one, other] = [await read({ startFrom: 'first' }), await read({ startFrom: 'first' })];
      await send(5);
      await pass(1000);
      expect(one.toSorted()).toEqual(numbered(0, 45));
      expect(other.toSorted()).toEqual(numbered(0, 45));
      expect(await committed()).toEqual([]);
    }));

  test('begins at what comes next, or at a time', () =>
    world(async ({ runtime, pass, send, read }) => {
      await send(8);
      await pass(1000);
      const since = new Date(runtime.clock.wallMs());
      await send(4);
      const [last, late] = [await read(), await read({ startFrom: since })];
      await pass(1000);
      await send(3);
      await pass(1000);
      expect(last.toSorted()).toEqual(numbered(12, 15));
      expect(late.toSorted()).toEqual(numbered(8, 15));
    }));

  test('keeps to the tags it was asked for', () =>
    world(async ({ pass, send, read }) => {
      await send(3, 'A');
      await send(3, 'B');
      const bodies = await read({ startFrom: 'first', expression: 'B' });
      await pass(1000);
      expect(bodies.toSorted()).toEqual(numbered(3, 6));
    }));

  test('tells that a broker does not answer, and goes on when it is back', () =>
    world(async ({ cluster, brokers, pass, send, read }) => {
      const [broker] = brokers;
      const errors: string[] = [];
      const onError = ({ message }: Error): void => void errors.push(message);
      const bodies = await read({ startFrom: 'first', onError });
      await broker.stop();
      await pass(5000);
      expect(errors.join('\n')).toContain(broker.routedAddress);
      await cluster.heal();
      await send(8);
      await pass(10_000);
      expect(bodies.toSorted()).toEqual(numbered(0, 8));
    }));

  test('reads queues that are made later from their first message', () =>
    world(async ({ pass, setQueues, send, read }) => {
      const bodies = await read();
      await setQueues(3);
      await pass(60_000);
      await send(12);
      await pass(20_000);
      expect(bodies.toSorted()).toEqual(numbered(0, 12));
    }));

  test('a topic that nobody has is refused', () =>
    world(async ({ read }) => {
      await expect(read({ topic: 'X' })).rejects.toMatchObject({ name: 'TopicNotFound' });
      await expect(read({ topic: 'a b' })).rejects.toMatchObject({ name: 'InvalidParameter' });
    }));
});

import { describe, expect, test } from 'vitest';
import { numbered, type TopicT, withTopic } from '../../../test/fakes/client/topic-t.ts';
import { FakeInvocation } from '../../../test/fakes/invocation.ts';
import { consume } from './consume.ts';

interface World extends TopicT {
  readonly invocation: FakeInvocation;
  /** The bodies that were printed. */
  readonly bodies: () => string[];
}

function world(body: (world: World) => Promise<void>): Promise<void> {
  return withTopic({ queues: 2 }, (it) => {
    const invocation = new FakeInvocation(it.runtime, it.nameServers, 'json');
    const bodies = () =>
      invocation.printed.map((line) => (JSON.parse(line) as { body: string }).body).toSorted();
    return body({ ...it, invocation, bodies });
  });
}

const sum = (offsets: readonly number[]): number => offsets.reduce((all, one) => all + one, 0);

describe('consume', () => {
  test('without a group, shows what is there and what comes, until Ctrl-C', () =>
    world(async ({ pass, send, committed, invocation, bodies }) => {
      await send(5);
      const consuming = consume(invocation, { topic: 'T' });
      await pass(1000);
      await send(5);
      await pass(1000);
      invocation.interrupt();
      await consuming;
      expect(bodies()).toEqual(numbered(0, 10));
      expect(invocation.noted).toEqual([
        'Reading T from its first message, in no group; ends with Ctrl-C',
      ]);
      expect(await committed()).toEqual([]);
    }));

  test('ends when it has as many as were asked for', () =>
    world(async ({ send, invocation, bodies }) => {
      await send(10);
      await consume(invocation, { topic: 'T', count: 3 });
      expect(bodies()).toHaveLength(3);
    }));

  test('ends when nothing has come for a while; too few are an error', () =>
    world(async ({ send, invocation, bodies }) => {
      await send(2);
      await consume(invocation, { topic: 'T', timeoutMs: 500 });
      expect(bodies()).toEqual(numbered(0, 2));
      const tooFew = consume(invocation, { topic: 'T', timeoutMs: 500, count: 3 });
      await expect(tooFew).rejects.toMatchObject({
        exit: 'NotReady',
        message: '2 of 3 messages came, then none for 0.5 s',
      });
    }));

  test('Ctrl-C before enough came is told as such', () =>
    world(async ({ pass, send, invocation }) => {
      await send(2);
      const consuming = consume(invocation, { topic: 'T', count: 3 });
      const failure = consuming.catch((error: unknown) => error);
      await pass(1000);
      invocation.interrupt();
      expect(await failure).toMatchObject({ exit: 'Interrupted' });
    }));

  test('shows only the tags that were asked for, from where it was told', () =>
    world(async ({ pass, send, invocation, bodies }) => {
      await send(3, 'A');
      await pass(1000);
      const from = new Date(invocation.runtime.clock.wallMs());
      await send(2, 'B');
      await send(2, 'A');
      await consume(invocation, { topic: 'T', tag: 'A', from, timeoutMs: 500 });
      expect(bodies()).toEqual(numbered(5, 7));
    }));

  test('in a group, consumes exactly what it shows', () =>
    world(async (it) => {
      await it.send(20);
      await consume(it.invocation, { topic: 'T', group: 'g', count: 7 });
      expect(it.bodies()).toHaveLength(7);
      expect(sum(await it.committed())).toBe(7);
      expect(it.handedBack()).toEqual([]);
      await consume(it.invocation, { topic: 'T', group: 'g', timeoutMs: 2000 });
      expect(it.bodies()).toEqual(numbered(0, 20));
      expect(sum(await it.committed())).toBe(20);
    }));

  test('says once that a broker is gone, and goes on when it is back', () =>
    world(async ({ cluster, brokers, pass, send, invocation, bodies }) => {
      const [broker] = brokers;
      const consuming = consume(invocation, { topic: 'T', count: 4 });
      await pass(1000);
      await broker.stop();
      await pass(20_000);
      const troubles = invocation.noted.filter((line) => line.endsWith('; trying again'));
      expect(new Set(troubles).size).toBe(troubles.length);
      expect(troubles.length).toBeGreaterThan(0);
      await cluster.heal();
      await send(4);
      await consuming;
      expect(bodies()).toEqual(numbered(0, 4));
    }));

  test.each([undefined, 'g'])('a topic that is not there is refused (group %s)', (group) =>
    world(async ({ invocation }) => {
      const refused = consume(invocation, { topic: 'X', group });
      await expect(refused).rejects.toMatchObject({ name: 'TopicNotFound' });
    }),
  );
});

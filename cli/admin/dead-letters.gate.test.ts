/** Dead letters of a real group: why they are there, and sending them again. */
import { describe, expect, test } from 'vitest';
import { type Connection, NetworkError, type Runtime, sleep } from '../../runtime/mod.ts';
import { type AdminWorld, withAdminWorld } from '../../test/fakes/admin-world.ts';
import type { FakeInvocation } from '../../test/fakes/invocation.ts';
import { createGroup, deleteTopic } from '../../test/fakes/operation-commands.ts';
import {
  countDeadLetters,
  listDeadLetters,
  type Selection,
  sendDeadLetters,
  viewDeadLetter,
} from './dead-letters.ts';
import type { MessageForm } from './messages/message-form.ts';

const agreed = (): Promise<void> => Promise.resolve();
const bodies = ['a', 'b', 'c', 'd', 'e', 'f'];

const bodiesIn = async (it: AdminWorld, topic: string): Promise<string[]> =>
  (await it.stored(topic)).map(({ body }) => body.toString());

/** The group `billing` has failed to consume all messages of `orders`. */
function world(seed: number, body: (world: AdminWorld) => Promise<void>): Promise<void> {
  return withAdminWorld(seed, async (it) => {
    await it.createTopic('orders');
    await createGroup(it.terminal(), 'billing', { retries: 5 });
    await it.send('orders', bodies);
    for (const message of await it.stored('orders')) await it.giveUp('billing', message);
    await body(it);
  });
}

const send = (
  invocation: FakeInvocation,
  selection: Partial<Selection>,
  consent: (what: string) => Promise<void> = agreed,
): Promise<void> => sendDeadLetters(invocation, 'billing', { ids: [], ...selection }, consent);

describe('dead letters', () => {
  test('are counted, listed with why and when, and shown', () =>
    world(1, async (it) => {
      expect(await it.json(countDeadLetters)).toMatchObject([{ group: 'billing', letters: 6 }]);
      const listed = await it.json<MessageForm[]>((to) =>
        listDeadLetters(to, 'billing', { count: 2 }),
      );
      expect(listed).toMatchObject([
        { body: 'e', originTopic: 'orders', failures: 1, retriesMax: 5, isSentAgain: false },
        { body: 'f' },
      ]);
      const table = it.terminal();
      await listDeadLetters(table, 'billing', {});
      expect(table.printed[1]).toContain('failed once, given up early (5 retries allowed)');
      const id = listed[0]?.messageId ?? '';
      await viewDeadLetter(table, { group: 'billing', id, save: undefined });
      expect(table.printed.at(-1)).toBe('e');
      const unknown = listDeadLetters(table, 'biling', {});
      await expect(unknown).rejects.toThrow('did you mean billing?');
    }));

  test("show the handler's error as harmless text, and lose it when they are sent again", () =>
    withAdminWorld(1, async (it) => {
      await it.createTopic('orders');
      await createGroup(it.terminal(), 'billing', { retries: 5 });
      await it.send('orders', ['a']);
      const error = `\u001B[2J\u202Eno\u0001KEYS\u0002${'x'.repeat(40_000)}`;
      for (const message of await it.stored('orders')) await it.giveUp('billing', message, error);
      const table = it.terminal();
      await listDeadLetters(table, 'billing', {});
      expect(table.printed[1]).toMatch(/ \[2J[ -~]+no KEYS x+…$/);
      const [letter] = await it.json<{ error: string }[]>((to) =>
        listDeadLetters(to, 'billing', {}),
      );
      expect(letter?.error.length).toBeLessThanOrEqual(512);
      await send(it.terminal(), { all: true });
      const stored = await it.stored('orders');
      expect(stored.map(({ properties }) => properties.has('GANTRY_ERROR'))).toEqual([
        false,
        false,
      ]);
    }));

  test('are sent again one by one, by topic, by time or all, and none twice', () =>
    world(2, async (it) => {
      const [first] = await it.json<MessageForm[]>((to) => listDeadLetters(to, 'billing', {}));
      await send(it.terminal(), { ids: [first?.messageId ?? ''] });
      await send(it.terminal(), { topic: 'others' });
      await send(it.terminal(), { from: new Date(first?.storeTimestamp ?? 0), topic: 'orders' });
      const last = it.terminal();
      await send(last, { all: true });
      expect(last.noted.at(-1)).toBe('0 sent again, 6 skipped, 0 refused');
      expect(await bodiesIn(it, 'orders')).toEqual([...bodies, ...bodies]);
      const again = await it.json<object[]>((to) => listDeadLetters(to, 'billing', {}));
      expect(again).toMatchObject(bodies.map(() => ({ isSentAgain: true })));
    }));

  test('keep their tag, keys and own properties, and lose what their failure has added', () =>
    world(3, async (it) => {
      await send(it.terminal(), { all: true });
      const copy = (await it.stored('orders'))[bodies.length];
      expect(copy).toMatchObject({ tags: 'A', keys: ['a'], reconsumeTimes: 0 });
      expect(copy?.properties.get('own')).toBe('a');
      expect([...(copy?.properties.keys() ?? [])]).not.toContain('RETRY_TOPIC');
    }));

  test('stay where they are when the user does not agree, or does not say which', () =>
    world(4, async (it) => {
      const refused = send(it.terminal(), { all: true }, (what) => Promise.reject(new Error(what)));
      await expect(refused).rejects.toThrow('send up to 6 dead letters of billing again');
      await expect(send(it.terminal(), {})).rejects.toMatchObject({ exit: 'Usage' });
      const both = send(it.terminal(), { all: true, topic: 'orders' });
      await expect(both).rejects.toMatchObject({ exit: 'Usage' });
      expect(await bodiesIn(it, 'orders')).toEqual(bodies);
    }));

  test('are stored once, also if two people send them at the same moment', () =>
    world(6, async (it) => {
      await Promise.all([send(it.terminal(), { all: true }), send(it.terminal(), { all: true })]);
      expect((await bodiesIn(it, 'orders')).toSorted()).toEqual([...bodies, ...bodies].toSorted());
    }));

  test('are sent up to Ctrl-C, and the rest by the same command', () =>
    world(7, async (it) => {
      const terminal = it.terminal();
      const sending = send(terminal, { all: true }).catch((error: unknown) => error);
      while (terminal.printed.length < 3) await sleep(it.runtime.clock, 0.1);
      terminal.interrupt();
      const message = expect.stringMatching(/^[2-5] sent again, .*\nThe same command/s) as unknown;
      expect(await sending).toMatchObject({ exit: 'Interrupted', message });
      await send(it.terminal(), { all: true });
      expect(await bodiesIn(it, 'orders')).toHaveLength(2 * bodies.length);
    }));

  test('whose topic is gone are refused, the others sent', () =>
    world(5, async (it) => {
      await deleteTopic(it.terminal(), 'orders', {});
      const terminal = it.terminal();
      await expect(send(terminal, { all: true })).rejects.toMatchObject({ exit: 'Rejected' });
      expect(terminal.printed[1]).toContain('there is no topic "orders" any more');
    }));
});

/** A network that ends for good at some moment, as for a process that is killed. */
function mortal(runtime: Runtime) {
  const open = new Set<Connection>();
  let isDead = false;
  const refuse = (): never => {
    throw new NetworkError('Refused', 'This process is dead');
  };
  const network: Runtime['network'] = {
    listen: refuse,
    dial: async (address, events, timeoutMs) => {
      if (isDead) refuse();
      const connection = await runtime.network.dial(address, events, timeoutMs);
      open.add(connection);
      if (isDead) connection.destroy();
      return connection;
    },
  };
  const die = (): void => {
    isDead = true;
    for (const connection of open) connection.destroy();
  };
  return { runtime: { ...runtime, network }, die };
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])('each is sent once, whenever the command dies (%d)', (seed) =>
  world(100 + seed, async (it) => {
    const { clock, random } = it.runtime;
    let deaths = 0;
    for (;;) {
      const { runtime, die } = mortal(it.runtime);
      // Each life is a little longer, so that the deaths are spread over the whole run.
      const timer = clock.after(1 + deaths + random.below(2), die);
      const error = await send(it.terminal('table', runtime), { all: true }).then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      timer.cancel();
      if (error === undefined) break;
      deaths++;
    }
    expect(await bodiesIn(it, 'orders')).toEqual([...bodies, ...bodies]);
    expect(deaths).toBeGreaterThan(3);
  }),
);

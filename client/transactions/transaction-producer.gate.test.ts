/** Tests transactions against a closed group of real brokers, as a user who may only send. */

import { expect, test } from 'vitest';
import { type ClientWorld, withClientWorld } from '../../test/fakes/client-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { Reader } from '../consumer/reader.ts';
import type { Decision } from './decision.ts';
import { TransactionProducer, type TransactionProducerOptions } from './transaction-producer.ts';

const CHECK_MS = 2000;
const SETTINGS = ['transactionTimeOut=1000', `transactionCheckInterval=${CHECK_MS}`];

interface World extends ClientWorld {
  /** Unless it is given another, its checker commits and notes the body in `checked`. */
  readonly start: (options?: Partial<TransactionProducerOptions>) => Promise<TransactionProducer>;
  readonly checked: string[];
  /** The bodies that consumers can read after `waitMs`. */
  readonly visibleAfter: (waitMs: number) => Promise<string[]>;
}

function world(body: (world: World) => Promise<void>): Promise<void> {
  return withClientWorld(SETTINGS, async (base) => {
    const { asAdmin, cluster, runtime } = base;
    const credentials = await cluster.addUser('shop', 'Allow Pub Topic:orders');
    const checked: string[] = [];
    const start: World['start'] = (options) =>
      TransactionProducer.start(runtime, {
        nameServers: NAME_SERVER,
        credentials,
        group: 'shop',
        topics: ['orders'],
        checker: (message) => {
          checked.push(message.body.toString());
          return 'commit';
        },
        ...options,
      });
    const visibleAfter = async (waitMs: number) => {
      await cluster.sleep(waitMs);
      const bodies: string[] = [];
      await using _reader = await Reader.start(runtime, {
        ...asAdmin,
        topic: 'orders',
        startFrom: 'first',
        onMessage: (message) => bodies.push(message.body.toString()),
      });
      await cluster.sleep(200);
      return bodies;
    };
    await body({ ...base, start, checked, visibleAfter });
  });
}

const order = (body: string) => ({ topic: 'orders', body });

test('a message is hidden until its commit, and for ever after a rollback', () =>
  world(async ({ checked, start, visibleAfter }) => {
    await using producer = await start();
    const result = await producer.send(order('kept'), async () => {
      expect(await visibleAfter(0)).toEqual([]);
      return 'commit';
    });
    expect(result).toMatchObject({ decision: 'commit', isConfirmed: true, error: undefined });
    const undone = await producer.send(order('undone'), () => 'rollback');
    expect(undone).toMatchObject({ decision: 'rollback', isConfirmed: true });
    expect(await visibleAfter(3 * CHECK_MS)).toEqual(['kept']);
    expect(checked).toEqual([]);
  }));

test('the checker decides what the local transaction left open, and sees the same message', () =>
  world(async ({ start, visibleAfter }) => {
    const decisions = new Map<string, Decision>();
    const large = 'compressed '.repeat(1000);
    const seen = new Set<string>();
    await using producer = await start({
      checker: ({ messageId, body }) => {
        seen.add(body.toString());
        return decisions.get(messageId) ?? 'unknown';
      },
    });
    const open = await producer.send(order(large), () => 'unknown');
    expect(open.isConfirmed).toBe(false);
    decisions.set(open.messageId, 'commit');
    const throwing = producer.send(order('threw'), ({ messageId }) => {
      decisions.set(messageId, 'commit');
      throw new Error('the answer of the database was lost');
    });
    await expect(throwing).rejects.toThrow('the answer of the database was lost');
    const forgetful = producer.send(order('forgot'), ({ messageId }) => {
      decisions.set(messageId, 'rollback');
      return undefined as never;
    });
    await expect(forgetful).rejects.toThrow('the decision is of type undefined, expected "commit"');
    expect(await visibleAfter(2 * CHECK_MS)).toEqual([large, 'threw']);
    expect([...seen]).toEqual([large, 'threw', 'forgot']);
    seen.clear();
    await visibleAfter(2 * CHECK_MS);
    expect(seen.size).toBe(0);
  }));

test('a checker that throws, hangs or does not decide leaves the transaction open', () =>
  world(async ({ start, visibleAfter }) => {
    let hanging: AbortSignal | undefined;
    const answers: ((signal: AbortSignal) => Decision | Promise<Decision>)[] = [
      () => {
        throw new Error('no database');
      },
      (signal) => {
        hanging = signal;
        return new Promise(() => undefined);
      },
      () => 'unknown',
      () => true as never,
    ];
    let last: Decision = 'unknown';
    await using producer = await start({
      checkTimeoutMs: 3000,
      checker: (_message, signal) => answers.shift()?.(signal) ?? last,
    });
    await producer.send(order('patient'), () => 'unknown');
    expect(await visibleAfter(7 * CHECK_MS)).toEqual([]);
    expect([answers.length, hanging?.aborted]).toEqual([0, true]);
    last = 'commit';
    expect(await visibleAfter(10 * CHECK_MS)).toEqual(['patient']);
  }));

test('only the answer "unknown" counts towards giving a transaction up', () =>
  world(async ({ cluster, start }) => {
    const checked: string[] = [];
    await using producer = await start({
      checker: ({ body }) => {
        checked.push(body.toString());
        if (body.toString() === 'failing') throw new Error('no database');
        return 'unknown';
      },
    });
    for (const body of ['failing', 'undecided']) await producer.send(order(body), () => 'unknown');
    await cluster.sleep(150 * CHECK_MS);
    const countOf = (body: string) => checked.filter((one) => one === body).length;
    expect(countOf('undecided')).toBe(15);
    expect(countOf('failing')).toBeGreaterThan(15);
  }));

test('a commit is not confirmed if the checker of another process has rolled back', () =>
  world(async ({ cluster, start, visibleAfter }) => {
    await using producer = await start();
    await using other = await start({ checker: () => 'rollback' });
    await other.send(order('earlier'), () => 'rollback');
    const result = await producer.send(order('slow'), async () => {
      await cluster.sleep(100 * CHECK_MS);
      return 'commit';
    });
    expect(result).toMatchObject({ isConfirmed: false, error: { code: 604 } });
    expect(await visibleAfter(0)).toEqual([]);
  }));

test('the checker is not asked while the local transaction runs, and close waits for that', () =>
  world(async ({ cluster, start, visibleAfter }) => {
    const producer = await start({ checker: () => 'rollback' });
    const sending = producer.send(order('slow'), async () => {
      await cluster.sleep(3 * CHECK_MS);
      return 'commit';
    });
    const closing = producer.close();
    await expect(producer.send(order('late'), () => 'commit')).rejects.toThrow('is closed');
    await closing;
    expect((await sending).isConfirmed).toBe(true);
    expect(await visibleAfter(0)).toEqual(['slow']);
  }));

test('a producer that never sent decides for an earlier one, but only in its own topics', () =>
  world(async ({ checked, createTopic, start, visibleAfter }) => {
    await createTopic('other');
    const earlier = await start();
    await earlier.send(order('left'), () => 'unknown');
    await earlier.close();
    await using stranger = await start({ topics: ['other'] });
    expect(await visibleAfter(2 * CHECK_MS)).toEqual([]);
    await stranger.close();
    await using _later = await start();
    expect(await visibleAfter(2 * CHECK_MS)).toEqual(['left']);
    expect(checked).toEqual(['left']);
  }));

test('a new master asks an idle producer long before its next heartbeat', () =>
  world(async ({ cluster, start, visibleAfter }) => {
    await using producer = await start({ heartbeatMs: 100_000, routePollMs: 100_000 });
    await producer.send(order('open'), () => 'unknown');
    cluster.masterHost.kill();
    expect(await visibleAfter(12_000)).toEqual(['open']);
  }));

test('a commit follows the half message to the new master', () =>
  world(async ({ cluster, start, visibleAfter }) => {
    await using producer = await start({ sendTimeoutMs: 15_000, checker: () => 'unknown' });
    const result = await producer.send(order('moved'), () => {
      cluster.masterHost.kill();
      return 'commit';
    });
    expect(result.isConfirmed).toBe(true);
    expect(await visibleAfter(1000)).toEqual(['moved']);
  }));

test('a commit that reaches no broker says so, and the checker repeats it on a new connection', () =>
  world(async ({ cluster, start, visibleAfter, warnings }) => {
    const { network } = cluster.simulation;
    await using producer = await start({ heartbeatMs: 100_000 });
    const result = await producer.send(order('cut off'), () => {
      for (const { name } of cluster.brokerHosts) network.partition('clients', name);
      return 'commit';
    });
    expect(result).toMatchObject({ isConfirmed: false, error: { name: 'NetworkError' } });
    expect(warnings).toContain('The end of a transaction is not confirmed');
    await cluster.sleep(5000);
    network.heal();
    expect(await visibleAfter(5 * CHECK_MS)).toEqual(['cut off']);
  }));

test('wrong options and messages are refused before any local work', () =>
  world(async ({ start }) => {
    const starts = [
      [{ checker: undefined }, 'the option checker must be a function'],
      [{ group: undefined }, 'the option group must be a name'],
      [{ topics: [] }, 'the option topics must be a list'],
      [{ credentials: { accessKey: 'shop', secretKey: 'wrong' } }, 'NO_PERMISSION'],
    ] as const;
    for (const [options, text] of starts) {
      await expect(start(options as never)).rejects.toThrow(text);
    }
    await using producer = await start();
    const messages = [
      [{ ...order('x'), delayMs: 5 }, 'has delayMs, but a transaction cannot have a delay'],
      [{ ...order('x'), deliverAt: 5 }, 'has deliverAt'],
      [{ ...order('x'), delayLevel: 1 }, 'has delayLevel'],
      [{ ...order('x'), messageId: 'mine' }, 'has messageId'],
      [{ ...order('x'), waitForStore: false }, 'has waitForStore'],
      [[order('x')], 'one message, not a batch'],
      [{ topic: 'other', body: 'x' }, '"other" is not in the option topics, which has orders'],
    ] as const;
    const local = () => expect.unreachable();
    for (const [message, text] of messages) {
      await expect(producer.send(message as never, local)).rejects.toThrow(text);
    }
    await expect(producer.send(order('x'), undefined as never)).rejects.toThrow('be a function');
  }));

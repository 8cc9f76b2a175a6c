/** A full producer makes its senders wait. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decompress } from '../../protocol/mod.ts';
import { slowDown, withTopic } from '../../test/fakes/client/topic-t.ts';
import { SENDS } from '../../test/simulation/clusters/tap.ts';
import { Producer, TransactionProducer, UnconfirmedSend } from '../mod.ts';

const message = { topic: 'T', body: 'x' };
const SMALL = { producer: { runningSendsMax: 2, autoBatch: false } };
const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

test('through waits and compression, each key keeps its order, and close waits for all', () =>
  fc.assert(
    fc.property(
      fc.record({
        runningSendsMax: fc.integer({ min: 1, max: 30 }),
        runningBytesMax: fc.constantFrom(100, 100_000, 1e7),
        compression: fc.constantFrom('zlib', 'zstd', 'none' as const),
      }),
      fc.constantFrom('T', 'New'),
      fc.array(
        fc.tuple(fc.constantFrom('a', 'b'), fc.constantFrom(5, 5, 5000, 70_000), fc.boolean()),
        {
          minLength: 10,
          maxLength: 25,
        },
      ),
      (options, topic, sends) =>
        withTopic({ queues: 2, producer: options }, async ({ producer, stored }) => {
          const texts = sends.map(([key, bytes], index) => `${key}${index}`.padEnd(bytes));
          const reused = { topic, body: '', messageGroup: '' };
          const scratch = Buffer.alloc(70_000);
          let doneCount = 0;
          for (const [index, [messageGroup, , isBatch]] of sends.entries()) {
            const text = texts[index] ?? '';
            const body = index % 2 === 0 ? text : scratch.subarray(0, scratch.write(text));
            Object.assign(reused, { body, messageGroup });
            const sending =
              isBatch && index % 3 === 0 ? producer.sendBatch([reused]) : producer.send(reused);
            void sending.then(() => doneCount++);
          }
          await producer.close();
          expect(doneCount).toBe(sends.length);
          const found = stored(topic).map(({ body, sysFlag }) => String(decompress(body, sysFlag)));
          const byKey = (all: string[]) => Object.groupBy(all, (text) => text.charAt(0));
          expect(byKey(found)).toEqual(byKey(texts));
        }),
    ),
    { numRuns: 16 },
  ));

test.each([
  ['zlib', 0x301],
  ['zstd', 0x201],
  ['none', 0],
] as const)('compression %s is named in the flag, and keeps its own copy', (compression, sysFlag) =>
  withTopic({ producer: { compression } }, async ({ producer, stored }) => {
    const body = Buffer.alloc(10_000, 'a');
    const sending = producer.send({ topic: 'T', body });
    body.fill('b');
    await sending;
    const [record] = stored();
    expect(record?.sysFlag).toBe(sysFlag);
    expect(String(decompress(record?.body ?? body, sysFlag))).toBe('a'.repeat(10_000));
  }),
);

test.each([
  { compression: 'gzip' as 'zlib' },
  { runningSendsMax: 0 },
  { runningBytesMax: Number.NaN },
])('the option %o is refused', (wrong) =>
  withTopic({}, async ({ nameServers, runtime }) => {
    expect(() => Producer.start(runtime, { nameServers, ...wrong })).toThrow('the option');
  }),
);

test.each([{ runningSendsMax: 2 }, { runningBytesMax: 1500 }])(
  'with %o two sends run, and the wait of the others is not part of their timeout',
  (limit) =>
    withTopic(
      { settings: ['flushDiskType=SYNC_FLUSH'], producer: { ...limit, autoBatch: false } },
      async ({ brokers, pass, producer, runtime: { clock }, sendsTo }) => {
        slowDown(brokers[0]);
        const startMs = clock.monotonicMs();
        const sends = Promise.all(
          range(60).map(() => producer.send({ topic: 'T', body: 'x'.repeat(1000) })),
        );
        await pass(300);
        expect(sendsTo(brokers[0])).toHaveLength(2);
        await sends;
        expect(clock.monotonicMs() - startMs).toBeGreaterThan(15_000);
      },
    ),
);

test('on a dead cluster, all sends fail soon, and those that waited are not stored', () =>
  withTopic(SMALL, async ({ brokers, producer, runtime: { clock }, sendsTo }) => {
    await producer.send(message);
    brokers[0].host.pause(600_000);
    const startMs = clock.monotonicMs();
    const errorOf = (call: Promise<unknown>) => call.catch((error: unknown) => error);
    const sends = range(1000).map(() => errorOf(producer.send(message)));
    expect(await errorOf(producer.send(message, { timeoutMs: 500 }))).toMatchObject({
      code: 'TimedOut',
    });
    expect(clock.monotonicMs() - startMs).toBeLessThan(700);
    const errors = await Promise.all(sends);
    expect(clock.monotonicMs() - startMs).toBeLessThan(21_000);
    const leftCount = new Set(sendsTo(brokers[0]).map(({ fields }) => fields['i'])).size - 1;
    expect(errors.filter((error) => error instanceof UnconfirmedSend)).toHaveLength(leftCount);
    expect(String(errors.at(-1))).toContain('the producer is full');
  }));

test.each([{ runningSendsMax: 8 }, { runningBytesMax: 8000 }])(
  'with %o, the sends that wait for a silent broker group leave room for the other group',
  (limit) =>
    withTopic({ brokers: 2, producer: limit }, async ({ brokers, pass, producer }) => {
      await Promise.all(range(8).map(() => producer.send(message)));
      brokers[0].host.pause(600_000);
      let doneCount = 0;
      const sends = Promise.allSettled(
        range(200).map(() =>
          producer.send({ topic: 'T', body: 'x'.repeat(1000) }).then(() => doneCount++),
        ),
      );
      await pass(2000);
      expect(doneCount).toBeGreaterThanOrEqual(192);
      const errors = (await sends).filter((it) => it.status === 'rejected');
      expect(errors.filter(({ reason }) => !(reason instanceof UnconfirmedSend))).toEqual([]);
    }),
);

test('the sends that wait behind one of their key all leave as soon as its broker is back', () =>
  withTopic({ brokers: 2 }, async ({ brokers, cluster, pass, producer }) => {
    const sendAll = (length: number) =>
      range(length).map((index) => producer.send({ ...message, messageGroup: `k${index % 6}` }));
    await Promise.all(sendAll(6));
    await brokers[0].stop();
    // These take the broker out of the producer's route.
    await Promise.allSettled(sendAll(6));
    const outcomes = Promise.allSettled(sendAll(600));
    await pass(500);
    await cluster.heal();
    expect((await outcomes).filter(({ status }) => status === 'rejected')).toHaveLength(0);
  }));

test('a waiting send that is aborted or wrong fails alone', () =>
  withTopic(SMALL, async ({ producer, stored }) => {
    const stop = new AbortController();
    const outcomes = Promise.allSettled([
      ...range(3).map(() => producer.send(message)),
      producer.send(message, { signal: stop.signal }),
      producer.send({ topic: 'T', body: '' }),
      producer.send(message),
    ]);
    stop.abort(new Error('enough'));
    expect((await outcomes).slice(3)).toMatchObject([
      { reason: { message: 'enough' } },
      { reason: { name: 'IllegalMessage' } },
      { status: 'fulfilled' },
    ]);
    expect(stored()).toHaveLength(4);
  }));

test.each(['send', 'transaction'])('a loop that awaits room has few open calls: %s', (kind) =>
  withTopic(SMALL, async ({ nameServers, pass, producer, runtime, stored }) => {
    const options = { nameServers, group: 'shop', topics: ['T'], runningSendsMax: 2 };
    await using shop = await TransactionProducer.start(runtime, {
      ...options,
      checker: () => 'unknown',
    });
    const client = kind === 'send' ? producer : shop;
    const commit = () => pass(50).then(() => 'commit' as const);
    let [openCount, openCountMax] = [0, 0];
    for (const _ of range(30)) {
      await client.waitForRoom();
      openCountMax = Math.max(openCountMax, ++openCount);
      void (kind === 'send' ? producer.send(message) : shop.send(message, commit)).then(
        () => openCount--,
      );
    }
    await client.flush();
    expect([openCount, openCountMax, stored().length]).toEqual([0, 2, 30]);
  }),
);

test('flush waits for earlier sends only, and does not reject', () =>
  withTopic(SMALL, async ({ brokers, producer, tap }) => {
    tap.refuse(brokers[0], SENDS, 'IllegalMessage');
    let failedCount = 0;
    const sendFive = () => range(5).map(() => producer.send(message).catch(() => failedCount++));
    void Promise.all(sendFive());
    const flushed = producer.flush();
    void Promise.all([...sendFive(), ...sendFive()]);
    await flushed;
    expect(failedCount).toBeGreaterThanOrEqual(5);
    expect(failedCount).toBeLessThan(15);
    await producer.flush();
    expect(failedCount).toBe(15);
  }));

test('from the call of close on, every kind of send is refused', () =>
  withTopic(SMALL, async ({ pass, producer, stored }) => {
    const earlier = Promise.all(range(5).map(() => producer.sendOneway(message)));
    const waiting = producer.waitForRoom();
    const closing = producer.close();
    const outcomes = await Promise.allSettled([
      waiting,
      producer.waitForRoom(),
      producer.send(message),
      producer.sendBatch([message]),
      producer.sendOneway(message),
      producer.request(message),
    ]);
    const refused = { reason: { message: 'Cannot send: the producer is closed' } };
    expect(outcomes).toMatchObject(range(6).map(() => refused));
    await Promise.all([earlier, closing]);
    await pass(100);
    expect(stored()).toHaveLength(5);
  }));

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DrivenStore } from '../../test/stores/driven-store.ts';
import { logOffset } from '../log/offsets.ts';

const anyContent = {
  queueId: fc.integer({ min: 0, max: 2 }),
  body: fc.string({ maxLength: 3000 }),
  properties: fc.constant({ KEYS: 'key' }),
};
const anyMessage = fc.record({
  ...anyContent,
  topic: fc.constantFrom('orders', 'bills'),
  sysFlag: fc.constantFrom(0, 0, 0, 4, 8),
});
const anyBatch = fc.record({
  ...anyContent,
  topic: fc.constant('bundles'),
  messages: fc.integer({ min: 0, max: 4 }),
});
const anyMessages = fc.array(fc.oneof({ weight: 2, arbitrary: anyMessage }, anyBatch), {
  minLength: 1,
  maxLength: 30,
});

async function opened(): Promise<DrivenStore> {
  const driven = new DrivenStore();
  await driven.open();
  return driven;
}

/**
 * The bytes of the log from `from` on, as a connection sends them: in blocks that may end anywhere.
 */
function* blocks({ store }: DrivenStore, from: number, blockBytes: number): Generator<Buffer> {
  for (let at = from; at < store.writtenEnd; at += blockBytes) {
    const lent = store.rawLog.lend(at, blockBytes);
    yield Buffer.concat(lent.buffers);
    lent.giveBack();
  }
}

/** Between two commits, the replica may write what it has received several times. */
function replicate(
  master: DrivenStore,
  replica: DrivenStore,
  blockBytes: number,
  writesPerCommit = 1,
): void {
  let rest: Buffer = Buffer.alloc(0);
  let writes = 0;
  for (const block of blocks(master, replica.store.appendedEnd, blockBytes)) {
    rest = Buffer.concat([rest, block]);
    rest = rest.subarray(replica.store.appendRecords(rest, 0, rest.length));
    replica.store.write();
    if (++writes % writesPerCommit === 0) replica.store.commit();
  }
  replica.store.commit();
  expect(rest.length).toBe(0);
}

test('a replica that receives the log in blocks of any size has the same log and messages', async () => {
  const anyBlock = fc.integer({ min: 1, max: 5000 });
  const anyWrites = fc.integer({ min: 1, max: 4 });
  const property = fc.property(
    anyMessages,
    fc.tuple(anyBlock, anyWrites),
    async (messages, how) => {
      const [master, replica] = [await opened(), await opened()];
      // The replica finds that out from the messages, and if the first ones do not show it, later.
      master.store.useBatches('bundles');
      const half = Math.floor(messages.length / 2);
      master.put(...messages.slice(0, half));
      replicate(master, replica, ...how);
      master.put(...messages.slice(half));
      replicate(master, replica, ...how);
      replica.store.useBatches('bundles');
      await replica.pass(100);
      expect(replica.served()).toEqual(master.served());
      expect(replica.byKey('bills', 'key')).toEqual(master.byKey('bills', 'key'));
      expect(replica.files('commitlog')).toEqual(master.files('commitlog'));
      // The replica can take over: its own messages continue where the master's ended.
      for (const driven of [master, replica]) driven.put({ topic: 'orders', body: 'next' });
      expect(replica.served()).toEqual(master.served());
      replica.kill();
      await replica.open();
      await replica.pass(100);
      expect(replica.served()).toEqual(master.served());
    },
  );
  await fc.assert(property, { numRuns: 40 });
});

const anySingles = fc.array(fc.record({ ...anyContent, topic: fc.constant('bundles') }), {
  maxLength: 6,
});

/** What a replica receives before and after it learns a topic's type, and what happens between. */
const anyLateType = fc.record({
  confirmed: anySingles,
  isCheckpointed: fc.boolean(),
  unconfirmed: anySingles,
  waitMs: fc.constantFrom(0, 100),
  isKilled: fc.boolean(),
  later: anySingles,
});

test('a replica that learns of batches late loses no message, and can take over', async () => {
  const property = fc.property(anyLateType, async (plan) => {
    const [master, replica] = [await opened(), await opened()];
    master.store.useBatches('bundles');
    master.put({ topic: 'orders' }, ...plan.confirmed);
    const visible = master.served();
    let confirmOffset: number = master.store.writtenEnd;
    const confirmBy = (): number => confirmOffset;
    replicate(master, replica, 5000);
    if (plan.isCheckpointed) await replica.reopen();
    replica.store.confirmBy(confirmBy);
    master.put(...plan.unconfirmed);
    replicate(master, replica, 5000);

    replica.store.useBatches('bundles');
    if (plan.waitMs > 0) await replica.pass(plan.waitMs);
    if (plan.isKilled) {
      replica.kill();
      (await replica.open({ confirmBy })).useBatches('bundles');
    }
    master.put(...plan.later);
    replicate(master, replica, 5000);
    await replica.pass(100);
    expect(replica.served()).toEqual(visible);

    confirmOffset = Number.POSITIVE_INFINITY;
    replica.store.confirm();
    const next = [0, 1, 2].map((queueId) => ({ topic: 'bundles', queueId, body: 'next' }));
    for (const driven of [master, replica]) driven.put(...next);
    await replica.pass(100);
    expect(replica.served()).toEqual(master.served());
    replica.kill();
    await replica.open();
    await replica.pass(100);
    expect(replica.served()).toEqual(master.served());
  });
  await fc.assert(property, { numRuns: 40 });
});

test('queues are right when more is written before a commit than memory holds', async () => {
  const options = { commitLogFileBytes: 1024 * 1024, tailBytes: 16 * 1024 * 1024 };
  const [master, replica] = [new DrivenStore(options), new DrivenStore(options)];
  for (const driven of [master, replica]) await driven.open();
  const padding = 'a'.repeat(40_000);
  for (let n = 0; n < 800; n++) master.put({ topic: `topic ${n % 7}`, body: `${n} ${padding}` });
  replicate(master, replica, 100_000, Number.POSITIVE_INFINITY);
  const begins = (driven: DrivenStore) => driven.served().map((line) => line.slice(0, 20));
  expect(begins(replica)).toEqual(begins(master));
});

test('records that do not belong at the end of the log are refused, and none is kept', async () => {
  const [master, replica] = [await opened(), await opened()];
  master.put({ body: 'a' });
  const end = master.store.writtenEnd;
  master.put({ body: 'b' });
  const [second = Buffer.alloc(0)] = blocks(master, end, 5000);
  expect(() => replica.store.appendRecords(second, 0, second.length)).toThrow(
    /at 0: .*not the next record/,
  );
  const [both = Buffer.alloc(0)] = blocks(master, 0, 5000);
  both.fill(0, 0, 8);
  expect(() => replica.store.appendRecords(both, 0, both.length)).toThrow(
    /at 0: .*not the next record/,
  );
  expect(replica.store.appendedEnd).toBe(0);
});

test('the records before a refused one are kept whole', async () => {
  const [master, replica] = [await opened(), await opened()];
  for (const body of ['a', 'b']) master.put({ body });
  const good = Buffer.concat([...blocks(master, 0, 5000)]);
  const twice = Buffer.concat([good, good]);
  expect(() => replica.store.appendRecords(twice, 0, twice.length)).toThrow(/not the next record/);
  replica.store.write();
  expect(Buffer.concat([...blocks(replica, 0, 5000)])).toEqual(good);
});

test('a log with another file size is refused', async () => {
  const master = await opened();
  const replica = new DrivenStore({ commitLogFileBytes: 16_384 });
  await replica.open();
  master.put({ body: 'a'.repeat(5000) }, { body: 'b'.repeat(5000) });
  const [bytes = Buffer.alloc(0)] = blocks(master, 0, 16_000);
  expect(() => replica.store.appendRecords(bytes, 0, bytes.length)).toThrow(
    /the same log file size/,
  );
});

test('a replica that lost its first records in a crash begins where the master does now', async () => {
  const [master, replica] = [await opened(), await opened()];
  master.put(...Array.from({ length: 6 }, () => ({ body: 'a'.repeat(4000) })));
  replica.put({ body: 'lost' });
  replica.store.truncate(logOffset(0));
  const begin = 8192;
  replica.store.beginAt(begin);
  replicate(master, replica, 5000);
  // The queue had a file: its missing beginning is looked up in the log first.
  await replica.pass(1000);
  expect(replica.store.minOffset).toBe(begin);
  expect(replica.served()).toEqual(master.served().slice(1));
  replica.kill();
  await replica.open();
  expect(replica.served()).toEqual(master.served().slice(1));
});

test('a replica that is cut below where it started gives queue offsets like its new master', async () => {
  const master = await opened();
  const replica = await opened();
  const count = (text: string, messages: number) =>
    Array.from({ length: messages }, (_, index) => ({ topic: 'orders', body: `${text} ${index}` }));
  master.put(...count('shared', 3));
  replicate(master, replica, 1000);
  const cut = logOffset(replica.store.writtenEnd);
  replica.put(...count('lost', 5));
  replica.kill();
  await replica.open();
  replica.store.truncate(cut);
  master.put(...count('new', 3));
  replicate(master, replica, 1000);
  for (const driven of [master, replica]) driven.put({ topic: 'orders', body: 'next' });
  expect(replica.served()).toEqual(master.served());
});

test('a replica that is killed after a topic was created again with batches serves the new topic', async () => {
  const [master, replica] = [await opened(), await opened()];
  const numbered = (bodies: string) => bodies.split('').map((body) => ({ topic: 'bundles', body }));
  master.put(...numbered('abcde'));
  replicate(master, replica, 5000);
  await replica.pass(11_000);
  master.store.removeTopic('bundles');
  master.store.useBatches('bundles');
  master.put(...numbered('1'));
  replicate(master, replica, 5000);
  replica.store.useBatches('bundles');
  await replica.pass(1000);
  replica.kill();
  (await replica.open()).useBatches('bundles');
  await replica.pass(200);
  master.put(...numbered('234567'));
  replicate(master, replica, 5000);
  await replica.pass(100);
  expect(replica.served()).toEqual(master.served());
});

test('messages that were cut from the log do not come back after two restarts', async () => {
  const replica = await opened();
  replica.put({ body: 'a' });
  const end = replica.store.writtenEnd;
  replica.put({ body: 'b' }, { body: 'c', queueId: 1 });
  replica.store.truncate(end);
  await replica.reopen();
  // It has the size of "b", so it ends where "c" began.
  replica.put({ body: 'd' });
  await replica.reopen();
  expect(replica.served()).toEqual(['orders/0/0 a', 'orders/0/1 d']);
});

test('a replica that receives much in one turn writes it before its tail must grow', async () => {
  const [master, replica] = [new DrivenStore(), new DrivenStore()];
  const options = { commitLogFileBytes: 16 * 1024 * 1024 };
  for (const driven of [master, replica]) await driven.open(options);
  master.put(...Array.from({ length: 600 }, () => ({ body: 'x'.repeat(10_000) })));
  const { store } = replica;
  let rest: Buffer = Buffer.alloc(0);
  for (const block of blocks(master, 0, 256 * 1024)) {
    rest = Buffer.concat([rest, block]);
    rest = rest.subarray(store.appendRecords(rest, 0, rest.length));
    expect(store.appendedEnd - store.writtenEnd).toBeLessThan(1024 * 1024);
  }
  store.commit();
  expect(replica.served()).toEqual(master.served());
});

test('a replica shows nothing unconfirmed when queues restart, and can be cut anywhere', async () => {
  const anySteps = fc.array(fc.constantFrom('orders', 'bills', 'deletion'), { maxLength: 10 });
  const property = fc.property(anySteps, fc.nat(), async (steps, choice) => {
    const [master, replica, uncut] = [await opened(), await opened(), await opened()];
    const ends = steps.map((topic, index) => {
      if (topic === 'deletion') master.store.removeTopic('orders');
      else master.put({ topic, body: String(index) });
      if (index <= choice % steps.length) replicate(master, uncut, 5000);
      return master.store.writtenEnd;
    });
    replica.store.confirmBy(() => 0);
    replicate(master, replica, 5000);
    expect(replica.served()).toEqual([]);
    replica.store.truncate(logOffset(ends[choice % steps.length] ?? 0));
    replica.store.confirmBy(({ writtenEnd }) => writtenEnd);
    for (const driven of [replica, uncut]) driven.put({ body: 'next' });
    expect(replica.served()).toEqual(uncut.served());
    const offsets = replica.servedOf('orders', 0).map(({ queueOffset }) => queueOffset);
    expect(offsets).toEqual([...offsets.keys()]);
  });
  await fc.assert(property, { numRuns: 30 });
});

test('a replica that stops just after it has learned of batches still knows it', async () => {
  const [master, replica] = [await opened(), await opened()];
  master.store.useBatches('orders');
  master.put({});
  replicate(master, replica, 5000);
  const cut = replica.store.writtenEnd;
  master.put({ messages: 3 });
  replicate(master, replica, 5000);
  const store = await replica.reopen();
  store.truncate(cut);
  expect([store.hasBatches('orders'), store.topic('orders').queue(0).nextOffset]).toEqual([
    true,
    1,
  ]);
});

test.each([0, 1])(
  'a topic that comes back without batches gets simple queues: %d',
  async (first) => {
    const [master, replica] = [await opened(), await opened()];
    master.store.useBatches('orders');
    master.put({ messages: 3 }, { messages: 2, queueId: 1 }, { topic: 'journal' });
    const deletedAt = master.output.logOffset;
    master.store.removeTopic('orders');
    master.put({ body: 'new' });
    replicate(master, replica, 5000);
    const news = [
      () => replica.store.alignQueues('orders', new Map(), deletedAt),
      () => replica.store.useBatches('orders', false),
    ];
    news[first]?.();
    expect(replica.store.hasBatches('orders')).toBe(true);
    news[1 - first]?.();
    await replica.pass(100);
    expect((await replica.reopen()).hasBatches('orders')).toBe(false);
    expect(replica.served()).toEqual(master.served());
  },
);

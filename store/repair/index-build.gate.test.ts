/** An index that is lost and built anew while the store serves. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { byLevel } from '../../test/levels/level.ts';
import { DrivenStore } from '../../test/stores/driven-store.ts';

const keyed = (key: string) => ({ body: key.padEnd(300, '.'), properties: { KEYS: key } });
/** A step of the build takes at least a millisecond, so queries can come in between. */
const A_WHILE_MS = 60_000;

async function filled(messages: number, options = {}): Promise<DrivenStore> {
  const driven = new DrivenStore({ commitLogFileBytes: 1024 * 1024, ...options });
  await driven.open();
  for (let count = 0; count < messages; count++) driven.put(keyed(`old-${count}`));
  await driven.close();
  return driven;
}

const found = (driven: DrivenStore, key: string): string[] =>
  driven.byKey('orders', key).map((offset) => driven.bodyAt(offset)?.split('.')[0] ?? 'lost');

/** The keys of all stored messages that are not found. */
const missing = (driven: DrivenStore): string[] =>
  driven
    .servedOf('orders', 0)
    .map(({ body }) => body.toString().split('.')[0] ?? '')
    .filter((key) => !found(driven, key).includes(key));

test('a store without its index serves at once, and finds new messages before old ones', async () => {
  const driven = await filled(3_000, { indexEntries: 500, indexSlots: 500 });
  await driven.remove('index');
  const store = await driven.open();
  driven.put(keyed('new-0'));
  expect(found(driven, 'new-0')).toEqual(['new-0']);
  expect(found(driven, 'old-2999')).toEqual([]);
  const { missingFromIndex } = store;
  expect(missingFromIndex).toBeGreaterThan(1024 * 1024);
  await driven.pass(A_WHILE_MS);
  expect(store.missingFromIndex).toBe(0);
  expect(driven.servedOf('orders', 0)).toHaveLength(3_001);
  expect(missing(driven)).toEqual([]);
});

test('however often the process or the machine dies, the index becomes complete', async () => {
  const ends = fc.array(
    fc.record({
      how: fc.constantFrom('kill', 'crash', 'stop'),
      afterMs: fc.integer({ max: 40, min: 0 }),
      isIdle: fc.boolean(),
    }),
    { maxLength: 5 },
  );
  await fc.assert(
    fc.property(ends, async (deaths) => {
      const driven = await filled(400, {
        indexEntries: 90,
        indexSlots: 90,
        checkpointIntervalMs: 5,
      });
      await driven.remove('index');
      await driven.open();
      let count = 0;
      for (const { how, afterMs, isIdle } of deaths) {
        if (!isIdle) driven.put(keyed(`new-${count++}`));
        await driven.pass(afterMs);
        if (how === 'stop') await driven.close();
        else if (how === 'kill') driven.kill();
        else driven.crash();
        await driven.open();
      }
      await driven.pass(A_WHILE_MS);
      expect(driven.store.missingFromIndex).toBe(0);
      expect(missing(driven)).toEqual([]);
      // It stays complete, and nothing is built again.
      await driven.reopen();
      expect(driven.store.missingFromIndex).toBe(0);
      expect(missing(driven)).toEqual([]);
    }),
    { numRuns: byLevel({ quick: 8, gate: 25, search: 1000 }), seed: 5 },
  );
});

test.each(['kill', 'stop'])(
  'a build that continues after a %s at any moment survives a later power cut',
  async (how) => {
    for (let afterMs = 0; afterMs <= 20; afterMs++) {
      const driven = await filled(400, { indexEntries: 90, indexSlots: 90 });
      await driven.remove('index');
      await driven.open();
      await driven.pass(afterMs);
      if (how === 'stop') await driven.close();
      else driven.kill();
      await driven.open();
      await driven.pass(100);
      driven.crash();
      await driven.open();
      await driven.pass(A_WHILE_MS);
      expect(missing(driven).length, `after ${afterMs} ms`).toBe(0);
    }
  },
);

test('an index that was switched off for a while gets the messages of that time', async () => {
  const driven = await filled(10);
  await driven.open({ isIndexed: false });
  driven.put(keyed('new-0'));
  await driven.close();
  await driven.open();
  await driven.pass(A_WHILE_MS);
  expect(driven.servedOf('orders', 0)).toHaveLength(11);
  expect(missing(driven)).toEqual([]);
});

test('a log that is cut during the build has no keys of what was cut', async () => {
  const driven = await filled(3_000, { indexEntries: 500 });
  await driven.remove('index');
  const store = await driven.open();
  const cut = driven.servedOf('orders', 0)[2_000]?.logOffset;
  await driven.pass(5);
  store.truncate(cut as never);
  driven.put(keyed('new-0'));
  await driven.pass(A_WHILE_MS);
  expect(driven.servedOf('orders', 0)).toHaveLength(2_001);
  expect(missing(driven)).toEqual([]);
  expect(found(driven, 'old-2000')).toEqual([]);
  expect(found(driven, 'new-0')).toEqual(['new-0']);
});

test('files of the log that expire during the build are passed over', async () => {
  const driven = await filled(1_500, { commitLogFileBytes: 65_536, indexEntries: 300 });
  await driven.remove('index');
  const store = await driven.open({ reservedHours: 0, deleteHours: [...Array(24).keys()] });
  await driven.pass(3);
  store.clean();
  expect(store.minOffset).toBeGreaterThan(0);
  await driven.pass(A_WHILE_MS);
  expect(store.missingFromIndex).toBe(0);
  expect(missing(driven)).toEqual([]);
});

test('after a full disk the build goes on', async () => {
  const driven = await filled(1_500, { indexEntries: 300 });
  await driven.remove('index');
  driven.host.diskFaults.full = true;
  await driven.open();
  await driven.pass(A_WHILE_MS);
  driven.host.diskFaults.full = false;
  await driven.pass(A_WHILE_MS);
  expect(driven.store.missingFromIndex).toBe(0);
  expect(missing(driven)).toEqual([]);
});

test('after a crash of RocketMQ, messages in all files of the log are found by key', async () => {
  const driven = await filled(6_000);
  // RocketMQ has synced log and queues until now, and no file of the index.
  const checkpoint = Buffer.alloc(4096);
  const nowMs = BigInt(driven.runtime.clock.wallMs() + A_WHILE_MS);
  for (const at of [0, 8]) checkpoint.writeBigInt64BE(nowMs, at);
  driven.write('checkpoint', checkpoint);
  driven.write('abort', Buffer.from('4711'));
  await driven.open();
  await driven.pass(A_WHILE_MS);
  expect(missing(driven)).toEqual([]);
});

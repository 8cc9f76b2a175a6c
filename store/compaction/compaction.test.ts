/** The files of compacted queues under crashes, damage, cuts of the log and a full disk. */
import { expect, test, vi } from 'vitest';
import { decodeRecords, parseProperties } from '../../protocol/mod.ts';
import { assert, readBytes, replaceFile, sleep } from '../../runtime/mod.ts';
import { byLevel, firstSeed } from '../../test/levels/level.ts';
import type { Host } from '../../test/simulation/mod.ts';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';
import { logOffset } from '../log/offsets.ts';
import { QueueQuery, QueueRead } from '../reading/queue-reader.ts';
import { CompactedTopic } from './compacted-topic.ts';
import { pairSizesOf } from './pair-writer.ts';

const RECORDS = 'compaction/compactionLog/orders/0';
const UNITS = 'compaction/compactionCq/orders/0';
const FIRST = '0'.repeat(20);
const compaction = { intervalMs: 3000, recordsBytes: 2300, unitsBytes: 460, tableBytesMax: 1024 };

class Keys {
  readonly driven: DrivenStore;
  /** The offset of the last message of each key. */
  readonly newest = new Map<string, number>();

  constructor(seed = 1, more = {}) {
    const options = { compaction, reservedHours: 0, deleteHours: [], checkpointIntervalMs: 500 };
    this.driven = new DrivenStore({ ...options, ...more }, {}, seed);
  }

  async open(): Promise<this> {
    (await this.driven.open()).setCleanup('orders', { isCompacted: true, keptMs: undefined });
    return this;
  }

  /** A third of the messages have keys that come only once. */
  put(count: number): void {
    for (let at = 0; at < count; at++) {
      const offset = this.driven.store.topic('orders').queue(0).nextOffset;
      const KEYS = offset % 3 === 0 ? `once${offset}` : `often${offset % 4}`;
      this.driven.put({ properties: { KEYS }, body: `value ${offset}` });
      this.newest.set(KEYS, offset);
    }
  }

  async expire(): Promise<void> {
    const { driven } = this;
    for (let at = 0; at < 3; at++) driven.put({ topic: 'others', body: 'o'.repeat(7000) });
    await driven.pass(5000);
    driven.store.clean(true);
  }

  /** The offset of the last message of each key, as a consumer finds it. */
  async read(messagesMax = 32): Promise<Map<string, number>> {
    const { store } = this.driven;
    const [found, read] = [new Map<string, number>(), new QueueRead()];
    const queue = store.topic('orders').queue(0);
    const query = Object.assign(new QueueQuery(), { queue, messagesMax });
    for (let waits = 0; query.offset < queue.maxOffset && waits < 10;) {
      store.read(query, read);
      const bytes = Buffer.alloc(read.bytes);
      store.copy(read, bytes, 0);
      for (const { body, properties, queueOffset } of decodeRecords(bytes)) {
        assert(body.toString() === `value ${queueOffset}`, 'the body of its offset');
        found.set(parseProperties(properties).get('KEYS') ?? '', queueOffset);
      }
      query.offset = read.nextOffset;
      if (read.status === 'OFFSET_FOUND_NULL' && ++waits > 0) await this.driven.pass(1100);
    }
    return found;
  }

  get incompleteQueues(): number | undefined {
    return this.driven.store.compaction.facts()[0]?.incompleteQueues;
  }
}

async function withExpiredKeys(seed = 1): Promise<Keys> {
  const keys = await new Keys(seed).open();
  keys.put(60);
  await keys.expire();
  expect(keys.driven.store.minOffset).toBeGreaterThan(8000);
  return keys;
}

test('files have the sizes that RocketMQ computes', () => {
  expect(pairSizesOf({ recordsBytes: 104_857_600, unitsBytes: 10_485_760 })).toEqual({
    recordsBytes: 104_857_460,
    unitsBytes: 10_485_746,
  });
});

test('a kill or a power cut at any step of copying and compacting loses no key', async () => {
  const keys = await withExpiredKeys();
  const { driven } = keys;
  keys.put(25);
  await driven.pass(100);
  const snapshots: ReturnType<Host['snapshot']>[] = [];
  const { disk } = driven.runtime;
  let isChanging = false;
  for (const name of ['open', 'rename', 'syncFolder'] as const) {
    const original = disk[name].bind(disk) as (...words: unknown[]) => never;
    vi.spyOn(disk, name).mockImplementation((...words: unknown[]) => {
      isChanging = String(words[0]).includes('/compaction');
      if (isChanging) snapshots.push(driven.host.snapshot());
      return original(...words);
    });
  }
  const { compactions } = driven.store.compaction.counts;
  driven.simulation.watch(() => void (isChanging && snapshots.push(driven.host.snapshot())));
  await driven.simulation.run(9000, () => driven.store.compaction.counts.compactions > compactions);
  isChanging = false;
  expect(driven.store.compaction.counts.compactions).toBe(compactions + 1);
  expect(snapshots.length).toBeGreaterThan(50);
  const step = byLevel({ quick: 11, gate: 1 });
  for (const [index, snapshot] of snapshots.entries()) {
    for (const isPowerCut of index % step === 0 ? [false, true] : []) {
      const next = new Keys(index);
      next.driven.host.replaceDisk(snapshot);
      if (isPowerCut) next.driven.crash();
      await next.open();
      await next.expire();
      expect(await next.read(), `step ${index}, ${isPowerCut}`).toEqual(keys.newest);
      expect(next.incompleteQueues).toBe(0);
    }
  }
});

test.each<[string, (driven: DrivenStore) => Promise<void> | void]>([
  ['removed units', (driven) => driven.remove(UNITS)],
  ['garbage in the units', (driven) => driven.write(`${UNITS}/${FIRST}`, Buffer.alloc(99, 7), 50)],
  ['a removed state', (driven) => driven.remove('compaction/gantry')],
  [
    'removed queues and units',
    async (driven) => {
      for (const path of [UNITS, 'consumequeue', 'gantry-extents', 'checkpoint']) {
        await driven.remove(path);
      }
    },
  ],
  [
    'a RocketMQ that was killed while it replaced the files',
    (driven) => {
      const { disk } = driven.runtime;
      const [first = '', second = ''] = disk.list(`${FOLDER}/${RECORDS}`).map(({ name }) => name);
      const pathOf = (name: string): string => `${FOLDER}/${RECORDS}/${name}`;
      disk.makeFolder(pathOf('compacting'));
      disk.open(pathOf(`compacting/${first}`), 'create').write(readBytes(disk, pathOf(first)), 0);
      disk.rename(pathOf(first), pathOf(`${first}.delete`));
      disk.rename(pathOf(second), pathOf(`${second}.delete`));
      driven.write('abort', Buffer.from('4711'));
    },
  ],
])('no key is lost by %s', async (_, harm) => {
  const keys = await withExpiredKeys();
  await keys.driven.close();
  await harm(keys.driven);
  await keys.open();
  expect(await keys.read()).toEqual(keys.newest);
  expect(keys.driven.store.topic('orders').queue(0).nextOffset).toBe(60);
  expect(keys.incompleteQueues).toBe(0);
});

const STATE = 'compaction/gantry/orders/0/state.json';
/** The last bytes of a unit's position, size, queue offset and number of messages. */
const UNIT_FIELDS = [7, 11, 35, 37];

test.each(['stop', 'kill'])('no key is lost by a changed unit or state after a %s', async (end) => {
  const keys = await withExpiredKeys(firstSeed);
  const { host, simulation } = keys.driven;
  if (end === 'stop') await keys.driven.close();
  else keys.driven.kill();
  const units = host.filesIn(`${FOLDER}/${UNITS}`).flatMap((path) => {
    const bytes = host.readFile(path);
    const starts = [...bytes.keys()].filter((at) => at % 46 === 0 && bytes[at + 37] === 1);
    return starts.flatMap((at) => UNIT_FIELDS.map((field) => [path, at + field] as const));
  });
  const digits = String(host.readFile(`${FOLDER}/${STATE}`)).matchAll(/(?<=End":)\d/g);
  const numbers = Array.from(digits, ({ index }) => [`${FOLDER}/${STATE}`, index] as const);
  const places = [...units, ...numbers].slice(-byLevel({ quick: 4, gate: 15, release: 999 }));
  for (const [path, at] of places) {
    const next = new Keys();
    next.driven.host.replaceDisk(host.snapshot());
    const bit = byLevel({ quick: 0, gate: 0, search: simulation.prng.below(8) });
    next.driven.host.flipBit(path, at, bit);
    await next.open();
    const what = `${path}, byte ${at}, bit ${bit}`;
    expect(await next.read(1), what).toEqual(keys.newest);
    expect(next.driven.store.topic('orders').queue(0).nextOffset, what).toBe(60);
    expect(next.incompleteQueues, what).toBe(0);
  }
});

test('no key is lost if an offset in the state is no number', async () => {
  const keys = await withExpiredKeys(firstSeed);
  await keys.driven.close();
  const nested = `${'['.repeat(30_000)}${']'.repeat(30_000)}`;
  replaceFile(keys.driven.host.boot().disk, `${FOLDER}/${STATE}`, `{"cleanEnd":${nested},"crc":1}`);
  keys.driven.host.kill();
  await keys.open();
  expect(await keys.read(1)).toEqual(keys.newest);
});

test.each(['kill', 'close'] as const)(
  'no key is lost by a changed unit and queue entry after a %s',
  async (end) => {
    for (
      let seed = firstSeed;
      seed < firstSeed + byLevel({ quick: 6, gate: 12, search: 1000 });
      seed++
    ) {
      const keys = await new Keys(seed, { hasCopies: true }).open();
      const { driven } = keys;
      const { prng } = driven.simulation;
      const count = prng.pick([1, 2, 5]);
      keys.put(count);
      await keys.expire();
      await driven.pass(4000);
      await driven[end]();
      driven.host.flipBit(`${FOLDER}/${UNITS}/${FIRST}`, prng.below(12), prng.below(8));
      const entries = `${FOLDER}/consumequeue/orders/0/${FIRST}`;
      driven.host.flipBit(entries, prng.below(20 * count), prng.below(8));
      await keys.open();
      expect(await keys.read(), `seed ${seed}`).toEqual(keys.newest);
    }
  },
);

test('a damaged record is the only one that is lost, and the queue says so', async () => {
  const keys = await withExpiredKeys();
  await keys.driven.close();
  keys.driven.write(`${RECORDS}/${FIRST}`, Buffer.from('x'), 90);
  await keys.open();
  keys.newest.delete('once0');
  expect(await keys.read()).toEqual(keys.newest);
  expect(keys.incompleteQueues).toBe(1);
});

test.each<[string, (driven: DrivenStore, path: string) => Promise<void> | void]>([
  ['removed', (driven, path) => driven.remove(path)],
  ['zeroed', (driven, path) => driven.write(path, Buffer.alloc(compaction.recordsBytes))],
])('a file of records that was %s in the middle of a queue counts as a loss', async (_, harm) => {
  const keys = await withExpiredKeys();
  const { driven } = keys;
  await driven.close();
  const files = driven.runtime.disk.list(`${FOLDER}/${RECORDS}`);
  expect(files.length).toBeGreaterThan(2);
  await harm(driven, `${RECORDS}/${files[1]?.name}`);
  await keys.open();
  expect((await keys.read()).size).toBeLessThan(keys.newest.size);
  expect(keys.incompleteQueues).toBe(1);
});

/** Nothing but the scan reads the files. The last file of records is damaged. */
async function withUnreadDamage(scanBytesPerSecond: number, hasCopies = true): Promise<Keys> {
  const keys = await withExpiredKeys();
  const { driven } = keys;
  await driven.close();
  const rarely = { ...compaction, intervalMs: 10 ** 8 };
  await driven.open({ compaction: rarely, hasCopies, scanBytesPerSecond });
  driven.host.flipBit(driven.host.filesIn(`${FOLDER}/${RECORDS}`).sort().at(-1) as string, 90);
  return keys;
}

test.each([
  [2 ** 26, true, 1],
  [2 ** 26, false, 0],
  [0, true, 0],
])('a scan of %i bytes a second, with copies: %s, finds %i', async (rate, hasCopies, found) => {
  const keys = await withUnreadDamage(rate, hasCopies);
  await keys.driven.pass(4500);
  expect(keys.incompleteQueues).toBe(0);
  await keys.driven.pass(2000);
  expect(keys.incompleteQueues).toBe(found);
});

test('a slow scan reads one file after the other', async () => {
  const keys = await withUnreadDamage(2 ** 16);
  await keys.driven.pass(4_097_500);
  expect(keys.incompleteQueues).toBe(0);
  await keys.driven.pass(5000);
  expect(keys.incompleteQueues).toBe(1);
});

test('the scan takes an unreadable page for damage', async () => {
  const keys = await withUnreadDamage(2 ** 29);
  keys.driven.host.failReads(`${FOLDER}/${RECORDS}/${FIRST}`, 90, 1);
  await keys.driven.pass(8000);
  expect(keys.incompleteQueues).toBe(1);
});

test.each([
  ['copied', 1500, true, 0],
  ['compacted', 7000, false, 0],
  ['compacted, after older ones have left the log', 7000, true, 1],
])('the files follow a cut of messages that were %s', async (_, waitMs, hasExpired, incomplete) => {
  const keys = hasExpired ? await withExpiredKeys() : await new Keys().open();
  await keys.driven.reopen();
  keys.put(4);
  const [before, cut] = [new Map(keys.newest), keys.driven.store.writtenEnd];
  keys.put(30);
  await keys.driven.pass(waitMs);
  keys.driven.store.truncate(logOffset(cut));
  keys.driven.crash();
  await keys.open();
  await keys.expire();
  const found = await keys.read();
  expect(keys.incompleteQueues).toBe(incomplete);
  expect(incomplete === 0 ? found : Math.max(...found.values())).toEqual(
    incomplete === 0 ? before : 63,
  );
});

test('the log stays while its messages cannot be copied', async () => {
  const keys = await new Keys().open();
  const { driven } = keys;
  keys.put(60);
  for (let at = 0; at < 3; at++) driven.put({ topic: 'others', body: 'o'.repeat(7000) });
  await driven.pass(900);
  driven.host.diskFaults.full = true;
  await driven.pass(5000);
  driven.store.clean(true);
  expect(driven.store.minOffset).toBe(0);
  expect(driven.store.compaction.facts()).toMatchObject([{ uncopied: 60 }]);
  expect(driven.store.compaction.counts.failures).toBeGreaterThan(0);
  driven.host.diskFaults.full = false;
  await keys.expire();
  expect(driven.store.minOffset).toBeGreaterThan(8000);
  expect(await keys.read()).toEqual(keys.newest);
});

test('a closed store removes no more files, so that a restore can move its folder', async () => {
  const { driven } = await withExpiredKeys();
  const { clock, disk } = driven.runtime;
  const remove = disk.remove.bind(disk);
  vi.spyOn(disk, 'remove').mockImplementation(async (path) => {
    if (path.includes('/compaction/')) await sleep(clock, 5000);
    return remove(path);
  });
  driven.store.removeTopic('orders');
  await driven.close();
  expect(disk.list(`${FOLDER}/compaction/gantry-removed`)).toEqual([]);
});

test.each([0, 3, 25])(
  'a power cut that leaves only the middle of an expired queue loses no key: %i entries zeroed',
  async (zeroed) => {
    const keys = new Keys(1, { consumeQueueFileBytes: 2000 });
    const { driven } = await keys.open();
    keys.put(60);
    await keys.expire();
    driven.store.topic('orders').queue(0).clear(60);
    await driven.pass(1000);
    driven.kill();
    for (const name of ['checkpoint', 'gantry-extents']) await driven.remove(name);
    driven.write(`consumequeue/orders/0/${FIRST}`, Buffer.alloc(zeroed * 20));
    driven.write(`consumequeue/orders/0/${FIRST}`, Buffer.alloc(9 * 20), 51 * 20);
    await keys.open();
    expect(await keys.read()).toEqual(keys.newest);
  },
);

test('a replica serves the copied keys of a topic that had a retention time there', async () => {
  const [master, replica] = [await withExpiredKeys(), new Keys()];
  const [from, store] = [master.driven.store.compactedTransfer, await replica.driven.open()];
  store.setCleanup('orders', { isCompacted: false, keptMs: 1000 });
  const offer = from.offer(master.driven.store.minOffset);
  assert(offer !== undefined, 'an offer');
  const source = { fetch: () => Promise.resolve(Buffer.alloc(0)), requireWanted: () => undefined };
  const taken = store.compactedTransfer.takeAll(offer, source);
  await replica.driven.pass(100);
  await taken;
  const { cleanup } = store.topic('orders');
  store.setCleanup('orders', { isCompacted: true, keptMs: undefined });
  expect(cleanup).toBeInstanceOf(CompactedTopic);
  expect(store.topic('orders').cleanup).toBe(cleanup);
});

test.each([0, 3])(
  'no damaged entry changes an offer, with %i messages in the log',
  async (count) => {
    for (let entry = 0; entry < 4 + count; entry++) {
      const keys = await new Keys().open();
      const { driven } = keys;
      const findStart = () =>
        driven.store.compactedTransfer.offer(driven.store.minOffset)?.queues[0]?.logStart;
      keys.put(4);
      await keys.expire();
      keys.put(count);
      await driven.close();
      driven.write(`consumequeue/orders/0/${FIRST}`, Buffer.alloc(20), entry * 20);
      await keys.open();
      expect([4, undefined]).toContain(findStart());
      await driven.pass(100);
      expect(findStart()).toBe(4);
    }
  },
);

/** A byte of a queue or of the index changes, or becomes unreadable, in a store that has replicas. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type DecodedRecord, decodeRecords, javaHash } from '../protocol/mod.ts';
import { byLevel } from '../test/levels/level.ts';
import { DrivenStore, FOLDER } from '../test/stores/driven-store.ts';
import { firstFrom, QueueQuery, QueueRead } from './mod.ts';
import type { TopicRetentions } from './reading/topic-retention.ts';

const numRuns = byLevel({ quick: 4, gate: 12, search: 1000 });
const FILE_ENTRIES = 10;
const MESSAGES = 32;
/** The messages before it were in the first file of the log. */
const OLDEST = 7;
const KINDS = [
  { folder: 'consumequeue', entryBytes: 20 },
  { folder: 'batchconsumequeue', entryBytes: 46 },
] as const;
type Kind = (typeof KINDS)[number];

const nameOf = (start: number): string => String(start).padStart(20, '0');
const tagOf = (offset: number): string => (offset % 2 === 0 ? 'TagB' : 'TagC');
const kept = Array.from({ length: MESSAGES - OLDEST }, (_, index) => OLDEST + index);

/** Without `hasCopies`, the entries have no checksum. */
async function filled({ folder }: Kind, hasCopies = true): Promise<DrivenStore> {
  const batchQueueFileBytes = 46 * FILE_ENTRIES;
  const driven = new DrivenStore({ hasCopies, scanBytesPerSecond: 0, batchQueueFileBytes });
  await driven.open();
  if (folder === 'batchconsumequeue') driven.store.useBatches('orders');
  for (let offset = 0; offset < MESSAGES; offset++) {
    driven.put({
      body: 'b'.repeat(950),
      properties: { TAGS: tagOf(offset), KEYS: `k${offset} all` },
    });
  }
  await driven.close();
  await driven.remove(`commitlog/${nameOf(0)}`);
  return driven;
}

function change(driven: DrivenStore, kind: Kind, [entry, byte, mask]: [number, number, number]) {
  const place = entry % FILE_ENTRIES;
  const path = `${kind.folder}/orders/0/${nameOf((entry - place) * kind.entryBytes)}`;
  const position = place * kind.entryBytes + byte;
  const before = driven.host.readFile(`${FOLDER}/${path}`).readUInt8(position);
  // Without a mask, the byte becomes zero.
  driven.write(path, Buffer.of(mask && before ^ mask), position);
}

async function consume(driven: DrivenStore, tag: string): Promise<number[]> {
  const { store } = driven;
  const queue = store.topic('orders').queue(0);
  const matches = (hash: number): boolean => hash === javaHash(tag);
  const query = Object.assign(new QueueQuery(), { queue, matches, messagesMax: 3 });
  const [read, offsets] = [new QueueRead(), [] as number[]];
  for (let pulls = 0; pulls < 50 && query.offset < MESSAGES; pulls++) {
    store.read(query, read);
    const bytes = Buffer.alloc(read.bytes);
    if (store.copy(read, bytes, 0)) {
      for (const { queueOffset } of decodeRecords(bytes)) offsets.push(queueOffset);
      query.offset = read.nextOffset;
    } else store.repair(queue, query.offset, read.nextOffset);
    await driven.pass(5);
  }
  return offsets.filter((offset) => tagOf(offset) === tag);
}

const changes = {
  'any byte': (kind: Kind) => [fc.nat(kind.entryBytes - 1), fc.nat(255)] as const,
  'the hash of a tag': () => [fc.constantFrom(16, 19), fc.constantFrom(1, 255)] as const,
  'a log offset that looks expired': () => [fc.constant(6), fc.constant(0)] as const,
  'the last field in use': (kind: Kind) =>
    [fc.constant(Math.min(35, kind.entryBytes - 1)), fc.nat(15)] as const,
};

test.each(
  KINDS.flatMap((kind) => Object.entries(changes).map(([name, any]) => ({ ...kind, name, any }))),
)('without a scan, no consumer skips a message: $name in $folder', async ({ any, ...kind }) => {
  const anyEntry = fc.oneof(fc.nat(MESSAGES - 1), fc.constantFrom(OLDEST, FILE_ENTRIES - 1));
  const property = fc.property(fc.tuple(anyEntry, ...any(kind)), async (place) => {
    const [entry] = place;
    const driven = await filled(kind);
    change(driven, kind, place);
    const store = await driven.open();
    store.rawLog.repairFrom(() => Promise.resolve(undefined));
    store.topic('orders').queue(0).removeExpired(store.minOffset);
    store.setCleanup('orders', { isCompacted: false, keptMs: 3_600_000 });
    const tag = tagOf(entry);
    expect(await consume(driven, tag)).toEqual(kept.filter((offset) => tagOf(offset) === tag));
  });
  await fc.assert(property, { numRuns });
});

test.each(KINDS)('the scan brings back the oldest message of $folder', async (kind) => {
  const driven = await filled(kind, false);
  // From 0x2000 to 0x1f00, which is after the last expired record.
  change(driven, kind, [OLDEST, 6, 0x3f]);
  const store = await driven.open({ hasCopies: true, scanBytesPerSecond: 2 ** 32 });
  store.rawLog.repairFrom(() => Promise.resolve(undefined));
  await driven.pass(500);
  expect(driven.servedOf('orders', 0).map(({ queueOffset }) => queueOffset)).toEqual(kept);
});

test('a queue finds its start without a reader, whichever expired entry has changed', async () => {
  const [kind] = KINDS;
  for (let entry = 0; entry < OLDEST; entry++) {
    const driven = await filled(kind);
    change(driven, kind, [entry, 11, 1]);
    const store = await driven.open();
    store.rawLog.repairFrom(() => Promise.resolve(undefined));
    const queue = store.topic('orders').queue(0);
    expect(queue.minOffset).toBeLessThanOrEqual(OLDEST);
    await driven.pass(100);
    expect([entry, queue.minOffset]).toEqual([entry, OLDEST]);
  }
});

test('an entry that points to the record before it does not replace its message', async () => {
  const driven = await filled(KINDS[0]);
  const path = `consumequeue/orders/0/${nameOf(200)}`;
  driven.write(path, driven.host.readFile(`${FOLDER}/${path}`).subarray(0, 8), 20);
  (await driven.open()).rawLog.repairFrom(() => Promise.resolve(undefined));
  expect(await consume(driven, 'TagC')).toContain(11);
});

test.each(['copy', 'lend'])('%s serves no record of another topic for an entry', async (how) => {
  const driven = new DrivenStore({ scanBytesPerSecond: 0 });
  await driven.open();
  driven.put({ topic: 'orders' }, { topic: 'others' }, { topic: 'orders' });
  await driven.close();
  const other = driven.host.readFile(`${FOLDER}/consumequeue/others/0/${nameOf(0)}`);
  driven.write(`consumequeue/orders/0/${nameOf(0)}`, other.subarray(0, 8), 0);
  const store = await driven.open({ hasCopies: true });
  store.rawLog.repairFrom(() => Promise.resolve(undefined));
  const [queue, read] = [store.topic('orders').queue(0), new QueueRead()];
  store.read(Object.assign(new QueueQuery(), { queue }), read);
  expect(read.messages).toBe(2);
  expect(
    how === 'copy' ? store.copy(read, Buffer.alloc(read.bytes), 0) : store.lend(read),
  ).toBeFalsy();
  store.repair(queue, 0, read.nextOffset);
  await driven.pass(50);
  expect(driven.servedOf('orders', 0).map(({ topic }) => topic)).toEqual(['orders', 'orders']);
});

test.each([OLDEST, 19, MESSAGES - 1])('a changed entry %i misleads no look-up', async (entry) => {
  const driven = await filled(KINDS[0]);
  await driven.open();
  const record = driven.servedOf('orders', 0)[entry - OLDEST] as DecodedRecord;
  await driven.close();
  change(driven, KINDS[0], [entry, 19, 1]);
  const store = await driven.open();
  store.rawLog.repairFrom(() => Promise.resolve(undefined));
  expect(firstFrom(store.topic('orders').queue(0), OLDEST, record.logOffset)).toBe(entry);
  // The first question begins the repair.
  store.isMessage(record);
  await driven.pass(50);
  expect(store.isMessage(record)).toBe(true);
});

test.each([0, MESSAGES - 1])('a changed entry %i does not hold the log', async (entry) => {
  const driven = await filled(KINDS[0]);
  change(driven, KINDS[0], [entry, 19, 1]);
  const store = await driven.open();
  store.rawLog.repairFrom(() => Promise.resolve(undefined));
  store.setCleanup('orders', { isCompacted: false, keptMs: 1 });
  const { neededFrom } = Reflect.get(store, 'topicRetentions') as TopicRetentions;
  // The start of the queue is searched in the background, so it shows one round later.
  for (let round = 0; round < 3; round++) {
    neededFrom();
    await driven.pass(1100);
  }
  expect(neededFrom()).toBe(Number.POSITIVE_INFINITY);
});

test('with a damaged index, a store starts, ends its searches and takes messages', async () => {
  const anyDamage = fc.record({
    file: fc.nat(1),
    position: fc.oneof(fc.nat(79), fc.nat(879)),
    bit: fc.option(fc.nat(7), { freq: 2 }),
    end: fc.constantFrom('kill' as const, 'close' as const),
  });
  const property = fc.property(anyDamage, async ({ file, position, bit, end }) => {
    const driven = await filled(KINDS[0]);
    await driven.open();
    const path = `${FOLDER}/${[...driven.files('index').keys()][file]}`;
    await driven[end]();
    if (bit === null) driven.host.failReads(path, position, 1);
    else driven.host.flipBit(path, position, bit);
    const store = await driven.open();
    for (const key of ['all', ...kept.map((offset) => `k${offset}`)]) {
      for (const found of driven.byKey('orders', key)) store.findServedRecord(found);
    }
    driven.put({ properties: { KEYS: 'new' } });
    const { logOffset } = driven.output;
    await driven.pass(100);
    expect([store.isWritable, driven.byKey('orders', 'new')]).toEqual([true, [logOffset]]);
  });
  await fc.assert(property, { numRuns });
});

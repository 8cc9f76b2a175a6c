import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SEAL_BYTES, viewOf } from '../../protocol/mod.ts';
import { DiskError } from '../../runtime/mod.ts';
import { byLevel } from '../../test/levels/level.ts';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';
import { PAGE_BYTES } from '../files/segments.ts';
import { BLANK_BYTES } from '../log/entry-layout.ts';
import { LOST_BYTE } from '../log/leftovers.ts';
import type { LogOffset } from '../log/offsets.ts';
import type { StoreOptions } from '../store-options.ts';

const FILE_BYTES = 8192;
const numRuns = byLevel({ quick: 8, gate: 40, search: 3000 });
const NO_ANSWER = (): Promise<undefined> => new Promise(() => undefined);
const pathOf = (offset: number): string =>
  `${FOLDER}/commitlog/${String(offset - (offset % FILE_BYTES)).padStart(20, '0')}`;

/** A store with three files, and a copy of each record as another broker would have it. */
class Damaged extends DrivenStore {
  readonly copies = new Map<number, Buffer>();
  hasOthers = true;
  /** As with configured roles, if no intact record follows. */
  mustResemble = false;

  static async filled(
    options: Partial<StoreOptions> = {},
    letter = 'b',
    checkpointAt = -1,
  ): Promise<Damaged> {
    const driven = new Damaged({ hasCopies: true, scanBytesPerSecond: 0, ...options });
    const { rawLog } = await driven.open();
    for (let count = 0; count < 40; count++) {
      if (count === checkpointAt) await driven.pass(30_000);
      const end = driven.store.writtenEnd;
      const properties = { TAGS: `tag ${count}`, note: 'n'.repeat(count * 10) };
      driven.put({ queueId: count % 12, body: letter.repeat(100), properties });
      for (const at of [end, driven.output.logOffset]) {
        driven.copies.set(at, rawLog.copyForRepair(at) as Buffer);
      }
    }
    return driven;
  }

  override async open(options: Partial<StoreOptions> = {}) {
    const store = await super.open(options);
    store.rawLog.repairFrom((wanted) => {
      const copy = this.hasOthers ? this.copies.get(wanted.offset) : undefined;
      const isGood = copy && wanted.isValid(copy) && (!this.mustResemble || wanted.resembles(copy));
      return Promise.resolve(isGood ? copy : undefined);
    });
    return store;
  }

  /** Returns the offset of the record or blank that it has damaged. */
  damage({ record, byte, bit }: Place, isUnreadable = false): number {
    const [start, { length }] = [...this.copies].at(record) as [number, Buffer];
    const position = (start + ((byte + length) % length)) % FILE_BYTES;
    if (isUnreadable) this.host.failReads(pathOf(start), position, 1);
    else this.host.flipBit(pathOf(start), position, bit);
    return start;
  }

  get log(): string {
    return Buffer.concat([...this.files('commitlog').values()]).toString('latin1');
  }
}

type Place = Readonly<Record<'record' | 'byte' | 'bit', number>>;
const anyPlace = fc.record({ record: fc.nat(41), byte: fc.nat(1000), bit: fc.nat(7) });
const IN_PROPERTIES: Place = { record: 5, byte: -40, bit: 0 };

test('no reader gets a changed or unreadable record: it waits for the copy', async () => {
  const property = fc.property(anyPlace, fc.boolean(), async (place, isUnreadable) => {
    const driven = await Damaged.filled();
    const { log } = driven;
    await driven.close();
    const offset = driven.damage(place, isUnreadable);
    const store = await driven.open();
    expect(store.facts().lacksLastFiles).toBe(false);
    expect(store.findRecord(offset)).toBeUndefined();
    expect(store.properties.find(offset, driven.copies.get(offset)?.length ?? 0)).toBeUndefined();
    expect(store.awaitsRepair(offset)).toBe(true);
    await driven.pass(10);
    expect(driven.log === log).toBe(true);
    expect(store.rawLog.damageCounts).toMatchObject({ found: 1, lostBytes: 0 });
  });
  await fc.assert(property, { numRuns });
});

test('a start after a crash cuts nothing that another broker can repair', async () => {
  const property = fc.property(anyPlace, fc.boolean(), async (place, isConfirmed) => {
    const driven = await Damaged.filled({}, 'b', 0);
    const served = driven.served();
    driven.kill();
    driven.damage(place);
    const store = await driven.open(
      isConfirmed ? {} : { confirmBy: () => 0, startsAsReplica: true },
    );
    await driven.pass(200);
    store.confirmBy(() => store.writtenEnd);
    expect(driven.served()).toEqual(served);
  });
  await fc.assert(property, { numRuns });
});

test('an unconfirmed end is cut at damage of which nobody has a copy', async () => {
  const property = fc.property(anyPlace, fc.boolean(), async (place, isUnreadable) => {
    const driven = await Damaged.filled({}, 'b', 1);
    const { writtenEnd } = driven.store;
    driven.kill();
    driven.hasOthers = false;
    const offset = driven.damage({ ...place, record: Math.max(1, place.record) }, isUnreadable);
    const store = await driven.open({ confirmBy: () => 0, startsAsReplica: true });
    await driven.pass(200);
    // A blank record always ends its file, so a wrong size in its first four bytes hides nothing.
    const isBlank = driven.copies.get(offset)?.length === BLANK_BYTES;
    const isCut = isUnreadable || !isBlank || place.byte % BLANK_BYTES >= 4;
    const maxOffset = isCut ? offset : writtenEnd;
    expect(store.facts()).toMatchObject({ lacksLastFiles: isCut, maxOffset });
    expect(store.damagedTail.isOpen).toBe(false);
  });
  await fc.assert(property, { numRuns });
});

test('no new message gets the queue offset of one that the start has skipped', async () => {
  const property = fc.property(anyPlace, async (place) => {
    const driven = await Damaged.filled();
    const served = driven.served();
    driven.kill();
    driven.damage({ ...place, record: -1 - (place.record % 12) });
    await driven.open();
    for (let queueId = 0; queueId < 12; queueId++) {
      while (driven.append({ queueId, body: 'new' }).status === 'busy') await driven.pass(10);
      driven.store.commit();
    }
    await driven.pass(200);
    expect(driven.served().filter((line) => !line.endsWith('new'))).toEqual(served);
    expect(driven.served()).toHaveLength(served.length + 12);
  });
  await fc.assert(property, { numRuns });
});

test('a slave keeps a skipped message, if the next one of its queue comes before the repair', async () => {
  const [master, slave] = [await Damaged.filled(), await Damaged.filled()];
  for (const driven of [master, slave]) driven.put({ topic: 'young' });
  const { logOffset, logEnd } = slave.output;
  slave.copies.set(logOffset, master.store.rawLog.copyForRepair(logOffset) as Buffer);
  slave.kill();
  slave.damage({ ...IN_PROPERTIES, record: -1 });
  master.put({ topic: 'young' });
  const next = master.store.rawLog.copyForRepair(logEnd) as Buffer;
  (await slave.open()).appendRecords(next, 0, next.length);
  slave.store.commit();
  await slave.pass(200);
  expect(slave.served()).toEqual(master.served());
});

test.each([
  { byte: 100, waitMs: 2100 },
  { byte: 5, waitMs: 91_000 },
])('appends wait for a repair, and not long if the record has its fields: %o', async (given) => {
  const driven = await Damaged.filled();
  const { queueOffset } = driven.output;
  driven.kill();
  driven.damage({ ...given, record: -1, bit: 0 });
  (await driven.open()).rawLog.repairFrom(NO_ANSWER);
  await driven.pass(given.waitMs);
  const next = queueOffset + Number(given.byte === 100);
  expect(driven.append({ queueId: 3 })).toMatchObject({ status: 'stored', queueOffset: next });
});

test.each(['kill', 'close'] as const)('a %s before the repair loses nothing', async (end) => {
  const driven = await Damaged.filled();
  const served = driven.served();
  driven.kill();
  driven.damage({ record: -2, byte: 5, bit: 0 });
  (await driven.open()).rawLog.repairFrom(NO_ANSWER);
  await driven.pass(40_000);
  await driven[end]();
  await driven.open();
  await driven.pass(200);
  expect(driven.served()).toEqual(served);
});

test('a replica copies past any record that is lost', async () => {
  const property = fc.property(anyPlace, async (place) => {
    const [master, replica] = [await Damaged.filled(), new DrivenStore()];
    master.put();
    master.hasOthers = false;
    master.kill();
    const offset = master.damage({ ...place, byte: 5 });
    const { rawLog, writtenEnd } = await master.open();
    rawLog.prepareCopy(offset);
    await master.pass(200);
    const bytes = Buffer.concat(rawLog.lend(0, writtenEnd).buffers);
    expect((await replica.open()).appendRecords(bytes, 0, bytes.length)).toBe(writtenEnd);
    expect(master.store.findRecord(offset)).toBeUndefined();
  });
  await fc.assert(property, { numRuns });
});

test('a queue whose last message is lost outlasts an old snapshot, and follows a cut', async () => {
  const driven = await Damaged.filled();
  driven.hasOthers = false;
  driven.kill();
  const offset = driven.damage({ record: -1, byte: 100, bit: 0 });
  const store = await driven.open();
  await driven.pass(200);
  expect(store.alignQueues('orders', new Map(), 0)).toBe(true);
  expect(driven.served()).toHaveLength(39);
  store.truncate(offset as LogOffset);
  expect(driven.append({ queueId: 3 }).queueOffset).toBe(3);
});

test('a snapshot that comes before the repair keeps the only message of a queue', async () => {
  const driven = await Damaged.filled();
  driven.put({ topic: 'young' });
  const { logOffset, logEnd } = driven.output;
  driven.copies.set(logOffset, driven.store.rawLog.copyForRepair(logOffset) as Buffer);
  driven.put();
  driven.kill();
  driven.damage({ ...IN_PROPERTIES, record: -1 });
  (await driven.open()).alignQueues('young', new Map([[0, 1]]), logEnd);
  await driven.pass(200);
  expect(driven.servedOf('young', 0)).toHaveLength(1);
});

test('a damaged time hides no message from a search', async () => {
  const driven = await Damaged.filled();
  await driven.close();
  driven.damage({ record: 0, byte: 5, bit: 0 });
  const store = await driven.open();
  expect(store.offsetByTime(store.topic('orders').queue(0), 1, 'LOWER')).toBe(0);
});

test.each([true, false])('a log can be cut where damage begins: unreadable %s', async (how) => {
  const driven = await Damaged.filled();
  driven.hasOthers = false;
  await driven.close();
  const offset = driven.damage({ record: 16, byte: 5, bit: 0 }, how);
  const store = await driven.open();
  store.truncate(store.rawLog.boundaryAt(offset) as LogOffset);
  expect(store.writtenEnd).toBe(offset);
});

test('a replica cuts the unconfirmed end of its log at an unreadable page that nobody has', async () => {
  const property = fc.property(fc.integer({ min: 1, max: 4 }), async (page) => {
    const driven = await Damaged.filled({}, 'b', 1);
    const [{ log }, served] = [driven, driven.served()];
    driven.kill();
    driven.host.failReads(pathOf(page * PAGE_BYTES), (page * PAGE_BYTES) % FILE_BYTES, PAGE_BYTES);
    driven.hasOthers = false;
    await driven.open({ startsAsReplica: true, confirmBy: () => 0 });
    driven.crash();
    await driven.open({ startsAsReplica: true, confirmBy: () => 0 });
    await driven.pass(200);
    expect(driven.store.facts().lacksLastFiles).toBe(true);
    driven.crash();
    const store = await driven.open();
    for (const [at, copy] of driven.copies) {
      if (at < store.appendedEnd) continue;
      if (copy.length === BLANK_BYTES) store.appendBlank(viewOf(copy));
      else store.appendRecords(copy, 0, copy.length);
    }
    store.commit();
    expect([driven.served(), driven.log === log]).toEqual([served, true]);
  });
  await fc.assert(property, { numRuns });
});

test('any other unreadable page is repaired, and what follows it stays', async () => {
  const anyStart = fc.constantFrom(
    { checkpointAt: 1 },
    { checkpointAt: 1, startsAsReplica: true },
    { checkpointAt: 1, confirmBy: () => 0 },
    { checkpointAt: 1, startsAsReplica: true, confirmBy: () => 0 },
    { checkpointAt: -1, startsAsReplica: true, confirmBy: () => 0 },
  );
  const property = fc.property(fc.nat(3), anyStart, async (page, start) => {
    const driven = await Damaged.filled({}, 'b', start.checkpointAt);
    const [{ log }, served] = [driven, driven.served()];
    driven.kill();
    driven.host.failReads(pathOf(page * PAGE_BYTES), (page * PAGE_BYTES) % FILE_BYTES, PAGE_BYTES);
    const { checkpointAt: _, ...options } = start;
    const store = await driven.open(options);
    await driven.pass(200);
    store.confirmBy(() => store.writtenEnd);
    await driven.pass(200);
    expect([driven.served(), driven.log === log]).toEqual([served, true]);
  });
  await fc.assert(property, { numRuns });
});

test('a replica opens again after it has written into an unreadable last page', async () => {
  const property = fc.property(fc.nat(3), fc.boolean(), async (added, isKilled) => {
    const driven = await Damaged.filled();
    const [served, end] = [driven.served(), driven.store.writtenEnd];
    await driven.close();
    driven.host.failReads(pathOf(end), (end - (end % PAGE_BYTES)) % FILE_BYTES, PAGE_BYTES);
    driven.hasOthers = false;
    await driven.open({ startsAsReplica: true });
    for (let count = 0; count < added; count++) driven.append({ queueId: 0, body: 'new' });
    driven.store.commit();
    if (isKilled) driven.kill();
    else await driven.close();
    driven.hasOthers = true;
    const store = await driven.open({ startsAsReplica: true });
    for (const offset of driven.copies.keys()) {
      store.awaitsRepair(offset);
      await driven.pass(10);
    }
    expect(driven.served().filter((line) => !line.endsWith('new'))).toEqual(served);
  });
  await fc.assert(property, { numRuns });
});

test('unreadable bytes that belong to no record stop no copy of the log', async () => {
  const anyCase = fc.record({
    file: fc.nat(2),
    distance: fc.oneof(fc.nat(100), fc.nat(FILE_BYTES)),
    stop: fc.constantFrom('kill', 'close'),
    hasOthers: fc.boolean(),
  });
  const property = fc.property(anyCase, async ({ distance, file, hasOthers, stop }) => {
    const driven = await Damaged.filled();
    const blanks = [...driven.copies].filter(([, { length }]) => length === BLANK_BYTES);
    const unused = (blanks[file]?.[0] ?? driven.store.writtenEnd) + BLANK_BYTES;
    const at = unused + (distance % (FILE_BYTES - (unused % FILE_BYTES)));
    // After a crash, nobody knows that the bytes after the end were unused.
    await driven[file < blanks.length ? stop : 'close']();
    driven.hasOthers = hasOthers;
    driven.host.failReads(pathOf(at), at % FILE_BYTES, 1);
    const store = await driven.open();
    await driven.pass(200);
    driven.put({ body: 'b'.repeat(FILE_BYTES - 500) });
    // A read that fails calls this.
    store.rawLog.check(0, store.writtenEnd);
    const bytes = Buffer.concat(store.rawLog.lend(0, store.writtenEnd).buffers);
    expect([bytes.length, driven.served().length]).toEqual([store.writtenEnd, 41]);
  });
  await fc.assert(property, { numRuns });
});

test('a crashed master does not give up an unreadable end of its log', async () => {
  const driven = await Damaged.filled();
  driven.kill();
  driven.damage({ ...IN_PROPERTIES, record: -1 }, true);
  await expect(driven.open()).rejects.toThrow(DiskError);
});

test('what is left of a record tells its copy from that of a diverged log', async () => {
  const diverged = await Damaged.filled({}, 'c');
  const property = fc.property(fc.nat(500), fc.boolean(), async (byte, isDiverged) => {
    const driven = await Damaged.filled();
    const [start, { length }] = [...driven.copies].at(-1) as [number, Buffer];
    await driven.reopen();
    const file = pathOf(start).slice(FOLDER.length + 1);
    driven.write(file, Buffer.alloc(50, 'z'), (start % FILE_BYTES) + byte);
    driven.mustResemble = true;
    if (isDiverged) driven.copies.set(start, diverged.copies.get(start) as Buffer);
    expect(driven.store.awaitsRepair(start)).toBe(true);
    await driven.pass(10);
    expect(driven.store.rawLog.damageCounts.repairedBytes).toBe(isDiverged ? 0 : length);
  });
  await fc.assert(property, { numRuns, examples: [[0, false]] });
});

test('the scan counts damage that nobody can repair, and asks again in its next pass', async () => {
  const driven = await Damaged.filled({ scanBytesPerSecond: 2 ** 30 });
  const { log } = driven;
  driven.hasOthers = false;
  const offset = driven.damage(IN_PROPERTIES);
  const { rawLog } = await driven.reopen();
  await driven.pass(2000);
  const bytes = driven.copies.get(offset)?.length;
  expect(rawLog.damageCounts).toMatchObject({ passes: 1, found: 1, lostBytes: bytes });
  expect(driven.served()).toHaveLength(40);
  driven.hasOthers = true;
  await driven.pass(4000);
  expect(rawLog.damageCounts).toMatchObject({ found: 1, lostBytes: 0, repairedBytes: bytes });
  expect(driven.log === log).toBe(true);
});

test('the scan keeps its rate, goes on after a restart, and rests after a pass', async () => {
  // One block in ten seconds, and each file needs one.
  const driven = await Damaged.filled({ scanBytesPerSecond: 52_429, cleanIntervalMs: 10 ** 7 });
  await driven.pass(5_135_000);
  expect(driven.store.rawLog.damageCounts.scannedBytes).toBe(2 * FILE_BYTES);
  await driven.close();
  const { rawLog, writtenEnd } = await driven.open({ scanBytesPerSecond: 2 ** 30 });
  await driven.pass(3000);
  const scannedBytes = writtenEnd - 2 * FILE_BYTES;
  expect(rawLog.damageCounts).toMatchObject({ passes: 1, scannedBytes });
});

test('a record whose whole seal is destroyed is repaired together with the next one', async () => {
  const driven = await Damaged.filled({ scanBytesPerSecond: 2 ** 30 });
  const { log } = driven;
  const next = [...driven.copies.keys()][8] as number;
  driven.write(`commitlog/${'0'.repeat(20)}`, Buffer.alloc(512, 'z'), next - 50);
  await driven.pass(1000);
  expect(driven.log === log).toBe(true);
});

test('the record before a destroyed end of the log proves its copy, wherever the damage begins', async () => {
  for (const lostBytes of [0, 1, SEAL_BYTES - 1, SEAL_BYTES, 50, 500]) {
    const driven = await Damaged.filled();
    const { copies, log } = driven;
    const [start, { length }] = [...copies].at(-1) as [number, Buffer];
    const { rawLog } = await driven.reopen();
    const lost = Buffer.alloc(lostBytes + length, LOST_BYTE);
    driven.write(pathOf(start).slice(FOLDER.length + 1), lost, (start % FILE_BYTES) - lostBytes);
    rawLog.repairFrom((wanted) => {
      const copy = copies.get(wanted.offset) as Buffer;
      const isProven = wanted
        .findWitnesses(copy)
        .some(({ bytes, offset }) => copies.get(offset)?.indexOf(bytes) === 0);
      return Promise.resolve(isProven || wanted.resembles(copy) ? copy : undefined);
    });
    rawLog.check(start);
    await driven.pass(100);
    expect([lostBytes, driven.log === log]).toEqual([lostBytes, true]);
  }
});

test('a replica refuses a changed record once, so that its master can repair it', async () => {
  const [master, replica] = [await Damaged.filled(), new DrivenStore()];
  const store = await replica.open();
  const bytes = master.copies.get(0) as Buffer;
  bytes.write('T', bytes.indexOf('tag'));
  expect(() => store.appendRecords(bytes, 0, bytes.length)).toThrow(/not match its checksum/);
  expect(store.appendRecords(bytes, 0, bytes.length)).toBe(bytes.length);
});

test('a cut removes damaged messages from their queues too', async () => {
  const driven = await Damaged.filled();
  driven.damage(IN_PROPERTIES);
  driven.store.truncate(driven.store.rawLog.recordEnd(0));
  expect(driven.served()).toHaveLength(1);
});

test.each([true, false])(
  'a start clears what follows the log, if it has room to save it: %s',
  async (hasRoom) => {
    const driven = new DrivenStore();
    await driven.open();
    driven.put({ body: 'kept' });
    const end = driven.store.writtenEnd;
    driven.put({ body: 'torn' }, { body: 'left over' });
    driven.kill();
    driven.write(`commitlog/${'0'.repeat(20)}`, Buffer.alloc(50), end);
    if (!hasRoom) driven.runtime.disk.space = () => ({ totalBytes: 1000, freeBytes: 0 });
    await driven.open();
    const hasIt = (folder: string) =>
      [...driven.files(folder).values()].join().includes('left over');
    expect([hasIt('gantry-cut'), hasIt('commitlog')]).toEqual([hasRoom, !hasRoom]);
    expect(driven.served()).toEqual(['orders/0/0 kept']);
  },
);

test('a write that a full disk has cut leaves nothing after the log', async () => {
  const driven = new DrivenStore();
  const { disk } = driven.runtime;
  const open = disk.open.bind(disk);
  disk.open = (...given) => {
    const file = open(...given);
    const write = file.write.bind(file);
    file.write = (bytes, position) => {
      write(bytes, position);
      if (bytes.includes('refused')) throw new DiskError('NoSpace', 'the disk is full');
    };
    return file;
  };
  await driven.open();
  driven.put({ body: 'refused' });
  expect(driven.host.readFile(pathOf(0)).some(Boolean)).toBe(false);
});

test('a store with a compacted topic opens, whichever record is unreadable', async () => {
  const cleanup = { isCompacted: true, keptMs: undefined };
  const property = fc.property(fc.integer({ min: -20, max: -1 }), async (record) => {
    const driven = await Damaged.filled();
    driven.store.setCleanup('orders', cleanup);
    await driven.pass(5000);
    await driven.close();
    const start = driven.damage({ record, byte: 4, bit: 0 }, true);
    (await driven.open()).setCleanup('orders', cleanup);
    driven.store.rawLog.check(start, 1);
    await driven.pass(1000);
    expect(driven.store.rawLog.copyForRepair(start)).toEqual(driven.copies.get(start));
  });
  await fc.assert(property, { numRuns });
});

import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeRecord, PROPERTIES_BYTES_MAX, SEAL_BYTES, viewOf } from '../../protocol/mod.ts';
import { byLevel } from '../../test/levels/level.ts';
import { DrivenStore, type Message } from '../../test/stores/driven-store.ts';
import { KeptRecord } from '../compaction/kept-record.ts';
import { LOST_BYTE } from './leftovers.ts';
import { ScannedRecord } from './log-scan.ts';

const FILE_BYTES = 262_144;
const record = new ScannedRecord();

async function opened(sealsRecords = true): Promise<DrivenStore> {
  const driven = new DrivenStore({ sealsRecords, commitLogFileBytes: FILE_BYTES });
  (await driven.open()).useBatches('bundles');
  return driven;
}

/** The bytes of the new record, with its header if it has one. */
function stored(driven: DrivenStore, message: Message, headerBytes = 0): Buffer {
  driven.put(message);
  expect(driven.output.status).toBe('stored');
  return driven.store.rawLog.copyForRepair(driven.output.logOffset - headerBytes) as Buffer;
}

const isIntact = (bytes: Buffer, start: number): boolean =>
  record.read(bytes, viewOf(bytes), 0, bytes.length) === bytes.length &&
  record.start === start &&
  !record.isSuspect;

const anyMessage = fc.oneof(
  fc.record({
    topic: fc.constantFrom('orders', 'long'.repeat(40)),
    body: fc.string({ maxLength: 300, size: 'max' }),
    properties: fc.dictionary(fc.constantFrom('TAGS', 'KEYS', '__CRC32#'), fc.string()),
    sysFlag: fc.constantFrom(0, 4, 8, 12),
  }),
  fc.constant({ topic: 'bundles', messages: 3 }),
  fc.constant({ properties: { __LITE_TOPIC: 'a', INNER_MULTI_DISPATCH: '%LMQ%$orders$a' } }),
);

test.each([0, 48])('any changed byte is noticed, with a header of %d bytes', async (header) => {
  const driven = await opened();
  if (header > 0) driven.store.rawLog.beginTerm(7);
  const property = fc.property(anyMessage, fc.integer({ min: 1, max: 255 }), (message, any) => {
    const bytes = stored(driven, message, header);
    const start = driven.output.logOffset - header;
    expect([isIntact(bytes, start), record.isSealed]).toEqual([true, true]);
    const isMissed = (at: number): boolean =>
      [any, 1 << ((at + any) % 8)].some((mask) => {
        const changed = Buffer.from(bytes);
        changed.writeUInt8(changed.readUInt8(at) ^ mask, at);
        return isIntact(changed, start);
      });
    expect([...bytes.keys()].filter(isMissed)).toEqual([]);
  });
  await fc.assert(property, { numRuns: byLevel({ quick: 15, gate: 60, search: 5000 }) });
});

test('a record whose end was unreadable and has been overwritten is noticed', async () => {
  const driven = await opened();
  const property = fc.property(anyMessage, (message) => {
    const bytes = stored(driven, message);
    const isMissed = (from: number): boolean =>
      isIntact(Buffer.from(bytes).fill(LOST_BYTE, from), driven.output.logOffset);
    expect([...bytes.keys()].filter(isMissed)).toEqual([]);
  });
  await fc.assert(property, { numRuns: byLevel({ quick: 15, gate: 60, search: 1000 }) });
});

test('a record of any size ends with the checksum that RocketMQ expects', async () => {
  const driven = await opened();
  const property = fc.property(fc.nat(200_000), (length) => {
    const bytes = stored(driven, { body: 'x'.repeat(length), properties: { a: 'b' } });
    const digits = Buffer.from(String(crc32(bytes.subarray(0, -20)) % 2 ** 31).padStart(10, '0'));
    expect(String(bytes.subarray(-21))).toBe(
      `\u0002__CRC32#\u0001${String(digits.reverse())}\u0002`,
    );
    expect(String(decodeRecord(bytes).properties)).toBe('a\u0001b\u0002');
  });
  await fc.assert(property, { numRuns: 30 });
});

test('a checksum that an older master has copied, or got from a client, is no damage', async () => {
  const [newer, older] = [await opened(), await opened(false)];
  const seal = String(stored(newer, {}).subarray(-SEAL_BYTES, -1));
  for (const text of [seal.slice(9), seal, `${seal}\u0002more\u0001yes`]) {
    const bytes = stored(older, { properties: { first: `one\u0002${text}` } });
    expect(isIntact(bytes, older.output.logOffset)).toBe(true);
  }
  older.kill();
  await older.open({ hasCopies: true });
  expect(older.served()).toHaveLength(3);
});

test('messages at the size limits are stored, with a seal if that fits', async () => {
  const driven = await opened();
  for (const room of [0, SEAL_BYTES - 1, SEAL_BYTES]) {
    const properties = { a: 'x'.repeat(PROPERTIES_BYTES_MAX - 3 - room) };
    for (const message of [{ properties }, { body: 'x'.repeat(FILE_BYTES - 105 - room) }]) {
      expect(isIntact(stored(driven, message), driven.output.logOffset)).toBe(true);
      expect(record.isSealed).toBe(room === SEAL_BYTES);
    }
  }
});

test('a record keeps its seal in the files of a compacted topic', async () => {
  const bytes = stored(await opened(), { properties: { KEYS: 'key' } });
  const kept = new KeptRecord();
  kept.read(bytes).moveTo(bytes, 5000);
  expect(kept.readsAt(bytes, 5000)).toBe(true);
  bytes.write('j', bytes.indexOf('key'));
  expect(kept.readsAt(bytes, 5000)).toBe(false);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ReceivedLog } from './master-link.ts';

/** Takes whole records, each with its size in front; does not take any now and then. */
class FakeStore {
  readonly records: Buffer[] = [];
  appendedEnd = 0;
  isBusy = false;

  beginAt(offset: number): void {
    this.appendedEnd = offset;
  }

  appendRecords(bytes: Buffer, start: number, end: number): number {
    let at = start;
    while (!this.isBusy && at + 4 <= end && at + bytes.readInt32BE(at) <= end) {
      const size = bytes.readInt32BE(at);
      this.records.push(Buffer.from(bytes.subarray(at, at + size)));
      this.appendedEnd += size;
      at += size;
    }
    return at;
  }
}

const anyRecord = fc.uint8Array({ maxLength: 100 }).map((content) => {
  const record = Buffer.concat([Buffer.alloc(4), content]);
  record.writeInt32BE(record.length);
  return record;
});
const anyPiece = fc.record({ bytes: fc.integer({ min: 1, max: 250 }), isBusy: fc.boolean() });

test('each record is stored once and in order, wherever the log is cut and whenever the store is busy', async () => {
  const anyPieces = fc.array(anyPiece, { minLength: 1, maxLength: 20 });
  await fc.assert(
    fc.property(fc.array(anyRecord), anyPieces, (records, pieces) => {
      const store = new FakeStore();
      const received = new ReceivedLog(store as never);
      const log = Buffer.concat(records);
      const first = 5000;
      for (let at = 0, count = 0; at < log.length; count++) {
        const piece = pieces[count % pieces.length] ?? { bytes: 1, isBusy: false };
        const end = Math.min(log.length, at + piece.bytes);
        store.isBusy = piece.isBusy && end < log.length;
        received.take(first + at, Buffer.from(log), at, end);
        at = end;
      }
      expect(store.records).toEqual(records);
    }),
  );
});

test('a gap in the log is refused', () => {
  const received = new ReceivedLog(new FakeStore() as never);
  received.take(100, Buffer.from([0, 0]), 0, 2);
  expect(() => received.take(103, Buffer.from([0]), 0, 1)).toThrow(
    'it sends the log from 103, not 102',
  );
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { TierCatalog } from './catalog.ts';

const FILE = { start: 0, end: 100, folder: 'group/0_1_a/', unused: [] } as unknown as TieredFile;
const offsets = fc.integer({ min: 100, max: 110 });

test('a file may leave a replica exactly when the record of its entry is kept, confirmed and on disk', async () => {
  const places = fc.record({
    record: offsets,
    cut: offsets,
    confirmOffset: offsets,
    flushedEnd: offsets,
  });
  await fc.assert(
    fc.property(places, ({ confirmOffset, cut, flushedEnd, record }) => {
      const catalog = new TierCatalog({
        appendedEnd: 111,
        confirmOffset,
        flushedEnd,
        minOffset: 0,
      });
      catalog.setEntry('0', FILE);
      catalog.noteRecord('0', record);
      catalog.onLost(cut);
      const isSafe = record < Math.min(cut, confirmOffset, flushedEnd);
      expect(catalog.findSettledEnd()).toBe(isSafe ? FILE.end : 0);
    }),
  );
});

test('later records of an entry do not keep its file on the disk', () => {
  const log = { appendedEnd: 100, confirmOffset: 100, flushedEnd: 100, minOffset: 0 };
  const catalog = new TierCatalog(log);
  catalog.put(FILE);
  catalog.entryOf('0');
  log.appendedEnd = log.confirmOffset = log.flushedEnd = 110;
  catalog.entryOf('0');
  expect(catalog.findSettledEnd()).toBe(FILE.end);
});

test('a new master has an entry for each file that left its disk before a cut', async () => {
  const counts = fc.record({
    shared: fc.nat(4),
    again: fc.nat(4),
    removed: fc.nat(4),
    /** A crash may undo what the catalog did at the first cut. */
    cuts: fc.subarray(['first', 'second']),
    restarts: fc.subarray(['after the cut', 'before the election']),
    /** Tiered storage may have been switched on after some log files had expired. */
    expired: fc.nat(2),
  });
  await fc.assert(
    fc.property(counts, ({ again, cuts, expired, removed, restarts, shared }) => {
      const startOf = (index: number) => 100 * (expired + index);
      const fileAt = (index: number, attempt: string) =>
        ({
          ...FILE,
          start: startOf(index),
          end: startOf(index + 1),
          folder: `group/${attempt}/`,
        }) as TieredFile;
      const log = {
        appendedEnd: 900,
        confirmOffset: 900,
        flushedEnd: 900,
        minOffset: startOf(removed),
      };
      let catalog = new TierCatalog(log);
      const restart = (): void => {
        const saved = catalog.toBody();
        catalog = new TierCatalog(log);
        catalog.load(saved);
      };
      for (let index = 0; index < 4; index++) catalog.put(fileAt(index, 'own'));
      if (cuts.includes('first')) catalog.onLost(850);
      if (restarts.includes('after the cut')) restart();
      // The next master knows only the first entries, and uploads some of the other files again.
      for (let index = shared; index < 4; index++) {
        catalog.setEntry(String(startOf(index)), undefined);
      }
      for (let index = shared; index < again; index++) catalog.put(fileAt(index, 'other'));
      if (cuts.includes('second')) catalog.onLost(840);
      if (restarts.includes('before the election')) restart();
      catalog.restoreDropped();
      const length = Math.max(shared, again, removed);
      const attemptAt = (index: number) => (index >= shared && index < again ? 'other' : 'own');
      expect(catalog.files).toEqual(Array.from({ length }, (_, at) => fileAt(at, attemptAt(at))));
      // Entries that this master removes stay removed when it is elected again.
      for (const file of catalog.files) catalog.remove(file);
      catalog.restoreDropped();
      expect(catalog.files).toEqual([]);
    }),
  );
});

test.each([
  { isOff: false, minOffset: FILE.end, restored: 1 },
  { isOff: true, minOffset: FILE.end, restored: 0 },
  // This replica was away while its group switched tiered storage off, and has copied the log anew.
  { isOff: false, minOffset: 300, restored: 0 },
])('files that the group has given up are not restored: %j', ({ isOff, minOffset, restored }) => {
  const log = { appendedEnd: 900, confirmOffset: 900, flushedEnd: 900, minOffset };
  const catalog = new TierCatalog(log);
  if (isOff) catalog.giveUpDropped();
  catalog.setEntry('0', FILE);
  catalog.setEntry('0', undefined);
  expect(catalog.isEmpty).toBe(restored === 0);
  catalog.restoreDropped();
  expect(catalog.files).toHaveLength(restored);
});

import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import { TierCatalog } from './catalog.ts';

const FILE = { start: 0, end: 100, folder: 'group/0_1_a/' } as TieredFile;
const offsets = fc.integer({ min: 100, max: 110 });

test('a file may leave a replica exactly when the record of its entry is kept, confirmed and on disk', () => {
  const places = fc.record({
    record: offsets,
    cut: offsets,
    confirmOffset: offsets,
    flushedEnd: offsets,
  });
  fc.assert(
    fc.property(places, ({ confirmOffset, cut, flushedEnd, record }) => {
      const catalog = new TierCatalog({ appendedEnd: 111, confirmOffset, flushedEnd });
      catalog.setEntry('0', FILE);
      catalog.noteRecord('0', record);
      catalog.onLost(cut);
      const isSafe = record < Math.min(cut, confirmOffset, flushedEnd);
      expect(catalog.findSettledEnd()).toBe(isSafe ? FILE.end : 0);
    }),
  );
});

/** Cleaning over simulated months of steady load. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DrivenStore } from '../test/stores/driven-store.ts';

const HOUR_MS = 3_600_000;
const KIB = 1024;
const levels = { cleanRatio: 0.5, cleanForciblyRatio: 0.7, refuseRatio: 0.9 };
const cleanIntervalMs = HOUR_MS / 4;

const message = () => ({
  body: 'b'.repeat(850),
  properties: { KEYS: 'k' },
});

interface Kept {
  readonly storedMs: number;
  readonly logOffset: number;
}

/** Hours of local time in the quarter of an hour before `wallMs`, in which one pass has run. */
const hoursBefore = (wallMs: number): number[] => [
  new Date(wallMs).getHours(),
  new Date(wallMs - cleanIntervalMs).getHours(),
];

test('files go at their hour when they have expired, earlier only if the disk fills up', async () => {
  const settings = fc.record({
    reservedHours: fc.integer({ min: 0, max: 100 }),
    deleteHours: fc.uniqueArray(fc.integer({ min: 0, max: 23 }), { minLength: 1, maxLength: 3 }),
    diskKib: fc.constantFrom(48, 96, 400),
  });
  await fc.assert(
    fc.property(settings, async ({ reservedHours, deleteHours, diskKib }) => {
      const options = { reservedHours, deleteHours, cleanIntervalMs, diskLevels: levels };
      const driven = new DrivenStore(options, {}, 1, { commitlog: diskKib * KIB });
      const store = await driven.open();
      const { clock } = driven.runtime;
      const kept: Kept[] = [];
      for (let hour = 0; hour < 30 * 24; hour++) {
        driven.put(message());
        expect(driven.output.status).toBe('stored');
        kept.push({ storedMs: clock.wallMs(), logOffset: driven.output.logOffset });
        for (let quarter = 0; quarter < 4; quarter++) {
          const ratio = store.disks.log.usedRatio;
          await driven.pass(cleanIntervalMs);
          const gone = kept.filter(({ logOffset }) => logOffset < store.minOffset);
          kept.splice(0, gone.length);
          const nowMs = clock.wallMs();
          const isHour = hoursBefore(nowMs).some((past) => deleteHours.includes(past));
          const early = gone.filter(({ storedMs }) => storedMs + reservedHours * HOUR_MS > nowMs);
          expect(early.length > 0 && ratio <= levels.cleanForciblyRatio).toBe(false);
          const isTime = isHour || ratio > levels.cleanRatio;
          expect(gone.length > 0 && !isTime).toBe(false);
          // At most a day until the next hour of cleaning, and a file that is not full yet.
          const oldestMs = nowMs - (kept[0]?.storedMs ?? nowMs);
          expect(oldestMs).toBeLessThanOrEqual((reservedHours + 24 + 2 * 8) * HOUR_MS);
        }
      }
      await driven.close();
    }),
    { numRuns: 4, seed: 11 },
  );
});

test('in a year of steady load, no part of the store grows after the first weeks', async () => {
  const driven = new DrivenStore({ cleanIntervalMs: HOUR_MS, indexEntries: 30 });
  await driven.open();
  /** The largest size of each part, in quarters of a year. */
  const quarters: Record<string, number>[] = [{}, {}, {}, {}];
  for (let day = 0; day < 364; day++) {
    const topic = `day-${String(day).padStart(3, '0')}`;
    for (let part = 0; part < 4; part++) {
      driven.put(message(), { topic });
      await driven.pass(6 * HOUR_MS);
    }
    driven.store.removeTopic(topic);
    if (day % 7 === 0) await driven.reopen();
    const most = quarters[Math.floor(day / 91)] ?? {};
    for (const [name, size] of sizesOf(driven)) most[name] = Math.max(most[name] ?? 0, size);
  }
  const [, second, , last] = quarters;
  expect(last).toEqual(second);
  expect(driven.store.minOffset).toBeGreaterThan(300 * KIB);
});

/** Number of files in each folder, and the size of the table of queues. */
function sizesOf({ options, runtime: { disk }, store }: DrivenStore): [string, number][] {
  const filesIn = (path: string): number =>
    disk
      .list(path)
      .reduce((sum, { kind, name }) => sum + (kind === 'file' ? 1 : filesIn(`${path}/${name}`)), 0);
  const counts = disk
    .list(options.folder)
    .filter(({ kind }) => kind === 'folder')
    .map(({ name }): [string, number] => [name, filesIn(`${options.folder}/${name}`)]);
  const table = disk.open(`${options.folder}/gantry-extents`, 'existing').size();
  return [...counts, ['gantry-extents', table], ['topics', store.topicNames.size]];
}

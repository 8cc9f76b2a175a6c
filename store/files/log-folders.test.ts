import { expect, test } from 'vitest';
import { byLevel } from '../../test/levels/level.ts';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';
import { findMismatches } from '../mismatches.ts';
import { hasSeveralLogFolders } from './log-folders.ts';

const MIB = 1024 * 1024;
const [A, B, C] = [`${FOLDER}/a`, `${FOLDER}/b`, `${FOLDER}/c`] as const;
const TWO = { commitLogFolder: A, moreLogFolders: [B] };

/** Each folder is a disk of its own. Eight messages fill a file. */
function drivenWith(options: Partial<DrivenStore['options']>, seed = 1): DrivenStore {
  return new DrivenStore(options, {}, seed, { a: MIB, b: MIB, c: MIB });
}

async function put(driven: DrivenStore, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    driven.put({ body: `${driven.store.writtenEnd}`.padEnd(900, '.') });
    await driven.pass(20);
  }
}

/** The numbers of the files in a folder. */
function filesIn({ runtime }: DrivenStore, folder: string): number[] {
  const files = runtime.disk.list(folder).filter(({ kind }) => kind === 'file');
  return files.map(({ name }) => Number(name) / 8192);
}

function fill({ runtime: { disk } }: DrivenStore, folder: string, ratio: number): void {
  const { freeBytes, totalBytes } = disk.space(folder);
  disk.makeFolder(`${folder}/other`);
  const file = disk.open(`${folder}/other/data`, 'create');
  file.write(Buffer.alloc(Math.floor(freeBytes - (1 - ratio) * totalBytes), 1), 0);
  file.close();
}

test('new files go to the folders in turn, and are found again', async () => {
  const driven = drivenWith(TWO);
  await driven.open();
  await put(driven, 26);
  expect([filesIn(driven, A), filesIn(driven, B)]).toEqual([
    [0, 2],
    [1, 3],
  ]);
  const served = driven.served();
  expect(served).toHaveLength(26);
  await driven.close();
  await driven.open({ commitLogFolder: B, moreLogFolders: [C, A] });
  expect(driven.served()).toEqual(served);
});

test('a read-only folder is read and gets no new file, and its files expire', async () => {
  const driven = drivenWith({ commitLogFolder: A, reservedHours: 1 });
  await driven.open();
  await put(driven, 10);
  await driven.close();
  await driven.open({ commitLogFolder: B, readOnlyLogFolders: [A] });
  await put(driven, 16);
  expect([filesIn(driven, A), filesIn(driven, B)]).toEqual([
    [0, 1],
    [2, 3],
  ]);
  expect(driven.served()).toHaveLength(26);
  expect(hasSeveralLogFolders(driven.runtime.disk, FOLDER)).toBe(true);
  await driven.pass(2 * 3_600_000);
  driven.store.clean(true);
  expect([filesIn(driven, A), filesIn(driven, B)]).toEqual([[], [3]]);
  await driven.close();
  await driven.open({ commitLogFolder: B });
  expect(hasSeveralLogFolders(driven.runtime.disk, FOLDER)).toBe(false);
});

test('a disk that fills up is passed over, and nothing is removed while another has room', async () => {
  const driven = drivenWith(TWO);
  await driven.open();
  fill(driven, A, 0.95);
  await put(driven, 26);
  driven.store.clean();
  expect([filesIn(driven, A), filesIn(driven, B)]).toEqual([[], [0, 1, 2, 3]]);
  expect(driven.store.disks.log.folder).toBe(B);
});

test.each([
  ['a disk with finished files is full', B, 0.999, false],
  ['the file that is being written just fits its disk', A, 0.99, false],
  ['the file that is being written does not fit its disk', A, 0.999, true],
])('nothing is removed if %s', async (_, folder, ratio, isFull) => {
  const driven = drivenWith(TWO);
  await driven.open();
  await put(driven, 17);
  await driven.pass(60_000);
  fill(driven, folder, ratio);
  driven.store.clean();
  expect([filesIn(driven, A), filesIn(driven, B)]).toEqual([[0, 2], [1]]);
  expect(driven.store.disks.log.usedRatio > 0.98).toBe(isFull);
});

test('a missing folder and a file in two folders are refused', async () => {
  const driven = drivenWith(TWO);
  await driven.open();
  await put(driven, 26);
  await driven.close();
  await expect(driven.open({ moreLogFolders: [C] })).rejects.toThrow('8192: it is missing');
  driven.kill();
  driven.runtime.disk.open(`${B}/${'0'.repeat(20)}`, 'create').close();
  const twice = `is both in ${A} and in ${B}. Remove the empty one in ${B}`;
  expect(findMismatches(driven.runtime.disk, driven.options).join()).toContain(twice);
  await expect(driven.open()).rejects.toThrow(twice);
});

test('a folder with the oldest files cannot be left out by mistake', async () => {
  const driven = drivenWith(TWO);
  await driven.open();
  await put(driven, 10);
  await driven.close();
  for (let attempt = 0; attempt < 2; attempt++) {
    const opening = driven.open({ commitLogFolder: B, moreLogFolders: [] });
    await expect(opening).rejects.toThrow(`it has none from ${A}`);
    driven.kill();
  }
  await driven.open();
  expect(driven.served()).toHaveLength(10);
});

test('a folder with messages cannot be left out, also if no checkpoint knows them', async () => {
  const driven = drivenWith(TWO);
  await driven.open();
  await put(driven, 10);
  for (const [listed, other] of [
    [A, B],
    [B, A],
  ] as const) {
    driven.kill();
    const opening = driven.open({ commitLogFolder: listed, moreLogFolders: [] });
    await expect(opening).rejects.toThrow(`some of its files are in ${other}`);
  }
  driven.kill();
  await driven.open();
  expect(driven.served()).toHaveLength(10);
});

test('a disk that is not mounted is noticed, also if no checkpoint knows its files', async () => {
  const driven = drivenWith({ commitLogFolder: A, moreLogFolders: [`${B}/log`] });
  await driven.open();
  await put(driven, 10);
  driven.kill();
  await driven.simulation.settle(driven.runtime.disk.remove(`${B}/log`));
  await expect(driven.open()).rejects.toThrow(`its folder ${B}/log is missing`);
  driven.kill();
  driven.runtime.disk.makeFolder(`${B}/log`);
  await driven.open();
  expect(driven.served()).toHaveLength(8);
});

test('a power failure loses no synced message and leaves no gap, also during removals', async () => {
  for (let seed = 1; seed <= byLevel({ quick: 10, gate: 40, search: 1000 }); seed++) {
    const driven = drivenWith({ ...TWO, reservedHours: 0, checkpointIntervalMs: 50 }, seed);
    await driven.open();
    for (let round = 0; round < 3; round++) {
      const { random } = driven.runtime;
      await put(driven, random.below(40));
      driven.store.clean(true);
      await put(driven, random.below(10));
      const { flushedEnd } = driven.store;
      driven.crash();
      expect((await driven.open()).writtenEnd, `seed ${seed}`).toBeGreaterThanOrEqual(flushedEnd);
    }
  }
});

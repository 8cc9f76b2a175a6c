import { describe, expect, test } from 'vitest';
import type { BackgroundDisk, Disk, FileWrite, Unsynced } from '../../runtime/mod.ts';
import { worlds } from './worlds.ts';

const FILE_BYTES = 100;
/** The real disk takes a thread for this many files. */
const MANY = 128;

function writesTo(folder: string, length: number): FileWrite[] {
  return Array.from({ length }, (_, index) => ({
    path: `${folder}/topic/${index % 4}/${index}`,
    fileBytes: FILE_BYTES,
    position: 10,
    bytes: Buffer.from(`entry ${index}`),
  }));
}

function isWritten(disk: Disk, { path, position, bytes }: FileWrite): boolean {
  if (!disk.exists(path)) return false;
  const file = disk.open(path, 'existing');
  const [found, wanted] = [Buffer.alloc(FILE_BYTES + 1), Buffer.alloc(FILE_BYTES)];
  const size = file.read(found, 0);
  file.close();
  bytes.copy(wanted, position);
  return found.subarray(0, size).equals(wanted);
}

const write = (background: BackgroundDisk, writes: FileWrite[]): Promise<number> =>
  new Promise((resolve) => {
    background.write(writes, resolve);
  });

const sync = (background: BackgroundDisk, unsynced: Unsynced): Promise<unknown> =>
  new Promise((resolve) => {
    background.sync(unsynced, resolve);
  });

describe.each(worlds)('the %s disk', (_name, inWorld) => {
  test.each([4, MANY])('writes %i files in the background, up to a failure', (count) =>
    inWorld(async ({ runtime: { disk }, folder }) => {
      const background = disk.openBackground(folder);
      const writes = writesTo(folder, count);
      const [failing, last] = writes.slice(-2) as [FileWrite, FileWrite];
      disk.makeFolder(failing.path);
      expect(await write(background, writes)).toBe(count - 2);
      expect(writes.slice(0, -2).filter((one) => !isWritten(disk, one))).toEqual([]);
      expect(disk.exists(last.path)).toBe(false);

      const ranges = [folder, last.path, writes[0]?.path ?? ''].map((path) => ({
        path,
        position: 0,
        bytes: path === folder ? 0 : FILE_BYTES,
      }));
      await new Promise<void>((resolve) => {
        background.load(ranges, resolve);
      });
      const files = ranges.slice(1).map(({ path }) => path);
      expect(
        await sync(background, { files, folders: [folder, `${folder}/none`] }),
      ).toBeUndefined();
      background.close();
    }),
  );

  test.each([16, MANY])('changes nothing after %i writes were stopped', (count) =>
    inWorld(async ({ runtime: { disk }, folder }) => {
      const background = disk.openBackground(folder);
      const writes = writesTo(folder, count);
      const running = background.write(writes, () => undefined);
      const other = disk.openBackground(folder);
      await write(other, writesTo(`${folder}/meanwhile`, 1));
      const written = running.stop();
      expect(writes.slice(0, written).filter((one) => !isWritten(disk, one))).toEqual([]);
      disk.makeFolder(`${folder}/topic`);
      disk.rename(`${folder}/topic`, `${folder}/removed`);
      await write(background, writesTo(`${folder}/later`, 4));
      expect(disk.exists(`${folder}/topic`)).toBe(false);
      background.close();
      other.close();
    }),
  );
});

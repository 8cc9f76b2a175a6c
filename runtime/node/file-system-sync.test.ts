import { statfsSync } from 'node:fs';
import { release } from 'node:os';
import { expect, test } from 'vitest';
import { FileSystemSync, reportsSyncErrors } from './file-system-sync.ts';

const [EXT4, FUSE] = [0xef53, 0x6573_5546];
const folder = import.meta.dirname;
const isSupported = reportsSyncErrors(release(), statfsSync(folder).type);
/** `/proc` is another file system. */
const unsynced = { files: [import.meta.filename, '/proc/version'], folders: [folder, '/none'] };

test.each([
  ['5.17.0', EXT4, true],
  ['6.1.0-18-amd64', EXT4, true],
  ['5.15.0-91-generic', EXT4, false],
  ['4.18.0', EXT4, false],
  ['6.1.0', FUSE, false],
])('Linux %s with the file system %i reports errors: %s', (kernel, type, expected) => {
  expect(reportsSyncErrors(kernel, type)).toBe(expected);
});

test('a sync of the file system leaves only the paths on other ones', async () => {
  const fileSystem = new FileSystemSync(folder);
  const left = isSupported ? { files: ['/proc/version'], folders: [] } : unsynced;
  expect(await fileSystem.sync(unsynced)).toEqual(left);
  fileSystem.close();
  // It waits for the data of all other tests on this disk.
}, 120_000);

test('without the package, all paths are left', async () => {
  const fileSystem = new FileSystemSync(folder, '/nowhere/main.js');
  expect(await fileSystem.sync(unsynced)).toEqual(unsynced);
  fileSystem.close();
});

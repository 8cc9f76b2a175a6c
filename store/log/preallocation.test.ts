import { expect, test } from 'vitest';
import { DiskError } from '../../runtime/mod.ts';
import { DrivenStore } from '../../test/stores/driven-store.ts';
import { FileRemover } from '../files/file-remover.ts';
import { OpenFiles } from '../files/open-files.ts';
import { Segments } from '../files/segments.ts';
import { Preallocation } from './preallocation.ts';

/** Nine of these fill a file of 8 KiB. */
const message = { body: 'b'.repeat(800) };

const logFiles = (driven: DrivenStore): string[] => [...driven.files('commitlog').keys()];

async function filledUpTo(count: number): Promise<DrivenStore> {
  const driven = new DrivenStore();
  await driven.open();
  for (let index = 0; index < count; index++) driven.put(message);
  return driven;
}

test('the next file exists and is durable before a message needs it', async () => {
  const driven = await filledUpTo(6);
  expect(logFiles(driven)).toHaveLength(1);
  driven.put(message);
  await driven.pass(100);
  expect(logFiles(driven)).toHaveLength(2);
  driven.crash();
  expect(logFiles(driven)).toHaveLength(2);
});

test('a message that needs the file earlier waits until it is durable, and is kept', async () => {
  const driven = await filledUpTo(9);
  driven.put(message, message);
  await driven.pass(100);
  driven.crash();
  await driven.open();
  expect(driven.servedOf('orders', 0)).toHaveLength(11);
});

test('a log that ends before the file continues in it, also after restarts', async () => {
  const driven = await filledUpTo(7);
  await driven.reopen();
  driven.kill();
  await driven.open();
  for (let index = 0; index < 20; index++) driven.put(message);
  expect(driven.servedOf('orders', 0)).toHaveLength(27);
  await driven.reopen();
  expect(driven.servedOf('orders', 0)).toHaveLength(27);
});

test('a file that cannot be opened again is made durable by the write that needs it', async () => {
  const driven = new DrivenStore();
  const { disk, log } = driven.runtime;
  disk.makeFolder('/log');
  const files = new OpenFiles(disk, 4);
  const deps = {
    root: '/log',
    files,
    remover: new FileRemover({ disk, log }, '/discarded', '/log'),
    unsyncedFolders: new Set<string>(),
  };
  const segments = new Segments(deps, '/log', 4096);
  const refusing = {
    open: () => {
      throw new DiskError('Other', 'too many open files');
    },
    syncFolder: (folder: string) => disk.syncFolder(folder),
    syncFolderLater: () => expect.unreachable('no background sync'),
  };
  const next = new Preallocation(segments, refusing, disk.openBackground('/log'));
  next.make();
  await driven.pass(100);
  expect(next.start).toBe(0);
  next.finishNow();
  expect(next.start).toBe(Number.POSITIVE_INFINITY);
});

test('a file that was created just before a stop is made durable after it', async () => {
  for (let passMs = 0; passMs < 12; passMs++) {
    const driven = await filledUpTo(7);
    driven.host.diskFaults.survival = 'none';
    await driven.pass(passMs);
    await driven.reopen();
    for (let index = 0; index < 4; index++) driven.put(message);
    await driven.pass(100);
    driven.crash();
    await driven.open();
    expect(driven.servedOf('orders', 0)).toHaveLength(11);
  }
});

test('a log that was cut creates the file again', async () => {
  const driven = await filledUpTo(7);
  driven.kill();
  await driven.open();
  expect(logFiles(driven)).toHaveLength(1);
  driven.put(message);
  await driven.pass(100);
  expect(logFiles(driven)).toHaveLength(2);
});

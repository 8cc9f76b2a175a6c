import { expect, test, vi } from 'vitest';
import { DirtyFiles, type DirtyFilesParts } from './dirty-files.ts';

test('a sync ends however many of its files and folders were removed meanwhile', () => {
  const paths = Array.from({ length: 80_000 }, (_, index) => `queues/${index}`);
  const parts = {
    files: { disk: { exists: () => false } },
    memory: { unsynced: new Set(paths) },
    unsyncedFolders: new Set(paths),
  };
  const ended = { done: vi.fn<() => void>(), failed: vi.fn<() => void>() };
  new DirtyFiles(parts as unknown as DirtyFilesParts).syncLater(ended);
  expect(ended.done).toHaveBeenCalledOnce();
});

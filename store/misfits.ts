/** Finds where a store of RocketMQ does not fit the options that would open it. It only reads. */
import type { Disk } from '../runtime/mod.ts';
import { findDledgerMisfit, findUsedFolders } from './files/dledger-folder.ts';
import { foldersIn, storeFolders } from './files/store-files.ts';
import { indexFileBytes } from './index/index-file.ts';
import type { StoreOptions } from './store-options.ts';

export function findMisfits(disk: Disk, options: StoreOptions): string[] {
  const { commitLogFileBytes, consumeQueueFileBytes } = options;
  const { moreLogFolders = [], readOnlyLogFolders = [] } = options;
  const { log, queues } = storeFolders(options);
  const ofEntries = findUsedFolders(disk, options).map(({ dataFolder }) => dataFolder);
  const ofQueues = foldersIn(disk, queues).flatMap((topic) =>
    foldersIn(disk, `${queues}/${topic}`).map((id) => `${queues}/${topic}/${id}`),
  );
  const ofLog = [log, ...moreLogFolders, ...readOnlyLogFolders, ...ofEntries];
  return [
    findDledgerMisfit(disk, options),
    findOtherSize(disk, ofLog, 'mappedFileSizeCommitLog', commitLogFileBytes),
    findOtherSize(disk, ofQueues, 'mappedFileSizeConsumeQueue', consumeQueueFileBytes),
    findIndexMisfit(disk, options),
  ].filter((misfit) => misfit !== undefined);
}

/** RocketMQ opens such files without a complaint, so they stay after a change of the options. */
function findIndexMisfit(disk: Disk, options: StoreOptions): string | undefined {
  if (!options.isIndexed) return undefined;
  const { index } = storeFolders(options);
  const bytes = indexFileBytes({ slots: options.indexSlots, entries: options.indexEntries });
  const misfit = findOtherSize(disk, [index], 'the size by maxHashSlotNum and maxIndexNum', bytes);
  return misfit && `${misfit}. Stop RocketMQ and remove ${index}: Gantry builds it again`;
}

/** All files of a kind have one size, so the first that has any stands for them. */
function findOtherSize(
  disk: Disk,
  folders: readonly string[],
  key: string,
  expected: number,
): string | undefined {
  for (const folder of folders) {
    const first = disk.list(folder).find(({ name }) => /^\d{17,20}$/.test(name));
    if (first === undefined) continue;
    const file = disk.open(`${folder}/${first.name}`, 'read');
    const bytes = file.size();
    file.close();
    if (bytes === expected) return undefined;
    if (bytes > 0) return `${file.path} has ${bytes} bytes, and ${key} is ${expected}`;
  }
  return undefined;
}

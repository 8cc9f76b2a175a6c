/**
 * Keeps other processes out of a store, and out of the folders of its log: a copied file may name
 * another root and the same log. RocketMQ allows only log files in those folders, so the lock of each
 * is in a folder beside it.
 */
import { type Disk, DiskError, type FolderLock, makeDurableFolder } from '../../runtime/mod.ts';
import { StoreError } from './store-error.ts';
import { storeFolders } from './store-files.ts';

/** The options of the store that matter here. */
interface LockOptions {
  readonly folder: string;
  readonly commitLogFolder?: string;
  readonly moreLogFolders?: readonly string[];
  readonly dledgerId?: string | undefined;
  readonly dledgerDataFolder?: string;
}

/** Throws a `StoreError` if one of the folders is in use. */
export async function lockStore(disk: Disk, options: LockOptions): Promise<FolderLock> {
  const locks: FolderLock[] = [];
  const release = (): void => {
    for (const lock of locks) lock.release();
  };
  try {
    locks.push(await disk.lock(options.folder));
    for (const folder of logFoldersOf(options)) {
      locks.push(...(await lockIfPossible(disk, `${folder}.gantry-lock`)));
    }
    makeStorePrivate(disk, options);
    return { release };
  } catch (error) {
    release();
    if (!isLocked(error)) throw error;
    throw new StoreError('InUse', `Cannot open ${options.folder}: ${error.message}`, {
      cause: error,
    });
  }
}

/** Earlier versions, and RocketMQ, let everybody read their files. The store's folder may have others. */
function makeStorePrivate(disk: Disk, options: LockOptions): void {
  if (disk.makePrivate === undefined) return;
  for (const folder of logFoldersOf(options)) disk.makePrivate(folder);
  for (const { name } of disk.list(options.folder)) {
    if (/^(?:config$|dledger-|gantry-)/.test(name)) disk.makePrivate(`${options.folder}/${name}`);
  }
}

function logFoldersOf(options: LockOptions): Set<string> {
  const { dledgerDataFolder, dledgerId, moreLogFolders = [] } = options;
  const ofEntries = dledgerId === undefined ? [] : (dledgerDataFolder ?? []);
  const folders = [storeFolders(options).log, ...moreLogFolders].concat(ofEntries);
  return new Set(folders.map((folder) => folder.replace(/(?<!\/)\/+$/, '')));
}

/** The broker may have no right to write beside a mount point, and it must start on a full disk. */
async function lockIfPossible(disk: Disk, folder: string): Promise<FolderLock[]> {
  try {
    makeDurableFolder(disk, folder);
    return [await disk.lock(folder)];
  } catch (error) {
    if (isLocked(error) || !(error instanceof DiskError)) throw error;
    return [];
  }
}

function isLocked(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'Locked';
}

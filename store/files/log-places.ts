/** Finds the files of a log in all folders that may have some, without opening the store. */
import type { Disk } from '../../runtime/mod.ts';
import { DledgerFolder, findUsedFolders } from './dledger-folder.ts';
import { storeFolders } from './store-files.ts';

export interface LogPlaces {
  readonly folder: string;
  readonly commitLogFolder?: string;
  readonly moreLogFolders?: readonly string[];
  readonly readOnlyLogFolders?: readonly string[];
  readonly dledgerId?: string | undefined;
  readonly dledgerDataFolder?: string;
}

/** The offset of the log's first file; undefined if it has none. */
export function findLogStart(disk: Disk, places: LogPlaces): number | undefined {
  const names = logFolders(disk, places).flatMap((folder) => findFirstFile(disk, folder) ?? []);
  return names.length === 0 ? undefined : Math.min(...names.map(Number));
}

export function logFolders(disk: Disk, options: LogPlaces): string[] {
  const { dledgerId, moreLogFolders = [], readOnlyLogFolders = [] } = options;
  const own = dledgerId === undefined ? [] : [new DledgerFolder(disk, options, dledgerId)];
  const ofEntries = [...own, ...findUsedFolders(disk, options)].map(({ dataFolder }) => dataFolder);
  return [storeFolders(options).log, ...moreLogFolders, ...readOnlyLogFolders, ...ofEntries];
}

export function findFirstFile(disk: Disk, folder: string): string | undefined {
  return disk.list(folder).find(({ name }) => /^\d{17,20}$/.test(name))?.name;
}

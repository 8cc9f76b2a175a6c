/** The folders of those parts of a store that grow with its messages. */
import type { StoreOptions } from '../store-options.ts';

export interface StoreFolders {
  readonly log: string;
  readonly queues: string;
  readonly index: string;
}

export function storeFolders({
  folder,
  commitLogFolder = `${folder}/commitlog`,
}: Pick<StoreOptions, 'folder' | 'commitLogFolder'>): StoreFolders {
  return { log: commitLogFolder, queues: `${folder}/consumequeue`, index: `${folder}/index` };
}

/** The files of the message index on disk: their names, creation and removal. */
import { type Clock, makeDurableFolder } from '../../runtime/mod.ts';
import { syncOrEnd } from '../files/fatal-sync.ts';
import type { SegmentsDeps } from '../files/segments.ts';
import { StoreError } from '../files/store-error.ts';
import { IndexFile, type IndexSize, indexFileBytes } from './index-file.ts';

const NAME = /^\d{17}$/;

export interface IndexFolderDeps extends SegmentsDeps {
  readonly clock: Pick<Clock, 'wallMs'>;
}

export class IndexFolder {
  readonly #deps: IndexFolderDeps;
  readonly #folder: string;
  readonly #size: IndexSize;
  /** Files with bytes that a power failure would lose. */
  readonly unsynced = new Set<string>();

  constructor(deps: IndexFolderDeps, folder: string, size: IndexSize) {
    this.#deps = deps;
    this.#folder = folder;
    this.#size = size;
  }

  /** The existing files, oldest first. Removes those that were cut. */
  list(mode: 'afterStop' | 'afterCrash'): IndexFile[] {
    const { files } = this.#deps;
    const bytesRight = indexFileBytes(this.#size);
    const found: IndexFile[] = [];
    const names = files.disk
      .list(this.#folder)
      .map(({ name }) => name)
      .filter((name) => NAME.test(name));
    const sizes = names.map((name) => files.open(`${this.#folder}/${name}`).size());
    // If another file has the right size, the settings are right and this file was truncated.
    const isSizeRight = sizes.includes(bytesRight);
    for (const [place, name] of names.entries()) {
      const file = new IndexFile(files, `${this.#folder}/${name}`, this.#size);
      const bytes = sizes[place] as number;
      const isCut = isSizeRight || (mode === 'afterCrash' && place === names.length - 1);
      if (bytes === bytesRight) {
        found.push(file);
      } else if (bytes === 0 || (isCut && bytes < bytesRight)) {
        // Truncated, or the process died before the new file got its size.
        this.discard(file);
      } else {
        throw new StoreError(
          'WrongFileSize',
          `Cannot open ${file.path}: it has ${bytes} bytes, ${this.#size.slots} slots and ${this.#size.entries} entries need ${bytesRight}. Configure the numbers that the store was written with, or remove ${this.#folder} to have the index rebuilt`,
        );
      }
    }
    return found;
  }

  /**
   * Creates the file that follows the one named `before`. RocketMQ names the files by local time.
   * Names must ascend even if the clock goes back.
   */
  createAfter(before: string | undefined, endTime: number, endOffset: number): IndexFile {
    const byClock = BigInt(nameFor(this.#deps.clock.wallMs()));
    const byOrder = before === undefined ? 0n : BigInt(before) + 1n;
    return this.create(byClock > byOrder ? byClock : byOrder, endTime, endOffset);
  }

  /** The new file continues where another one ended. */
  create(wanted: bigint, endTime: number, endOffset: number): IndexFile {
    const { files } = this.#deps;
    makeDurableFolder(files.disk, this.#folder);
    let name = wanted;
    // Skip names of files that are still being removed.
    while (files.disk.exists(this.#pathOf(name))) name++;
    const file = new IndexFile(files, this.#pathOf(name), this.#size);
    file.create(endTime, endOffset);
    syncOrEnd(() => files.disk.syncFolder(this.#folder));
    return file;
  }

  #pathOf(name: bigint): string {
    return `${this.#folder}/${String(name).padStart(17, '0')}`;
  }

  discard(file: IndexFile): void {
    this.unsynced.delete(file.path);
    this.#deps.files.close(file.path);
    this.#deps.remover.discardUnique(file.path);
    this.#deps.unsyncedFolders.add(this.#folder);
  }
}

/** The local time as `yyyyMMddHHmmssSSS`. */
function nameFor(wallMs: number): string {
  const time = new Date(wallMs);
  const two = (number: number): string => String(number).padStart(2, '0');
  return [
    String(time.getFullYear()).padStart(4, '0'),
    two(time.getMonth() + 1),
    two(time.getDate()),
    two(time.getHours()),
    two(time.getMinutes()),
    two(time.getSeconds()),
    String(time.getMilliseconds()).padStart(3, '0'),
  ].join('');
}

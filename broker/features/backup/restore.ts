/**
 * Unpacks a backup into the folder of a store. The folder is renamed to its final name only when all
 * files are on disk, so a broker never starts on an incomplete restore.
 */
import { type Disk, makeDurableFolder, type OpenFile } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import { BLOCK_BYTES, paddingAfter, readTarHeader } from './tar.ts';

/** The file names that an archive may contain. An archive with any other name is refused. */
const NAME =
  /^(?:\.\/)?((?:config\/|commitlog\/|gantry-light\/|compaction\/\w+\/[\w%|-]+\/\d+\/)?\w[\w.-]*)$/;
const END = Buffer.alloc(BLOCK_BYTES);

/** Throws `StoreError` or `DiskError`. After an error, no store is left in `folder`. */
export async function restore(
  disk: Disk,
  folder: string,
  archive: AsyncIterable<Buffer>,
): Promise<void> {
  if (disk.list(folder).length > 0) {
    throw new StoreError(
      'Backup',
      `Cannot restore into ${folder}: it is not empty. Name a new folder, or remove this one first`,
    );
  }
  const beside = `${folder}.restoring`;
  if (disk.exists(beside)) await disk.remove(beside);
  makeDurableFolder(disk, beside);
  try {
    await unpack(disk, beside, new Input(archive));
    disk.rename(beside, folder);
  } catch (error) {
    await disk.remove(beside);
    throw error;
  }
  disk.syncFolder(folder.slice(0, folder.lastIndexOf('/')) || '/');
}

/** All unpacked files are on disk when it resolves. */
async function unpack(disk: Disk, folder: string, input: Input): Promise<void> {
  let hasStore = false;
  for (;;) {
    const block = await input.take(BLOCK_BYTES);
    if (block.equals(END)) break;
    const header = readTarHeader(block);
    const name = NAME.exec(header?.name ?? '')?.[1];
    if (header === undefined || name === undefined) {
      throw new StoreError(
        'Backup',
        'Cannot restore this archive: it was not made by `gantry backup`, or it is damaged',
      );
    }
    await unpackFile(disk, `${folder}/${name}`, { input, bytes: header.bytes });
    hasStore ||= name === 'gantry.json';
  }
  if (!hasStore) {
    throw new StoreError('Backup', 'Cannot restore this archive: there is no store in it');
  }
  syncFolders(disk, folder);
}

function syncFolders(disk: Disk, folder: string): void {
  for (const { kind, name } of disk.list(folder)) {
    if (kind === 'folder') syncFolders(disk, `${folder}/${name}`);
  }
  disk.syncFolder(folder);
}

interface Content {
  readonly input: Input;
  readonly bytes: number;
}

async function unpackFile(disk: Disk, path: string, { input, bytes }: Content): Promise<void> {
  disk.makeFolder(path.slice(0, path.lastIndexOf('/')));
  const file: OpenFile = disk.open(path, 'create');
  try {
    for (let at = 0; at < bytes;) {
      const part = await input.some(bytes - at);
      file.write(part, at);
      at += part.length;
    }
    file.syncNow();
  } finally {
    file.close();
  }
  await input.take(paddingAfter(bytes));
}

export class Input {
  readonly #chunks: AsyncIterator<Buffer>;
  #left: Buffer = Buffer.alloc(0);

  constructor(archive: AsyncIterable<Buffer>) {
    this.#chunks = archive[Symbol.asyncIterator]();
  }

  async take(bytes: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (let missing = bytes; missing > 0;) {
      const part = await this.some(missing);
      parts.push(part);
      missing -= part.length;
    }
    return Buffer.concat(parts);
  }

  async some(bytesMax: number): Promise<Buffer> {
    while (this.#left.length === 0) {
      const next = await this.#chunks.next();
      if (next.done === true) {
        throw new StoreError(
          'Backup',
          'Cannot restore this archive: it is incomplete. Use another one, or copy it again',
        );
      }
      this.#left = next.value;
    }
    const part = this.#left.subarray(0, bytesMax);
    this.#left = this.#left.subarray(part.length);
    return part;
  }
}

/**
 * Replaces a small file also on a full disk. `NAME.spare` holds the room for that: it is overwritten,
 * and then changes places with the file. After a crash in between, the old version is `NAME.bak`.
 */
import { type Disk, DiskError, readBytes, readText, replaceFile } from '../../../runtime/mod.ts';

/** Durable when it returns. Throws `DiskError`. */
export function replaceWithSpare(
  disk: Disk,
  path: string,
  text: string,
  mayUseSpare: boolean,
): void {
  const [spare, former] = [`${path}.spare`, `${path}.bak`];
  const failure = findLackOfSpace(() => replaceFile(disk, path, text));
  if (failure === undefined) {
    // With room to grow, so that most elections need no further sync.
    if (readBytes(disk, spare).length < text.length) {
      findLackOfSpace(() => overwrite(disk, spare, ' '.repeat(2 * text.length)));
    }
    return;
  }
  if (!mayUseSpare) throw failure;
  if (disk.exists(path) && disk.exists(former)) disk.rename(former, spare);
  if (!disk.exists(spare)) throw failure;
  overwrite(disk, spare, text);
  move(disk, path, former);
  move(disk, spare, path);
  move(disk, former, spare);
}

/** Puts the new version in place, if a crash came between the moves. Throws `DiskError`. */
export function finishReplacing(disk: Disk, path: string): void {
  const [spare, former] = [`${path}.spare`, `${path}.bak`];
  // RocketMQ writes `NAME.bak` too. Beside an unused spare, it says nothing.
  if (disk.exists(path) || !disk.exists(former) || readText(disk, spare).trim() === '') return;
  move(disk, spare, path);
  move(disk, former, spare);
}

function move(disk: Disk, from: string, to: string): void {
  if (disk.exists(from)) disk.rename(from, to);
  disk.syncFolder(to.slice(0, to.lastIndexOf('/')));
}

function overwrite(disk: Disk, path: string, text: string): void {
  const isNew = !disk.exists(path);
  const file = disk.open(path, 'create');
  try {
    file.write(Buffer.from(text), 0);
    file.resize(Buffer.byteLength(text));
    file.syncNow();
  } finally {
    file.close();
  }
  if (isNew) disk.syncFolder(path.slice(0, path.lastIndexOf('/')));
}

function findLackOfSpace(write: () => void): DiskError | undefined {
  try {
    write();
    return undefined;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'NoSpace') return error;
    throw error;
  }
}

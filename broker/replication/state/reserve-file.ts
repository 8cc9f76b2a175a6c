/**
 * Replaces a small file even on a full disk. `NAME.spare` reserves the space: it is overwritten, and
 * then swapped with the file. After a crash during the swap, the old version is in `NAME.bak`.
 */
import { type Disk, type OpenFile, readText, replaceFile } from '../../../runtime/mod.ts';
import { requireDiskError } from '../../../store/mod.ts';

/** Replaces the file durably before it returns. Throws `DiskError`. */
export function replaceWithReserve(
  disk: Disk,
  path: string,
  text: string,
  mayUseReserve = true,
): void {
  const reserve = `${path}.spare`;
  const former = `${path}.bak`;
  const failure = findDiskError(() => replaceFile(disk, path, text));
  if (failure === undefined) {
    // Reserve twice the size, so that most elections need no additional sync.
    if (readText(disk, reserve).length >= text.length) return;
    findDiskError(() => replaceFile(disk, reserve, ' '.repeat(2 * text.length)));
    return;
  }
  if (!mayUseReserve || failure.code !== 'NoSpace') throw failure;
  if (disk.exists(path) && disk.exists(former)) disk.rename(former, reserve);
  if (!disk.exists(reserve)) throw failure;
  withFile(disk, reserve, (file) => {
    file.write(Buffer.from(text), 0);
    file.resize(Buffer.byteLength(text));
    file.syncNow();
  });
  move(disk, path, former);
  move(disk, reserve, path);
  move(disk, former, reserve);
}

/** Finishes a swap that a crash interrupted. Throws `DiskError`. */
export function finishReplacing(disk: Disk, path: string): void {
  const reserve = `${path}.spare`;
  const former = `${path}.bak`;
  // RocketMQ also writes `NAME.bak`. Only a reserve with content proves that a swap had begun.
  if (disk.exists(path) || !disk.exists(former) || readText(disk, reserve).trim() === '') return;
  move(disk, reserve, path);
  move(disk, former, reserve);
}

export function withFile(disk: Disk, path: string, use: (file: OpenFile) => void): void {
  const file = disk.open(path, 'existing');
  try {
    use(file);
  } finally {
    file.close();
  }
}

/** Calls `use`, and returns its `DiskError` if it throws one: a broker must run on a full disk. */
export function findDiskError(use: () => unknown) {
  try {
    use();
    return undefined;
  } catch (error) {
    return requireDiskError(error);
  }
}

function move(disk: Disk, from: string, to: string): void {
  if (disk.exists(from)) disk.rename(from, to);
  disk.syncFolder(to.slice(0, to.lastIndexOf('/')));
}

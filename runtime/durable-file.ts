/**
 * Replaces files atomically: writes a temporary file, syncs it and renames it. A crash leaves the
 * old version or the new one, never a mixture. Folders are created durably too: if a power cut loses a
 * folder, everything in it is lost.
 */
import type { Disk } from './disk.ts';

/** The new file is durable on return. After a `DiskError`, the file is wholly old or wholly new. */
export function replaceFile(
  disk: Disk,
  path: string,
  content: string | Buffer,
  modifiedMs?: number,
): void {
  const slash = path.lastIndexOf('/');
  const folder = slash < 0 ? '.' : path.slice(0, Math.max(1, slash));
  const beside = `${path}.tmp`;
  makeDurableFolder(disk, folder);
  const file = disk.open(beside, 'create', path);
  try {
    file.resize(0);
    file.write(typeof content === 'string' ? Buffer.from(content) : content, 0);
    if (modifiedMs !== undefined) file.setModifiedMs(modifiedMs);
    file.syncNow();
  } finally {
    file.close();
  }
  disk.rename(beside, path);
  disk.syncFolder(folder);
}

/** Returns an empty string if the file is missing. */
export function readText(disk: Disk, path: string): string {
  return readBytes(disk, path).toString();
}

/** Returns an empty buffer if the file is missing. */
export function readBytes(disk: Disk, path: string): Buffer {
  if (!disk.exists(path)) return Buffer.alloc(0);
  const file = disk.open(path, 'read');
  try {
    const bytes = Buffer.alloc(file.size());
    return bytes.subarray(0, file.read(bytes, 0));
  } finally {
    file.close();
  }
}

/** Creates `folder` and its missing parents. They are durable when the function returns. */
export function makeDurableFolder(disk: Disk, folder: string): void {
  const parents: string[] = [];
  for (let path = folder; path !== '' && !disk.exists(path);) {
    path = path.slice(0, path.lastIndexOf('/'));
    parents.push(path === '' ? '/' : path);
  }
  disk.makeFolder(folder);
  for (const parent of parents.reverse()) disk.syncFolder(parent);
}

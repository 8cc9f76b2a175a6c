/**
 * Prevents two processes from using the same folder.
 *
 * The kernel locks the file `gantry.lock`. Unlike a pid file or a socket, this
 * lock cannot go stale, and it works across containers that share a volume. `gantry.lock.holder` names
 * the process, only for the error message.
 *
 * A Java broker locks byte 0 of the file `lock` instead. We cannot take that lock, but Linux shows
 * which process holds it. A Java broker that starts after us does not notice our lock.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { DiskError, type FolderLock } from '../disk.ts';
import { translated } from './disk-errors.ts';

const OURS = 'gantry.lock';
const HOLDER = 'gantry.lock.holder';
const JAVA = 'lock';

/** The folder must exist. */
export function lockFolder(folder: string, subfolder?: string): Promise<FolderLock> {
  return new Promise((resolve) => {
    translated(`lock ${folder}`, () => statSync(folder));
    resolve(subfolder === undefined ? lockNow(folder) : lockInSubfolder(folder, subfolder));
  });
}

function lockInSubfolder(folder: string, subfolder: string): FolderLock {
  const place = join(folder, subfolder);
  translated(`lock ${folder}`, () => mkdirSync(place, { recursive: true }));
  const lock = lockNow(folder, place);
  let isHeld = true;
  const release = (): void => {
    try {
      // Remove the subfolder only once: after the release, it may belong to the next lock holder.
      if (isHeld) rmSync(place, { recursive: true });
    } catch {
      // Leftover files do no harm: the next holder reuses them.
    }
    isHeld = false;
    lock.release();
  };
  return { release };
}

function lockNow(folder: string, place = folder): FolderLock {
  const javaPid = findLockHolder(join(folder, JAVA));
  if (javaPid !== undefined) {
    throw new DiskError(
      'Locked',
      `Cannot lock ${folder}: process ${javaPid}, a RocketMQ broker, uses it. Stop it first`,
    );
  }
  const release = translated(`lock ${folder}`, () => lockFile(join(place, OURS)));
  if (release === undefined) {
    const holder = holderOf(place);
    const message = `Cannot lock ${folder}: ${holder} uses it. Stop it first, or use another folder`;
    throw new DiskError('Locked', message);
  }
  try {
    writeFileSync(join(place, HOLDER), `process ${process.pid} on ${hostname()}`);
  } catch {
    // The disk may be full. The lock works without the holder's name.
  }
  return { release };
}

function holderOf(folder: string): string {
  const pid = findLockHolder(join(folder, OURS));
  if (pid !== undefined) return `process ${pid}`;
  try {
    return readFileSync(join(folder, HOLDER), 'utf8');
  } catch {
    return 'another process';
  }
}

/** Releases the lock; may be called again. */
export type Release = () => void;

const SQLITE_BUSY = 5;

/**
 * Locks a file for one process. The kernel releases the lock when the process dies.
 *
 * Node has no API for such locks, but its built-in SQLite uses them: an exclusive transaction on an
 * empty database holds a POSIX record lock.
 *
 * Undefined if the file is already locked, by another process or by this one.
 */
export function lockFile(path: string): Release | undefined {
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite');
  const database = new DatabaseSync(path, { timeout: 0 });
  try {
    // Keep the journal in memory, so that no second file appears. The database is never written.
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
  } catch (error) {
    database.close();
    const isTaken = error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY;
    if (isTaken) return undefined;
    throw error;
  }
  return () => {
    if (database.isOpen) database.close();
  };
}

/**
 * Finds the process that holds a lock on a file, from Linux's `/proc/locks`: `1: POSIX  ADVISORY
 * WRITE 8511 fe:00:9978239 0 0` (pid, device and inode, first and last byte). Other systems have no
 * such table, and Linux omits the processes of other containers.
 */
export function findLockHolder(path: string): number | undefined {
  const file = statSync(path, { throwIfNoEntry: false });
  if (file === undefined) return undefined;
  return pidsLocking(file.ino).find((pid) => hasOpen(pid, file));
}

function readLocks(): string[] {
  try {
    return readFileSync('/proc/locks', 'utf8').split('\n');
  } catch {
    return [];
  }
}

function pidsLocking(inode: number): number[] {
  return readLocks()
    .map((line) => /POSIX\s+ADVISORY\s+WRITE\s+(\d+)\s+\S+:(\d+)\s/.exec(line))
    .filter((match) => match !== null && Number(match[2]) === inode)
    .map((match) => Number(match?.[1]))
    .filter((pid) => pid > 0);
}

/**
 * Whether the process has the file open. `/proc/locks` alone is ambiguous: inode numbers are unique
 * only within a file system, and the listed device may differ from that of `stat` (overlay, btrfs).
 */
function hasOpen(pid: number, file: { dev: number; ino: number }): boolean {
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).some((descriptor) => {
      const open = statSync(`${folder}/${descriptor}`, { throwIfNoEntry: false });
      return open?.ino === file.ino && open.dev === file.dev;
    });
  } catch {
    // The process belongs to another user, so its files are hidden. Assume that it holds the lock.
    return true;
  }
}

/** An open file. Most calls are synchronous; syncs and background reads use the thread pool. */
import {
  chmodSync,
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  futimesSync,
  openSync,
  read,
  readSync,
  statSync,
  unlinkSync,
  writeSync,
  writevSync,
} from 'node:fs';
import { assert } from '../containment.ts';
import type { DiskError, OpenFile, ReadDone } from '../disk.ts';
import { diskError, translated } from './disk-errors.ts';

const FLAGS = {
  create: constants.O_RDWR | constants.O_CREAT,
  existing: constants.O_RDWR,
  read: constants.O_RDONLY,
};

/** Others get no access, as files may hold passwords. The group keeps it, for Kubernetes' `fsGroup`. */
export const RIGHTS = { usual: 0o640, ofOwner: 0o600, ofOthers: 0o007, sticky: 0o1000 };

export function openFile(path: string, mode: keyof typeof FLAGS, replaced?: string): OpenFile {
  const descriptor = translated(`open ${path}`, () => {
    const rights = replaced === undefined ? RIGHTS.usual : rightsToReplace(path, replaced);
    return openSync(path, FLAGS[mode], rights);
  });
  return new NodeFile(path, descriptor);
}

/** Does not change paths that are meant for all users: devices, and folders such as `/tmp`. */
export function makePrivate(path: string): void {
  try {
    const found = statSync(path);
    const isOwn = (found.isFile() || found.isDirectory()) && (found.mode & RIGHTS.sticky) === 0;
    if (isOwn) chmodSync(path, found.mode & ~RIGHTS.ofOthers);
  } catch {
    // Ignore it: the path is missing or has another owner, or its file system has no access rights.
  }
}

/**
 * The rights for a file that replaces `replaced`. Deletes a leftover at `path` that has wider rights.
 */
function rightsToReplace(path: string, replaced: string): number {
  const [old, leftover] = [replaced, path].map((one) => statSync(one, { throwIfNoEntry: false }));
  const rights = RIGHTS.ofOwner | ((old?.mode ?? RIGHTS.usual) & RIGHTS.usual);
  if (leftover?.isFile() && (leftover.mode & (RIGHTS.usual | RIGHTS.ofOthers) & ~rights) !== 0) {
    unlinkSync(path);
  }
  return rights;
}

class NodeFile implements OpenFile {
  readonly path: string;
  readonly #descriptor: number;
  #syncing = false;
  /** Number of calls in the thread pool that use the descriptor. */
  #running = 0;
  #closed = false;
  #mayReadDirect = process.platform === 'linux';

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.#descriptor = descriptor;
  }

  write(bytes: Buffer, position: number): void {
    this.#assertOpen();
    try {
      this.#writeFrom(bytes, 0, position);
    } catch (error) {
      throw diskError(`write ${this.path}`, error);
    }
  }

  writeAll(buffers: readonly Buffer[], position: number): void {
    this.#assertOpen();
    try {
      let written = writevSync(this.#descriptor, buffers, position);
      let start = position;
      // A full disk may accept only a part. Writing the rest then fails with the real error.
      for (const bytes of buffers) {
        if (written < bytes.length) this.#writeFrom(bytes, written, start);
        start += bytes.length;
        written = Math.max(0, written - bytes.length);
      }
    } catch (error) {
      throw diskError(`write ${this.path}`, error);
    }
  }

  read(into: Buffer, position: number): number {
    this.#assertOpen();
    let filled = 0;
    try {
      while (filled < into.length) {
        const count = readSync(
          this.#descriptor,
          into,
          filled,
          into.length - filled,
          position + filled,
        );
        if (count === 0) break;
        filled += count;
      }
    } catch (error) {
      throw diskError(`read ${this.path}`, error);
    }
    return filled;
  }

  readLater(into: Buffer, position: number, done: ReadDone): void {
    this.#assertOpen();
    this.#running++;
    this.#readInPool(into, position, done);
  }

  readDirect(into: Buffer, position: number, done: ReadDone): void {
    this.#assertOpen();
    const descriptor = this.#openDirect();
    if (descriptor === undefined) {
      this.readLater(into, position, done);
      return;
    }
    this.#running++;
    read(descriptor, into, 0, into.length, position, (error, bytes) => {
      closeSync(descriptor);
      if (error === null) {
        this.#ended();
        done(undefined, bytes);
        return;
      }
      // Fall back to ordinary reads. If the disk itself is faulty, they fail too.
      this.#mayReadDirect = false;
      this.#readInPool(into, position, done);
    });
  }

  sync(done: (error?: DiskError) => void): void {
    this.#assertOpen();
    assert(!this.#syncing, `one sync of ${this.path} at a time`);
    this.#syncing = true;
    this.#running++;
    fdatasync(this.#descriptor, (error) => {
      this.#syncing = false;
      this.#ended();
      if (error) done(diskError(`sync ${this.path}`, error));
      else done();
    });
  }

  syncNow(): void {
    this.#assertOpen();
    translated(`sync ${this.path}`, () => fdatasyncSync(this.#descriptor));
  }

  resize(bytes: number): void {
    this.#assertOpen();
    translated(`resize ${this.path}`, () => ftruncateSync(this.#descriptor, bytes));
  }

  size(): number {
    this.#assertOpen();
    return translated(`stat ${this.path}`, () => fstatSync(this.#descriptor).size);
  }

  setModifiedMs(timeMs: number): void {
    this.#assertOpen();
    try {
      futimesSync(this.#descriptor, timeMs / 1000, timeMs / 1000);
    } catch {
      // Ignore it: the file has another owner, or its file system sets all times itself.
    }
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    // Close only when no call is running, or a call could hit another file that reuses the descriptor.
    if (this.#running === 0) translated(`close ${this.path}`, () => closeSync(this.#descriptor));
  }

  /** The caller must have counted the read in `#running`. */
  #readInPool(into: Buffer, position: number, done: ReadDone): void {
    read(this.#descriptor, into, 0, into.length, position, (error, bytes) => {
      this.#ended();
      if (error) done(diskError(`read ${this.path}`, error));
      else done(undefined, bytes);
    });
  }

  /** Opens this file again with `O_DIRECT`, even if it was renamed. Undefined if that fails. */
  #openDirect(): number | undefined {
    if (!this.#mayReadDirect) return undefined;
    try {
      return openSync(`/proc/self/fd/${this.#descriptor}`, FLAGS.read | constants.O_DIRECT);
    } catch {
      this.#mayReadDirect = false;
      return undefined;
    }
  }

  #ended(): void {
    this.#running--;
    if (this.#closed && this.#running === 0) closeSync(this.#descriptor);
  }

  #writeFrom(bytes: Buffer, from: number, position: number): void {
    let written = from;
    while (written < bytes.length) {
      written += writeSync(
        this.#descriptor,
        bytes,
        written,
        bytes.length - written,
        position + written,
      );
    }
  }

  #assertOpen(): void {
    assert(!this.#closed, 'a file that is open');
  }
}

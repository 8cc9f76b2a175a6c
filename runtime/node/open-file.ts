/** A file by synchronous calls on its descriptor; `sync` and `readLater` go through the thread pool. */
import {
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  openSync,
  read,
  readSync,
  writeSync,
  writevSync,
} from 'node:fs';
import { assert } from '../assert.ts';
import type { DiskError, OpenFile } from '../disk.ts';
import { diskError, translated } from './disk-errors.ts';

const FLAGS = {
  create: constants.O_RDWR | constants.O_CREAT,
  existing: constants.O_RDWR,
  read: constants.O_RDONLY,
};

export function openFile(path: string, mode: keyof typeof FLAGS): OpenFile {
  return new NodeFile(
    path,
    translated(`open ${path}`, () => openSync(path, FLAGS[mode], 0o644)),
  );
}

class NodeFile implements OpenFile {
  readonly path: string;
  readonly #descriptor: number;
  #syncing = false;
  /** Calls in the thread pool that use the descriptor. */
  #running = 0;
  #closed = false;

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
      // A full disk may take a part; the rest is written again, so that the call says why it cannot.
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

  readLater(
    into: Buffer,
    position: number,
    done: (error?: DiskError, bytes?: number) => void,
  ): void {
    this.#assertOpen();
    this.#running++;
    read(this.#descriptor, into, 0, into.length, position, (error, bytes) => {
      this.#ended();
      if (error) done(diskError(`read ${this.path}`, error));
      else done(undefined, bytes);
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

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    // A descriptor closed under a running call could be another file's by the time it is used.
    if (this.#running === 0) translated(`close ${this.path}`, () => closeSync(this.#descriptor));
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

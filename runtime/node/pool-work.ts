/** Background work in Node's thread pool. One call runs at a time, to leave threads for log syncs. */

import {
  constants,
  existsSync,
  fstatSync,
  mkdirSync,
  rmdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { type FileHandle, mkdir, open, readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { DiskError, FileRange, FileWrite, RunningWrites, Unsynced } from '../disk.ts';
import { diskError } from './disk-errors.ts';
import { RIGHTS } from './open-file.ts';

const READ_BYTES = 256 * 1024;
/** After `stop` has waited this long for the pool to create a path, it tests if that can succeed. */
const CREATION_MS = 20;
/** If a file or folder does not exist after this time, its creation has failed. */
const CREATION_MS_MAX = 10_000;

/** All reads share this buffer, because their result is not used. */
let scratch: Buffer | undefined;

interface Creation {
  readonly path: string;
  readonly isFolder: boolean;
}

export interface SyncFailure {
  readonly error: DiskError;
  readonly mayRetry: boolean;
}

/**
 * Writes files with the help of the thread pool. The pool only creates each file and loads its pages,
 * because `stop` can neither cancel nor await a call in the pool. The caller's thread does the write
 * itself, into the page cache.
 */
export class PoolWrites implements RunningWrites {
  #count = 0;
  #isStopped = false;
  #creating: Creation | undefined;

  constructor(writes: readonly FileWrite[], done: (count: number) => void) {
    const ended = (): void => process.nextTick(done, this.#count);
    this.#writeAll(writes).then(ended, ended);
  }

  stop(): number {
    this.#isStopped = true;
    // Wait for a running creation, or the file could appear after the caller has removed its folder.
    if (this.#creating !== undefined) awaitCreation(this.#creating);
    return this.#count;
  }

  async #writeAll(writes: readonly FileWrite[]): Promise<void> {
    for (const write of writes) {
      const file = await this.#open(write.path);
      try {
        await this.#write(file, write);
      } finally {
        await file.close();
      }
    }
  }

  async #write(file: FileHandle, { bytes, fileBytes, position }: FileWrite): Promise<void> {
    this.#requireRunning();
    if (fstatSync(file.fd).size < fileBytes) await file.truncate(fileBytes);
    await readRange(file, position, bytes.length);
    this.#requireRunning();
    for (let at = 0; at < bytes.length;) {
      at += writeSync(file.fd, bytes, at, bytes.length - at, position + at);
    }
    this.#count++;
  }

  async #open(path: string): Promise<FileHandle> {
    try {
      return await open(path, 'r+');
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
    await this.#makeFolder(dirname(path));
    const create = () => open(path, constants.O_RDWR | constants.O_CREAT, RIGHTS.usual);
    return this.#create({ path, isFolder: false }, create);
  }

  /** Creates one level at a time. A recursive `mkdir` needs the event loop, which `stop` blocks. */
  async #makeFolder(path: string): Promise<void> {
    if (existsSync(path)) return;
    await this.#makeFolder(dirname(path));
    try {
      await this.#create({ path, isFolder: true }, () => mkdir(path));
    } catch (error) {
      if (!existsSync(path)) throw error;
    }
  }

  async #create<T>(creation: Creation, create: () => Promise<T>): Promise<T> {
    this.#requireRunning();
    this.#creating = creation;
    try {
      return await create();
    } finally {
      this.#creating = undefined;
    }
  }

  #requireRunning(): void {
    if (this.#isStopped) throw new Error('The writes were stopped');
  }
}

/** Blocks until the pool has created the file or folder, or has failed. */
function awaitCreation(creation: Creation): void {
  const pause = new Int32Array(new SharedArrayBuffer(4));
  for (let waitedMs = 0; waitedMs < CREATION_MS_MAX && !existsSync(creation.path); waitedMs++) {
    if (waitedMs === CREATION_MS && !canCreate(creation)) return;
    Atomics.wait(pause, 0, 0, 1);
  }
}

/** Creates and removes the path as a test. Returns false if the test fails, as on a full disk. */
function canCreate({ path, isFolder }: Creation): boolean {
  try {
    if (isFolder) mkdirSync(path);
    else writeFileSync(path, '', { flag: 'wx', mode: RIGHTS.usual });
    (isFolder ? rmdirSync : rmSync)(path);
    return true;
  } catch {
    return false;
  }
}

export async function loadInPool(ranges: readonly FileRange[], signal: AbortSignal): Promise<void> {
  for (const [path, ofFile] of Map.groupBy(ranges, (range) => range.path)) {
    if (signal.aborted) return;
    // Ignore errors: the blocking read that follows the load reports them.
    await loadFile(path, ofFile).catch(() => undefined);
  }
}

async function loadFile(path: string, ranges: readonly FileRange[]): Promise<void> {
  if (ranges[0]?.bytes === 0) {
    await readdir(path);
    return;
  }
  const file = await open(path, 'r');
  try {
    for (const { position, bytes } of ranges) await readRange(file, position, bytes);
  } finally {
    await file.close();
  }
}

async function readRange(file: FileHandle, position: number, bytes: number): Promise<void> {
  scratch ??= Buffer.allocUnsafeSlow(READ_BYTES);
  for (let at = 0; at < bytes; at += READ_BYTES) {
    await file.read(scratch, 0, Math.min(READ_BYTES, bytes - at), position + at);
  }
}

export async function syncInPool(
  { files, folders }: Unsynced,
  signal: AbortSignal,
): Promise<SyncFailure | undefined> {
  for (const [index, path] of [...files, ...folders].entries()) {
    if (signal.aborted) break;
    let file: FileHandle | undefined;
    try {
      file = await open(path, 'r');
      await (index < files.length ? file.datasync() : file.sync());
    } catch (error) {
      const mayRetry = file === undefined;
      if (!mayRetry || !isMissing(error)) {
        return { error: diskError(`sync ${path}`, error), mayRetry };
      }
    } finally {
      await file?.close().catch(() => undefined);
    }
  }
  return undefined;
}

function isMissing(error: unknown): boolean {
  return diskError('open', error).code === 'NotFound';
}

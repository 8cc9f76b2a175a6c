/**
 * Background work in Node's thread pool, one call at a time, because syncs of the log need threads
 * too.
 */
import { constants, existsSync, fstatSync, writeSync } from 'node:fs';
import { type FileHandle, mkdir, open, readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { FileRange, FileWrite, RunningWrites, Unsynced } from '../background-disk.ts';
import type { DiskError } from '../disk-error.ts';
import { diskError } from './disk-errors.ts';

const READ_BYTES = 256 * 1024;
/** A creation that has not happened after this time has failed. */
const CREATION_MS_MAX = 10_000;

/** All reads share it, because their result is not used. */
let scratch: Buffer | undefined;

export interface SyncFailure {
  readonly error: DiskError;
  readonly mayRetry: boolean;
}

/**
 * A call in the pool can neither be cancelled nor awaited by `stop`. So the pool only creates the
 * file and loads the pages, and the caller's thread then writes to the cache.
 */
export class PoolWrites implements RunningWrites {
  #count = 0;
  #isStopped = false;
  /** The missing file or folder that the pool is creating. */
  #creating: string | undefined;

  constructor(writes: readonly FileWrite[], done: (count: number) => void) {
    const ended = (): void => process.nextTick(done, this.#count);
    this.#writeAll(writes).then(ended, ended);
  }

  stop(): number {
    this.#isStopped = true;
    // Otherwise the name could appear after the caller has removed its folder.
    const path = this.#creating;
    const pause = new Int32Array(new SharedArrayBuffer(4));
    for (let waitedMs = 0; waitedMs < CREATION_MS_MAX; waitedMs++) {
      if (path === undefined || existsSync(path)) break;
      Atomics.wait(pause, 0, 0, 1);
    }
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
    for (let at = 0; at < bytes.length; ) {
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
    const folder = dirname(path);
    if (!existsSync(folder)) await this.#create(folder, () => mkdir(folder, { recursive: true }));
    return this.#create(path, () => open(path, constants.O_RDWR | constants.O_CREAT, 0o644));
  }

  async #create<T>(path: string, create: () => Promise<T>): Promise<T> {
    this.#requireRunning();
    this.#creating = path;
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

export async function loadInPool(ranges: readonly FileRange[], signal: AbortSignal): Promise<void> {
  for (const [path, ofFile] of Map.groupBy(ranges, (range) => range.path)) {
    if (signal.aborted) return;
    // The blocking call that follows reports the error.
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

/**
 * Syncs a whole file system with Linux's `syncfs`, through the optional package koffi (ADR 34). The
 * package is loaded in a thread that ends after the call, so it delays no request and keeps no memory.
 *
 * `syncfs` reports only the writes that failed after its file descriptor was opened. So the descriptor
 * is opened before the first write and stays open.
 */
import { closeSync, openSync, statfsSync } from 'node:fs';
import { release } from 'node:os';
import type { MessagePort } from 'node:worker_threads';
import type { Unsynced } from '../disk.ts';
import { diskError } from './disk-errors.ts';
import type { SyncFailure } from './pool-work.ts';
import { startThread } from './threads.ts';

/** The supported file systems. On others, such as FUSE, `syncfs` may succeed and do nothing. */
const FILE_SYSTEMS = { ext4: 0xef53, xfs: 0x5846_5342, btrfs: 0x9123_683e };
/** Before Linux 5.8, `syncfs` reports no errors. Before 5.17, it misses errors of the journal. */
const KERNEL_MIN = { major: 5, minor: 17 };
/** A message to the thread has at most this many paths, because it is copied in one step. */
const MESSAGE_PATHS = 2048;

interface Start {
  readonly descriptor: number;
  /** Where to look for the package. */
  readonly from: string;
}

/** `elsewhere` lists the paths on other file systems, which the sync has not covered. */
type Result = { readonly elsewhere: readonly string[] } | { readonly failure: string };

export function reportsSyncErrors(kernel: string, fileSystem: number): boolean {
  const [major = 0, minor = 0] = kernel.split('.').map((part) => Number.parseInt(part, 10));
  const isNew = major === KERNEL_MIN.major ? minor >= KERNEL_MIN.minor : major > KERNEL_MIN.major;
  return isNew && Object.values(FILE_SYSTEMS).includes(fileSystem);
}

export class FileSystemSync {
  readonly #folder: string;
  readonly #from: string;
  /** Undefined if `syncfs` cannot be used. */
  #descriptor: number | undefined;

  constructor(folder: string, from: string = import.meta.url) {
    this.#folder = folder;
    this.#from = from;
    try {
      if (process.platform === 'linux' && reportsSyncErrors(release(), statfsSync(folder).type)) {
        this.#descriptor = openSync(folder, 'r');
      }
    } catch {
      // Ignore the error. Without the descriptor, each file is synced separately.
    }
  }

  /** Syncs the file system. Resolves to the paths that must still be synced separately. */
  async sync(unsynced: Unsynced): Promise<Unsynced | SyncFailure> {
    if (this.#descriptor === undefined) return unsynced;
    const { files, folders } = unsynced;
    const result = await this.#run(this.#descriptor, files.concat(folders));
    if (result === undefined) {
      this.close();
      return unsynced;
    }
    if ('failure' in result) {
      return {
        error: diskError(`sync the disk of ${this.#folder}`, result.failure),
        mayRetry: false,
      };
    }
    const left = new Set(result.elsewhere);
    if (left.size === 0) return { files: [], folders: [] };
    const isLeft = (path: string): boolean => left.has(path);
    return { files: files.filter(isLeft), folders: folders.filter(isLeft) };
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  /** Resolves to undefined if the package or the thread is not available. */
  #run(descriptor: number, paths: readonly string[]): Promise<Result | undefined> {
    return new Promise((resolve) => {
      const worker = startThread(syncFileSystem, { descriptor, from: this.#from });
      if (worker === undefined) resolve(undefined);
      let sent = 0;
      worker?.on('message', (result: Result | undefined) => {
        if (result !== undefined) resolve(result);
        else worker.postMessage(paths.slice(sent, sent + MESSAGE_PATHS), []);
        sent += MESSAGE_PATHS;
      });
      worker?.on('error', () => resolve(undefined));
    });
  }
}

/** The program of the thread. It asks for paths until it gets an empty list, and then syncs. */
function syncFileSystem(port: MessagePort, { descriptor, from }: Start): void {
  const fs = process.getBuiltinModule('node:fs');
  const load = process.getBuiltinModule('node:module').createRequire(from);
  const koffi = load('koffi') as {
    load(library: null): { func(declaration: string): (descriptor: number) => number };
    errno(): number;
  };
  const syncfs = koffi.load(null).func('int syncfs(int)');
  const device = fs.fstatSync(descriptor).dev;
  const elsewhere: string[] = [];

  function sync(): Result {
    if (syncfs(descriptor) !== 0) return { failure: `syncfs failed with error ${koffi.errno()}` };
    try {
      // Flush again: ext4 without a journal writes its metadata after flushing the device's cache.
      fs.fsyncSync(descriptor);
      return { elsewhere };
    } catch (error) {
      return { failure: String(error) };
    }
  }

  port.on('message', (paths: readonly string[]) => {
    for (const path of paths) {
      const found = fs.statSync(path, { throwIfNoEntry: false });
      if (found !== undefined && found.dev !== device) elsewhere.push(path);
    }
    port.postMessage(paths.length > 0 ? undefined : sync(), []);
    if (paths.length === 0) port.close();
  });
  port.postMessage(undefined, []);
}

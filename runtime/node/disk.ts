/** The real disk, on `node:fs`. */
import {
  closeSync,
  type Dirent,
  fsync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  type StatsFs,
  statfsSync,
  statSync,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import type { Disk, DiskSpace, FolderEntry } from '../disk.ts';
import { NodeBackgroundDisk } from './background-disk.ts';
import { diskError, translated } from './disk-errors.ts';
import { lockFolder } from './folder-lock.ts';
import { measureHeap } from './heap.ts';
import { makePrivate, openFile } from './open-file.ts';

const BOOT_ID = '/proc/sys/kernel/random/boot_id';
const LIMITS = '/proc/self/limits';

export const nodeDisk: Disk = {
  // Use the container's memory limit if there is one, because it includes the page cache.
  memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
  measureHeap,
  openFilesMax: Number(/^Max open files +(\d+)/m.exec(readKernelFile(LIMITS))?.[1] ?? Infinity),
  bootId: readKernelFile(BOOT_ID),
  open: openFile,
  openBackground: (folder) => new NodeBackgroundDisk(folder),
  makePrivate,
  followLinks: (path) => translated(`resolve ${path}`, () => realpathSync(path)),
  allocate,
  exists,
  modifiedMs: (path) => Math.round(translated(`stat ${path}`, () => statSync(path).mtimeMs)),
  list,
  makeFolder(folder) {
    translated(`make ${folder}`, () => mkdirSync(folder, { recursive: true }));
  },
  rename(from, to) {
    translated(`rename ${from} to ${to}`, () => renameSync(from, to));
  },
  async remove(path) {
    try {
      await rm(path, { recursive: true, force: true });
    } catch (error) {
      throw diskError(`remove ${path}`, error);
    }
  },
  syncFolder(folder) {
    translated(`sync ${folder}`, () => {
      const descriptor = openSync(folder, 'r');
      try {
        fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
    });
  },
  syncFolderLater(folder, done) {
    const descriptor = translated(`sync ${folder}`, () => openSync(folder, 'r'));
    fsync(descriptor, (error) => {
      closeSync(descriptor);
      if (error) done(diskError(`sync ${folder}`, error));
      else done();
    });
  },
  space,
  lock: lockFolder,
};

const WASM_PAGE_BYTES = 65_536;
declare const WebAssembly: { Memory: new (pages: object) => { readonly buffer: ArrayBuffer } };

/** Allocates page-aligned memory. In Node, only WebAssembly memory is aligned like that. */
function allocate(bytes: number): Buffer {
  const pages = bytes / WASM_PAGE_BYTES;
  try {
    return Buffer.from(new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer);
  } catch {
    // WebAssembly memory needs gigabytes of address space. If a limit forbids that, use plain memory.
    return Buffer.allocUnsafeSlow(bytes);
  }
}

function exists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (cause) {
    const error = diskError(`stat ${path}`, cause);
    if (error.code === 'NotFound') return false;
    throw error;
  }
}

function list(folder: string): FolderEntry[] {
  if (!nodeDisk.exists(folder)) return [];
  return translated(`list ${folder}`, () =>
    readdirSync(folder, { withFileTypes: true })
      .map((entry) => ({ name: entry.name, kind: kindOf(folder, entry) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  );
}

/** Follows symbolic links, as all other calls do. */
function kindOf(folder: string, entry: Dirent): FolderEntry['kind'] {
  const target = entry.isSymbolicLink()
    ? statSync(join(folder, entry.name), { throwIfNoEntry: false })
    : entry;
  return target?.isDirectory() === true ? 'folder' : 'file';
}

function space(folder: string): DiskSpace {
  return spaceOf(translated(`measure ${folder}`, () => statfsSync(folder)));
}

type BlockCounts = Pick<StatsFs, 'blocks' | 'bfree' | 'bavail' | 'bsize'>;

/** `bfree` includes the blocks that are reserved for root, and `bavail` does not. */
export function spaceOf({ blocks, bfree, bavail, bsize }: BlockCounts): DiskSpace {
  return { totalBytes: (blocks - bfree + bavail) * bsize, freeBytes: bavail * bsize };
}

/** Returns an empty string on systems other than Linux. */
function readKernelFile(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}

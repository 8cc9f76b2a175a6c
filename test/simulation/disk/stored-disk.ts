/**
 * The content of a host's disk. Written data survives the end of a process; synced data survives a
 * power cut. Faults are set from outside and drawn from the seed.
 */
import { DiskError, type DiskSpace } from '../../../runtime/mod.ts';
import { Bandwidth } from '../core/bandwidth.ts';
import type { Prng } from '../core/prng.ts';
import type { Process } from '../core/process.ts';
import { PageCache } from './page-cache.ts';
import { PAGE_BYTES, StoredFile, type Survival } from './stored-file.ts';
import { StoredFolder, type StoredNode } from './stored-folder.ts';
import { ROOT, type Volume, type VolumeSizes, Volumes } from './volumes.ts';

/** What is wrong with a disk; may be changed while it is in use. */
export interface DiskFaults {
  /** No new space can be allocated; existing pages can still be overwritten. */
  full: boolean;
  /** The disks have this size instead of their own, and another program uses a part of each. */
  crowded: { readonly totalBytes: number; readonly foreignBytes: number } | undefined;
  /** Not even an empty file or folder can be made, as on a full XFS or without free inodes. */
  createsNothing: boolean;
  /** Shortest and longest duration of a sync. */
  syncUsMin: number;
  syncUsMax: number;
  /** Shortest and longest duration of an asynchronous read. */
  readUsMin: number;
  readUsMax: number;
  /** The bandwidth that syncs and asynchronous reads share. Other calls use the page cache. */
  bytesPerSecond: number;
  /** Syncs report success but do nothing. Used to show that a check can fail. */
  syncsNothing: boolean;
  /** Every sync fails, and what it covered is not durable. */
  syncFails: boolean;
  /** How much unsynced data survives a power cut; if absent, random each time. */
  survival: Survival | undefined;
}

/** Shared by the successive processes of a host. */
export class StoredDisk {
  readonly faults: DiskFaults;
  readonly prng: Prng;
  readonly bandwidth: Bandwidth;
  readonly cache = new PageCache();
  readonly locks = new Map<StoredNode, Process>();
  /** How often it has begun to refuse writes for lack of space. */
  overflows = 0;
  #isOverflowing = false;
  #root = new StoredFolder();
  readonly #volumes: Volumes;
  #bootId: string;

  constructor(prng: Prng, sizes: VolumeSizes, faults: Partial<DiskFaults>, machine = 'machine') {
    this.prng = prng;
    this.#bootId = machine;
    this.#volumes = new Volumes(sizes);
    for (const folder of Object.keys(sizes)) if (folder !== ROOT) this.#mount(folder);
    this.faults = {
      full: false,
      crowded: undefined,
      createsNothing: false,
      syncUsMin: 100,
      syncUsMax: 2_000,
      readUsMin: 50,
      readUsMax: 5_000,
      bytesPerSecond: Infinity,
      syncsNothing: false,
      syncFails: false,
      survival: undefined,
      ...faults,
    };
    this.bandwidth = new Bandwidth(this.faults);
  }

  get bootId(): string {
    return this.#bootId;
  }

  crash(): void {
    this.#bootId += '+';
    const survival = this.faults.survival ?? this.prng.pick(['none', 'all', 'some', 'some']);
    this.#root.crash(this.prng, survival);
    this.recount();
  }

  snapshot(): StoredFolder {
    return this.#root.copy();
  }

  /** Replaces all content: with that of a snapshot, or with nothing. */
  restore(snapshot: StoredFolder | undefined): void {
    this.#root = snapshot?.copy() ?? new StoredFolder();
    this.recount();
  }

  /** Takes a page that is free, or throws. */
  takePage(path: string): void {
    const volume = this.#volumes.of(path);
    const isFull = this.#freeBytesOf(volume) < PAGE_BYTES;
    if (isFull && !this.#isOverflowing) this.overflows++;
    this.#isOverflowing = isFull;
    if (isFull) throw new DiskError('NoSpace', `Cannot write ${path}: the disk is full`);
    volume.usedPages++;
  }

  /** After pages may have become free. */
  recount(): void {
    this.#volumes.recount((path) => this.find(path));
  }

  spaceAt(path: string): DiskSpace {
    const volume = this.#volumes.of(path);
    const { totalBytes } = this.faults.crowded ?? volume;
    return { totalBytes, freeBytes: this.#freeBytesOf(volume) };
  }

  usedBytesAt(path: string): number {
    return this.#volumes.of(path).usedPages * PAGE_BYTES;
  }

  isOneDisk(path: string, other: string): boolean {
    return this.#volumes.of(path) === this.#volumes.of(other);
  }

  #freeBytesOf({ totalBytes, usedPages }: Volume): number {
    const { crowded, full } = this.faults;
    const ownBytes = crowded === undefined ? totalBytes : crowded.totalBytes - crowded.foreignBytes;
    return full ? 0 : Math.max(0, ownBytes - usedPages * PAGE_BYTES);
  }

  /** A mount point exists at every start, also after a power cut. */
  #mount(folder: string): void {
    this.makeFolder(folder);
    for (let path = folder; path !== ''; path = path.slice(0, path.lastIndexOf('/'))) {
      const node = this.find(path.slice(0, path.lastIndexOf('/')));
      if (node instanceof StoredFolder) node.sync();
    }
  }

  find(path: string): StoredNode | undefined {
    return this.#follow(namesOf(path));
  }

  #follow(names: readonly string[]): StoredNode | undefined {
    let node: StoredNode | undefined = this.#root;
    for (const name of names) {
      node = node instanceof StoredFolder ? node.find(name) : undefined;
    }
    return node;
  }

  requireFile(path: string): StoredFile {
    const node = this.find(path);
    if (!(node instanceof StoredFile)) throw notFound(`find the file ${path}`);
    return node;
  }

  /** The folder that holds `path`, and what `path` is called there. */
  requireParent(path: string, action: string): { folder: StoredFolder; name: string } {
    const names = namesOf(path);
    const name = names.at(-1);
    const folder = this.#follow(names.slice(0, -1));
    if (!(folder instanceof StoredFolder) || name === undefined) {
      throw notFound(action);
    }
    return { folder, name };
  }

  makeFolder(path: string): void {
    let folder = this.#root;
    for (const name of namesOf(path)) {
      let next = folder.find(name);
      if (next === undefined) {
        next = new StoredFolder();
        folder.put(name, next);
      }
      if (!(next instanceof StoredFolder)) {
        throw new DiskError('Exists', `Cannot make ${path}: it exists already`);
      }
      folder = next;
    }
  }
}

/** The same few paths are used again and again. It is emptied when it is full. */
const splitPaths = new Map<string, readonly string[]>();
const SPLIT_PATHS_MAX = 4096;

function namesOf(path: string): readonly string[] {
  let names = splitPaths.get(path);
  if (names === undefined) {
    if (splitPaths.size === SPLIT_PATHS_MAX) splitPaths.clear();
    names = path.split('/').filter((name) => name !== '' && name !== '.');
    splitPaths.set(path, names);
  }
  return names;
}

export function notFound(action: string): DiskError {
  return new DiskError('NotFound', `Cannot ${action}: there is no such file or folder`);
}

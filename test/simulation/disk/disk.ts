/** The disk as a process on a simulated host uses it; what is on it is in `stored-disk.ts`. */
import {
  type BackgroundDisk,
  type Disk,
  DiskError,
  type DiskSpace,
  type FolderEntry,
  type FolderLock,
  type OpenFile,
} from '../../../runtime/mod.ts';
import type { Process } from '../core/process.ts';
import { SimulatedBackground } from './background.ts';
import { SimulatedFile } from './open-file.ts';
import { notFound, type StoredDisk } from './stored-disk.ts';
import { StoredFile } from './stored-file.ts';
import { StoredFolder } from './stored-folder.ts';

const MEMORY_BYTES = 2_684_354_560;

/** The disk as one process uses it. */
export class SimulatedDisk implements Disk {
  readonly memoryBytes: number = MEMORY_BYTES;
  readonly measureHeap = (): number => 0;
  readonly openFilesMax: number = Number.POSITIVE_INFINITY;
  readonly #stored: StoredDisk;
  readonly #process: Process;
  readonly #findMounted: (path: string) => string | undefined;

  constructor(
    stored: StoredDisk,
    process: Process,
    findMounted: (path: string) => string | undefined,
  ) {
    this.#findMounted = findMounted;
    this.#stored = stored;
    this.#process = process;
  }

  get bootId(): string {
    return this.#stored.bootId;
  }

  allocate(bytes: number): Buffer {
    return Buffer.allocUnsafeSlow(bytes);
  }

  open(path: string, mode: 'create' | 'existing'): OpenFile {
    this.#process.assertAlive();
    const mounted = this.#findMounted(path);
    if (mounted !== undefined) return readOnly(Buffer.from(mounted));
    const action = `open ${path}`;
    const { folder, name } = this.#stored.requireParent(path, action);
    let node = folder.find(name);
    this.#stored.cache.lookUp(path, node !== undefined || mode === 'create');
    if (node === undefined && mode === 'create') {
      this.#create(path);
      node = new StoredFile();
      folder.put(name, node);
    }
    if (node === undefined) throw notFound(action);
    if (node instanceof StoredFolder) {
      throw new DiskError('Other', `Cannot ${action}: it is a folder`);
    }
    return new SimulatedFile({ path, file: node, disk: this.#stored, process: this.#process });
  }

  openBackground(): BackgroundDisk {
    return new SimulatedBackground(this, this.#stored, this.#process);
  }

  exists(path: string): boolean {
    if (this.#findMounted(path) !== undefined) return true;
    const exists = this.#stored.find(path) !== undefined;
    this.#stored.cache.lookUp(path, exists);
    return exists;
  }

  modifiedMs(path: string): number {
    return this.#stored.requireFile(path).modifiedMs;
  }

  list(folder: string): FolderEntry[] {
    this.#stored.cache.list(folder);
    const node = this.#stored.find(folder);
    if (!(node instanceof StoredFolder)) return [];
    return node
      .list()
      .map(([name, entry]) => ({ name, kind: entry instanceof StoredFolder ? 'folder' : 'file' }));
  }

  makeFolder(folder: string): void {
    this.#process.assertAlive();
    if (!this.exists(folder)) this.#create(folder);
    this.#stored.makeFolder(folder);
  }

  #create(path: string): void {
    if (this.#stored.faults.createsNothing) {
      throw new DiskError('NoSpace', `Cannot create ${path}: the disk is full`);
    }
    this.#stored.cache.wait('create', path);
  }

  rename(from: string, to: string): void {
    this.#process.assertAlive();
    const action = `rename ${from} to ${to}`;
    const source = this.#stored.requireParent(from, action);
    const target = this.#stored.requireParent(to, action);
    if (!this.#stored.isOneDisk(from, to)) {
      throw new DiskError('OtherDisk', `Cannot ${action}: they are on different disks`);
    }
    if (source.folder.find(source.name) === undefined) throw notFound(action);
    source.folder.rename(source.name, target.folder, target.name);
    this.#stored.recount();
  }

  remove(path: string): Promise<void> {
    this.#process.assertAlive();
    return new Promise((resolve) => {
      this.#process.after(this.#stored.prng.between(20, 5_000), () => {
        const { folder, name } = this.#stored.requireParent(path, `remove ${path}`);
        if (folder.find(name) !== undefined) folder.remove(name);
        this.#stored.recount();
        resolve();
      });
    });
  }

  syncFolder(folder: string): void {
    this.#process.assertAlive();
    const node = this.#stored.find(folder);
    if (!(node instanceof StoredFolder)) throw notFound(`sync ${folder}`);
    this.#stored.cache.wait('sync', folder);
    if (!this.#stored.faults.syncsNothing) node.sync();
  }

  /**
   * Names that exist at the start are durable by the end. Names added meanwhile may be durable too.
   */
  syncFolderLater(folder: string, done: (error?: DiskError) => void): void {
    const { cache, faults, prng } = this.#stored;
    const sync = (): void => cache.inBackground(() => this.syncFolder(folder));
    if (!this.exists(folder)) throw notFound(`sync ${folder}`);
    const isEarly = prng.between(0, 1) === 0;
    if (isEarly) sync();
    this.#process.after(prng.between(faults.syncUsMin, faults.syncUsMax), () => {
      if (!isEarly && this.exists(folder)) sync();
      done();
    });
  }

  space(folder: string): DiskSpace {
    if (this.#stored.find(folder) === undefined) throw notFound(`measure ${folder}`);
    return this.#stored.spaceAt(folder);
  }

  lock(folder: string): Promise<FolderLock> {
    return new Promise((resolve) => {
      this.#process.assertAlive();
      const { locks } = this.#stored;
      const node = this.#stored.find(folder);
      if (node === undefined) throw notFound(`lock ${folder}`);
      const holder = locks.get(node);
      if (holder?.alive === true) {
        throw new DiskError('Locked', `Cannot lock ${folder}: process ${holder.id} uses it`);
      }
      locks.set(node, this.#process);
      resolve({ release: () => locks.get(node) === this.#process && locks.delete(node) });
    });
  }
}

function readOnly(bytes: Buffer): OpenFile {
  const file: Partial<OpenFile> = {
    read: (into, position) => bytes.copy(into, 0, position),
    size: () => bytes.length,
    close: () => undefined,
  };
  return file as OpenFile;
}

/** The background work of a simulated process. Each call takes time, in which a crash may come. */
import {
  type BackgroundDisk,
  type Disk,
  DiskError,
  type FileRange,
  type FileWrite,
  type RunningWrites,
  type SyncDone,
  type Unsynced,
} from '../../../runtime/mod.ts';
import type { Process } from '../core/process.ts';
import type { StoredDisk } from './stored-disk.ts';
import { StoredFile } from './stored-file.ts';

export class SimulatedBackground implements BackgroundDisk {
  readonly #disk: Disk;
  readonly #stored: StoredDisk;
  readonly #process: Process;
  #isClosed = false;

  constructor(disk: Disk, stored: StoredDisk, process: Process) {
    this.#disk = disk;
    this.#stored = stored;
    this.#process = process;
  }

  /** Some of the writes happen early, and the file of the next one may then exist already. */
  write(writes: readonly FileWrite[], done: (count: number) => void): RunningWrites {
    let count = 0;
    let isStopped = false;
    const writeUpTo = (end: number): void => {
      while (count < end && this.#write(writes[count] as FileWrite)) count++;
    };
    this.#later(() => {
      if (isStopped) return;
      writeUpTo(this.#stored.prng.between(0, writes.length));
      const next = writes[count];
      if (next !== undefined) this.#write({ ...next, bytes: Buffer.alloc(0) });
      this.#later(() => {
        if (isStopped) return;
        writeUpTo(writes.length);
        done(count);
      });
    });
    return {
      stop: () => {
        this.#stored.cache.wait('stop writing', writes[count]?.path ?? '');
        isStopped = true;
        return count;
      },
    };
  }

  load(ranges: readonly FileRange[], done: () => void): void {
    const { bandwidth, cache } = this.#stored;
    const bytes = ranges.reduce((sum, range) => sum + range.bytes, 0);
    const transferUs = bandwidth.take(bytes, this.#process.nowUs);
    this.#later(() => {
      cache.inBackground(() => {
        for (const range of ranges) {
          if (range.bytes === 0) cache.list(range.path);
          else cache.lookUp(range.path, true);
          const node = this.#stored.find(range.path);
          if (node instanceof StoredFile) cache.read(node, range);
        }
      });
      done();
    }, transferUs);
  }

  sync(unsynced: Unsynced, done: SyncDone): void {
    this.#later(() => this.#syncFrom(0, unsynced, done));
  }

  close(): void {
    this.#isClosed = true;
  }

  #later(run: () => void, transferUs = 0): void {
    const { faults, prng } = this.#stored;
    this.#process.after(prng.between(faults.readUsMin, faults.readUsMax) + transferUs, () => {
      if (!this.#isClosed) run();
    });
  }

  #write({ path, fileBytes, position, bytes }: FileWrite): boolean {
    try {
      this.#stored.cache.inBackground(() => {
        this.#disk.makeFolder(path.slice(0, path.lastIndexOf('/')));
        const file = this.#disk.open(path, 'create');
        if (file.size() < fileBytes) file.resize(fileBytes);
        file.write(bytes, position);
        file.close();
      });
      return true;
    } catch (error) {
      if (error instanceof DiskError) return false;
      throw error;
    }
  }

  #syncFrom(from: number, unsynced: Unsynced, done: SyncDone): void {
    const { files, folders } = unsynced;
    const pathAt = (at: number): string | undefined => files[at] ?? folders[at - files.length];
    let index = from;
    // The path after the last is that of the root, which exists.
    while (this.#stored.find(pathAt(index) ?? '') === undefined) index++;
    const path = pathAt(index);
    if (path === undefined) {
      done();
      return;
    }
    const next = (error?: DiskError): void => {
      if (this.#isClosed) return;
      if (error === undefined) this.#syncFrom(index + 1, unsynced, done);
      else done(error, false);
    };
    try {
      this.#stored.cache.inBackground(() => {
        if (index < files.length) this.#disk.open(path, 'existing').sync(next);
        else this.#disk.syncFolderLater(path, next);
      });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      done(error, true);
    }
  }
}

/** An open file of a simulated process. */
import { assert, DiskError, type OpenFile, type ReadDone } from '../../../runtime/mod.ts';
import type { Process } from '../core/process.ts';
import type { StoredDisk } from './stored-disk.ts';
import type { Snapshot, StoredFile } from './stored-file.ts';

export interface SimulatedFileParts {
  readonly path: string;
  readonly file: StoredFile;
  readonly disk: StoredDisk;
  readonly process: Process;
}

export class SimulatedFile implements OpenFile {
  readonly path: string;
  readonly #file: StoredFile;
  readonly #disk: StoredDisk;
  readonly #process: Process;
  #syncing = false;
  #closed = false;
  readonly #mayGrow = (): void => this.#disk.takePage(this.path);

  constructor({ path, file, disk, process }: SimulatedFileParts) {
    this.path = path;
    this.#file = file;
    this.#disk = disk;
    this.#process = process;
  }

  write(bytes: Buffer, position: number): void {
    this.#assertUsable();
    this.#disk.cache.write(this.#file, { path: this.path, position, bytes: bytes.length });
    this.#file.write(bytes, position, this.#mayGrow);
  }

  writeAll(buffers: readonly Buffer[], position: number): void {
    this.#assertUsable();
    let start = position;
    for (const bytes of buffers) {
      this.write(bytes, start);
      start += bytes.length;
    }
  }

  read(into: Buffer, position: number): number {
    this.#assertUsable();
    this.#disk.cache.read(this.#file, { path: this.path, position, bytes: into.length });
    if (!this.#file.isReadable(position, into.length)) throw this.#failure('read');
    return this.#file.read(into, position);
  }

  readDirect(into: Buffer, position: number, done: ReadDone): void {
    this.readLater(into, position, done);
  }

  readLater(into: Buffer, position: number, done: ReadDone): void {
    this.#assertUsable();
    const { prng, faults } = this.#disk;
    const transferUs = this.#transfer(Math.min(into.length, this.#file.bytes));
    this.#process.after(prng.between(faults.readUsMin, faults.readUsMax) + transferUs, () => {
      const { cache } = this.#disk;
      const range = { path: this.path, position, bytes: into.length };
      cache.inBackground(() => cache.read(this.#file, range));
      if (!this.#file.isReadable(position, into.length)) done(this.#failure('read'));
      else done(undefined, this.#file.read(into, position));
    });
  }

  sync(done: (error?: DiskError) => void): void {
    this.#assertUsable();
    assert(!this.#syncing, `one sync of ${this.path} at a time`);
    this.#syncing = true;
    const { prng, faults } = this.#disk;
    const snapshot = faults.syncsNothing ? undefined : this.#file.beginSync();
    const transferUs = this.#transfer(bytesOf(snapshot));
    this.#process.after(prng.between(faults.syncUsMin, faults.syncUsMax) + transferUs, () => {
      this.#syncing = false;
      if (faults.syncFails) {
        if (snapshot !== undefined) this.#file.failSync(snapshot);
        done(this.#failure('sync'));
        return;
      }
      if (snapshot !== undefined) this.#file.endSync(snapshot);
      done();
    });
  }

  syncNow(): void {
    this.#assertUsable();
    this.#disk.cache.wait('sync', this.path);
    const { syncFails, syncsNothing } = this.#disk.faults;
    if (!syncsNothing) {
      const snapshot = this.#file.beginSync();
      this.#process.work(this.#transfer(bytesOf(snapshot)));
      if (syncFails) this.#file.failSync(snapshot);
      else this.#file.endSync(snapshot);
    }
    if (syncFails) throw this.#failure('sync');
  }

  resize(bytes: number): void {
    this.#assertUsable();
    const pages = this.#file.pages;
    this.#file.resize(bytes);
    if (this.#file.pages < pages) this.#disk.recount();
  }

  size(): number {
    this.#assertUsable();
    return this.#file.bytes;
  }

  setModifiedMs(timeMs: number): void {
    this.#assertUsable();
    this.#file.modifiedMs = timeMs;
  }

  close(): void {
    this.#closed = true;
  }

  #transfer(bytes: number): number {
    return this.#disk.bandwidth.take(bytes, this.#process.nowUs);
  }

  #failure(action: string): DiskError {
    return new DiskError('Other', `Cannot ${action} ${this.path}: input/output error`);
  }

  #assertUsable(): void {
    this.#process.assertAlive();
    assert(!this.#closed, 'a file that is open');
  }
}

function bytesOf(snapshot: Snapshot | undefined): number {
  return snapshot?.parts.reduce((sum, { bytes }) => sum + bytes.length, 0) ?? 0;
}

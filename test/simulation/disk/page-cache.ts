/**
 * What the kernel of a simulated host has cached, to find the calls that would block the event loop
 * while the disk works. Until the first `evict`, everything counts as cached.
 */
import type { FileRange } from '../../../runtime/mod.ts';
import { PAGE_BYTES, type StoredFile } from './stored-file.ts';

export class PageCache {
  /** The blocking calls that have needed the disk, such as `read /data/file`. */
  readonly waits: string[] = [];
  writtenBytes = 0;
  #names: Set<string> | undefined;
  #pages = new WeakMap<StoredFile, Set<number>>();
  #isInBackground = false;

  /** Drops all names and pages. */
  evict(): void {
    this.#names = new Set();
    this.#pages = new WeakMap();
  }

  /** Runs calls that another thread would make. */
  inBackground<T>(run: () => T): T {
    const before = this.#isInBackground;
    this.#isInBackground = true;
    try {
      return run();
    } finally {
      this.#isInBackground = before;
    }
  }

  /** For a call that always needs the disk. */
  wait(action: string, path: string): void {
    if (this.#names !== undefined && !this.#isInBackground) this.waits.push(`${action} ${path}`);
  }

  /** After this, it is known which names the folder does not have. */
  list(folder: string): void {
    this.lookUp(folder, true);
    this.#names?.add(`${folder}/`);
  }

  lookUp(path: string, exists: boolean): void {
    const names = this.#names;
    if (names === undefined || names.has(path)) return;
    if (!exists && names.has(path.slice(0, path.lastIndexOf('/') + 1))) return;
    this.wait('find', path);
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
      names.add(path.slice(0, end));
    }
  }

  read(file: StoredFile, range: FileRange): void {
    if (this.#names !== undefined) this.#use(file, range, 'read');
  }

  /** The kernel first reads a page that is written only in part. */
  write(file: StoredFile, range: FileRange): void {
    this.writtenBytes += range.bytes;
    if (this.#names !== undefined) this.#use(file, range, 'write');
  }

  #use(file: StoredFile, { path, position, bytes }: FileRange, action: 'read' | 'write'): void {
    const pages = this.#pages.get(file) ?? new Set();
    this.#pages.set(file, pages);
    const end = position + bytes;
    for (let page = Math.floor(position / PAGE_BYTES); page * PAGE_BYTES < end; page++) {
      const isWhole = page * PAGE_BYTES >= position && (page + 1) * PAGE_BYTES <= end;
      const needsData = file.hasPage(page) && (action === 'read' || !isWhole);
      if (needsData && !pages.has(page)) this.wait(action, path);
      pages.add(page);
    }
  }
}

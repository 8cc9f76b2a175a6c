/**
 * The content of a simulated file, twice: what processes see (`cached`) and what a power cut leaves
 * (`durable`). A sync makes durable what was written before it began. At a power cut, each unsynced
 * sector may survive or be lost.
 *
 * Both are sparse: pages that were never written read as zeros and take no space.
 */
import { assert } from '../../../runtime/mod.ts';
import type { Prng } from '../core/prng.ts';

export const PAGE_BYTES = 4096;
/** The size that a disk writes atomically. */
const SECTOR_BYTES = 512;

let freePages = Buffer.alloc(0);

type Pages = Map<number, Buffer>;

interface Span {
  from: number;
  to: number;
}

/** The data that a running sync makes durable. */
export interface Snapshot {
  readonly bytes: number;
  /** The file was truncated to this size before the writes in `parts`. */
  readonly cutAtBytes: number;
  readonly parts: readonly {
    readonly page: number;
    readonly from: number;
    readonly bytes: Buffer;
  }[];
}

/** How many unsynced sectors survive a power cut: none, all or some. */
export type Survival = 'none' | 'all' | 'some';

export class StoredFile {
  /** The time that a process has set; 0 once the file is written again. */
  modifiedMs = 0;
  #cached: Pages = new Map();
  #bytes = 0;
  readonly #durable: Pages = new Map();
  #durableBytes = 0;
  #dirty = new Map<number, Span>();
  #cutAtBytes = Infinity;
  readonly #syncing = new Set<Snapshot>();
  #unreadable: Span[] = [];

  get bytes(): number {
    return this.#bytes;
  }

  get pages(): number {
    return this.#cached.size;
  }

  /** Whether the page was ever written. Other pages read as zeros, without the disk. */
  hasPage(index: number): boolean {
    return this.#cached.has(index);
  }

  /** A durable copy of what processes see. */
  copy(): StoredFile {
    const copy = new StoredFile();
    for (const [index, page] of this.#cached) {
      copy.#cached.set(index, Buffer.from(page));
      copy.#durable.set(index, Buffer.from(page));
    }
    copy.#bytes = copy.#durableBytes = this.#bytes;
    copy.modifiedMs = this.modifiedMs;
    return copy;
  }

  /** Changes the byte in the cache and, if its page is there, on the disk. */
  flipBit(position: number, bit: number): void {
    const index = Math.floor(position / PAGE_BYTES);
    const at = position % PAGE_BYTES;
    assert(this.hasPage(index), 'a byte that was written');
    for (const page of [this.#cached.get(index), this.#durable.get(index)]) {
      page?.writeUInt8(page.readUInt8(at) ^ (1 << bit), at);
    }
  }

  /** Each of these bytes is unreadable until it is written again or cut off. */
  failReads(position: number, bytes: number): void {
    this.#unreadable.push({ from: position, to: position + bytes });
  }

  isReadable(position: number, bytes: number): boolean {
    return this.#unreadable.every(({ from, to }) => to <= position || from >= position + bytes);
  }

  #makeReadable(start: number, end: number): void {
    if (this.#unreadable.length === 0) return;
    this.#unreadable = this.#unreadable
      .flatMap(({ from, to }) => [
        { from, to: Math.min(to, start) },
        { from: Math.max(from, end), to },
      ])
      .filter(({ from, to }) => from < to);
  }

  /** Writes; `mayGrow` is asked before each page that takes space, and may throw. */
  write(bytes: Buffer, position: number, mayGrow: () => void): void {
    this.modifiedMs = 0;
    let done = 0;
    while (done < bytes.length) {
      const index = Math.floor((position + done) / PAGE_BYTES);
      const from = position + done - index * PAGE_BYTES;
      const count = Math.min(PAGE_BYTES - from, bytes.length - done);
      let page = this.#cached.get(index);
      if (page === undefined) {
        mayGrow();
        page = newPage();
        this.#cached.set(index, page);
      }
      bytes.copy(page, from, done, done + count);
      this.#touch(index, from, from + count);
      done += count;
      this.#makeReadable(position, position + done);
      this.#bytes = Math.max(this.#bytes, position + done);
    }
  }

  read(into: Buffer, position: number): number {
    const count = Math.max(0, Math.min(into.length, this.#bytes - position));
    into.fill(0, 0, count);
    let done = 0;
    while (done < count) {
      const index = Math.floor((position + done) / PAGE_BYTES);
      const from = position + done - index * PAGE_BYTES;
      const length = Math.min(PAGE_BYTES - from, count - done);
      this.#cached.get(index)?.copy(into, done, from, from + length);
      done += length;
    }
    return count;
  }

  resize(bytes: number): void {
    this.modifiedMs = 0;
    if (bytes < this.#bytes) this.#cut(bytes);
    this.#bytes = bytes;
  }

  #cut(bytes: number): void {
    this.#makeReadable(bytes, Infinity);
    for (const index of this.#cached.keys()) {
      if (index * PAGE_BYTES >= bytes) {
        this.#cached.delete(index);
        this.#dirty.delete(index);
      }
    }
    const last = Math.floor(bytes / PAGE_BYTES);
    const from = bytes - last * PAGE_BYTES;
    const page = this.#cached.get(last);
    if (page !== undefined) {
      page.fill(0, from);
      this.#touch(last, from, PAGE_BYTES);
    }
    this.#cutAtBytes = Math.min(this.#cutAtBytes, bytes);
  }

  #touch(index: number, from: number, to: number): void {
    const span = this.#dirty.get(index);
    if (span === undefined) {
      this.#dirty.set(index, { from, to });
    } else {
      span.from = Math.min(span.from, from);
      span.to = Math.max(span.to, to);
    }
  }

  beginSync(): Snapshot {
    const parts = [...this.#dirty].map(([page, { from, to }]) => ({
      page,
      from,
      bytes: Buffer.from(this.#cached.get(page)?.subarray(from, to) ?? []),
    }));
    const snapshot = { bytes: this.#bytes, cutAtBytes: this.#cutAtBytes, parts };
    this.#dirty = new Map();
    this.#cutAtBytes = Infinity;
    this.#syncing.add(snapshot);
    return snapshot;
  }

  /** Makes `snapshot` durable, and also the snapshots of earlier syncs that never ended. */
  endSync(snapshot: Snapshot): void {
    // A power cut has dropped the snapshot.
    if (!this.#syncing.has(snapshot)) return;
    for (const earlier of this.#syncing) {
      this.#syncing.delete(earlier);
      this.#cutDurable(earlier.cutAtBytes);
      for (const { page, from, bytes } of earlier.parts) this.#makeDurable(page, from, bytes);
      this.#durableBytes = earlier.bytes;
      if (earlier === snapshot) return;
    }
  }

  /** A failed sync: the kernel still marks the pages as clean, and never writes them. */
  failSync(snapshot: Snapshot): void {
    this.#syncing.delete(snapshot);
  }

  /** A power cut: `survival` and the seed decide which unsynced data survives. */
  crash(prng: Prng, survival: Survival): void {
    const survives = (): boolean =>
      survival === 'all' || (survival === 'some' && prng.chance(1, 2));
    const dirty = this.beginSync();
    let reached = this.#durableBytes;
    if (dirty.bytes < reached && survives()) {
      this.#cutDurable(dirty.bytes);
      reached = dirty.bytes;
    }
    for (const { parts } of this.#syncing) {
      for (const { page, from, bytes } of parts) {
        for (const [start, end] of sectors(from, bytes.length)) {
          if (!survives()) continue;
          this.#makeDurable(page, start, bytes.subarray(start - from, end - from));
          reached = Math.max(reached, Math.min(page * PAGE_BYTES + end, dirty.bytes));
        }
      }
    }
    // The size may be on disk before the bytes are: they read as zeros then.
    if (survives()) reached = Math.max(reached, dirty.bytes);
    this.#syncing.clear();
    this.#cutDurable(reached);
    this.#durableBytes = reached;
    this.#bytes = reached;
    this.#cached = new Map([...this.#durable].map(([index, page]) => [index, Buffer.from(page)]));
  }

  #makeDurable(index: number, from: number, bytes: Buffer): void {
    let page = this.#durable.get(index);
    if (page === undefined) {
      page = newPage();
      this.#durable.set(index, page);
    }
    bytes.copy(page, from);
  }

  #cutDurable(bytes: number): void {
    if (bytes === Infinity) return;
    for (const [index, page] of this.#durable) {
      const start = index * PAGE_BYTES;
      if (start >= bytes) this.#durable.delete(index);
      else if (start + PAGE_BYTES > bytes) page.fill(0, bytes - start);
    }
  }
}

/** An allocation costs much more than a write of a page, so several pages share one. */
function newPage(): Buffer {
  if (freePages.length === 0) freePages = Buffer.alloc(16 * PAGE_BYTES);
  const page = freePages.subarray(0, PAGE_BYTES);
  freePages = freePages.subarray(PAGE_BYTES);
  return page;
}

/** The sectors that a span of a page touches, cut to the span. */
function* sectors(from: number, bytes: number): Generator<readonly [number, number]> {
  const to = from + bytes;
  for (let start = from; start < to;) {
    const end = Math.min(to, (Math.floor(start / SECTOR_BYTES) + 1) * SECTOR_BYTES);
    yield [start, end];
    start = end;
  }
}

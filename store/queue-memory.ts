/**
 * Memory shared by all consume queues: the budget for entries in memory, the cache of entries read
 * from files, and the list of files that were written but not yet synced.
 */

import { viewOf } from '../protocol/mod.ts';
import type { DiskError } from '../runtime/mod.ts';
import { EntryPages } from './entry-pages.ts';
import { ENTRY_BYTES, EntryRun } from './entry-run.ts';
import { allocateViewed } from './int64.ts';

/** Room for 8 entries, enough for an idle queue, as most are. Rings of this size share buffers. */
const RING_BYTES_MIN = 160;
const SMALL_RINGS_A_BUFFER = 256;
/** The limit for a busy queue: 4096 entries. */
const RING_BYTES_MAX = RING_BYTES_MIN * 512;

/** The memory for a queue's newest entries: a part of a buffer. */
export interface Ring {
  readonly buffer: Buffer;
  readonly view: DataView;
  /** Position of the first byte in `buffer`. */
  readonly start: number;
  readonly bytes: number;
}

export class QueueMemory {
  /** Buffer for reading single entries. */
  readonly scratch: Buffer = Buffer.allocUnsafeSlow(ENTRY_BYTES);
  readonly scratchView: DataView = viewOf(this.scratch);
  readonly scratchRun = new EntryRun();
  readonly pages = new EntryPages();
  /** Paths of files with bytes that a power failure would lose. */
  readonly unsynced = new Set<string>();
  readonly #bytesMax: number;
  readonly #onFailure: (error: DiskError) => void;
  readonly #smallRings: Ring[] = [];
  #bytes = 0;
  #queues = 0;

  constructor(bytesMax: number, onFailure: (error: DiskError) => void) {
    this.#bytesMax = bytesMax;
    this.#onFailure = onFailure;
  }

  /** Returns a new number for each queue that uses this memory. */
  nextNumber(): number {
    return this.#queues++;
  }

  /** Returns a ring of the smallest size. */
  take(): Ring {
    if (this.#smallRings.length === 0) this.#makeSmallRings();
    this.#bytes += RING_BYTES_MIN;
    return this.#smallRings.pop() as Ring;
  }

  giveBack(ring: Ring): void {
    this.#bytes -= ring.bytes;
    if (ring.bytes === RING_BYTES_MIN) this.#smallRings.push(ring);
  }

  /** Returns a ring of twice the size; undefined if the queue must keep its current one. */
  grow({ bytes }: Ring): Ring | undefined {
    if (bytes * 2 > RING_BYTES_MAX || this.#bytes + bytes > this.#bytesMax) return undefined;
    return this.#make(bytes * 2);
  }

  /**
   * Like `grow`, but ignores the limits. Used when entries cannot be written to the disk; appends
   * stop then too, so the memory stays bounded.
   */
  growAnyway({ bytes }: Ring): Ring {
    return this.#make(bytes * 2);
  }

  #make(bytes: number): Ring {
    this.#bytes += bytes;
    const { buffer, view } = allocateViewed(bytes);
    return { buffer, view, start: 0, bytes };
  }

  #makeSmallRings(): void {
    const { buffer, view } = allocateViewed(SMALL_RINGS_A_BUFFER * RING_BYTES_MIN);
    for (let start = 0; start < buffer.length; start += RING_BYTES_MIN) {
      this.#smallRings.push({ buffer, view, start, bytes: RING_BYTES_MIN });
    }
  }

  noteWritten(path: string): void {
    this.unsynced.add(path);
  }

  /** Called when a queue could not be written. */
  fail(error: DiskError): void {
    this.#onFailure(error);
  }
}

/**
 * Memory shared by all consume queues: the budget for entries in memory, the cache of entries read
 * from files, and the list of files that were written but not yet synced.
 */

import { allocateWithView, viewOf } from '../../protocol/mod.ts';
import type { DiskError } from '../../runtime/mod.ts';
import { EntryCache } from './entry-cache.ts';
import { ENTRY_BYTES, QueueEntries } from './queue-entries.ts';

/**
 * Room for 32 entries. With thousands of queues each write opens a file, which takes as long as
 * four sends. Rings of this size share buffers and are not part of the budget.
 */
const RING_BYTES_MIN = 32 * ENTRY_BYTES;
const SMALL_RINGS_A_BUFFER = 256;
/** The limit for a busy queue. */
const RING_BYTES_MAX = 4096 * ENTRY_BYTES;

/** The memory for a queue's newest entries: a part of a buffer. */
export interface Ring {
  readonly buffer: Buffer;
  readonly view: DataView;
  /** Position of the first byte in `buffer`. */
  readonly start: number;
  readonly bytes: number;
}

/** The ring of a queue that has had no message since it was opened. */
export const NO_RING: Ring = { ...allocateWithView(0), start: 0, bytes: 0 };

export class QueueMemory {
  /** Buffer for reading single entries. */
  readonly scratch: Buffer = Buffer.allocUnsafeSlow(ENTRY_BYTES);
  readonly scratchView: DataView = viewOf(this.scratch);
  readonly scratchRun = new QueueEntries();
  readonly pages = new EntryCache();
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
    return this.#smallRings.pop() as Ring;
  }

  giveBack(ring: Ring): void {
    if (ring.bytes === RING_BYTES_MIN) this.#smallRings.push(ring);
    else this.#bytes -= ring.bytes;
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
    const { buffer, view } = allocateWithView(bytes);
    return { buffer, view, start: 0, bytes };
  }

  #makeSmallRings(): void {
    const { buffer, view } = allocateWithView(SMALL_RINGS_A_BUFFER * RING_BYTES_MIN);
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

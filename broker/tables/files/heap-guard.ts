/**
 * Stops all tables from taking new entries while the heap is nearly full, so that the broker can keep
 * serving the existing ones. Each table has its own limit, but together they can still fill the heap.
 */
import type { Clock, Disk } from '../../../runtime/mod.ts';

/** Above this ratio the heap counts as full. A GC runs about halfway from live size to limit. */
const FULL_RATIO = 0.8;
/** How long the heap still counts as full afterwards, because it looks emptier right after a GC. */
const HOLD_MS = 10_000;

export class HeapGuard {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #disk: Pick<Disk, 'measureHeap'>;
  #fullUntilMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, disk: Pick<Disk, 'measureHeap'>) {
    this.#clock = clock;
    this.#disk = disk;
  }

  get isFull(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#disk.measureHeap() > FULL_RATIO) this.#fullUntilMs = nowMs + HOLD_MS;
    return nowMs < this.#fullUntilMs;
  }
}

export const HEAP_IS_FULL =
  'the heap of this broker is nearly full. Delete some topics or groups, or give it more memory';

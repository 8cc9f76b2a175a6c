/**
 * Each table has a limit of its own, but all tables together can still fill the heap. While the heap is
 * nearly full, no table takes new entries, so that the broker can go on with the existing entries.
 */
import type { Clock, Disk } from '../../runtime/mod.ts';

/** The garbage collector runs when the heap is about halfway between the live size and the limit. */
const FULL_RATIO = 0.8;
/** The heap counts as full for this long, because it looks emptier after each garbage collection. */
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

/** Runs the fillings of a master one at a time, so that it needs only one table of keys. */
import { Failure } from '../../../protocol/mod.ts';
import { DiskError, SampledWarning, type Timer } from '../../../runtime/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { Filling, type FillingParts } from './filling.ts';
import type { Placement } from './placement.ts';

interface FillingsParts extends FillingParts, Pick<Kernel, 'internalErrors'> {
  readonly placements: ReadonlyMap<string, Placement>;
  readonly onFilled: (placement: Placement) => void;
}

const TICK_MS = 250;

export class Fillings {
  readonly #parts: FillingsParts;
  readonly #warning: SampledWarning;
  /** The topics whose last filling has failed. One failure is usual while a layout changes. */
  readonly #failed = new WeakSet<Placement>();
  #leading = new AbortController();
  #tick: Timer | undefined;
  #isRunning = false;

  constructor(parts: FillingsParts) {
    this.#parts = parts;
    this.#warning = new SampledWarning(parts, 'The values of a compacted topic cannot move yet');
  }

  start(): void {
    this.#leading = new AbortController();
  }

  stop(): void {
    this.#leading.abort();
    this.#endTicks();
  }

  /** Call it when a topic may lack values. A master without such a topic has no timer. */
  request({ lacksValues }: Placement): void {
    const { clock, internalErrors, role } = this.#parts;
    if (!lacksValues || !role.isMaster || this.#leading.signal.aborted) return;
    this.#tick ??= clock.every(TICK_MS, () => {
      if (!this.#isRunning) internalErrors.watch('the move of values', this.#fillAll());
    });
  }

  async #fillAll(): Promise<void> {
    const { signal } = this.#leading;
    const lacking = [...this.#parts.placements.values()].filter((it) => it.lacksValues);
    if (lacking.length === 0) this.#endTicks();
    this.#isRunning = true;
    try {
      for (const placement of lacking) await this.#fill(placement, signal);
    } finally {
      this.#isRunning = false;
    }
  }

  async #fill(placement: Placement, signal: AbortSignal): Promise<void> {
    const { lacksValues, moves, topic } = placement;
    if (!lacksValues || moves === undefined || signal.aborted) return;
    // A copy by an outdated layout would count as newer than the values of the missed generations.
    if (placement.mayBeOutdated) return;
    try {
      await new Filling(this.#parts, placement, moves, signal).run();
      this.#failed.delete(placement);
      this.#parts.onFilled(placement);
    } catch (error) {
      if (!(error instanceof Failure || error instanceof DiskError)) throw error;
      if (this.#failed.has(placement)) {
        this.#warning.raise({ topic: topic.name, reason: error.message });
      }
      this.#failed.add(placement);
    }
  }

  #endTicks(): void {
    this.#tick?.cancel();
    this.#tick = undefined;
  }
}

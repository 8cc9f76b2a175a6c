/**
 * Keeps the disk from filling up: checks the disk and removes expired files from time to time, and more
 * often while the disk refuses writes.
 */

import type { Clock, DiskError, Runtime, Timer } from '../../runtime/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { QueueMemory } from '../queues/queue-memory.ts';
import { Retention, type RetentionOptions, type RetentionParts } from './retention.ts';

const PROBE_INTERVAL_MS = 1000;
/** The pause between two passes while files are removed to make room. */
const NEXT_FILE_MS = 100;

export interface HousekeepingParts
  extends Omit<RetentionParts, 'clock' | 'keepFrom' | 'logger' | 'onRemoved' | 'policy'> {
  readonly runtime: Pick<Runtime, 'clock' | 'log'>;
  readonly options: RetentionOptions & {
    readonly cleanIntervalMs: number;
    readonly policy?: RetentionParts['policy'];
  };
  readonly memory: QueueMemory;
}

export class Housekeeping {
  readonly #parts: HousekeepingParts;
  readonly #clock: Clock;
  readonly retention: Retention;
  readonly #cleaning: Timer;
  #probe: Timer | undefined;
  #recheck: Timer | undefined;
  #nextFile: Timer | undefined;

  /** `keepFrom` returns the offset from which the log must be kept. */
  constructor(parts: HousekeepingParts, keepFrom: () => number) {
    const { options, runtime } = parts;
    const { clock, log: logger } = runtime;
    this.#parts = parts;
    this.#clock = clock;
    this.retention = new Retention(
      {
        ...parts,
        clock,
        logger,
        keepFrom,
        policy: options.policy,
        onRemoved: () => this.#cleanSoon(),
      },
      options,
    );
    this.#checkDisks();
    this.#keepCached();
    this.#cleaning = clock.every(options.cleanIntervalMs, () => {
      parts.expiry.save();
      this.clean();
      this.#keepCached();
    });
  }

  clean(isRequested = false): void {
    this.#parts.log.trim();
    this.#parts.memory.pages.trim();
    try {
      this.#checkDisks();
      this.retention.run(isRequested);
    } catch (error) {
      this.onFailure(requireDiskError(error));
    }
  }

  /** A pass makes room file by file, so the next pass must follow as soon as the file is deleted. */
  #cleanSoon(): void {
    const { guard, log } = this.#parts;
    if (guard.ratio <= Math.min(guard.levels.cleanRatio, guard.levels.cleanForciblyRatio)) return;
    this.#nextFile ??= this.#clock.after(NEXT_FILE_MS, () => {
      this.#nextFile = undefined;
      if (log.segments.remover.isBusy) this.#cleanSoon();
      else this.clean();
    });
  }

  /** Checks a full disk again soon, so that refusals do not last until the next cleaning. */
  #checkDisks(): void {
    const { guard } = this.#parts;
    guard.check();
    if (!guard.isFull) return;
    this.#recheck ??= this.#clock.after(PROBE_INTERVAL_MS, () => {
      this.#recheck = undefined;
      try {
        // Skip the check while `#probe` is set, because that timer checks the disk after a failed
        // write.
        if (this.#probe !== undefined) return;
        // Copies wait for the room of the oldest file, so it must go as soon as it is free.
        if (guard.freed?.awaitsCopies === true) this.clean();
        else this.#checkDisks();
      } catch (error) {
        this.onFailure(requireDiskError(error));
      }
    });
  }

  onFailure(error: DiskError): void {
    const { guard } = this.#parts;
    guard.onFailure(error);
    this.#probe ??= this.#clock.after(PROBE_INTERVAL_MS, () => {
      this.#probe = undefined;
      this.clean();
      if (!guard.hasRoom) this.onFailure(error);
    });
  }

  stop(): void {
    this.#cleaning.cancel();
    this.#probe?.cancel();
    this.#recheck?.cancel();
    this.#nextFile?.cancel();
    this.retention.stop();
    this.#parts.expiry.save();
  }

  /** Reloads the pages that the next message will change. An idle system may have evicted them. */
  #keepCached(): void {
    const { cold, index, log } = this.#parts;
    cold.loads([...log.listRanges(), ...(index?.listRanges() ?? [])], () => undefined);
  }
}

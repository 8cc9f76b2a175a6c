/**
 * `gantry-timers` holds the `timerPrecisionMs` that the timer files were made with. The meaning of
 * slots and progress depends on the precision, so the option may change only while no message waits.
 *
 * The file has the number twice, so that damage does not look like a change of the option.
 */
import { type Disk, readText, replaceFile } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import type { SavedTimers } from './timer-check.ts';
import type { TimerLog } from './timer-log.ts';

const CONTENT = /"precisionMs":(\d+)(?:,"again":\1)?\}\s*$/;

export class TimerPrecision {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #wantedMs: number;
  /** Undefined if RocketMQ or Gantry 0.1 made the timer files, or if `gantry-timers` is damaged. */
  #savedMs: number | undefined;
  /** Whether the precision has changed, so that the timer files must be rebuilt. */
  hasChanged = false;

  constructor(disk: Disk, folder: string, wantedMs: number) {
    this.#disk = disk;
    this.#path = `${folder}/gantry-timers`;
    this.#wantedMs = wantedMs;
    const [, text] = CONTENT.exec(readText(disk, this.#path)) ?? [];
    this.#savedMs = text === undefined ? undefined : Number(text);
  }

  /**
   * Adapts the saved progress to the configured precision. `queueEnd` is the end of the timer topic.
   * Throws a `StoreError` if the precision has changed and messages are waiting.
   */
  fit(saved: SavedTimers, timerLog: TimerLog, queueEnd: number): SavedTimers {
    const savedMs = this.#savedMs;
    const wantedMs = this.#wantedMs;
    this.hasChanged = (savedMs ?? wantedMs) !== wantedMs || saved.readMs % wantedMs !== 0;
    if (savedMs !== undefined && !this.hasChanged) return saved;
    // Drop the wheel's checksum, so that the wheel is rebuilt from the timer log.
    const ours = saved.ours && { ...saved.ours, sum: undefined };
    if (!this.hasChanged) return { ...saved, ours };
    const isWaiting = timerLog
      .parts(Number.POSITIVE_INFINITY)
      .some((part) => part.some(([, { slotMs }]) => slotMs >= saved.readMs));
    if (isWaiting || saved.queueOffset < queueEnd) {
      const former = savedMs === undefined || savedMs === wantedMs ? 'another value' : savedMs;
      throw new StoreError(
        'BadOption',
        `Cannot use timerPrecisionMs=${wantedMs}: timed messages wait that were stored with ${former}. Start with that value, and change it when none waits`,
      );
    }
    return { ...saved, ours, readMs: Math.ceil(saved.readMs / wantedMs) * wantedMs, untilMs: 0 };
  }

  /** Saves the precision. Call this once the timer files use it. Throws `DiskError`. */
  save(): void {
    if (this.#savedMs === this.#wantedMs) return;
    const content = { precisionMs: this.#wantedMs, again: this.#wantedMs };
    replaceFile(this.#disk, this.#path, `${JSON.stringify(content)}\n`);
    this.#savedMs = this.#wantedMs;
  }
}

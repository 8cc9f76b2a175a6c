/**
 * Makes the timer files durable in rounds. A round saves the timer log, then the wheel as it was when
 * the round began, and then `timercheck`, which refers to both. After a crash, the files have the state
 * of some completed round, and the timer topic has the newer messages.
 */
import {
  type Clock,
  DiskError,
  endOfTurn,
  type Log,
  type OpenFile,
  type Timer,
} from '../../../runtime/mod.ts';
import { orEnd, syncOrEnd } from '../../../store/mod.ts';
import type { MovedTimers } from './moved-timers.ts';
import { limitTo, type SafelyDelivered, type SavedTimers, type TimerCheck } from './timer-check.ts';
import type { TimerLog } from './timer-log.ts';
import type { TimerProgress } from './timer-progress.ts';
import type { TimerWheel } from './timer-wheel.ts';

export interface TimerSaveParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly wheel: TimerWheel;
  readonly timerLog: TimerLog;
  readonly moved: MovedTimers;
  readonly check: TimerCheck;
  readonly progress: TimerProgress;
  readonly intervalMs: () => number;
  /** Whether RocketMQ would deliver a message again if it started from the progress `saved`. */
  readonly isBehind: (saved: SafelyDelivered) => boolean;
  /** Offset in the timer topic of the next message for the wheel; undefined if saving must wait. */
  readonly next: () => number | undefined;
}

/** Number of wheel pages (4 KiB each) that are written in one turn. */
const PAGES_AT_ONCE = 64;

export class TimerSave {
  readonly #parts: TimerSaveParts;
  #timer: Timer | undefined;
  #counter: number;
  #isSaving = false;
  #isStopped = false;
  /** The progress that the last complete round has saved. */
  durable: SafelyDelivered | undefined;

  constructor(parts: TimerSaveParts, counter: number) {
    this.#parts = parts;
    this.#counter = counter;
  }

  get isSaving(): boolean {
    return this.#isSaving;
  }

  get counter(): number {
    return this.#counter;
  }

  /** Schedules a round. Call this after each change. */
  changed(): void {
    if (this.#timer !== undefined || this.#isStopped) return;
    this.#timer = this.#parts.clock.after(this.#parts.intervalMs(), () => {
      this.#timer = undefined;
      if (this.#isSaving) this.changed();
      else void this.#round();
    });
  }

  /**
   * Call this before units from `logEnd` on are replaced, so that the files on disk stay consistent. It
   * must not be called while `isSaving`.
   */
  forgetFrom(logEnd: number, next: number): void {
    if (this.#parts.check.exists) this.#writeNow(this.#saved({ next, sum: undefined }, logEnd));
  }

  /** Called before other messages get the offsets of the timer topic from `queueEnd` on. */
  forgetMessagesFrom(queueEnd: number): void {
    const { check, log } = this.#parts;
    const counter = ++this.#counter;
    try {
      const saved = check.load();
      if (saved === undefined) return;
      // If the file lacks Gantry's part, empty the timer log, so that the topic is read again.
      this.#writeNow({
        ...limitTo(saved, queueEnd),
        logEnd: saved.ours ? saved.logEnd : 0,
        counter,
      });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.warn('Cannot save the timers; trying again', { error });
      this.changed();
    }
  }

  async finish(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    while (this.#isSaving) await endOfTurn(this.#parts.clock);
    if (this.#parts.next() !== undefined) await this.#round();
  }

  async #round(): Promise<void> {
    const { isBehind, log, moved, next, progress, timerLog, wheel } = this.#parts;
    const queueOffset = next();
    if (queueOffset === undefined) {
      this.changed();
      return;
    }
    this.#isSaving = true;
    try {
      timerLog.flush();
      moved.save();
      const saved = this.#saved({ next: queueOffset, sum: wheel.sum }, timerLog.end);
      const { settled } = progress;
      if (isBehind(settled)) this.changed();
      wheel.beginRound();
      for (const file of timerLog.takeUnsynced()) await durable(file);
      while (!wheel.writeSome(PAGES_AT_ONCE)) await endOfTurn(this.#parts.clock);
      if (wheel.file !== undefined) await durable(wheel.file);
      // Skip `timercheck` if it was rewritten during this round: this round's progress is then invalid.
      if (saved.counter !== this.#counter) return this.changed();
      for (const file of this.#parts.check.write(saved)) await durable(file);
      this.durable = settled;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.warn('Cannot save the timers; trying again', { error });
      this.changed();
    } finally {
      this.#isSaving = false;
    }
  }

  #writeNow(saved: SavedTimers): void {
    const files = this.#parts.check.write(saved);
    syncOrEnd(() => {
      for (const file of files) file.syncNow();
    });
  }

  #saved(ours: SavedTimers['ours'], logEnd: number): SavedTimers {
    const { clock, progress } = this.#parts;
    return { ...progress.settled, logEnd, counter: ++this.#counter, savedMs: clock.wallMs(), ours };
  }
}

function durable(file: OpenFile): Promise<void> {
  return new Promise((resolve) => {
    file.sync(orEnd(resolve));
  });
}

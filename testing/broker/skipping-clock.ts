/**
 * The clock of a test's broker. Its wall time is the real one plus all skipped time. Its own timers and
 * its monotonic time stay real, so no heartbeat, lock, long poll or time-out ends by a skip. Only the
 * timers of `skipping`, with which stored messages wait, come closer.
 */
import type { Clock, DueClock, Timer } from '../../runtime/mod.ts';

interface Alarm {
  readonly dueMs: number;
  readonly run: () => void;
}

export class SkippingClock implements Clock {
  skippedMs: number;
  /** The callbacks that wait for the end of a turn. */
  waitingForTurn = 0;
  readonly #real: Clock;
  /** One for each delay level and each waiting group, and a few more. */
  readonly #alarms = new Set<Alarm>();
  #timer: Timer | undefined;
  #isArming = false;

  constructor(real: Clock, skippedMs: number) {
    this.#real = real;
    this.skippedMs = skippedMs;
  }

  readonly wallMs = (): number => this.#real.wallMs() + this.skippedMs;
  readonly monotonicMs = (): number => this.#real.monotonicMs();
  readonly after: Clock['after'] = (delayMs, run) => this.#real.after(delayMs, run);
  readonly every: Clock['every'] = (periodMs, run) => this.#real.every(periodMs, run);
  readonly endOfTurn: Clock['endOfTurn'] = (run) => {
    this.waitingForTurn++;
    this.#real.endOfTurn(() => {
      this.waitingForTurn--;
      run();
    });
  };

  readonly skipping: DueClock = {
    monotonicMs: () => this.#nowMs,
    after: (delayMs, run) => this.#setAlarm(delayMs, run),
    every: (periodMs, run) => {
      const repeat = (): void => {
        timer = this.#setAlarm(periodMs, repeat);
        run();
      };
      let timer = this.#setAlarm(periodMs, repeat);
      return { cancel: () => timer.cancel() };
    },
  };

  /**
   * Skips to the next alarm and runs it. If `skippedMs` would then exceed `skippedMsMax`, it skips only
   * that far, and returns false.
   */
  skipToAlarm(skippedMsMax: number): boolean {
    const alarm = this.#findFirst();
    const wantedMs =
      this.skippedMs + Math.max(0, Math.ceil((alarm?.dueMs ?? Infinity) - this.#nowMs));
    this.skippedMs = Math.min(wantedMs, skippedMsMax);
    const isDue = alarm !== undefined && wantedMs <= skippedMsMax;
    if (isDue) this.#ring(alarm);
    this.#arm();
    return isDue;
  }

  get #nowMs(): number {
    return this.#real.monotonicMs() + this.skippedMs;
  }

  #setAlarm(delayMs: number, run: () => void): Timer {
    const alarm = { dueMs: this.#nowMs + delayMs, run };
    this.#alarms.add(alarm);
    this.#arm();
    return { cancel: () => void this.#alarms.delete(alarm) };
  }

  #findFirst(): Alarm | undefined {
    let first: Alarm | undefined;
    for (const alarm of this.#alarms) if (alarm.dueMs < (first?.dueMs ?? Infinity)) first = alarm;
    return first;
  }

  /** Between skips, the alarms ring in real time. A long series of skips sets the real timer only once. */
  #arm(): void {
    if (this.#isArming) return;
    this.#isArming = true;
    queueMicrotask(() => {
      this.#isArming = false;
      this.#timer?.cancel();
      const first = this.#findFirst();
      this.#timer = first && this.#real.after(Math.max(0, first.dueMs - this.#nowMs), this.#onTime);
    });
  }

  readonly #onTime = (): void => {
    const nowMs = this.#nowMs;
    const due = [...this.#alarms].filter(({ dueMs }) => dueMs <= nowMs);
    for (const alarm of due.toSorted((one, other) => one.dueMs - other.dueMs)) this.#ring(alarm);
    this.#arm();
  };

  /** An earlier alarm may have cancelled it. */
  #ring(alarm: Alarm): void {
    if (this.#alarms.delete(alarm)) alarm.run();
  }
}

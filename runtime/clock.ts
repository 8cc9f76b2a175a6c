/** The interface to time: the current time and timers. */
import { offAbort, onAbort } from './abort.ts';

export interface Timer {
  /** Idempotent; a cancelled timer never runs again. */
  cancel(): void;
  /** Lets the process end while this timer waits. Only real timers from `every` have this method. */
  unref?(): void;
}

export interface Clock {
  /** Milliseconds since an arbitrary start; never steps back. For durations and deadlines. */
  monotonicMs(): number;
  /** Whole milliseconds since 1970; may jump. For times to store or show, never for waiting. */
  wallMs(): number;
  after(delayMs: number, run: () => void): Timer;
  /** Runs every `periodMs`, first after one period. A slow run delays the next; runs never pile up. */
  every(periodMs: number, run: () => void): Timer;
  /**
   * Runs `run` once, after all ready input of this turn of the event loop has been handled. This is the
   * time to write a batch. Callbacks run in the order in which they were added.
   */
  endOfTurn(run: () => void): void;
  /**
   * Called by a timer: runs `run` after the input that has arrived by now. A simulated clock lacks this
   * method, because its timers never overtake input.
   */
  afterInput?(run: () => void): void;
  /**
   * Blocks the whole thread without using the processor, for waits too short for a timer. A simulated
   * clock lacks this method, because its time passes only between events.
   */
  block?(durationMs: number): void;
  /**
   * Only in a test cluster, whose wall clock skips time. The clock here skips with it. The monotonic time
   * and the timers above do not, so clients keep their locks and connections.
   */
  readonly skipping?: DueClock;
}

/** The clock by which stored messages age and become due. */
export type DueClock = Pick<Clock, 'after' | 'every' | 'monotonicMs'>;

const DUE_SLEEP_MS_MAX = 1000;

export function dueClockOf(clock: Clock): DueClock {
  return clock.skipping ?? clock;
}

/** Keeps a sleep until a time of the wall clock short, because that clock may be set meanwhile. */
export function dueSleepMs(clock: Clock, delayMs: number): number {
  return clock.skipping === undefined ? Math.min(delayMs, DUE_SLEEP_MS_MAX) : delayMs;
}

/** Waits for a time of the wall clock. `run` may be called earlier, so it must read the clock again. */
export function afterDue(clock: Clock, delayMs: number, run: () => void): Timer {
  return dueClockOf(clock).after(dueSleepMs(clock, delayMs), run);
}

/** Waits for `delayMs`. Rejects with the signal's reason if the signal is aborted first. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason as Error);
      return;
    }
    const abort = (): void => {
      timer.cancel();
      reject(signal?.reason as Error);
    };
    const timer = clock.after(delayMs, () => {
      offAbort(signal, abort);
      resolve();
    });
    onAbort(signal, abort);
  });
}

/** Resolves at the end of this turn. Long tasks await it, so that input is handled in between. */
export function endOfTurn(clock: Pick<Clock, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => {
    clock.endOfTurn(resolve);
  });
}

/**
 * Runs the next part of a long task. Like `after(0)`, but without the idle millisecond of a Node timer.
 * Do not use it for polling, which would keep the processor busy.
 */
export function continueSoon(clock: Pick<Clock, 'endOfTurn'>, run: () => void): Timer {
  let isCancelled = false;
  clock.endOfTurn(() => {
    if (!isCancelled) run();
  });
  return {
    cancel() {
      isCancelled = true;
    },
  };
}

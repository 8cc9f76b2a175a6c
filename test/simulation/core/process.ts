/**
 * A process on a simulated host, from its start to its end. After the end nothing of it runs: no
 * timer, no callback, no promise, no late write.
 *
 * Its code runs at one instant of the scheduler. Work that is charged puts its own time ahead: what
 * it does afterwards takes effect that much later, and its events wait in the order they were due.
 */
import { assert } from '../../../runtime/mod.ts';
import type { Prng } from './prng.ts';
import type { Scheduled, Scheduler } from './scheduler.ts';

/** The processor time of one read from a connection or one write to it. */
export interface TransferPrice {
  readonly eachUs: number;
  readonly byteUs: number;
}

export class Process {
  readonly id: number;
  transferPrice: TransferPrice | undefined;
  /** All work that was charged. */
  workedUs = 0;
  readonly prng: Prng;
  readonly #scheduler: Scheduler;
  readonly #ends: (() => void)[] = [];
  #alive = true;
  #pausedUntilUs = 0;
  #busyUntilUs = 0;
  readonly #backlog: (() => void)[] = [];
  /** Called when code of the process throws. */
  onThrow: (error: unknown) => void = (error) => {
    throw error;
  };

  constructor(id: number, scheduler: Scheduler, prng: Prng) {
    this.id = id;
    this.#scheduler = scheduler;
    this.prng = prng;
  }

  /** Runs code of this process now. */
  run(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.onThrow(error);
    }
  }

  get alive(): boolean {
    return this.#alive;
  }

  get nowUs(): number {
    return Math.max(this.#scheduler.nowUs, this.#busyUntilUs);
  }

  get isPaused(): boolean {
    return this.#pausedUntilUs > this.#scheduler.nowUs;
  }

  /** Schedules code of this process. A pause delays it; the end of the process cancels it. */
  after(delayUs: number, run: () => void): Scheduled {
    let isCancelled = false;
    const onDue = (): void => this.whenFree(step);
    const step = (): void => {
      if (!this.#alive || isCancelled) return;
      const restUs = this.#pausedUntilUs - this.#scheduler.nowUs;
      if (restUs > 0) event = this.#scheduler.after(restUs, onDue, this);
      else this.run(run);
    };
    let event = this.#scheduler.after(this.#aheadUs + delayUs, onDue, this);
    return {
      cancel() {
        isCancelled = true;
        event.cancel();
      },
    };
  }

  /** The code that runs now takes this long. */
  work(durationUs: number): void {
    this.#busyUntilUs = this.nowUs + Math.ceil(durationUs);
    this.workedUs += Math.ceil(durationUs);
  }

  chargeTransfer(bytes: number): void {
    const price = this.transferPrice;
    if (price !== undefined) this.work(price.eachUs + bytes * price.byteUs);
  }

  /** Runs `event` at once, or after the present work and the events that wait already. */
  whenFree(event: () => void): void {
    if (this.#aheadUs === 0 && this.#backlog.length === 0) event();
    else if (this.#backlog.push(event) === 1) this.#scheduler.after(this.#aheadUs, this.#catchUp);
  }

  readonly #catchUp = (): void => {
    const event = this.#aheadUs === 0 ? this.#backlog.shift() : undefined;
    if (this.#backlog.length > 0) this.#scheduler.after(this.#aheadUs, this.#catchUp);
    event?.();
  };

  get #aheadUs(): number {
    return this.nowUs - this.#scheduler.nowUs;
  }

  /** Pauses the process. Afterwards its state may be out of date. */
  pause(durationUs: number): void {
    this.#pausedUntilUs = Math.max(this.#pausedUntilUs, this.nowUs + durationUs);
  }

  /** Registers a clean-up for the end of the process, such as releasing its locks. */
  onEnd(run: () => void): void {
    this.#ends.push(run);
  }

  end(): void {
    if (!this.#alive) return;
    this.#alive = false;
    this.#busyUntilUs = 0;
    for (const run of this.#ends.splice(0)) run();
  }

  assertAlive(): void {
    assert(this.#alive, 'a process that lives: a dead one runs nothing');
  }
}

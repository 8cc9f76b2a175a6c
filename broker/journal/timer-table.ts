/**
 * The progress of timed messages as a table of the journal, with one key. It is written with each
 * delivery, and when the slot of that has ended. It also moves with the clock, which is written only once a minute.
 */
import type { OnChange } from '../metadata/recent-changes.ts';
import type { Timers } from '../timers/timers.ts';

const KEY = 'checkpoint';
const IDLE_MS = 60_000;

export class TimerTable {
  readonly #timers: Timers | undefined;
  #onChange: OnChange = () => undefined;
  /** The slot of the last delivery, until a later one is written. */
  #deliveredMs = Number.POSITIVE_INFINITY;
  #written = { readMs: 0, queueOffset: 0 };

  constructor(timers: Timers | undefined) {
    this.#timers = timers;
  }

  get isSaved(): boolean {
    return this.#timers?.isSaved ?? true;
  }

  watch(onChange: OnChange): void {
    this.#onChange = onChange;
    const timers = this.#timers;
    if (timers === undefined) return;
    timers.onDelivered = () => {
      this.#deliveredMs = timers.newest.readMs;
      onChange(KEY, true);
    };
  }

  keys(): string[] {
    return this.#timers === undefined ? [] : [KEY];
  }

  get(): string | undefined {
    const timers = this.#timers;
    if (timers === undefined) return undefined;
    this.#written = timers.newest;
    return timers.checkpoint(timers.newest).toString('hex');
  }

  set(_key: string, checkpoint: string | undefined): void {
    if (checkpoint !== undefined) this.#timers?.adopt(Buffer.from(checkpoint, 'hex'));
  }

  /** Call it regularly. */
  update(isMaster: boolean): void {
    const timers = this.#timers;
    if (!isMaster) timers?.settleAdopted();
    if (!isMaster || timers === undefined) return;
    const { readMs, queueOffset } = timers.newest;
    const written = this.#written;
    const isDue = queueOffset !== written.queueOffset || readMs - written.readMs >= IDLE_MS;
    const hasSlotEnded = readMs > this.#deliveredMs;
    if (hasSlotEnded) this.#deliveredMs = Number.POSITIVE_INFINITY;
    if (isDue || hasSlotEnded) this.#onChange(KEY, false);
  }
}

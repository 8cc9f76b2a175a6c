/**
 * One memory limit for the buffers of all connections of a server: unfinished requests and unsent
 * answers.
 *
 * Above half of the limit, the server slows clients down: large requests wait unread, the smallest
 * first; a client gets no more answers than it reads; and stalled clients are dropped. Above three
 * quarters, large answers are put off, and above seven eighths, all but small answers. Above the limit,
 * the clients that have held the most memory for the longest time are dropped.
 */
import { assert, type Clock, type Timer } from '../../../runtime/mod.ts';

/** Smaller buffers are not counted, because the connection limit already caps their total size. */
export const COUNTED_BYTES_MIN = 8192;
const STALL_MS = 1000;
/**
 * Time that a client gets to read its output before it may be dropped. The budget may overestimate
 * memory use: a message sent to many clients counts once per client, but exists only once.
 */
const READ_MS = 250;
const CHECK_MS = 100;
/** Minimum time between two searches for clients to drop while the limit is exceeded. */
const SEARCH_MS = 5;

export interface Holder {
  readonly heldBytes: number;
  readonly waitingBytes: number;
  /** Whether the holder is waiting for its client to send or to read. */
  readonly isBusy: boolean;
  /** Whether the holder can use a large frame now. */
  readonly mayRead: boolean;
  /** Frees the buffers that are not in use, and calls `recount`. */
  trim(): void;
  /** Allocates the memory that the holder has asked for, and resumes reading. */
  grant(): void;
  evict(bytesMax: number): void;
}

interface Account {
  bytes: number;
  isBusy: boolean;
  progressMs: number;
}

export class MemoryBudget {
  usedBytes = 0;
  readonly #clock: Clock;
  readonly #bytesMax: number;
  readonly #accounts = new Map<Holder, Account>();
  /** The waiting holders, with the bytes that each has asked for. */
  readonly #waiting = new Map<Holder, number>();
  /** The holders whose large request is arriving, with the time of the grant. */
  readonly #granted = new Map<Holder, number>();
  #timer: Timer | undefined;
  #nextSearchMs = 0;

  constructor(clock: Clock, bytesMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  get isTight(): boolean {
    return this.usedBytes > this.#bytesMax / 2;
  }

  get hasQueue(): boolean {
    return this.#waiting.keys().some(({ mayRead }) => mayRead);
  }

  /** Whether large answers should be put off. */
  get isCrowded(): boolean {
    return this.usedBytes > (this.#bytesMax * 3) / 4;
  }

  /** Whether all answers that are large enough to be counted should be put off. */
  get isNearlyFull(): boolean {
    return this.usedBytes > (this.#bytesMax * 7) / 8;
  }

  /** Call this when the buffers of `holder` may have changed. */
  update(holder: Holder, hasProgress: boolean): void {
    const before = this.usedBytes;
    this.recount(holder, hasProgress);
    if (this.usedBytes > before && this.isTight) this.#onGrowth();
  }

  /** Like `update`, for buffers that have not grown. */
  recount(holder: Holder, hasProgress = false): void {
    const { heldBytes } = holder;
    const bytes = heldBytes < COUNTED_BYTES_MIN ? 0 : heldBytes;
    if (bytes === 0 && this.usedBytes === 0) return;
    let account = this.#accounts.get(holder);
    this.usedBytes += bytes - (account?.bytes ?? 0);
    if (bytes === 0) {
      if (account !== undefined) this.#accounts.delete(holder);
      return;
    }
    if (account === undefined) {
      account = { bytes, isBusy: false, progressMs: 0 };
      this.#accounts.set(holder, account);
    }
    if (hasProgress || !account.isBusy) account.progressMs = this.#clock.monotonicMs();
    account.bytes = bytes;
    account.isBusy = holder.isBusy;
  }

  /** Asks for the memory of a large request. If the result is false, `grant` is called later. */
  ask(holder: Holder, bytes: number): boolean {
    if (holder.mayRead && !this.hasQueue && this.#fits(bytes)) {
      this.#grant(holder);
      return true;
    }
    this.#waiting.set(holder, bytes);
    this.#checkSoon(0);
    return false;
  }

  /** Call this when the large request of `holder` has arrived. */
  finish(holder: Holder): void {
    this.#waiting.delete(holder);
    if (this.#granted.delete(holder) && this.#waiting.size > 0) this.#checkSoon(0);
  }

  remove(holder: Holder): void {
    this.usedBytes -= this.#accounts.get(holder)?.bytes ?? 0;
    assert(this.usedBytes >= 0, 'a count of bytes that is not negative');
    this.#accounts.delete(holder);
    this.finish(holder);
  }

  /** One large request is always allowed. Otherwise the waiting requests could block each other. */
  #fits(bytes: number): boolean {
    return this.#granted.size === 0 || this.usedBytes + bytes <= this.#bytesMax / 2;
  }

  #grant(holder: Holder): void {
    this.#waiting.delete(holder);
    this.#granted.set(holder, this.#clock.monotonicMs());
    holder.grant();
    this.update(holder, true);
  }

  #onGrowth(): void {
    if (this.#timer === undefined) this.#checkSoon(CHECK_MS);
    this.#dropAboveBound();
  }

  #dropAboveBound(): void {
    if (this.usedBytes <= this.#bytesMax || this.#clock.monotonicMs() < this.#nextSearchMs) return;
    this.#nextSearchMs = this.#clock.monotonicMs() + SEARCH_MS;
    this.#trimAll();
    this.#dropWorst(
      (holder, stalledMs) => holder.waitingBytes === 0 || stalledMs >= READ_MS,
      () => this.usedBytes > this.#bytesMax,
    );
  }

  #checkSoon(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#clock.after(delayMs, () => this.#check());
  }

  #check(): void {
    this.#timer = undefined;
    this.#trimAll();
    const waiting = [...this.#waiting]
      .filter(([{ mayRead }]) => mayRead)
      .sort(([, one], [, other]) => one - other);
    const nextBytes = waiting[0]?.[1];
    const isNeeded = (): boolean =>
      nextBytes === undefined ? this.isTight : !this.#fits(nextBytes);
    // Drop stalled clients, except those that are stalled because they wait for the server's memory.
    this.#dropWorst(
      (holder, stalledMs) => stalledMs >= STALL_MS && !this.#waiting.has(holder),
      isNeeded,
    );
    const slow = this.#findSlow(nextBytes ?? Number.POSITIVE_INFINITY);
    this.#dropWorst((holder) => slow.has(holder), isNeeded);
    this.#dropAboveBound();
    for (const [holder, bytes] of waiting) {
      if (this.#waiting.has(holder) && this.#fits(bytes)) this.#grant(holder);
    }
    if (this.isTight || this.#waiting.size > 0) this.#checkSoon(CHECK_MS);
  }

  /**
   * Finds the holders to drop to make room for a request of size `bytes`. A holder qualifies if its
   * request is at least twice as large and has been arriving for `STALL_MS`. The oldest requests, up to
   * a quarter of the limit, are never dropped, so that slow clients make progress.
   */
  #findSlow(bytes: number): Set<Holder> {
    const slow = new Set<Holder>();
    const latestMs = this.#clock.monotonicMs() - STALL_MS;
    let olderBytes = 0;
    for (const [holder, sinceMs] of this.#granted) {
      const { heldBytes } = holder;
      const mayGoOn = olderBytes < this.#bytesMax / 4;
      if (!mayGoOn && sinceMs <= latestMs && heldBytes >= 2 * bytes) slow.add(holder);
      olderBytes += heldBytes;
    }
    return slow;
  }

  #trimAll(): void {
    for (const holder of this.#accounts.keys()) holder.trim();
  }

  #dropWorst(
    mayDrop: (holder: Holder, stalledMs: number) => boolean,
    isNeeded: () => boolean,
  ): void {
    if (!isNeeded()) return;
    const nowMs = this.#clock.monotonicMs();
    const ranked = [...this.#accounts]
      .filter(([holder, { progressMs }]) => mayDrop(holder, nowMs - progressMs))
      .map(([holder, { bytes, progressMs }]) => ({
        holder,
        offence: (this.#waiting.get(holder) ?? bytes) * (nowMs - progressMs + 1),
      }))
      .sort((one, other) => other.offence - one.offence);
    for (const { holder } of ranked) {
      if (!isNeeded()) return;
      this.remove(holder);
      holder.evict(this.#bytesMax);
    }
  }
}

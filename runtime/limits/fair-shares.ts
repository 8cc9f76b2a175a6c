/**
 * Divides the time of the event loop between tenants (ADR 63). Nothing is measured while only one
 * tenant is active. Otherwise each tenant has an account. Its debt is the time that it has used.
 *
 * - An account gets one slice of each turn. Its remaining work waits in its queue ("line"). After each
 *   turn, all lines share one more slice, and the account with the least debt goes first.
 * - Elapsed time pays off the debts, in proportion to the weights. An account waits if it has too much
 *   debt, or if its writes are too far ahead of the disk or the replicas.
 * - An account that stays above its share is "flooding" until its debt is paid. If its long turns delay
 *   a tenant that is not flooding, it is charged a multiple of their time, so they become rare.
 *
 * A line is bounded: it contains each waiting connection or open request at most once.
 */
import type { Clock } from '../clock.ts';

export const SLICE_MS = 0.15;
/** An account whose debt exceeds this must wait. The limit tolerates a burst or a process pause. */
export const DEBT_MS_MAX = 50;
/** A tenant counts as active for this long after its last request. */
export const ACTIVE_MS = 10_000;
/** Minimum charge for a step, even if the step takes no time, as in a simulation. */
const STEP_MS = 0.005;
/** The maximum debt that one long step, or background work, can add. */
const CHARGE_MS_MAX = 250;
/** Indirect time (writes, answers) is charged up to this multiple of the account's measured time. */
const INDIRECT_FACTOR = 3;
/** Work in the background is charged up to this multiple of the account's measured time. */
const LATER_FACTOR = 15;
/** If other work makes the turns long, waiting work gets at least this share of each turn. */
const PART_OF_LONG_TURNS = 1 / 4;
/** An account begins to count as flooding this long after it has exceeded its share. */
const FLOOD_AFTER_MS = 500;
/** A turn counts as delaying a tenant if it begins within this time of the tenant's last request. */
const PRESENT_MS = 10;
/** Number of slices per turn that do not count as delaying others. Together they last about 1 ms. */
const FREE_SLICES = 7;
/** Maximum charge for one long turn that delays other tenants. */
const DELAY_CHARGE_MS_MAX = 1000;
/** While an account exceeds its share, the others get more slices and a lower indirect charge. */
const PREFERRED = { slices: 4, factorMax: 2 };
/** Slices per turn if all tenants are above their share. Short turns would then only waste time. */
const SLICES_IF_ALL_ABOVE = 16;
const CHECK_MS = 1;
const SWEEP_MS = 1000;

export interface WaitingWork {
  readOn(): void;
}

export interface FairSharesParts {
  readonly clock: Pick<Clock, 'after' | 'endOfTurn' | 'monotonicMs'>;
  /** The percentage of time that all accounts may use together. 0 turns the shares off. */
  readonly percent: () => number;
  /** A flooding account is charged this multiple of the time by which it delays others. */
  readonly delayFactor: () => number;
  readonly log?: SharedLog;
}

/** Only `FairShares` changes an account. */
export class TimeAccount {
  readonly shares: FairShares;
  readonly line = new Set<WaitingWork>();
  readonly windows: LogWindows;
  /** The account's weight. If undefined, the mean weight of the active tenants applies. */
  weight: number | undefined;
  isActive = false;
  activeMs = 0;
  debtMs = 0;
  /** Time used by background work. It is added to the debt when the tenant makes further requests. */
  owedMs = 0;
  turnMs = 0;
  floodsFromMs = Infinity;
  usedMs = 0;

  constructor(shares: FairShares, log: SharedLog | undefined) {
    this.shares = shares;
    this.windows = new LogWindows(log);
  }

  /** Whether the account's time is limited. It is limited while another tenant is active. */
  get isLimited(): boolean {
    return this.shares.activeCount > (this.isActive ? 1 : 0);
  }
}

export class FairShares {
  /** The account for connections that have had no allowed request yet. */
  readonly newcomers: TimeAccount;
  readonly refused: TimeAccount;
  readonly tenants = new Map<string, TimeAccount>();
  activeCount = 0;
  readonly #parts: FairSharesParts;
  /** The accounts with a debt or with waiting work, in the order in which they are served. */
  readonly #busy = new Set<TimeAccount>();
  #meanWeight = 1;
  /** The clock time and the log's end offset at the start of the current step. */
  #nowMs = 0;
  #logEnd = 0;
  #paidMs = 0;
  #sweptMs = 0;
  /** Undefined until an account has work in this turn. */
  #turnStartMs: number | undefined;
  #lastOtherMs = 0;
  /** Number of accounts that have exceeded their share and still have a debt. */
  #aboveCount = 0;
  #activeAboveCount = 0;
  #sliceMs = SLICE_MS;
  /** The time of the last step of a tenant that is within its share. */
  #modestStepMs = -Infinity;
  #served: TimeAccount | undefined;
  #leftMs = 0;
  #isCheckPlanned = false;

  constructor(parts: FairSharesParts) {
    this.#parts = parts;
    this.newcomers = new TimeAccount(this, parts.log);
    this.refused = new TimeAccount(this, parts.log);
  }

  /** Whether several tenants are active, so that work in the background should take short steps. */
  get isShared(): boolean {
    if (this.activeCount > 1) this.#setTime(this.#parts.clock.monotonicMs());
    return this.activeCount > 1;
  }

  /** Returns the account of a tenant that has work now. Users without a tenant share one account. */
  activate(tenant: { readonly name: string; readonly weight: number } | undefined): TimeAccount {
    const name = tenant?.name ?? '';
    let account = this.tenants.get(name);
    if (account === undefined) {
      account = new TimeAccount(this, this.#parts.log);
      this.tenants.set(name, account);
    }
    account.weight = tenant?.weight;
    account.activeMs = this.#nowMs;
    if (!account.isActive && this.#parts.percent() > 0) {
      account.isActive = true;
      account.activeMs = this.#parts.clock.monotonicMs();
      this.#sweep();
    }
    return account;
  }

  /** Call this before a series of steps. If it returns false, do not run them, and call `wait`. */
  begin(account: TimeAccount, nowMs: number): boolean {
    this.#setTime(nowMs);
    this.#logEnd = this.#parts.log?.end() ?? 0;
    if (!account.isLimited || account === this.#served) return true;
    if (this.#turnStartMs === undefined) this.#payDebts();
    return this.mayGoOn(account);
  }

  /** Charges the time used, and the bytes added to the log, since `begin` or the previous step. */
  endStep(account: TimeAccount): void {
    const nowMs = this.#parts.clock.monotonicMs();
    const ms = Math.min(Math.max(STEP_MS, nowMs - this.#nowMs), CHARGE_MS_MAX);
    const logEnd = this.#parts.log?.end() ?? 0;
    account.windows.add(((logEnd - this.#logEnd) * this.#meanWeight) / this.#weightOf(account));
    if (account.turnMs === 0) this.#enter(account);
    if (account.isActive && account.floodsFromMs === Infinity) this.#modestStepMs = nowMs;
    account.turnMs += ms;
    this.#leftMs -= ms / this.#slicesOf(account);
    this.#nowMs = nowMs;
    this.#logEnd = logEnd;
  }

  mayGoOn(account: TimeAccount): boolean {
    if (!account.isLimited) return true;
    const hasTime =
      account === this.#served
        ? this.#leftMs > 0
        : account.turnMs < SLICE_MS * this.#slicesOf(account) && account.line.size === 0;
    return hasTime && this.#isWithinShare(account);
  }

  wait(account: TimeAccount, work: WaitingWork): void {
    account.line.add(work);
    this.#enter(account);
  }

  /** Runs `step` when the account may run, and also charges `extraMs`. The step must not throw. */
  run(account: TimeAccount, step: () => void, extraMs = 0): void {
    const readOn = (): void => {
      this.begin(account, this.#parts.clock.monotonicMs());
      step();
      this.endStep(account);
      account.debtMs += extraMs;
      account.usedMs += extraMs;
      this.#leftMs -= extraMs;
    };
    if (account.isLimited) this.wait(account, { readOn });
    else step();
  }

  /** Charges background work to an account. That slows the tenant's requests, but never stops them. */
  chargeLater(account: TimeAccount, ms: number): void {
    if (account.isLimited) account.owedMs = Math.min(account.owedMs + ms, CHARGE_MS_MAX);
  }

  #isWithinShare(account: TimeAccount): boolean {
    return account.debtMs <= DEBT_MS_MAX && account.windows.hasRoom(this.#nowMs);
  }

  #isPreferred({ isActive, floodsFromMs }: TimeAccount): boolean {
    return this.#aboveCount > 0 && isActive && floodsFromMs === Infinity;
  }

  #slicesOf(account: TimeAccount): number {
    if (account.isActive && this.#activeAboveCount >= this.activeCount) return SLICES_IF_ALL_ABOVE;
    return this.#isPreferred(account) ? PREFERRED.slices : 1;
  }

  #weightOf({ weight }: TimeAccount): number {
    return weight ?? this.#meanWeight;
  }

  #setTime(nowMs: number): void {
    this.#nowMs = nowMs;
    if (nowMs - this.#sweptMs >= SWEEP_MS) this.#sweep();
  }

  #sweep(): void {
    this.#sweptMs = this.#nowMs;
    const sinceMs = this.#parts.percent() > 0 ? this.#nowMs - ACTIVE_MS : Infinity;
    for (const account of this.tenants.values()) account.isActive &&= account.activeMs > sinceMs;
    const active = [...this.tenants.values()].filter(({ isActive }) => isActive);
    const weights = active.flatMap(({ weight }) => weight ?? []);
    this.activeCount = active.length;
    this.#meanWeight = weights.reduce((sum, one) => sum + one / weights.length, 0) || 1;
  }

  #enter(account: TimeAccount): void {
    this.#busy.add(account);
    this.#planTurn();
  }

  #planTurn(): void {
    if (this.#turnStartMs !== undefined) return;
    this.#turnStartMs = this.#nowMs;
    this.#parts.clock.endOfTurn(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    this.#setTime(this.#parts.clock.monotonicMs());
    const otherMs = this.#chargeTurn(this.#nowMs - (this.#turnStartMs ?? 0));
    this.#turnStartMs = undefined;
    // Use the shorter of the last two turns, because one long turn may be a pause of the process.
    this.#sliceMs = Math.max(SLICE_MS, Math.min(otherMs, this.#lastOtherMs) * PART_OF_LONG_TURNS);
    this.#leftMs = this.#sliceMs;
    this.#lastOtherMs = otherMs;
    this.#payDebts();
    this.#activeAboveCount = 0;
    for (const { floodsFromMs, isActive } of this.#busy) {
      if (isActive && floodsFromMs < Infinity) this.#activeAboveCount++;
    }
    this.#serveLines();
  };

  /** Charges the steps and indirect time (writes, answers). Returns the time spent outside steps. */
  #chargeTurn(elapsedMs: number): number {
    let stepsMs = 0;
    for (const { turnMs } of this.#busy) stepsMs += turnMs;
    const otherMs = Math.max(0, elapsedMs - stepsMs);
    const factor = 1 + Math.min(INDIRECT_FACTOR, otherMs / Math.max(stepsMs, STEP_MS));
    const delaysOthers = this.#modestStepMs > this.#nowMs - elapsedMs - PRESENT_MS;
    for (const account of this.#busy) {
      if (delaysOthers) this.#chargeDelay(account, account.turnMs * factor);
      const laterMs = Math.min(account.owedMs, account.turnMs * LATER_FACTOR);
      const factorMax = this.#isPreferred(account) ? PREFERRED.factorMax : factor;
      const ms = account.turnMs * Math.min(factor, factorMax) + laterMs;
      account.owedMs -= laterMs;
      account.debtMs += ms;
      account.usedMs += ms;
      account.turnMs = 0;
      if (account.debtMs <= DEBT_MS_MAX || account.floodsFromMs < Infinity) continue;
      this.#aboveCount++;
      account.floodsFromMs = this.#nowMs + FLOOD_AFTER_MS;
    }
    return otherMs;
  }

  /** Charges a flooding account for delays. New connections are exempt: their tenant is unknown. */
  #chargeDelay(account: TimeAccount, ms: number): void {
    const delayMs = ms - this.#sliceMs * FREE_SLICES;
    if (delayMs <= 0 || this.#nowMs < account.floodsFromMs || account === this.newcomers) return;
    account.debtMs += Math.min(delayMs * this.#parts.delayFactor(), DELAY_CHARGE_MS_MAX);
  }

  /** Pays off debts with the elapsed time. Time that one account does not need goes to the others. */
  #payDebts(): void {
    let leftMs = ((this.#nowMs - this.#paidMs) * this.#parts.percent()) / 100;
    this.#paidMs = this.#nowMs;
    while (leftMs > 0) {
      let weights = 0;
      for (const account of this.#busy) if (account.debtMs > 0) weights += this.#weightOf(account);
      const eachMs = leftMs / weights;
      leftMs = 0;
      for (const account of this.#busy) leftMs += this.#pay(account, eachMs);
    }
  }

  #pay(account: TimeAccount, msPerWeight: number): number {
    const restMs =
      account.debtMs === 0 ? 0 : account.debtMs - msPerWeight * this.#weightOf(account);
    account.debtMs = Math.max(0, restMs);
    if (account.debtMs === 0 && account.line.size === 0) {
      this.#busy.delete(account);
      if (account.floodsFromMs < Infinity) this.#aboveCount--;
      account.floodsFromMs = Infinity;
    }
    return Math.max(0, -restMs);
  }

  #serveLines(): void {
    for (let account = this.#findNext(); account !== undefined; account = this.#findNext()) {
      if (this.#leftMs <= 0) {
        this.#planTurn();
        return;
      }
      const work = account.line.values().next().value as WaitingWork;
      account.line.delete(work);
      this.#busy.delete(account);
      this.#busy.add(account);
      this.#served = account;
      work.readOn();
      this.#served = undefined;
      this.#leftMs -= STEP_MS;
    }
    for (const { line } of this.#busy) {
      if (line.size === 0 || this.#isCheckPlanned) continue;
      this.#isCheckPlanned = true;
      this.#parts.clock.after(CHECK_MS, this.#checkLines);
    }
  }

  #findNext(): TimeAccount | undefined {
    let next: TimeAccount | undefined;
    for (const account of this.#busy) {
      if (account.line.size === 0 || account.debtMs >= (next?.debtMs ?? Infinity)) continue;
      if (!account.isLimited || this.#isWithinShare(account)) next = account;
    }
    return next;
  }

  readonly #checkLines = (): void => {
    this.#isCheckPlanned = false;
    this.#setTime(this.#parts.clock.monotonicMs());
    this.#planTurn();
  };
}

/** Maximum wait. If followers make no progress for this long, they failed or the log was truncated. */
export const WINDOW_WAIT_MS_MAX = 1000;

export interface SharedLog {
  readonly end: () => number;
  readonly followers: readonly { readonly end: () => number; readonly windowBytes: number }[];
}

/**
 * Limits how far one writer may be ahead of a log's followers, such as the disk or the replicas. Writes
 * are confirmed in log order, so a writer with many waiting bytes would delay the others. Each writer's
 * bytes are counted in windows. A writer that has filled a window waits until the followers have passed
 * the window before it.
 */
class LogWindows {
  readonly #windows;
  #bytes = 0;

  constructor(log: SharedLog | undefined) {
    const start = { startBytes: 0, startOffset: 0, startMs: 0 };
    this.#windows = log?.followers.map((follower) => ({ log, follower, ...start })) ?? [];
  }

  add(bytes: number): void {
    if (bytes > 0) this.#bytes += bytes;
  }

  hasRoom(nowMs: number): boolean {
    for (const window of this.#windows) {
      const { log, follower, startBytes, startOffset, startMs } = window;
      if (this.#bytes - startBytes < follower.windowBytes) continue;
      if (follower.end() < startOffset && nowMs - startMs < WINDOW_WAIT_MS_MAX) return false;
      window.startBytes = this.#bytes;
      window.startOffset = log.end();
      window.startMs = nowMs;
    }
    return true;
  }
}

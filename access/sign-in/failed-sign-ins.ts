/**
 * How long the next sign-in of a user from an address must wait. Each failure adds to a debt that
 * passes with time. The wait comes before the check: a guesser would not wait for a late refusal.
 *
 * Bounds: beyond `NAMES_MAX`, the names of one address share a debt, so made-up names push nothing
 * out. Beyond `SOURCES_MAX`, the address whose last failure is the oldest is forgotten.
 */
import type { Clock } from '../../runtime/mod.ts';

const FAILURE_MS = 100;
/** Ten failures cost nothing. */
const FREE_MS = 1000;
/** Less than the timeout of clients, so that the right password always gets in. */
const WAIT_MS_MAX = 2000;
const DEBT_MS_MAX = 10_000;
const SOURCES_MAX = 4096;
const NAMES_MAX = 16;
const NAME_LENGTH_MAX = 128;
const OTHER_NAMES = '';

export class FailedSignIns {
  readonly #clock: Clock;
  /** By address and name: when the debt will have passed. */
  readonly #sources = new Map<string, Map<string, number>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  waitMsOf(host: string, name: string): number {
    const debts = this.#sources.get(host);
    const endMs = debts?.get(name) ?? debts?.get(OTHER_NAMES);
    if (endMs === undefined) return 0;
    return Math.max(0, Math.min(endMs - this.#clock.monotonicMs() - FREE_MS, WAIT_MS_MAX));
  }

  add(host: string, name: string): void {
    const nowMs = this.#clock.monotonicMs();
    const debts = this.#sources.get(host) ?? new Map<string, number>();
    for (const [known, endMs] of debts) if (endMs <= nowMs) debts.delete(known);
    const hasRoom =
      debts.size < NAMES_MAX && !debts.has(OTHER_NAMES) && name.length <= NAME_LENGTH_MAX;
    // A copy, because a part of a string keeps all of that alive.
    const key = hasRoom || debts.has(name) ? structuredClone(name) : OTHER_NAMES;
    debts.set(key, Math.min((debts.get(key) ?? nowMs) + FAILURE_MS, nowMs + DEBT_MS_MAX));
    this.#sources.delete(host);
    this.#sources.set(host, debts);
    const [oldest = ''] = this.#sources.keys();
    if (this.#sources.size > SOURCES_MAX) this.#sources.delete(oldest);
  }
}

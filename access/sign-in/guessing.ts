/**
 * What a server does against guessing (ADR 60). The wait comes before the check: a guesser would not
 * wait for a late refusal. Only the check tells the right password from a guess, so a limit on checks
 * can refuse it. Therefore that limit spares the addresses from which the user has signed in.
 *
 * Bound: `KNOWN_MAX` such pairs; the one whose last sign-in is oldest is dropped.
 */
import type { Clock, Random } from '../../runtime/mod.ts';
import { FailedSignIns } from './failed-sign-ins.ts';

/** Ten failures cost nothing. */
export const WAITS = { failureMs: 100, freeMs: 1000, debtMsMax: 10_000 };
/** A hundred at once, and a hundred a second. */
const CHECKS = { failureMs: 10, freeMs: 1000 };
/** A new client of a proxy waits twice within its timeout of three seconds. */
const WAIT_MS_MAX = 1000;
const KNOWN_MAX = 65_536;

export class Guessing {
  readonly #failures: FailedSignIns;
  readonly #checks: FailedSignIns;
  readonly #known = new Set<string>();

  constructor(clock: Clock, random: Random) {
    this.#failures = new FailedSignIns(clock, random, WAITS);
    this.#checks = new FailedSignIns(clock, random, CHECKS);
  }

  waitMsOf(host: string, name: string): number {
    return Math.min(this.#failures.waitMsOf(host, name), WAIT_MS_MAX);
  }

  /** The result takes it back. */
  addFailure(host: string, name: string): () => void {
    return this.#failures.add(host, name);
  }

  /** Whether an attempt that must wait will be checked. It counts even if its connection closes. */
  takeCheck(host: string, name: string): boolean {
    if (this.#known.has(`${host} ${name}`)) return true;
    if (this.#checks.waitMsOf(host, name) > 0) return false;
    this.#checks.add(host, name);
    return true;
  }

  noteSignIn(host: string, name: string): void {
    const [known, pair] = [this.#known, `${host} ${name}`];
    known.delete(pair);
    if (known.add(pair).size > KNOWN_MAX) known.delete(known.values().next().value ?? '');
  }
}

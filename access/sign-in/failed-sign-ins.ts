/**
 * How long the next sign-in of a user from an address must wait. Each failure adds to a debt that
 * passes with time. The wait comes before the check: a guesser would not wait for a late refusal.
 *
 * Bound: pairs of address and name share `COUNTERS` debts. The salt hides which share one.
 */
import { createHash } from 'node:crypto';
import type { Clock, Random } from '../../runtime/mod.ts';

export const FAILURE_MS = 100;
/** Ten failures cost nothing. */
const FREE_MS = 1000;
/** A new client of a proxy waits twice within its timeout of three seconds. */
const WAIT_MS_MAX = 1000;
const DEBT_MS_MAX = 10_000;
const COUNTERS = 65_536;

export class FailedSignIns {
  readonly #clock: Clock;
  readonly #random: Random;
  /** By counter: when its debt will have passed. */
  readonly #endsMs = new Map<number, number>();
  #lastEndMs = 0;
  #salt: Buffer | undefined;

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  waitMsOf(host: string, name: string): number {
    const freeUntilMs = this.#clock.monotonicMs() + FREE_MS;
    if (this.#lastEndMs <= freeUntilMs) return 0;
    const endMs = this.#endsMs.get(this.#counterOf(host, name)) ?? 0;
    return Math.max(0, Math.min(endMs - freeUntilMs, WAIT_MS_MAX));
  }

  /** The result takes this failure back. */
  add(host: string, name: string): () => void {
    const nowMs = this.#clock.monotonicMs();
    const counter = this.#counterOf(host, name);
    const endMs = Math.max(nowMs, this.#endsMs.get(counter) ?? 0);
    const addedMs = Math.min(FAILURE_MS, nowMs + DEBT_MS_MAX - endMs);
    this.#endsMs.set(counter, endMs + addedMs);
    this.#lastEndMs = Math.max(this.#lastEndMs, endMs + addedMs);
    return () => void this.#endsMs.set(counter, (this.#endsMs.get(counter) ?? 0) - addedMs);
  }

  #counterOf(host: string, name: string): number {
    this.#salt ??= this.#random.bytes(16);
    const pair = createHash('sha256').update(this.#salt).update(`${host} ${name}`).digest();
    return pair.readUInt32BE() % COUNTERS;
  }
}

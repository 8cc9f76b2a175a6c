/**
 * Computes how long the next sign-in of a user from an address must wait. Each failure adds to a "debt"
 * in milliseconds, which shrinks with time. Servers and the dashboard use different rates.
 *
 * Bound: each pair of address and user name is hashed to one of `COUNTERS` debts. The hash is salted,
 * so that an attacker cannot tell which pairs share a debt.
 */
import { createHash } from 'node:crypto';
import { findIp } from '../../../protocol/mod.ts';
import type { Clock, Random } from '../../../runtime/mod.ts';

interface Pace {
  readonly failureMs: number;
  /** The largest debt that causes no wait. */
  readonly freeMs: number;
  readonly debtMsMax?: number;
}

const COUNTERS = 65_536;

export class FailedSignIns {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #pace: Pace;
  /** For each counter, the time at which its debt will be 0. */
  readonly #endsMs = new Map<number, number>();
  #lastEndMs = 0;
  #salt: Buffer | undefined;

  constructor(clock: Clock, random: Random, pace: Pace) {
    this.#pace = pace;
    this.#clock = clock;
    this.#random = random;
  }

  waitMsOf(host: string, name: string): number {
    const freeUntilMs = this.#clock.monotonicMs() + this.#pace.freeMs;
    if (this.#lastEndMs <= freeUntilMs) return 0;
    const endMs = this.#endsMs.get(this.#counterOf(host, name)) ?? 0;
    return Math.max(0, endMs - freeUntilMs);
  }

  /** Counts a failure. Returns a function that undoes the count. */
  add(host: string, name: string): () => void {
    const { failureMs, debtMsMax = Number.POSITIVE_INFINITY } = this.#pace;
    const nowMs = this.#clock.monotonicMs();
    const counter = this.#counterOf(host, name);
    const endMs = Math.max(nowMs, this.#endsMs.get(counter) ?? 0);
    const addedMs = Math.min(failureMs, nowMs + debtMsMax - endMs);
    this.#endsMs.set(counter, endMs + addedMs);
    this.#lastEndMs = Math.max(this.#lastEndMs, endMs + addedMs);
    return () => void this.#endsMs.set(counter, (this.#endsMs.get(counter) ?? 0) - addedMs);
  }

  #counterOf(host: string, name: string): number {
    this.#salt ??= this.#random.bytes(16);
    const pair = createHash('sha256')
      .update(this.#salt)
      .update(`${sourceOf(host)} ${name}`)
      .digest();
    return pair.readUInt32BE() % COUNTERS;
  }
}

/** One machine can choose any address of its IPv6 /64 network, so that network is one source. */
export function sourceOf(host: string): string {
  return findIp(host)?.toString('hex', 0, 8) ?? host;
}

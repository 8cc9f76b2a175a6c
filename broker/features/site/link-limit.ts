/** Enforces `otherSiteBytesPerSecond` over all connections. A new limit applies at once. */
import type { Clock } from '../../../runtime/mod.ts';

/** After a quiet period, a burst may have as many bytes as the limit allows in this time. */
const BURST_MS = 100;
const CHECK_MS = { min: 5, max: 500 };

type Config = { readonly otherSiteBytesPerSecond: number };

export class LinkLimit {
  readonly #clock: Clock;
  readonly #config: Config;
  #excessBytes = 0;
  #countedMs = 0;

  constructor(clock: Clock, config: Config) {
    this.#clock = clock;
    this.#config = config;
  }

  count(bytes: number): void {
    const nowMs = this.#clock.monotonicMs();
    const perMs = this.#bytesPerMs;
    const left = this.#excessBytes - (nowMs - this.#countedMs) * perMs;
    this.#excessBytes = perMs === 0 ? 0 : Math.max(left, -BURST_MS * perMs) + bytes;
    this.#countedMs = nowMs;
  }

  get isExceeded(): boolean {
    this.count(0);
    return this.#excessBytes > 0;
  }

  get checkMs(): number {
    const ms = this.isExceeded ? Math.ceil(this.#excessBytes / this.#bytesPerMs) : 0;
    return Math.max(CHECK_MS.min, Math.min(ms, CHECK_MS.max));
  }

  get #bytesPerMs(): number {
    return this.#config.otherSiteBytesPerSecond / 1000;
  }
}

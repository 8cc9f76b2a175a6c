/**
 * The restart back-off, with the delays of a kubelet. A process that ended is restarted immediately the
 * first time, then after 10 s, 20 s and so on, up to five minutes. The delay is reset after the process
 * has run for ten minutes.
 */
import { backOffMs } from '../../runtime/mod.ts';

const DELAYS = { firstMs: 10_000, maxMs: 300_000 };
const FORGET_AFTER_MS = 600_000;

export interface BackOff {
  /** The number of consecutive times that the process ended early. */
  readonly failures: number;
  readonly delayMs: number;
}

export const NO_FAILURES: BackOff = { failures: 0, delayMs: 0 };

export function afterExit(before: BackOff, ranMs: number): BackOff {
  const failures = ranMs >= FORGET_AFTER_MS ? 1 : before.failures + 1;
  return { failures, delayMs: failures === 1 ? 0 : backOffMs(DELAYS, failures - 2) };
}

/** Pauses between attempts, which double with each failure. */
import type { Random } from './random.ts';

export interface BackOff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** `repeats` counts the pauses that came before this one. */
export function backOffMs({ firstMs, maxMs }: BackOff, repeats: number): number {
  return Math.min(maxMs, firstMs * 2 ** repeats);
}

/** Varies a delay at random. For example, a `jitter` of 0.2 means up to 20 % less or more. */
export function jittered(random: Random, delayMs: number, jitter: number): number {
  return delayMs * (1 - jitter + (2 * jitter * random.below(1_000_001)) / 1_000_000);
}

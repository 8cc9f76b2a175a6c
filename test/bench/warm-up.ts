/** Decides when a side is warm: it gets the same load in consecutive windows until its rate is flat. */

export interface WarmLimits {
  readonly windowSeconds: number;
  /** A JVM compiles in stages, with level stretches between them that look flat. */
  readonly secondsMin: number;
  readonly secondsMax: number;
}

export interface WarmUp {
  /** The rate of each window. */
  readonly rates: readonly number[];
  readonly seconds: number;
  readonly isFlat: boolean;
}

const RISE_MAX = 1.05;

/** Whether the last quarter of the windows, at least two, is hardly faster than as many before. */
export function isFlat(rates: readonly number[]): boolean {
  const count = Math.max(2, Math.floor(rates.length / 4));
  if (rates.length < 2 * count) return false;
  const last = sum(rates.slice(-count));
  return last > 0 && last <= RISE_MAX * sum(rates.slice(-2 * count, -count));
}

/** `window` runs one window and returns its rate. There is always at least one. */
export async function warmUp(
  window: () => Promise<number>,
  { secondsMin, secondsMax }: WarmLimits,
  nowSeconds: () => number,
): Promise<WarmUp> {
  const start = nowSeconds();
  const rates: number[] = [];
  for (;;) {
    rates.push(await window());
    const seconds = nowSeconds() - start;
    if (seconds >= secondsMin && isFlat(rates)) return { rates, seconds, isFlat: true };
    if (seconds >= secondsMax) return { rates, seconds, isFlat: false };
  }
}

export function describeWarmUp({ rates, seconds, isFlat: hasEnded }: WarmUp): string {
  const end = hasEnded ? 'flat after' : 'NOT FLAT after';
  const thousands = rates.map((rate) => (rate / 1000).toFixed(rate < 10_000 ? 1 : 0));
  return `${end} ${Math.round(seconds)} s (k/s: ${thousands.join(' ')})`;
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

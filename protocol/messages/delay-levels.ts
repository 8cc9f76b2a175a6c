/** The format of the broker's option `messageDelayLevel`: `1s 5s 10s …`. */

const UNITS_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** The delays of level 1, level 2 and so on. */
export function splitDelayLevels(text = ''): string[] {
  return text.split(' ').filter((delay) => delay !== '');
}

/** Returns 0 without a known unit. Only tools meet that case, because a broker checks its option. */
export function parseDelayMs(delay: string): number {
  return Number(delay.slice(0, -1)) * (UNITS_MS[delay.slice(-1)] ?? 0);
}

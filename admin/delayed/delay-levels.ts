/** The fixed delays that a broker offers, in its setting `messageDelayLevel`: `1s 5s 10s …`. */

const UNITS_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** The delays of level 1, level 2 and so on. */
export function delayLevelsOf(settings: ReadonlyMap<string, string>): string[] {
  return (settings.get('messageDelayLevel') ?? '').split(' ').filter((level) => level !== '');
}

export function delayMs(delay: string): number {
  return Number(delay.slice(0, -1)) * (UNITS_MS[delay.slice(-1)] ?? 0);
}

/** The value of `grpc-timeout`: digits, and a letter for the unit. */

export const INVALID_TIMEOUT = -1;
/** The protocol allows 8 digits, but grpc-js can round up to 100000000. */
const DIGITS_MAX = 9;
const UNIT_NANOSECONDS = new Map(
  Object.entries({ n: 1, u: 1e3, m: 1e6, S: 1e9, M: 60e9, H: 3600e9 }).map(
    ([unit, nanoseconds]) => [unit.codePointAt(0), nanoseconds],
  ),
);

/** Rounds up to whole milliseconds. */
export function parseTimeoutMs(buffer: Buffer, start: number, end: number): number {
  const digits = end - start - 1;
  const unit = UNIT_NANOSECONDS.get(buffer[end - 1]);
  if (digits < 1 || digits > DIGITS_MAX || unit === undefined) return INVALID_TIMEOUT;
  let count = 0;
  for (let at = start; at < end - 1; at++) {
    const digit = (buffer[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9) return INVALID_TIMEOUT;
    count = count * 10 + digit;
  }
  return Math.ceil((count * unit) / 1e6);
}

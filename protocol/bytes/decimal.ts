/** Reads numbers directly from bytes, for code that must not make strings. */

const MINUS = 0x2d;
const ZERO = 0x30;

/** Numbers with more digits may not be safe integers. */
const DIGITS_MAX = 16;

/**
 * Parses the safe integer in [start, end): digits with an optional minus sign. Returns NaN for anything
 * else. The caller then takes the slow path, which reads all 64 bits or reports the error.
 */
export function parseDecimal(buffer: Buffer, start: number, end: number): number {
  const isNegative = buffer[start] === MINUS;
  let position = isNegative ? start + 1 : start;
  if (position >= end || start < 0 || end - position > DIGITS_MAX) return Number.NaN;
  let value = 0;
  for (; position < end; position++) {
    const digit = (buffer[position] as number) - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  if (value >= Number.MAX_SAFE_INTEGER) return Number.NaN;
  return isNegative ? -value : value;
}

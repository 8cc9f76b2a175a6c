/** Reads numbers directly from bytes, for code that must not make strings. */

const MINUS = 0x2d;
const ZERO = 0x30;

/** Numbers with more digits may be unsafe. */
const DIGITS_MAX = 16;

/**
 * The safe integer in [start, end): digits, possibly after a minus. NaN if there is none: the
 * caller then takes the slow path, which reads all 64 bits or reports what is wrong.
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

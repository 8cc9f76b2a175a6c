/**
 * The values in a filter expression, and how RocketMQ compares them. Every property of a message is a
 * string. A comparison converts the string to the type of the other operand: integer, decimal number or
 * boolean.
 */

/** A number with its Java type. The type decides which strings the number can be compared with. */
export interface TypedNumber {
  readonly type: 'int' | 'long' | 'double';
  readonly value: number | bigint;
}

/** Result of an impossible comparison. The message then fails the whole filter, even under `NOT`. */
export const FAILED = Symbol('failed');

export type Value = string | boolean | TypedNumber | null | typeof FAILED;

const INT_MAX = 2n ** 31n - 1n;
const LONG_MAX = 2n ** 63n - 1n;
/** Longer numbers are refused at once, because `BigInt` takes more than linear time to parse digits. */
const LONG_DIGITS_MAX = 19;

export function findInteger(digits: string): TypedNumber | undefined {
  if (digits.length > LONG_DIGITS_MAX) return undefined;
  const value = BigInt(digits);
  if (value > LONG_MAX) return undefined;
  return value <= INT_MAX ? { type: 'int', value: Number(value) } : { type: 'long', value };
}

export function negative({ type, value }: TypedNumber): TypedNumber {
  return { type, value: -value };
}

/** Returns a negative number, 0 or a positive number, or `FAILED` if the values are not comparable. */
export function compareValues(
  left: string | boolean | TypedNumber,
  right: string | boolean | TypedNumber,
): number | typeof FAILED {
  if (typeof left === 'string') return compareText(left, right);
  if (typeof right === 'string') {
    if (typeof left === 'boolean') return FAILED;
    const converted = numberIn(right, left.type);
    return converted === undefined ? FAILED : compareNumbers(left, converted);
  }
  if (typeof left === 'boolean' || typeof right === 'boolean') {
    return typeof left === typeof right ? Number(left) - Number(right) : -1;
  }
  return compareNumbers(left, right);
}

function compareText(left: string, right: string | boolean | TypedNumber): number | typeof FAILED {
  if (typeof right === 'string') return left === right ? 0 : left < right ? -1 : 1;
  if (typeof right === 'boolean') return Number(left.toLowerCase() === 'true') - Number(right);
  const converted = numberIn(left, right.type);
  return converted === undefined ? FAILED : compareNumbers(converted, right);
}

export function compareAsDecimals(left: string, right: string): number | typeof FAILED {
  const first = numberIn(left, 'double');
  const second = numberIn(right, 'double');
  return first === undefined || second === undefined ? FAILED : compareNumbers(first, second);
}

function compareNumbers(left: TypedNumber, right: TypedNumber): number {
  const areDecimal = left.type === 'double' || right.type === 'double';
  const first = areDecimal ? Number(left.value) : left.value;
  const second = areDecimal ? Number(right.value) : right.value;
  if (first < second) return -1;
  if (first > second) return 1;
  // The numbers are equal, unless one is NaN, which Java sorts last.
  return Number(Number.isNaN(first)) - Number(Number.isNaN(second));
}

const WHOLE = new RegExp(String.raw`^[+-]?0*(?:0|[1-9]\d{0,${LONG_DIGITS_MAX - 1}})$`);
const DECIMAL = /^[+-]?(?:NaN|Infinity|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?[fd]?)$/i;
const RANGE_END = { int: INT_MAX, long: LONG_MAX } as const;

/** Parses a number as Java does. Returns undefined if the text is invalid or out of range. */
function numberIn(text: string, type: TypedNumber['type']): TypedNumber | undefined {
  if (type === 'double') {
    const trimmed = text.trim();
    return DECIMAL.test(trimmed)
      ? { type, value: Number(trimmed.replace(/[fd]$/i, '')) }
      : undefined;
  }
  if (!WHOLE.test(text)) return undefined;
  const value = BigInt(text.replace('+', ''));
  if (value > RANGE_END[type] || value < -RANGE_END[type] - 1n) return undefined;
  return { type, value };
}

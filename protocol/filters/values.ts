/**
 * The values in a filter expression, and how RocketMQ compares them. Every property of a message is a
 * text. A comparison converts it to the type of the other side: a whole number, a decimal number or a
 * boolean.
 */

/** A number with its type in Java, which decides which texts it can be compared with. */
export interface TypedNumber {
  readonly type: 'int' | 'long' | 'double';
  readonly value: number | bigint;
}

/** The values cannot be compared: the message does not match, whatever surrounds the comparison. */
export const FAILED = Symbol('failed');

export type Value = string | boolean | TypedNumber | null | typeof FAILED;

const INT_MAX = 2n ** 31n - 1n;
const LONG_MAX = 2n ** 63n - 1n;
/** Checked first, because the time of `BigInt` grows faster than the number of digits. */
const LONG_DIGITS_MAX = 19;

/** Undefined if the number is too large. */
export function findInteger(digits: string): TypedNumber | undefined {
  if (digits.length > LONG_DIGITS_MAX) return undefined;
  const value = BigInt(digits);
  if (value > LONG_MAX) return undefined;
  return value <= INT_MAX ? { type: 'int', value: Number(value) } : { type: 'long', value };
}

export function negative({ type, value }: TypedNumber): TypedNumber {
  return { type, value: -value };
}

/** Negative, 0 or positive; `FAILED` if they cannot be compared. */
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

/** Two texts are compared as numbers. */
export function compareAsDecimals(left: string, right: string): number | typeof FAILED {
  const [first, second] = [numberIn(left, 'double'), numberIn(right, 'double')];
  return first === undefined || second === undefined ? FAILED : compareNumbers(first, second);
}

function compareNumbers(left: TypedNumber, right: TypedNumber): number {
  const areDecimal = left.type === 'double' || right.type === 'double';
  const first = areDecimal ? Number(left.value) : left.value;
  const second = areDecimal ? Number(right.value) : right.value;
  if (first < second) return -1;
  if (first > second) return 1;
  // Equal, unless there is a NaN, which Java sorts last.
  return Number(Number.isNaN(first)) - Number(Number.isNaN(second));
}

const WHOLE = new RegExp(String.raw`^[+-]?0*(?:0|[1-9]\d{0,${LONG_DIGITS_MAX - 1}})$`);
const DECIMAL = /^[+-]?(?:NaN|Infinity|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?[fd]?)$/i;
const RANGE_END = { int: INT_MAX, long: LONG_MAX } as const;

/** The number in a text, as Java reads it; undefined if it has another form or is out of range. */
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

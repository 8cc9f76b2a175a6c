/**
 * Java's 64-bit integers, in two forms.
 *
 * Values that we calculate with are JavaScript numbers: real offsets, times and sizes are below 2^53.
 * Larger values, such as Java's `Long.MAX_VALUE` for "no limit", are read as the nearest safe integer
 * and written back as Java's limit.
 *
 * `Int64` is exact. It is for values that a peer chooses and that we only compare, store and pass on.
 * Examples are versions, for which the Go client uses nanoseconds (1.7 × 10^18), and the creation time
 * that a producer sets.
 */

/**
 * A number if it is closer to 0 than `Number.MAX_SAFE_INTEGER`, otherwise a bigint. Each value has
 * only one form, so `===`, `<` and the keys of a `Map` work for mixed forms.
 */
export type Int64 = number | bigint;

const TWO_32 = 4_294_967_296;
const MAX = Number.MAX_SAFE_INTEGER;
const LONG_MAX = '9223372036854775807';
const LONG_MIN = '-9223372036854775808';

export function int64Of(value: bigint): Int64 {
  return value < MAX && value > -MAX ? Number(value) : value;
}

/** Undefined if the text is not a whole number or does not fit into 64 bits. */
export function parseInt64(text: string): Int64 | undefined {
  if (!/^[+-]?\d+$/.test(text)) return undefined;
  const number = Number(text);
  if (Math.abs(number) < MAX) return number;
  // Refuses huge numbers first, because `BigInt` takes more than linear time to parse digits.
  if (Math.abs(number) > 2 ** 63) return undefined;
  const value = BigInt(text);
  return BigInt.asIntN(64, value) === value ? int64Of(value) : undefined;
}

export function clampLong(value: Int64): number {
  return Math.max(-MAX, Math.min(Number(value), MAX));
}

/** Prints the value in decimal. A value that `clampLong` has clamped is printed as Java's limit. */
export function printLong(value: Int64): string {
  if (typeof value === 'bigint') return String(value);
  if (value >= MAX) return LONG_MAX;
  return value <= -MAX ? LONG_MIN : String(value);
}

export function readLong(buffer: Buffer, position: number): number {
  const value = readInt(buffer, position) * TWO_32 + (readInt(buffer, position + 4) >>> 0);
  if (value > MAX) return MAX;
  return value < -MAX ? -MAX : value;
}

export function readInt64(buffer: Buffer, position: number): Int64 {
  const value = readLong(buffer, position);
  return Math.abs(value) < MAX ? value : int64Of(buffer.readBigInt64BE(position));
}

/** Returns the position after the number. */
export function writeLong(buffer: Buffer, value: Int64, position: number): number {
  if (typeof value === 'bigint') return buffer.writeBigInt64BE(value, position);
  if (value >= MAX || value <= -MAX) {
    buffer.writeInt32BE(value > 0 ? 0x7fff_ffff : -0x8000_0000, position);
    return buffer.writeInt32BE(value > 0 ? -1 : 0, position + 4);
  }
  return writeInt(buffer, value | 0, writeInt(buffer, Math.floor(value / TWO_32), position));
}

/** Like `writeLong`, but faster: only for offsets and times, which stay far below 2^53. */
export function writeViewLong(view: DataView, position: number, value: number): void {
  view.setInt32(position, Math.floor(value / TWO_32));
  view.setInt32(position + 4, value | 0);
}

/** Like `readLong`, but faster, because it does not clamp the value. */
export function readViewLong(view: DataView, position: number): number {
  return view.getInt32(position) * TWO_32 + view.getUint32(position + 4);
}

/** Like `readInt32BE`, but small enough for the engine to inline it. */
export function readInt(b: Buffer, at: number): number {
  if (!(at >= 0 && at + 4 <= b.length)) return b.readInt32BE(at);
  return (
    ((b[at] as number) << 24) |
    ((b[at + 1] as number) << 16) |
    ((b[at + 2] as number) << 8) |
    (b[at + 3] as number)
  );
}

function writeInt(b: Buffer, value: number, at: number): number {
  if (!(at >= 0 && at + 4 <= b.length)) return b.writeInt32BE(value, at);
  b[at] = value >> 24;
  b[at + 1] = value >> 16;
  b[at + 2] = value >> 8;
  b[at + 3] = value;
  return at + 4;
}

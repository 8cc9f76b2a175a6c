/**
 * Copies and compares several bytes at a time. Up to a few hundred bytes, this is faster than a native
 * call, and several times faster than a loop over the characters of a string.
 */
import { viewOf } from './data-view.ts';

const WORD_BYTES = 4;
const DOUBLE_BYTES = 8;

/** Returns the position after the copy. */
export function copyShort(
  from: DataView,
  start: number,
  bytes: number,
  into: DataView,
  at: number,
): number {
  let done = 0;
  for (; done + DOUBLE_BYTES <= bytes; done += DOUBLE_BYTES) {
    const double = from.getFloat64(start + done, true);
    // Copying a NaN as a double may change its bits, so the rest is copied as integers.
    if (Number.isNaN(double)) break;
    into.setFloat64(at + done, double, true);
  }
  for (; done + WORD_BYTES <= bytes; done += WORD_BYTES) {
    into.setInt32(at + done, from.getInt32(start + done, true), true);
  }
  for (; done < bytes; done++) into.setInt8(at + done, from.getInt8(start + done));
  return at + bytes;
}

export function areSame(
  one: DataView,
  start: number,
  bytes: number,
  other: DataView,
  at: number,
): boolean {
  let done = 0;
  for (; done + WORD_BYTES <= bytes; done += WORD_BYTES) {
    if (one.getInt32(start + done, true) !== other.getInt32(at + done, true)) return false;
  }
  while (done < bytes && one.getInt8(start + done) === other.getInt8(at + done)) done++;
  return done === bytes;
}

/** Limits for the cache of encoded names. Clients choose the names in their filters. */
const NAMES_MAX = 1024;
const NAME_BYTES_MAX = 255;
const encodedNames = new Map<string, DataView>();

export function encodeName(name: string): DataView {
  let encoded = encodedNames.get(name);
  if (encoded !== undefined) return encoded;
  if (encodedNames.size === NAMES_MAX) encodedNames.clear();
  encoded = viewOf(Buffer.alloc(name.length, name));
  if (name.length <= NAME_BYTES_MAX) encodedNames.set(name, encoded);
  return encoded;
}

/** Whether the bytes of `name` are in `buffer` at `start`. For short names a loop is fastest. */
export function hasBytesAt(name: Buffer, buffer: Buffer, start: number): boolean {
  for (let index = 0; index < name.length; index++) {
    if (name[index] !== buffer[start + index]) return false;
  }
  return true;
}

/**
 * Checks the signature of a scanned frame without decoding it. It never accepts a signature that
 * `isSignedWith` would refuse, and leaves unusual frames to that function.
 *
 * Setting up `createHmac` takes longer than hashing a kilobyte. So this file builds the HMAC from its
 * two hashes (RFC 2104), with one call to Node for each hash.
 */
import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import { copyShort } from '../bytes/copy-compare.ts';
import { allocateWithView, ViewCache } from '../bytes/data-view.ts';
import { SIGNATURE, ZONE_FIELDS } from '../frames/signature.ts';
import { copyUnescaped, HEX_VALUES } from '../json/json-unescape.ts';
import type { HeaderScan } from './header-scan.ts';
import { SCANNED_FIELDS_MAX } from './scanned-fields.ts';

export const BLOCK_BYTES = 64;
const WORD_BYTES = 4;
const BACKSLASHES = 0x5c5c_5c5c;
/** The text `u000` as a word. */
const U000 = 0x3030_3075;
const DIGEST_BYTES = 20;
const SIGNATURE_BYTES = 28;
/** Length of a signature in which every character is escaped. */
const ESCAPED_SIGNATURE_BYTES = 6 * SIGNATURE_BYTES;
/** For a larger frame, copying the signed bytes would cost more than `createHmac`. */
export const CONTENT_BYTES_MAX = 32_768;

export type PartCheck = (body: Buffer) => boolean | undefined;

/** A password, prepared for many signatures. */
export class SigningKey {
  /** The password as an HMAC key block. It gives the same signatures as the password itself. */
  readonly block = Buffer.alloc(BLOCK_BYTES);
  readonly inner = Buffer.alloc(BLOCK_BYTES);
  /** The outer HMAC block, followed by room for the inner hash. */
  readonly outer = Buffer.alloc(BLOCK_BYTES + DIGEST_BYTES);

  constructor(secretKey: string | Buffer) {
    const given = Buffer.from(secretKey);
    const key = given.length > BLOCK_BYTES ? hash('sha1', given, 'buffer') : given;
    this.block.set(key);
    for (let at = 0; at < BLOCK_BYTES; at++) {
      this.inner[at] = (key[at] ?? 0) ^ 0x36;
      this.outer[at] = (key[at] ?? 0) ^ 0x5c;
    }
  }
}

export class ScannedSignature {
  /** Holds the inner HMAC block of a key, followed by the signed bytes. */
  readonly #memory = allocateWithView(BLOCK_BYTES + CONTENT_BYTES_MAX);
  #hashed = this.#memory.buffer;
  #key: SigningKey | undefined;
  readonly #given = Buffer.alloc(ESCAPED_SIGNATURE_BYTES);
  readonly #views = new ViewCache();
  /** The indexes of the signed fields, sorted by their keys. Valid for `#scan` and `#layout`. */
  readonly #order = new Int32Array(SCANNED_FIELDS_MAX);
  #signedCount = 0;
  #scan: HeaderScan | undefined;
  #layout = 0;
  #signatureIndex = -1;

  /** Copies the signature and the signed bytes. Returns false if the frame needs the full decoder. */
  read(scan: HeaderScan, buffer: Buffer): boolean {
    if ((scan !== this.#scan || scan.layout !== this.#layout) && !this.#sort(scan, buffer)) {
      return false;
    }
    const { buffer: content } = this.#memory;
    const { bodyStart, bodyEnd } = scan;
    if (bodyEnd - scan.valueStart(0) > CONTENT_BYTES_MAX) return false;
    let at = this.#copyValues(scan, buffer);
    at += buffer.copy(content, at, bodyStart, bodyEnd);
    if (at !== this.#hashed.length) this.#hashed = content.subarray(0, at);
    return this.#readGiven(scan, buffer);
  }

  /** Call `read` first. Compares the signatures in constant time. */
  isSignedWith(key: SigningKey): boolean {
    if (key !== this.#key) key.inner.copy(this.#memory.buffer);
    this.#key = key;
    const { outer } = key;
    const inner = hash('sha1', this.#hashed, 'binary');
    for (let at = 0; at < DIGEST_BYTES; at++) outer[BLOCK_BYTES + at] = inner.charCodeAt(at);
    const expected = hash('sha1', outer, 'base64');
    let difference = 0;
    for (let at = 0; at < SIGNATURE_BYTES; at++) {
      difference |= expected.charCodeAt(at) ^ (this.#given[at] as number);
    }
    return difference === 0;
  }

  /**
   * Checks a large frame in steps. Each call of the returned function hashes `partBytes` more of the
   * body, which may move in memory between calls. The function returns undefined until it knows whether
   * `key` signed the frame.
   */
  checkInParts(scan: HeaderScan, buffer: Buffer, key: SigningKey, partBytes: number): PartCheck {
    const isReadable =
      this.#sort(scan, buffer) &&
      scan.bodyStart - scan.valueStart(0) <= CONTENT_BYTES_MAX &&
      this.#readGiven(scan, buffer);
    if (!isReadable) return () => false;
    const given = Buffer.from(this.#given.subarray(0, SIGNATURE_BYTES));
    const values = this.#memory.buffer.subarray(BLOCK_BYTES, this.#copyValues(scan, buffer));
    const hmac = createHmac('sha1', key.block).update(values);
    let hashed = 0;
    return (body) => {
      if (hashed >= body.length) return timingSafeEqual(given, Buffer.from(hmac.digest('base64')));
      hmac.update(body.subarray(hashed, (hashed += partBytes)));
      return undefined;
    };
  }

  /** Copies the signed values and returns their end. A copy may write up to three bytes too many. */
  #copyValues(scan: HeaderScan, buffer: Buffer): number {
    const { origin, valueStarts, valueEnds, escaped } = scan;
    const { buffer: content, view: into } = this.#memory;
    const from = this.#views.of(buffer);
    const order = this.#order;
    const wordStartMax = buffer.length - WORD_BYTES;
    let at = BLOCK_BYTES;
    for (let place = 0; place < this.#signedCount; place++) {
      const index = order[place] as number;
      let start = origin + (valueStarts[index] as number);
      const end = origin + (valueEnds[index] as number);
      if (escaped[index] === 1) {
        const after = end > wordStartMax ? -1 : copyProperties(from, start, end, into, at);
        at = after >= 0 ? after : copyUnescaped(content, at, buffer, start, end);
      } else if (end > wordStartMax) at = copyShort(from, start, end - start, into, at);
      else {
        for (; start < end; start += WORD_BYTES, at += WORD_BYTES) {
          into.setInt32(at, from.getInt32(start, true), true);
        }
        at -= start - end;
      }
    }
    return at;
  }

  #readGiven(scan: HeaderScan, buffer: Buffer): boolean {
    const index = this.#signatureIndex;
    const start = scan.valueStart(index);
    const end = scan.valueEnd(index);
    if (end - start > ESCAPED_SIGNATURE_BYTES) return false;
    if (scan.escaped[index] === 1) {
      return copyUnescaped(this.#given, 0, buffer, start, end) === SIGNATURE_BYTES;
    }
    for (let at = start; at < end; at++) this.#given[at - start] = buffer[at] as number;
    return end - start === SIGNATURE_BYTES;
  }

  /** Sorts the fields by key. Fails if there is no signature, or a key is repeated or not ASCII. */
  #sort(scan: HeaderScan, buffer: Buffer): boolean {
    const order = this.#order;
    this.#scan = undefined;
    for (let index = 0; index < scan.fieldCount; index++) {
      if (!hasAsciiKey(scan, buffer, index)) return false;
      let place = index;
      for (; place > 0; place--) {
        const before = order[place - 1] as number;
        const comparison = compareKeys(scan, buffer, before, index);
        if (comparison === 0) return false;
        if (comparison < 0) break;
        order[place] = before;
      }
      order[place] = index;
    }
    this.#signatureIndex = scan.find(buffer, SIGNATURE);
    if (this.#signatureIndex < 0) return false;
    this.#signedCount = scan.fieldCount;
    this.#leaveOut(this.#signatureIndex);
    for (const key of ZONE_FIELDS) this.#leaveOut(scan.find(buffer, key));
    this.#scan = scan;
    this.#layout = scan.layout;
    return true;
  }

  #leaveOut(index: number): void {
    if (index < 0) return;
    const place = this.#order.indexOf(index);
    this.#order.copyWithin(place, place + 1, this.#signedCount--);
  }
}

/**
 * Like `copyUnescaped`, but word by word. Returns -1 at an escape that is not a property separator.
 * Reads and writes up to three bytes past the end.
 */
function copyProperties(
  from: DataView,
  start: number,
  end: number,
  into: DataView,
  to: number,
): number {
  let next = start;
  let at = to;
  while (next < end) {
    const word = from.getInt32(next, true);
    into.setInt32(at, word, true);
    const other = word ^ BACKSLASHES;
    // Sets the high bit of each backslash. The lowest set bit marks the first backslash.
    const found = (other - 0x0101_0101) & ~other & 0x8080_8080;
    const bytes = found === 0 ? WORD_BYTES : (31 - Math.clz32(found & -found)) >> 3;
    next += bytes;
    at += bytes;
    if (found === 0 || next >= end) continue;
    if (from.getInt32(next + 1, true) !== U000) return -1;
    into.setUint8(at++, HEX_VALUES[from.getUint8(next + 5)] as number);
    next += 6;
  }
  return at - (next - end);
}

function hasAsciiKey({ keyStarts, keyEnds, origin }: HeaderScan, buffer: Buffer, index: number) {
  const end = origin + (keyEnds[index] as number);
  for (let at = origin + (keyStarts[index] as number); at < end; at++) {
    if ((buffer[at] as number) > 0x7f) return false;
  }
  return true;
}

function compareKeys(scan: HeaderScan, buffer: Buffer, one: number, other: number): number {
  const { keyStarts, keyEnds, origin } = scan;
  const oneStart = keyStarts[one] as number;
  const otherStart = keyStarts[other] as number;
  const oneBytes = (keyEnds[one] as number) - oneStart;
  const otherBytes = (keyEnds[other] as number) - otherStart;
  for (let at = 0; at < oneBytes && at < otherBytes; at++) {
    const difference =
      (buffer[origin + oneStart + at] as number) - (buffer[origin + otherStart + at] as number);
    if (difference !== 0) return difference;
  }
  return oneBytes - otherBytes;
}

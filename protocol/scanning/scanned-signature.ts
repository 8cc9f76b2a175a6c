/**
 * Checks the signature of a scanned frame without decoding it. It accepts no signature that
 * `isSignedWith` refuses, and leaves rare forms to that function.
 *
 * `createHmac` takes longer to set up than to hash a kilobyte. So the HMAC is composed here of its
 * two hashes (RFC 2104), which Node makes in one call each.
 */
import { hash } from 'node:crypto';
import { copyShort } from '../bytes/copy-compare.ts';
import { allocateWithView, ViewCache } from '../bytes/data-view.ts';
import { SIGNATURE } from '../frames/signature.ts';
import { copyUnescaped } from '../json/json-unescape.ts';
import type { HeaderScan } from './header-scan.ts';
import { SCANNED_FIELDS_MAX } from './scanned-fields.ts';

const BLOCK_BYTES = 64;
const DIGEST_BYTES = 20;
const SIGNATURE_BYTES = 28;
/** A signature in which every character is an escape. */
const ESCAPED_SIGNATURE_BYTES = 6 * SIGNATURE_BYTES;
/** For a larger frame, the copy would cost more than `createHmac`. */
const CONTENT_BYTES_MAX = 32_768;

/** A password, prepared for many signatures. */
export class SigningKey {
  readonly inner = Buffer.alloc(BLOCK_BYTES);
  /** Has room for the inner hash. */
  readonly outer = Buffer.alloc(BLOCK_BYTES + DIGEST_BYTES);

  constructor(secretKey: string) {
    const given = Buffer.from(secretKey);
    const key = given.length > BLOCK_BYTES ? hash('sha1', given, 'buffer') : given;
    for (let at = 0; at < BLOCK_BYTES; at++) {
      this.inner[at] = (key[at] ?? 0) ^ 0x36;
      this.outer[at] = (key[at] ?? 0) ^ 0x5c;
    }
  }
}

export class ScannedSignature {
  /** The inner block of a key, and then the signed bytes. */
  readonly #memory = allocateWithView(BLOCK_BYTES + CONTENT_BYTES_MAX);
  #hashed = this.#memory.buffer;
  #key: SigningKey | undefined;
  readonly #given = Buffer.alloc(ESCAPED_SIGNATURE_BYTES);
  readonly #views = new ViewCache();
  /** The indexes of the fields, sorted by their keys. Valid for this scan and layout. */
  readonly #order = new Int32Array(SCANNED_FIELDS_MAX);
  #scan: HeaderScan | undefined;
  #layout = 0;
  #signatureIndex = -1;

  /** Copies the signature and what it covers. False: `isSignedWith` must decide. */
  read(scan: HeaderScan, buffer: Buffer): boolean {
    if ((scan !== this.#scan || scan.layout !== this.#layout) && !this.#sort(scan, buffer)) {
      return false;
    }
    const { buffer: content } = this.#memory;
    const { fieldCount, bodyStart, bodyEnd } = scan;
    if (bodyEnd - scan.valueStart(0) > CONTENT_BYTES_MAX) return false;
    let at = BLOCK_BYTES;
    for (let place = 0; place < fieldCount; place++) {
      const index = this.#order[place] as number;
      if (index !== this.#signatureIndex) at = this.#copyValue(scan, buffer, index, at);
    }
    at += buffer.copy(content, at, bodyStart, bodyEnd);
    if (at !== this.#hashed.length) this.#hashed = content.subarray(0, at);
    return this.#readGiven(scan, buffer);
  }

  /** After `read`. Takes the same time wherever the signatures differ. */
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

  #copyValue(scan: HeaderScan, buffer: Buffer, index: number, at: number): number {
    const start = scan.valueStart(index);
    const end = scan.valueEnd(index);
    const { buffer: content, view } = this.#memory;
    if (scan.escaped[index] === 1) return copyUnescaped(content, at, buffer, start, end);
    if (end - start !== 1) return copyShort(this.#views.of(buffer), start, end - start, view, at);
    content[at] = buffer[start] as number;
    return at + 1;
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

  /** False without a signature, if two keys are the same, or if one is not ASCII. */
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
    this.#scan = scan;
    this.#layout = scan.layout;
    return true;
  }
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

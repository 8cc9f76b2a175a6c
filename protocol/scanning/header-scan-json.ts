/**
 * The JSON part of `HeaderScan`. Functions return positions. -1 means that the scan does not support
 * the input, and the full decoder then reads the frame again. The scan accepts a subset of what
 * `JSON.parse` accepts: whole numbers without leading zeros, strings with valid escapes, no nesting
 * except `extFields`, valid UTF-8.
 *
 * Positions only grow, so a single check at the end detects any read beyond the header. Loops also stop
 * at the end of the header.
 */
import { isUtf8 } from 'node:buffer';
import { isPlain } from '../bytes/byte-template.ts';
import { JAVA, languageCode, languageName } from '../frames/peer-software.ts';
import { HEX_VALUES, isShortEscape } from '../json/json-unescape.ts';
import { isAt, SCANNED_FIELDS_MAX, type ScannedFields } from './scanned-fields.ts';

const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const MINUS = 0x2d;
const ZERO = 0x30;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const LETTER_I = 0x69;
const U = 0x75;
const OPEN = 0x7b;
const CLOSE = 0x7d;

/** Integers with up to this many digits are exact, and print exactly as they were written. */
const DIGITS_MAX = 15;

const UNSUPPORTED = -1;

interface JsonHeader extends ScannedFields {
  code: number;
  language: number;
  version: number;
  opaque: number;
  opaqueStart: number;
  opaqueEnd: number;
  flag: number;
}

/** Flags that describe the last string. `stringEnd` sets them. */
const ESCAPED = 1;
let stringFacts = 0;
/** 1 if a string in the header has non-ASCII bytes. */
let headerHasMore = 0;
/** The last number that `numberEnd` read. */
let numberValue = 0;

// oxlint-disable-next-line eslint/complexity -- one loop: called in parts it takes half as long again
export function scanJsonHeader(scan: JsonHeader, b: Buffer, start: number, end: number): boolean {
  scan.code = 0;
  scan.language = JAVA;
  scan.version = 0;
  scan.opaque = 0;
  scan.opaqueStart = 0;
  scan.opaqueEnd = 0;
  scan.flag = 0;
  headerHasMore = 0;
  let p = skipSpace(b, start, end);
  if (b[p] !== OPEN) return false;
  p = skipSpace(b, p + 1, end);
  if (b[p] === CLOSE) return skipSpace(b, p + 1, end) === end;
  for (;;) {
    const member = memberAt(b, p, end);
    p = member === OTHER ? keyEndAt(b, p, end) : p + 1 + (member & NAME_BYTES);
    if (p < 0) return false;
    if (b[++p] !== COLON) p = skipSpace(b, p, end);
    if (b[p++] !== COLON) return false;
    if ((b[p] as number) <= SPACE) p = skipSpace(b, p, end);
    p = memberEnd(scan, b, member, p, end);
    if (p < 0) return false;
    if (member === EXT_FIELDS && javaRestEnd(scan, b, p, end) === end) return isText(b, start, end);
    if (b[p] !== COMMA) p = skipSpace(b, p, end);
    const separator = b[p];
    if (b[++p] !== QUOTE) p = skipSpace(b, p, end);
    if (separator === CLOSE) break;
    if (separator !== COMMA) return false;
  }
  return p === end && isText(b, start, end);
}

/** Whether the header is valid UTF-8. The full decoder would replace invalid bytes. */
function isText(b: Buffer, start: number, end: number): boolean {
  return headerHasMore === 0 || isUtf8(b.subarray(start, end));
}

/** In a Java client's request, these constant texts and two numbers follow `extFields`. */
const BEFORE_OPAQUE = Buffer.from(',"flag":0,"language":"JAVA","opaque":');
const BEFORE_VERSION = Buffer.from(',"serializeTypeCurrentRPC":"JSON","version":');

/**
 * Parses the rest of a header that continues with `BEFORE_OPAQUE` at `p`, and returns its end. This
 * shortcut fits most requests and saves a fifth of the time. Otherwise the general loop parses the
 * rest.
 */
function javaRestEnd(scan: JsonHeader, b: Buffer, p: number, end: number): number {
  const opaqueAt = matchEnd(b, p, BEFORE_OPAQUE);
  if (opaqueAt < 0) return UNSUPPORTED;
  const opaqueEnd = numberEnd(b, opaqueAt, end);
  if (opaqueEnd < 0 || !isInt32(numberValue)) return UNSUPPORTED;
  const opaque = numberValue;
  const versionAt = matchEnd(b, opaqueEnd, BEFORE_VERSION);
  if (versionAt < 0) return UNSUPPORTED;
  const versionEnd = numberEnd(b, versionAt, end);
  if (versionEnd < 0 || !isInt32(numberValue) || b[versionEnd] !== CLOSE) return UNSUPPORTED;
  scan.flag = 0;
  scan.language = JAVA;
  setOpaque(scan, opaque, opaqueAt, opaqueEnd);
  scan.version = numberValue;
  return versionEnd + 1;
}

function matchEnd(b: Buffer, start: number, pattern: Buffer): number {
  const length = pattern.length;
  for (let index = 0; index < length; index++) {
    if (b[start + index] !== pattern[index]) return UNSUPPORTED;
  }
  return start + length;
}

/** Ids of the header's members. The low four bits of an id are the length of the member's name. */
const NAME_BYTES = 15;
const OTHER = 0;
const CODE = 4;
const FLAG = 4 | 16;
const OPAQUE = 6;
const VERSION = 7;
const LANGUAGE = 8;
const EXT_FIELDS = 9;

/** Names are compared by their first four letters; longer names also by their last four. */
const CODE_WORD = word('code');
const FLAG_WORD = word('flag');
const OPAQ_WORD = word('opaq');
const AQUE_WORD = word('aque');
const VERS_WORD = word('vers');
const SION_WORD = word('sion');
const LANG_WORD = word('lang');
const UAGE_WORD = word('uage');
const EXTF_WORD = word('extF');
const ELDS_WORD = word('elds');

function word(letters: string): number {
  return Buffer.from(letters).readInt32BE(0);
}

/**
 * Size of the shortest member, including the byte that ends it: `"a":1}`. So `memberAt` can always read
 * the five bytes after the opening quote.
 */
const SHORT_MEMBER_BYTES = 6;
/** Size of the shortest member whose name has more than four letters: `"opaque":1}`. */
const LONG_MEMBER_BYTES = 11;

/** Identifies the member at `p`. Compares four bytes at a time, because keys are half the header. */
function memberAt(b: Buffer, p: number, end: number): number {
  if (end - p < SHORT_MEMBER_BYTES || b[p] !== QUOTE) return OTHER;
  const first = int32(b, p + 1);
  if (b[p + 5] !== QUOTE) return end - p < LONG_MEMBER_BYTES ? OTHER : longMemberAt(b, p, first);
  if (first === CODE_WORD) return CODE;
  return first === FLAG_WORD ? FLAG : OTHER;
}

function longMemberAt(b: Buffer, p: number, first: number): number {
  switch (first) {
    case OPAQ_WORD:
      return isNameEnd(b, p + 3, AQUE_WORD) ? OPAQUE : OTHER;
    case VERS_WORD:
      return isNameEnd(b, p + 4, SION_WORD) ? VERSION : OTHER;
    case LANG_WORD:
      return isNameEnd(b, p + 5, UAGE_WORD) ? LANGUAGE : OTHER;
    case EXTF_WORD:
      return b[p + 5] === LETTER_I && isNameEnd(b, p + 6, ELDS_WORD) ? EXT_FIELDS : OTHER;
    default:
      return OTHER;
  }
}

function isNameEnd(b: Buffer, p: number, letters: number): boolean {
  return int32(b, p) === letters && b[p + 4] === QUOTE;
}

function int32(b: Buffer, p: number): number {
  return (
    ((b[p] as number) << 24) |
    ((b[p + 1] as number) << 16) |
    ((b[p + 2] as number) << 8) |
    (b[p + 3] as number)
  );
}

function memberEnd(scan: JsonHeader, b: Buffer, member: number, p: number, end: number): number {
  if (member === EXT_FIELDS) return b[p] === OPEN ? fieldsEnd(scan, b, p, end) : UNSUPPORTED;
  if (b[p] === QUOTE) {
    const valueEnd = stringEnd(b, p + 1, end);
    if (valueEnd < 0) return UNSUPPORTED;
    if (member === LANGUAGE) {
      if (stringFacts !== 0) return UNSUPPORTED;
      scan.language = languageAt(b, p + 1, valueEnd);
    }
    return member === OTHER || member === LANGUAGE ? valueEnd + 1 : UNSUPPORTED;
  }
  const after = numberEnd(b, p, end);
  if (after < 0 || member === OTHER) return after;
  return setNumber(scan, member, p, after) ? after : UNSUPPORTED;
}

function setNumber(scan: JsonHeader, member: number, start: number, end: number): boolean {
  if (!isInt32(numberValue)) return false;
  if (member === OPAQUE) setOpaque(scan, numberValue, start, end);
  else if (member === VERSION) scan.version = numberValue;
  else if (member === LANGUAGE) scan.language = languageCode(languageName(numberValue));
  else if (member === FLAG) scan.flag = numberValue;
  else scan.code = numberValue;
  return true;
}

function setOpaque(scan: JsonHeader, value: number, start: number, end: number): void {
  scan.opaque = value;
  scan.opaqueStart = start;
  // Leaves the range empty for a negative number, which `HeaderCache` cannot parse.
  scan.opaqueEnd = value < 0 ? start : end;
}

function isInt32(value: number): boolean {
  return (value | 0) === value;
}

function languageAt(b: Buffer, start: number, end: number): number {
  if (end - start === 4 && isAt(b, start, 'JAVA')) return JAVA;
  return languageCode(b.toString('latin1', start, end));
}

/**
 * Parses the `extFields` object that begins at `open`, and returns its end. Nearly all bytes of a
 * header are in this object, so the code is one loop. Split into functions, it takes twice as long.
 * Only white space and numbers need calls.
 */
// oxlint-disable-next-line eslint/complexity -- see above
function fieldsEnd(scan: JsonHeader, b: Buffer, open: number, end: number): number {
  if (scan.fieldCount > 0) scan.clear();
  const { keyStarts, keyEnds, valueStarts, valueEnds, escaped, letters, base } = scan;
  let p = skipSpace(b, open + 1, end);
  if (b[p] === CLOSE) return p + 1;
  for (let index = 0; index < SCANNED_FIELDS_MAX; index++) {
    if (b[p] !== QUOTE) p = skipSpace(b, p, end);
    if (b[p] !== QUOTE) return UNSUPPORTED;
    let byte = b[p + 1] as number;
    const keyStart = ++p;
    if (b[p + 1] === QUOTE && b[p + 2] === COLON && isPlain(byte)) {
      // Nearly all keys have one letter and no space after it. Reads past `end` are detected later.
      keyStarts[index] = p;
      keyEnds[index] = p + 1;
      letters[byte] = base + index;
      p += 3;
    } else {
      while (p < end && isPlain((byte = b[p] as number))) p++;
      // If the loop stopped at a byte that is not plain, `keyEndAt` finds the real end of the key.
      if (byte !== QUOTE) p = keyEndAt(b, keyStart - 1, end);
      if (p < 0) return UNSUPPORTED;
      keyStarts[index] = keyStart;
      keyEnds[index] = p;
      if (p - keyStart === 1) letters[b[keyStart] as number] = base + index;
      if (b[++p] !== COLON) p = skipSpace(b, p, end);
      if (b[p++] !== COLON) return UNSUPPORTED;
    }
    if (b[p] !== QUOTE) p = skipSpace(b, p, end);
    if (b[p] === QUOTE) {
      valueStarts[index] = ++p;
      let escapes: 0 | 1 = 0;
      for (;;) {
        while (p < end && isPlain((byte = b[p] as number))) p++;
        if (p >= end) return UNSUPPORTED;
        if (byte === QUOTE) break;
        if (byte === BACKSLASH) {
          escapes = 1;
          if (isSeparatorAt(b, p)) {
            p += 6;
            continue;
          }
        }
        p = specialEnd(b, p, end);
        if (p < 0) return UNSUPPORTED;
      }
      valueEnds[index] = p++;
      escaped[index] = escapes;
    } else {
      valueStarts[index] = p;
      p = numberEnd(b, p, end);
      if (p < 0) return UNSUPPORTED;
      valueEnds[index] = p;
      escaped[index] = 0;
    }
    if (b[p] !== COMMA) p = skipSpace(b, p, end);
    byte = b[p++] as number;
    if (byte === COMMA) continue;
    scan.fieldCount = index + 1;
    return byte === CLOSE ? p : UNSUPPORTED;
  }
  return UNSUPPORTED;
}

/** Whether the escape at `p` is a property separator. Every message has many of these escapes. */
function isSeparatorAt(b: Buffer, p: number): boolean {
  return (
    b[p + 1] === U &&
    b[p + 2] === ZERO &&
    b[p + 3] === ZERO &&
    b[p + 4] === ZERO &&
    (b[p + 5] === ZERO + 1 || b[p + 5] === ZERO + 2)
  );
}

/** Position of the closing quote of the key whose opening quote is at `p`. */
function keyEndAt(b: Buffer, p: number, end: number): number {
  if (p >= end || b[p] !== QUOTE) return UNSUPPORTED;
  const keyEnd = stringEnd(b, p + 1, end);
  return (stringFacts & ESCAPED) === 0 ? keyEnd : UNSUPPORTED;
}

/** Position of the closing quote of the string that starts at `start`. Sets `stringFacts`. */
function stringEnd(b: Buffer, start: number, end: number): number {
  let p = start;
  stringFacts = 0;
  while (p >= 0 && p < end) {
    const byte = b[p] as number;
    if (isPlain(byte)) p++;
    else if (byte === QUOTE) return p;
    else p = specialEnd(b, p, end);
  }
  return UNSUPPORTED;
}

/** Returns the position after the escape or non-plain byte at `p`. */
function specialEnd(b: Buffer, p: number, end: number): number {
  const byte = b[p] as number;
  if (byte === BACKSLASH) {
    stringFacts |= ESCAPED;
    return escapeEnd(b, p + 1, end);
  }
  if (byte >= 0x80) {
    headerHasMore = 1;
    return p + 1;
  }
  return byte >= 0x20 ? p + 1 : UNSUPPORTED;
}

/** The end of an escape; `p` is the position after its backslash. */
function escapeEnd(b: Buffer, p: number, end: number): number {
  if (p >= end) return UNSUPPORTED;
  const kind = b[p] as number;
  if (kind !== U) return isShortEscape(kind) ? p + 1 : UNSUPPORTED;
  if (p + 5 > end) return UNSUPPORTED;
  const digits =
    (HEX_VALUES[b[p + 1] as number] as number) |
    (HEX_VALUES[b[p + 2] as number] as number) |
    (HEX_VALUES[b[p + 3] as number] as number) |
    (HEX_VALUES[b[p + 4] as number] as number);
  return digits < 16 ? p + 5 : UNSUPPORTED;
}

/** The end of the whole number at `start`; sets `numberValue`. */
function numberEnd(b: Buffer, start: number, end: number): number {
  const first = b[start] === MINUS ? start + 1 : start;
  let value = 0;
  let p = first;
  for (; p < end; p++) {
    const digit = (b[p] as number) - ZERO;
    if (digit < 0 || digit > 9) break;
    value = value * 10 + digit;
  }
  const digits = p - first;
  if (digits === 0 || digits > DIGITS_MAX) return UNSUPPORTED;
  // 007 is not valid JSON, and -0 would be printed as 0.
  if (b[first] === ZERO && (digits > 1 || first !== start)) return UNSUPPORTED;
  numberValue = first === start ? value : -value;
  // The caller checks that the number ends here: it accepts only a comma or a brace next.
  return p;
}

function skipSpace(b: Buffer, start: number, end: number): number {
  let p = start;
  while (p < end && isSpace(b[p] as number)) p++;
  return p;
}

function isSpace(byte: number): boolean {
  return byte <= 0x20 && (byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09);
}

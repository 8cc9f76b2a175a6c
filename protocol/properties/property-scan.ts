/**
 * Finds the properties that the store needs, in one pass: tags, keys, the unique key, the sharding key,
 * the delay level, light queues, the trace context, and whether the sender waits or may send the
 * message again.
 *
 * It behaves like RocketMQ's decoder: the last separator may be missing, and items without a name or a
 * value are ignored. If several items have the same name, the last one wins.
 */
import { hasBytesAt } from '../bytes/copy-compare.ts';
import { ViewCache, type ViewedBuffer } from '../bytes/data-view.ts';
import {
  ESCAPED_SEPARATOR_BYTES,
  findNameEnd,
  findValueEnd,
  NAME_SEPARATOR,
  PROPERTY_SEPARATOR,
} from './properties.ts';
import { PROPERTY, type PropertyNames } from './property-names.ts';
import { EscapedScanCache, PlainScanCache } from './property-scan-cache.ts';
import { ScannedProperties } from './scanned-properties.ts';
import { TRACE_PARENT } from './trace-context.ts';

const BACKSLASH = 0x5c;
const ZERO = 0x30;
const U = 0x75;
/** Number of bytes copied at once if they contain no escape. */
const WORD_BYTES = 4;

const PLAIN_CACHES = 32;

const TAGS = Buffer.from(PROPERTY.TAGS);
const KEYS = Buffer.from(PROPERTY.KEYS);
const WAIT = Buffer.from(PROPERTY.WAIT);
const DELAY = Buffer.from(PROPERTY.DELAY);
const UNIQ_KEY = Buffer.from(PROPERTY.UNIQUE_KEY);
const IDEMPOTENT = Buffer.from(PROPERTY.IDEMPOTENT);
const SHARDING_KEY = Buffer.from(PROPERTY.SHARDING_KEY);
const LIGHT_QUEUES = Buffer.from(PROPERTY.INNER_MULTI_DISPATCH);
const LITE_TOPIC = Buffer.from(PROPERTY.LITE_TOPIC);
const PARENT = Buffer.from(TRACE_PARENT);
const CONTEXT = Buffer.from(PROPERTY.TRACE_CONTEXT);
const TRUE = Buffer.from('true');

export class PropertyScan extends ScannedProperties {
  readonly #views = new ViewCache();
  readonly #scannedViews = new ViewCache();
  readonly #cache = new EscapedScanCache();
  /** One cache per length, because a broker alternates between original messages and its own copies. */
  readonly #plainCaches = Array<PlainScanCache | undefined>(PLAIN_CACHES).fill(undefined);

  /** Parses [start, end) of `buffer`; records whether it contains one of the `reserved` names. */
  run(buffer: Buffer, start: number, end: number, reserved?: PropertyNames): void {
    const view = this.#scannedViews.of(buffer);
    const cache = (this.#plainCaches[(end - start) % PLAIN_CACHES] ??= new PlainScanCache());
    if (cache.match(this, view, start, end, reserved)) return;
    this.reset();
    this.scanMore(buffer, start, end, reserved);
    cache.remember(this, view, start, end, reserved);
  }

  /** Like `run`, for further properties of the same record. */
  scanMore(buffer: Buffer, start: number, end: number, reserved?: PropertyNames): void {
    const view = this.#scannedViews.of(buffer);
    let item = start;
    while (item < end) {
      const nameEnd = findNameEnd(view, item, end);
      const valueEnd = findValueEnd(view, nameEnd, end);
      this.#noteItem(buffer, item, nameEnd, valueEnd, reserved);
      item = valueEnd + 1;
    }
  }

  /**
   * Does the work of `copyUnescaped` and `run` in one pass, for properties in a JSON header. Only the
   * separators may be escaped, which is how clients write them. Returns the end position in `target`,
   * or -1 if there are other escapes. In that case, call the two functions one after the other.
   */
  copyUnescaped(
    target: ViewedBuffer,
    at: number,
    source: Buffer,
    start: number,
    end: number,
    reserved?: PropertyNames,
  ): number {
    const words = this.#views.of(source);
    const cache = this.#cache;
    if (cache.copy(target, at, words, start, end, reserved)) {
      this.take(cache.facts, at - cache.at);
      return at + cache.targetBytes;
    }
    const copiedEnd = this.#copyEach(target, at, source, start, end, reserved);
    if (copiedEnd >= 0) cache.remember(this, at, words, start, end, reserved);
    return copiedEnd;
  }

  // oxlint-disable-next-line eslint/complexity -- one loop, two spans
  #copyEach(
    { buffer: target, view: into }: ViewedBuffer,
    at: number,
    source: Buffer,
    start: number,
    end: number,
    reserved: PropertyNames | undefined,
  ): number {
    this.reset();
    const words = this.#views.of(source);
    let from = start;
    let to = at;
    let item = at;
    let nameEnd = -1;
    for (;;) {
      for (; from + WORD_BYTES <= end; from += WORD_BYTES, to += WORD_BYTES) {
        const word = words.getInt32(from);
        if (hasBackslash(word)) break;
        into.setInt32(to, word);
      }
      while (from < end && source[from] !== BACKSLASH) target[to++] = source[from++] as number;
      if (from === end) break;
      const separator =
        from + ESCAPED_SEPARATOR_BYTES <= end ? escapedSeparatorAt(source, from) : 0;
      if (separator === 0) return -1;
      if (separator === PROPERTY_SEPARATOR) {
        this.#noteItem(target, item, nameEnd < 0 ? to : nameEnd, to, reserved);
        item = to + 1;
        nameEnd = -1;
      } else if (nameEnd < 0) {
        nameEnd = to;
      }
      target[to++] = separator;
      from += ESCAPED_SEPARATOR_BYTES;
    }
    this.#noteItem(target, item, nameEnd < 0 ? to : nameEnd, to, reserved);
    return to;
  }

  #noteItem(
    buffer: Buffer,
    start: number,
    nameEnd: number,
    valueEnd: number,
    reserved: PropertyNames | undefined,
  ): void {
    if (nameEnd <= start || valueEnd - nameEnd <= 1) return;
    this.#note(buffer, start, nameEnd, valueEnd);
    if (reserved?.has(buffer, start, nameEnd) === true) this.isReserved = true;
  }

  #note(buffer: Buffer, start: number, nameEnd: number, valueEnd: number): void {
    const value = nameEnd + 1;
    switch (nameEnd - start) {
      case 4:
        this.#noteFourLetterName(buffer, start, valueEnd);
        break;
      case 5:
        if (hasBytesAt(DELAY, buffer, start)) this.delayLevel = levelIn(buffer, value, valueEnd);
        break;
      case 8:
        if (hasBytesAt(UNIQ_KEY, buffer, start)) {
          this.uniqueKeyStart = value;
          this.uniqueKeyEnd = valueEnd;
        }
        break;
      case 12:
        if (hasBytesAt(IDEMPOTENT, buffer, start)) {
          this.isIdempotent = valueEnd - value === TRUE.length && hasBytesAt(TRUE, buffer, value);
        } else this.namesLightQueues ||= hasBytesAt(LITE_TOPIC, buffer, start);
        break;
      default:
        this.#noteLongName(buffer, start, nameEnd - start, valueEnd);
    }
  }

  #noteLongName(buffer: Buffer, start: number, length: number, valueEnd: number): void {
    if (this.#isContext(buffer, start, length)) {
      this.traceStart = start + length + 1;
      this.traceEnd = valueEnd;
    } else if (length === SHARDING_KEY.length) {
      this.isSharded ||= hasBytesAt(SHARDING_KEY, buffer, start);
    } else if (length === LIGHT_QUEUES.length) {
      this.namesLightQueues ||= hasBytesAt(LIGHT_QUEUES, buffer, start);
    }
  }

  /** Whether this property holds the trace context. `traceparent` always wins over `TRACE_CONTEXT`. */
  #isContext(buffer: Buffer, start: number, length: number): boolean {
    if (length === PARENT.length) return hasBytesAt(PARENT, buffer, start);
    if (length !== CONTEXT.length || !hasBytesAt(CONTEXT, buffer, start)) return false;
    const { traceStart, traceEnd } = this;
    return traceStart === traceEnd || !hasBytesAt(PARENT, buffer, traceStart - PARENT.length - 1);
  }

  #noteFourLetterName(buffer: Buffer, start: number, valueEnd: number): void {
    const value = start + 5;
    if (hasBytesAt(TAGS, buffer, start)) {
      this.tagsStart = value;
      this.tagsEnd = valueEnd;
    } else if (hasBytesAt(KEYS, buffer, start)) {
      this.keysStart = value;
      this.keysEnd = valueEnd;
    } else if (hasBytesAt(WAIT, buffer, start)) {
      this.waits = valueEnd - value === TRUE.length && isIgnoringCase(TRUE, buffer, value);
    }
  }
}

/** Whether one of the four bytes is a backslash. The XOR turns each backslash into a zero byte. */
function hasBackslash(word: number): boolean {
  const difference = word ^ 0x5c5c_5c5c;
  return ((difference - 0x0101_0101) & ~difference & 0x8080_8080) !== 0;
}

/** The separator that the escape at `p` stands for; 0 for any other escape. */
function escapedSeparatorAt(b: Buffer, p: number): number {
  if (b[p + 1] !== U || b[p + 2] !== ZERO || b[p + 3] !== ZERO || b[p + 4] !== ZERO) return 0;
  const separator = (b[p + 5] as number) - ZERO;
  return separator === NAME_SEPARATOR || separator === PROPERTY_SEPARATOR ? separator : 0;
}

function isIgnoringCase(word: Buffer, buffer: Buffer, start: number): boolean {
  for (let index = 0; index < word.length; index++) {
    if (word[index] !== ((buffer[start + index] as number) | 0x20)) return false;
  }
  return true;
}

/** Parses the delay level in [start, end). Returns 0 if it is not a number. */
function levelIn(buffer: Buffer, start: number, end: number): number {
  let level = 0;
  for (let position = start; position < end; position++) {
    const digit = (buffer[position] as number) - 48;
    if (digit < 0 || digit > 9 || level > 1000) return 0;
    level = level * 10 + digit;
  }
  return level;
}

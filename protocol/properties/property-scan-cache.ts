/**
 * Remembers how the previous message's properties were unescaped. If the next properties differ only in
 * the bytes of a few values, the same copy steps apply. Tags, keys and the other scanned properties are
 * then at the same positions too.
 */

import { ByteTemplate, isPlain } from '../bytes/byte-template.ts';
import type { ViewedBuffer } from '../bytes/data-view.ts';
import {
  ESCAPED_SEPARATOR_BYTES,
  findNameEnd,
  findValueEnd,
  NAME_SEPARATOR,
} from './properties.ts';
import { PROPERTY, type PropertyNames } from './property-names.ts';
import { ScannedProperties } from './scanned-properties.ts';

/** Longer properties are not cached. */
const SOURCE_BYTES_MAX = 1024;
const WORD_BYTES = 4;
const BACKSLASH = 0x5c;
const ZERO = 0x30;

export class EscapedScanCache {
  readonly #template = new ByteTemplate(SOURCE_BYTES_MAX);
  readonly #free = new Uint8Array(SOURCE_BYTES_MAX);
  /** The copy steps for whole words and for single bytes, as pairs of source and target position. */
  readonly #words = new Int32Array(2 * SOURCE_BYTES_MAX);
  readonly #bytes = new Int32Array(2 * SOURCE_BYTES_MAX);
  /** Pairs of a position in the target and the byte to write there. */
  readonly #separators = new Int32Array(2 * SOURCE_BYTES_MAX);
  #wordsEnd = 0;
  #bytesEnd = 0;
  #separatorsEnd = 0;
  #reserved: PropertyNames | undefined;
  /** Start of the remembered properties in the target. */
  at = 0;
  targetBytes = 0;
  readonly facts: ScannedProperties = new ScannedProperties();

  /** Copies [start, end) if it matches the remembered properties; returns false if it does not. */
  copy(
    { buffer, view: into }: ViewedBuffer,
    at: number,
    source: DataView,
    start: number,
    end: number,
    reserved: PropertyNames | undefined,
  ): boolean {
    if (!this.#template.matches(source, start, end) || reserved !== this.#reserved) return false;
    const words = this.#words;
    const wordsEnd = this.#wordsEnd;
    for (let pair = 0; pair < wordsEnd; pair += 2) {
      const word = source.getInt32(start + (words[pair] as number));
      into.setInt32(at + (words[pair + 1] as number), word);
    }
    const bytes = this.#bytes;
    for (let pair = 0; pair < this.#bytesEnd; pair += 2) {
      buffer[at + (bytes[pair + 1] as number)] = source.getUint8(start + (bytes[pair] as number));
    }
    const separators = this.#separators;
    for (let pair = 0; pair < this.#separatorsEnd; pair += 2) {
      buffer[at + (separators[pair] as number)] = separators[pair + 1] as number;
    }
    return true;
  }

  /**
   * Call this after the properties in [start, end) were copied to `at` and parsed into `facts`.
   * Remembers the properties if that is likely to save time.
   */
  remember(
    facts: ScannedProperties,
    at: number,
    source: DataView,
    start: number,
    end: number,
    reserved: PropertyNames | undefined,
  ): void {
    if (!this.#template.shouldStore(end - start)) return;
    this.#wordsEnd = this.#bytesEnd = this.#separatorsEnd = 0;
    this.#free.fill(0, 0, end - start);
    this.#plan(source, start, end);
    this.#template.take(source, start, end, this.#free);
    this.#reserved = reserved;
    this.at = at;
    this.facts.take(facts, 0);
  }

  /**
   * Records the target position of each byte, and which bytes may differ next time. Only values that
   * the store does not evaluate may differ.
   */
  #plan(source: DataView, start: number, end: number): void {
    let to = 0;
    let nameStart = start;
    let isValue = false;
    for (let from = start; from < end;) {
      if (source.getUint8(from) === BACKSLASH) {
        const separator = source.getUint8(from + ESCAPED_SEPARATOR_BYTES - 1) - ZERO;
        this.#separators[this.#separatorsEnd++] = to++;
        this.#separators[this.#separatorsEnd++] = separator;
        from += ESCAPED_SEPARATOR_BYTES;
        isValue = separator === NAME_SEPARATOR;
        if (!isValue) nameStart = from;
        continue;
      }
      const runEnd = backslashFrom(source, from, end);
      const isFree =
        isValue && !isEvaluated(source, nameStart, backslashFrom(source, nameStart, end));
      if (isFree) this.#freeRun(source, start, from, runEnd);
      this.#planRun(from - start, to, runEnd - from);
      to += runEnd - from;
      from = runEnd;
    }
    this.targetBytes = to;
  }

  #freeRun(source: DataView, start: number, from: number, to: number): void {
    for (let at = from; at < to; at++) {
      if (isPlain(source.getUint8(at))) this.#free[at - start] = 1;
    }
  }

  /** Plans the copy of a range of bytes. The last word may overlap the word before it. */
  #planRun(from: number, to: number, bytes: number): void {
    if (bytes < WORD_BYTES) {
      for (let byte = 0; byte < bytes; byte++) {
        this.#bytes[this.#bytesEnd++] = from + byte;
        this.#bytes[this.#bytesEnd++] = to + byte;
      }
      return;
    }
    for (let done = 0; done < bytes; done += WORD_BYTES) {
      const word = Math.min(done, bytes - WORD_BYTES);
      this.#words[this.#wordsEnd++] = from + word;
      this.#words[this.#wordsEnd++] = to + word;
    }
  }
}

function backslashFrom(source: DataView, start: number, end: number): number {
  let at = start;
  while (at < end && source.getUint8(at) !== BACKSLASH) at++;
  return at;
}

const evaluated = [PROPERTY.WAIT, PROPERTY.DELAY, PROPERTY.IDEMPOTENT].map((name) => {
  return Buffer.from(name);
});

function isEvaluated(source: DataView, start: number, end: number): boolean {
  return evaluated.some(
    (name) =>
      name.length === end - start &&
      name.every((byte, index) => source.getUint8(start + index) === byte),
  );
}

/** Like `EscapedScanCache`, for properties without escapes, which need no copy. */
export class PlainScanCache {
  readonly #template = new ByteTemplate(SOURCE_BYTES_MAX);
  readonly #facts = new ScannedProperties();
  #reserved: PropertyNames | undefined;
  #start = 0;

  /** Sets `facts` if [start, end) matches the remembered properties; returns false if it does not. */
  match(
    facts: ScannedProperties,
    view: DataView,
    start: number,
    end: number,
    reserved: PropertyNames | undefined,
  ): boolean {
    if (reserved !== this.#reserved || !this.#template.matches(view, start, end)) return false;
    facts.take(this.#facts, start - this.#start);
    return true;
  }

  /** Call this after [start, end) was parsed into `facts`. Remembers the result if that saves time. */
  remember(
    facts: ScannedProperties,
    view: DataView,
    start: number,
    end: number,
    reserved: PropertyNames | undefined,
  ): void {
    if (!this.#template.shouldStore(end - start)) return;
    const free = new Uint8Array(end - start);
    for (let item = start; item < end;) {
      const nameEnd = findNameEnd(view, item, end);
      const valueEnd = findValueEnd(view, nameEnd, end);
      if (!isEvaluated(view, item, nameEnd)) {
        for (let at = nameEnd + 1; at < valueEnd; at++) {
          free[at - start] = isPlain(view.getUint8(at)) ? 1 : 0;
        }
      }
      item = valueEnd + 1;
    }
    this.#template.take(view, start, end, free);
    this.#facts.take(facts, 0);
    this.#reserved = reserved;
    this.#start = start;
  }
}

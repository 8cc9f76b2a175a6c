/**
 * Reads and changes a message's properties in their encoded form, for code that needs a few of them
 * for very many messages. It gives the same answers as the map of `parseProperties`. The names that
 * it is asked for must be ASCII.
 *
 * One list can be reused for all messages. It never changes the bytes that it was given: the first
 * change copies them to memory of its own.
 */

import { copyUnescaped } from './json-unescape.ts';
import { LastTexts } from './last-texts.ts';
import { LastView, viewOf } from './last-view.ts';
import {
  formatProperties,
  NAME_SEPARATOR,
  PROPERTIES_BYTES_MAX,
  PROPERTY_SEPARATOR,
  type Properties,
  parseProperties,
} from './properties.ts';
import { areSame, copyShort, encodeName } from './short-bytes.ts';

/** What both a map and a list of properties can answer. */
export type PropertyLookup = Pick<Properties, 'get' | 'has'>;

const NOTHING = Buffer.alloc(0);
const NO_VIEW = viewOf(NOTHING);
/** Room for the properties that a broker usually adds. */
const SPARE_BYTES = 256;
const UTF8_BYTES_PER_UNIT = 3;

export class PropertyList implements PropertyLookup {
  #buffer: Buffer = NOTHING;
  #view: DataView = NO_VIEW;
  #start = 0;
  #end = 0;
  #own: Buffer = NOTHING;
  #ownView: DataView = NO_VIEW;
  /** For each property, counted from `#start`: its start, the end of its name, its end. */
  readonly #positions: number[] = [];
  /** `keyOf` each name. */
  readonly #keys: number[] = [];
  #count = 0;
  readonly #views = new LastView();
  readonly #values = new LastTexts();

  static of(properties: Properties): PropertyList {
    return new PropertyList().read(Buffer.from(formatProperties(properties)));
  }

  /** Replaces the content. The bytes must not change while the list is used. */
  read(buffer: Buffer, start = 0, end: number = buffer.length): this {
    if (this.#end - this.#start > PROPERTIES_BYTES_MAX) this.#freeMemory();
    this.#buffer = buffer;
    this.#start = start;
    this.#end = end;
    this.#count = 0;
    const view = buffer === this.#own ? this.#ownView : this.#views.of(buffer);
    this.#view = view;
    for (let item = start; item < end; ) {
      const nameEnd = findNameEnd(view, item, end);
      const valueEnd = findValueEnd(view, nameEnd, end);
      this.#add(item - start, nameEnd - start, valueEnd - start);
      item = valueEnd + 1;
    }
    return this;
  }

  /** Like `read`, for the content of a JSON string whose escapes were checked. */
  readEscaped(buffer: Buffer, start: number, end: number): this {
    const own = this.#ownMemory(end - start);
    return this.read(own, 0, copyUnescaped(own, 0, buffer, start, end));
  }

  /** The encoded properties; valid until the next `read`. */
  bytes(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end);
  }

  has(name: string): boolean {
    return this.#indexOf(name) >= 0;
  }

  get(name: string): string | undefined {
    const index = this.#indexOf(name);
    if (index < 0) return undefined;
    const start = this.#start + (this.#positions[3 * index + 1] as number) + 1;
    const end = this.#start + (this.#positions[3 * index + 2] as number);
    return this.#values.read(index, this.#buffer, this.#view, start, end);
  }

  set(name: string, value: string): this {
    const former = this.get(name);
    if (former === undefined) this.#append(name, value);
    else if (former !== value) this.#replace(parseProperties(this.bytes()).set(name, value));
    return this;
  }

  delete(name: string): void {
    if (!this.has(name)) return;
    const properties = parseProperties(this.bytes());
    properties.delete(name);
    this.#replace(properties);
  }

  /** Ignores an item without a name or a value. */
  #add(start: number, nameEnd: number, end: number): void {
    if (nameEnd === start || end - nameEnd <= 1) return;
    this.#keys[this.#count] = keyOf(
      nameEnd - start,
      this.#buffer[this.#start + nameEnd - 1] as number,
    );
    const at = 3 * this.#count++;
    this.#positions[at] = start;
    this.#positions[at + 1] = nameEnd;
    this.#positions[at + 2] = end;
  }

  /** Of several properties with this name, the last one; -1 if there is none. */
  #indexOf(name: string): number {
    const keys = this.#keys;
    const key = keyOf(name.length, name.charCodeAt(name.length - 1));
    for (let index = this.#count - 1; index >= 0; index--) {
      if (keys[index] !== key) continue;
      const start = this.#start + (this.#positions[3 * index] as number);
      if (areSame(this.#view, start, name.length, encodeName(name), 0)) return index;
    }
    return -1;
  }

  #append(name: string, value: string): void {
    let start = this.#end - this.#start;
    const own = this.#ownMemory(start + name.length + UTF8_BYTES_PER_UNIT * value.length + 3);
    if (own !== this.#buffer) copyShort(this.#view, this.#start, start, this.#ownView, 0);
    if (start > 0 && own[start - 1] !== PROPERTY_SEPARATOR) own[start++] = PROPERTY_SEPARATOR;
    const nameEnd = copyShort(encodeName(name), 0, name.length, this.#ownView, start);
    own[nameEnd] = NAME_SEPARATOR;
    const end = writeText(own, nameEnd + 1, value);
    own[end] = PROPERTY_SEPARATOR;
    this.#buffer = own;
    this.#view = this.#ownView;
    this.#start = 0;
    this.#end = end + 1;
    this.#add(start, nameEnd, end);
  }

  #replace(properties: Properties): void {
    this.read(Buffer.from(formatProperties(properties)));
  }

  /** What was needed for more properties than a record can hold is not kept. */
  #freeMemory(): void {
    this.#own = NOTHING;
    this.#ownView = NO_VIEW;
    this.#positions.length = this.#keys.length = 0;
  }

  #ownMemory(bytes: number): Buffer {
    if (this.#own.length < bytes) {
      this.#own = Buffer.allocUnsafe(bytes + SPARE_BYTES);
      this.#ownView = viewOf(this.#own);
    }
    return this.#own;
  }
}

/** Position of the first separator of either kind, or `end`. */
export function findNameEnd(view: DataView, start: number, end: number): number {
  let at = findLowByte(view, start, end);
  while (at < end && view.getUint8(at) === 0) at = findLowByte(view, at + 1, end);
  return at;
}

/** Position of the separator that ends the property whose name ends at `nameEnd`, or `end`. */
export function findValueEnd(view: DataView, nameEnd: number, end: number): number {
  let at = nameEnd;
  while (at < end && view.getUint8(at) !== PROPERTY_SEPARATOR) at = findLowByte(view, at + 1, end);
  return at;
}

/** Position of the first byte below 3, or `end`. Looks at four bytes at a time. */
function findLowByte(view: DataView, start: number, end: number): number {
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word = view.getInt32(at, true);
    // The first such byte borrows in the subtraction, which sets its high bit.
    const marks = (word - 0x0303_0303) & ~word & 0x8080_8080;
    if (marks !== 0) return at + 3 - (Math.clz32(marks ^ (marks - 1)) >> 3);
  }
  while (at < end && view.getUint8(at) > PROPERTY_SEPARATOR) at++;
  return at;
}

/** Equal names have the same key, and others seldom. Many names begin alike, but few end alike. */
function keyOf(length: number, lastByte: number): number {
  return (length << 8) | lastByte;
}

/** Returns the position after the text. For short ASCII texts a loop is faster than `write`. */
function writeText(buffer: Buffer, start: number, text: string): number {
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit >= 0x80) return start + buffer.write(text, start);
    buffer[start + index] = unit;
  }
  return start + text.length;
}

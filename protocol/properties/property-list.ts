/**
 * Reads and changes a message's properties in their encoded form, for code that needs a few properties
 * of very many messages. The results are the same as with the map from `parseProperties`. Property
 * names passed to the methods must be ASCII.
 *
 * Reusing one list for all messages is fastest. Successive messages mostly differ only inside a few
 * values, so all positions and the unchanged strings stay valid (ADR 10).
 */

import { areSame, copyShort, encodeName } from '../bytes/copy-compare.ts';
import { ViewCache, viewOf } from '../bytes/data-view.ts';
import { TextCache } from '../bytes/text-cache.ts';
import { copyUnescaped } from '../json/json-unescape.ts';
import {
  findLowByte,
  findNameEnd,
  findValueEnd,
  formatProperties,
  NAME_SEPARATOR,
  PROPERTIES_BYTES_MAX,
  PROPERTY_SEPARATOR,
  type Properties,
  parseProperties,
} from './properties.ts';
import type { PropertyNames } from './property-names.ts';

export type PropertyLookup = Pick<Properties, 'get' | 'has'>;

const NOTHING = Buffer.alloc(0);
const NO_VIEW = viewOf(NOTHING);
/** Room for the properties that a broker usually adds. */
const EXTRA_BYTES = 256;
const UTF8_BYTES_PER_UNIT = 3;
const WORD_BYTES = 4;
const DOUBLE_BYTES = 8;
const FNV_BASIS = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** A property's positions in the list's memory. Its name and value are decoded on first use. */
class Item {
  start = 0;
  nameEnd = 0;
  end = 0;
  key = 0;
  name: string | undefined = undefined;
  value: string | undefined = undefined;
}

export class PropertyList implements PropertyLookup {
  #memory: Buffer = NOTHING;
  #view: DataView = NO_VIEW;
  #encoded: Buffer = NOTHING;
  #unescaped: Buffer = NOTHING;
  readonly #items: Item[] = [];
  #count = 0;
  #end = 0;
  /** The values of `#count` and `#end` before `set` appended any property. */
  #readCount = 0;
  #readEnd = 0;
  /** Items from `#count` up to this index were appended to the previous message and can be reused. */
  #intactCount = 0;
  /** A bit set of the names' `keyOf` values. Most searches for an absent name stop after this check. */
  #keyBits = 0;
  readonly #views = new ViewCache();
  readonly #values = new TextCache();
  #names: TextCache | undefined;

  static of(properties: Properties): PropertyList {
    return new PropertyList().read(Buffer.from(formatProperties(properties)));
  }

  /** Replaces the list's content with a copy of `buffer[start, end)`. */
  read(buffer: Buffer, start = 0, end: number = buffer.length): this {
    const isAlike = end - start === this.#readEnd && this.#update(this.#views.of(buffer), start);
    if (!isAlike) this.#parse(buffer, start, end);
    this.#count = this.#readCount;
    this.#end = this.#readEnd;
    return this;
  }

  /** Like `read`, for the content of a JSON string whose escapes were checked. */
  readEscaped(buffer: Buffer, start: number, end: number): this {
    const bytes = end - start;
    const into = bytes > this.#unescaped.length ? Buffer.allocUnsafe(bytes) : this.#unescaped;
    if (bytes <= PROPERTIES_BYTES_MAX) this.#unescaped = into;
    return this.read(into, 0, copyUnescaped(into, 0, buffer, start, end));
  }

  /** The encoded properties; valid until the list changes. */
  bytes(): Buffer {
    if (this.#encoded.length !== this.#end) this.#encoded = this.#memory.subarray(0, this.#end);
    return this.#encoded;
  }

  has(name: string): boolean {
    return this.#indexOf(name) >= 0;
  }

  get(name: string): string | undefined {
    const index = this.#indexOf(name);
    if (index < 0) return undefined;
    const item = this.#items[index] as Item;
    item.value ??= this.#values.read(index, this.#memory, this.#view, item.nameEnd + 1, item.end);
    return item.value;
  }

  /** Returns a new map. It reuses the strings of the previous message, so V8 hashes them only once. */
  toMap(): Map<string, string> {
    const names = (this.#names ??= new TextCache());
    const properties = new Map<string, string>();
    for (let index = 0; index < this.#count; index++) {
      const item = this.#items[index] as Item;
      item.name ??= names.read(index, this.#memory, this.#view, item.start, item.nameEnd);
      item.value ??= this.#values.read(index, this.#memory, this.#view, item.nameEnd + 1, item.end);
      properties.set(item.name, item.value);
    }
    return properties;
  }

  /** A 32-bit hash of all other properties. Their order does not matter. */
  hashWithout(names: PropertyNames): number {
    const memory = this.#memory;
    let sum = 0;
    for (let index = 0; index < this.#count; index++) {
      const { end, nameEnd, start } = this.#items[index] as Item;
      if (names.has(memory, start, nameEnd)) continue;
      let hash = FNV_BASIS;
      for (let at = start; at < end; at++) {
        hash = Math.imul(hash ^ (memory[at] as number), FNV_PRIME);
      }
      // Without this mixing, two values that swap their last bytes could give the same sum.
      sum = (sum + Math.imul(hash ^ (hash >>> 15), FNV_PRIME)) | 0;
    }
    return sum;
  }

  set(name: string, value: string): this {
    const last = this.#count < this.#intactCount ? this.#items[this.#count] : undefined;
    if (last?.name === name && last.value?.length === value.length && this.#reuse(last, value)) {
      return this;
    }
    const former = this.get(name);
    if (former === undefined) this.#append(name, value);
    else if (former !== value) this.#replace(parseProperties(this.bytes()).set(name, value));
    return this;
  }

  /** Removes the property in place, by moving the other items to close the gap. */
  delete(name: string): void {
    const found = this.#indexOf(name);
    if (found < 0) return;
    const items = this.#items;
    const { key } = items[found] as Item;
    let count = 0;
    let end = 0;
    for (let index = 0; index < this.#count; index++) {
      const item = items[index] as Item;
      if (item.key === key && areSame(this.#view, item.start, name.length, encodeName(name), 0)) {
        continue;
      }
      const gap = item.start - end;
      if (gap > 0) this.#memory.copyWithin(end, item.start, item.end);
      item.start -= gap;
      item.nameEnd -= gap;
      item.end -= gap;
      this.#memory[item.end] = PROPERTY_SEPARATOR;
      end = item.end + 1;
      items[index] = items[count] as Item;
      items[count++] = item;
    }
    this.#count = this.#readCount = this.#intactCount = count;
    this.#end = this.#readEnd = end;
  }

  /** Copies the values that changed since the previous message. False if more than values changed. */
  #update(source: DataView, start: number): boolean {
    const view = this.#view;
    const end = this.#readEnd;
    let index = 0;
    let at = findDifference(view, 0, end, source, start);
    while (at < end) {
      while (index < this.#readCount && (this.#items[index] as Item).end <= at) index++;
      if (index === this.#readCount) return false;
      const item = this.#items[index] as Item;
      if (at <= item.nameEnd) return false;
      copyShort(source, start + at, item.end - at, view, at);
      if (findLowByte(view, at, item.end) < item.end) return false;
      item.value = undefined;
      at = findDifference(view, item.end, end, source, start);
    }
    return true;
  }

  #parse(buffer: Buffer, start: number, sourceEnd: number): void {
    const end = sourceEnd - start;
    // Releases the memory if it is larger than the properties of any record can be.
    if (this.#memory.length > PROPERTIES_BYTES_MAX + EXTRA_BYTES) {
      this.#memory = NOTHING;
      this.#items.length = 0;
    }
    this.#count = this.#intactCount = this.#end = this.#keyBits = 0;
    this.#reserve(end);
    if (end > 0) buffer.copy(this.#memory, 0, start, sourceEnd);
    const view = this.#view;
    for (let at = 0; at < end;) {
      const nameEnd = findNameEnd(view, at, end);
      const valueEnd = findValueEnd(view, nameEnd, end);
      this.#add(at, nameEnd, valueEnd);
      at = valueEnd + 1;
    }
    this.#readCount = this.#count;
    this.#readEnd = end;
  }

  #add(start: number, nameEnd: number, end: number): Item | undefined {
    if (nameEnd === start || end - nameEnd <= 1) return undefined;
    if (this.#count === this.#items.length) this.#items.push(new Item());
    const item = this.#items[this.#count++] as Item;
    item.start = start;
    item.nameEnd = nameEnd;
    item.end = end;
    item.key = keyOf(nameEnd - start, this.#memory[nameEnd - 1] as number);
    item.name = item.value = undefined;
    this.#keyBits |= bitOf(item.key);
    return item;
  }

  /** The index of the last property with this name; -1 if there is none. */
  #indexOf(name: string): number {
    const key = keyOf(name.length, name.charCodeAt(name.length - 1));
    return (this.#keyBits & bitOf(key)) === 0 ? -1 : this.#search(name, key);
  }

  #search(name: string, key: number): number {
    const items = this.#items;
    for (let index = this.#count - 1; index >= 0; index--) {
      const item = items[index] as Item;
      if (item.key !== key) continue;
      if (item.name === name) return index;
      if (!areSame(this.#view, item.start, name.length, encodeName(name), 0)) continue;
      item.name = name;
      return index;
    }
    return -1;
  }

  /** Reuses an item that the previous message appended. Both values must be ASCII, of equal length. */
  #reuse(item: Item, value: string): boolean {
    if (item.value !== value && !writeAscii(this.#memory, item.nameEnd + 1, value)) return false;
    if (item.end - item.nameEnd - 1 !== value.length) return false;
    item.value = value;
    this.#count++;
    this.#end = item.end + 1;
    return true;
  }

  #append(name: string, value: string): void {
    if (value === '') return;
    let start = this.#end;
    this.#reserve(start + name.length + UTF8_BYTES_PER_UNIT * value.length + 3);
    const memory = this.#memory;
    if (start > 0 && memory[start - 1] !== PROPERTY_SEPARATOR) memory[start++] = PROPERTY_SEPARATOR;
    const nameEnd = copyShort(encodeName(name), 0, name.length, this.#view, start);
    memory[nameEnd] = NAME_SEPARATOR;
    const isAscii = writeAscii(memory, nameEnd + 1, value);
    const end = nameEnd + 1 + (isAscii ? value.length : memory.write(value, nameEnd + 1));
    memory[end] = PROPERTY_SEPARATOR;
    this.#end = end + 1;
    const item = this.#add(start, nameEnd, end);
    this.#intactCount = this.#count;
    if (item === undefined || !isAscii) return;
    item.name = name;
    item.value = value;
  }

  #replace(properties: Properties): void {
    this.read(Buffer.from(formatProperties(properties)));
  }

  #reserve(bytes: number): void {
    if (this.#memory.length >= bytes) return;
    const larger = Buffer.allocUnsafe(bytes + EXTRA_BYTES);
    this.#memory.copy(larger, 0, 0, this.#end);
    this.#memory = larger;
    this.#view = viewOf(larger);
    this.#encoded = NOTHING;
  }
}

/** The first position `i` in [from, end) at which `own[i]` and `other[i + shift]` differ, or `end`. */
function findDifference(
  own: DataView,
  from: number,
  end: number,
  other: DataView,
  shift: number,
): number {
  let at = from;
  for (; at + DOUBLE_BYTES <= end; at += DOUBLE_BYTES) {
    const double = own.getFloat64(at, true);
    // Also stops at 0, because 0 equals -0 although their bytes differ.
    if (double !== other.getFloat64(shift + at, true) || double === 0) break;
  }
  while (at + WORD_BYTES <= end && own.getInt32(at, true) === other.getInt32(shift + at, true)) {
    at += WORD_BYTES;
  }
  while (at < end && own.getInt8(at) === other.getInt8(shift + at)) at++;
  return at;
}

/** A cheap hash of a name. It uses the last byte, because many names share their first bytes. */
function keyOf(length: number, lastByte: number): number {
  return (length << 8) | lastByte;
}

function bitOf(key: number): number {
  return 1 << (key + (key >> 8));
}

/** For short texts a loop is faster than `write`. Stops and returns false if the text is not ASCII. */
function writeAscii(buffer: Buffer, start: number, text: string): boolean {
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit >= 0x80) return false;
    buffer[start + index] = unit;
  }
  return true;
}

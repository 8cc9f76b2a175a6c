/**
 * Decodes the request headers of one connection (HPACK, RFC 7541) into slots (see `header-names.ts`).
 *
 * Clients send new values with every call, so whole blocks cannot be cached. A value without a slot is
 * only checked and measured. A value with a slot is converted to a string only once: the HPACK table
 * keeps the string, and a small cache keeps it for clients that repeat the value as a literal.
 */

import { ConnectionError, ERROR, HEADER_LIST_BYTES_MAX } from './frames.ts';
import {
  type HeaderField,
  type HeaderNames,
  type HeaderValue,
  hasBytes,
  isValidValue,
  SLOT,
} from './header-names.ts';
import { emptyField, HeaderTable, sizeOf } from './header-table.ts';
import { decodeHuffman } from './huffman.ts';

/** A larger block ends the connection. Exceeding only `HEADER_LIST_BYTES_MAX` fails just the call. */
export const HEADER_BLOCK_BYTES_MAX = 4 * HEADER_LIST_BYTES_MAX;
const scratch = Buffer.allocUnsafeSlow(Math.ceil((HEADER_BLOCK_BYTES_MAX * 8) / 5));

export class HeaderDecoder {
  /** The values of the last block, by slot. If a name is repeated, the last value counts. */
  readonly values: HeaderValue[];
  /** Names and values of `SLOT.LISTED` fields, alternating. Fields beyond the size limit are omitted. */
  readonly listed: string[] = [];
  /** Slots and values that a repeated name has replaced, in their order. */
  readonly replaced: [slot: number, value: HeaderValue][] = [];
  listBytes = 0;
  /** The last block has a forbidden name or value, or a pseudo-header that is repeated or comes late. */
  isMalformed = false;

  readonly #names: HeaderNames;
  readonly #table: HeaderTable;
  readonly #literals = new LiteralCache();
  readonly #field = emptyField();
  #hasRegularField = false;
  #at = 0;
  #end = 0;
  /** The position of the most recently read string in its buffer. */
  #textStart = 0;
  #textEnd = 0;
  #isHuffman = false;

  constructor(names: HeaderNames) {
    this.#names = names;
    this.#table = new HeaderTable(names.staticTable);
    this.values = Array.from({ length: names.slotCount }, () => undefined);
  }

  /** Throws a `ConnectionError` for a broken block, because the table's state is then unknown. */
  decode(block: Buffer, start: number, end: number): void {
    const { values } = this;
    for (let slot = 0; slot < values.length; slot++) values[slot] = undefined;
    if (this.listed.length > 0) this.listed.length = 0;
    if (this.replaced.length > 0) this.replaced.length = 0;
    this.listBytes = 0;
    this.isMalformed = false;
    this.#hasRegularField = false;
    this.#at = start;
    this.#end = end;
    while (this.#at < end) {
      const first = block[this.#at] ?? 0;
      if (first >= 0x80) this.#storeField(this.#table.require(this.#readInteger(block, 0x7f)));
      else if (first >= 0x40) this.#readLiteral(block, true);
      else if (first < 0x20) this.#readLiteral(block, false);
      else if (this.listBytes === 0) this.#table.resize(this.#readInteger(block, 0x1f));
      else throw compressionError('a table size update only before the first field');
    }
  }

  #storeField(field: HeaderField): void {
    const { slot } = field;
    this.listBytes += sizeOf(field);
    if (slot === SLOT.FORBIDDEN || !field.hasValidValue) this.isMalformed = true;
    else if (slot < 0 || slot > SLOT.AUTHORITY) this.#hasRegularField = true;
    else if (this.#hasRegularField || this.values[slot] !== undefined) this.isMalformed = true;
    if (slot >= 0) this.#storeValue(slot, field.value);
    else if (slot === SLOT.LISTED && this.listBytes <= HEADER_LIST_BYTES_MAX) {
      this.listed.push(field.name, field.value as string);
    }
  }

  #storeValue(slot: number, value: HeaderValue): void {
    const before = this.values[slot];
    const isKept = before !== undefined && this.listBytes <= HEADER_LIST_BYTES_MAX;
    if (isKept) this.replaced.push([slot, before]);
    this.values[slot] = value;
  }

  #readLiteral(block: Buffer, isIndexed: boolean): void {
    const field = this.#field;
    const nameIndex = this.#readInteger(block, isIndexed ? 0x3f : 0x0f);
    if (nameIndex === 0) {
      this.#readString(block);
      const name = this.#expandString(block);
      field.slot = this.#names.slotOf(name, this.#textStart, this.#textEnd);
      field.nameBytes = this.#textEnd - this.#textStart;
      const isListed = field.slot === SLOT.LISTED;
      field.name = isListed ? name.toString('latin1', this.#textStart, this.#textEnd) : '';
    } else {
      const named = this.#table.require(nameIndex);
      field.slot = named.slot;
      field.name = named.name;
      field.nameBytes = named.nameBytes;
    }
    this.#readValue(block);
    if (isIndexed) this.#table.add(field);
    this.#storeField(field);
  }

  #readValue(block: Buffer): void {
    const field = this.#field;
    const start = this.#at;
    this.#readString(block);
    const isText = field.slot >= 0 && field.slot !== SLOT.TIMEOUT;
    const known = isText ? this.#literals.find(block, start, this.#at) : undefined;
    field.value = known;
    field.valueBytes = known?.length ?? 0;
    field.hasValidValue = true;
    if (known !== undefined) return;
    const text = this.#expandString(block);
    field.valueBytes = this.#textEnd - this.#textStart;
    field.hasValidValue = isValidValue(text, this.#textStart, this.#textEnd);
    if (field.slot === SLOT.TIMEOUT) {
      field.value = parseTimeoutMs(text, this.#textStart, this.#textEnd);
    } else if (isText) {
      field.value = text.toString('latin1', this.#textStart, this.#textEnd);
      if (field.hasValidValue) this.#literals.add(block, start, this.#at, field.value);
    } else if (field.slot === SLOT.LISTED) {
      field.value = text.toString('latin1', this.#textStart, this.#textEnd);
    }
  }

  #readString(block: Buffer): void {
    if (this.#at === this.#end) throw compressionError('a string, but the block ends');
    this.#isHuffman = (block[this.#at] ?? 0) >= 0x80;
    const bytes = this.#readInteger(block, 0x7f);
    if (bytes > this.#end - this.#at) {
      throw compressionError(`a string of ${bytes} bytes, but the block ends`);
    }
    this.#textStart = this.#at;
    this.#at += bytes;
    this.#textEnd = this.#at;
  }

  /** Returns the buffer that now holds the plain text from `#textStart` to `#textEnd`. */
  #expandString(block: Buffer): Buffer {
    if (!this.#isHuffman) return block;
    this.#textEnd = decodeHuffman(block, this.#textStart, this.#textEnd, scratch);
    this.#textStart = 0;
    return scratch;
  }

  #readInteger(block: Buffer, mask: number): number {
    let value = (block[this.#at++] ?? 0) & mask;
    if (value < mask) return value;
    for (let shift = 0; shift < 28 && this.#at < this.#end; shift += 7) {
      const byte = block[this.#at++] ?? 0;
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw compressionError('a complete integer of at most 5 bytes');
  }
}

function compressionError(expected: string): ConnectionError {
  return new ConnectionError(ERROR.COMPRESSION, `Cannot decode headers: expected ${expected}`);
}

const ENTRIES_MAX = 16;
const ENCODED_BYTES_MAX = 256;

/**
 * Recent header values of a connection, by their encoded bytes. Some clients never put the path or
 * their metadata into the HPACK table. When the cache is full, the oldest entry is replaced.
 */
class LiteralCache {
  readonly #entries: { readonly encoded: Uint8Array; readonly text: string }[] = [];
  #next = 0;

  find(buffer: Buffer, start: number, end: number): string | undefined {
    for (const entry of this.#entries) {
      if (hasBytes(entry.encoded, buffer, start, end)) return entry.text;
    }
    return undefined;
  }

  add(buffer: Buffer, start: number, end: number, text: string): void {
    if (end - start > ENCODED_BYTES_MAX) return;
    this.#entries[this.#next] = { encoded: new Uint8Array(buffer.subarray(start, end)), text };
    this.#next = (this.#next + 1) % ENTRIES_MAX;
  }
}

export const INVALID_TIMEOUT = -1;
/** The protocol allows 8 digits, but grpc-js can round up to 100000000. */
const DIGITS_MAX = 9;
const UNIT_NANOSECONDS = new Map(
  Object.entries({ n: 1, u: 1e3, m: 1e6, S: 1e9, M: 60e9, H: 3600e9 }).map(
    ([unit, nanoseconds]) => [unit.codePointAt(0), nanoseconds],
  ),
);

/**
 * The value of `grpc-timeout`: digits, and a letter for the unit.
 *
 * Rounds up to whole milliseconds.
 */
export function parseTimeoutMs(buffer: Buffer, start: number, end: number): number {
  const digits = end - start - 1;
  const unit = UNIT_NANOSECONDS.get(buffer[end - 1]);
  if (digits < 1 || digits > DIGITS_MAX || unit === undefined) return INVALID_TIMEOUT;
  let count = 0;
  for (let at = start; at < end - 1; at++) {
    const digit = (buffer[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9) return INVALID_TIMEOUT;
    count = count * 10 + digit;
  }
  return Math.ceil((count * unit) / 1e6);
}

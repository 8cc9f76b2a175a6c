/** The static and the dynamic table of HPACK. The dynamic table is a ring of reused entries. */
import { ConnectionError, ERROR, HEADER_TABLE_BYTES } from './frames.ts';
import type { HeaderField } from './header-names.ts';

const FIELD_OVERHEAD_BYTES = 32;
const RING_MASK = HEADER_TABLE_BYTES / FIELD_OVERHEAD_BYTES - 1;

export class HeaderTable {
  readonly #static: readonly HeaderField[];
  readonly #ring: HeaderField[] = [];
  #next = 0;
  #count = 0;
  #bytes = 0;
  #bytesMax = HEADER_TABLE_BYTES;

  constructor(staticTable: readonly HeaderField[]) {
    this.#static = staticTable;
  }

  require(index: number): HeaderField {
    const age = index - this.#static.length;
    const field = age > 0 ? this.#ring[(this.#next - age) & RING_MASK] : this.#static[index - 1];
    if (field !== undefined && age <= this.#count) return field;
    const last = this.#static.length + this.#count;
    throw new ConnectionError(
      ERROR.COMPRESSION,
      `Expected a header index from 1 to ${last}, is ${index}`,
    );
  }

  /** Adds a copy of the field. A field that is larger than the table empties the table. */
  add(field: HeaderField): void {
    const bytes = sizeOf(field);
    this.#evictTo(this.#bytesMax - bytes);
    if (bytes > this.#bytesMax) return;
    const entry = (this.#ring[this.#next] ??= emptyField());
    entry.slot = field.slot;
    entry.name = field.name;
    entry.nameBytes = field.nameBytes;
    entry.valueBytes = field.valueBytes;
    entry.value = field.value;
    entry.hasValidValue = field.hasValidValue;
    this.#next = (this.#next + 1) & RING_MASK;
    this.#count++;
    this.#bytes += bytes;
  }

  resize(bytes: number): void {
    if (bytes > HEADER_TABLE_BYTES) {
      throw new ConnectionError(
        ERROR.COMPRESSION,
        `Expected a header table of at most ${HEADER_TABLE_BYTES} bytes, is ${bytes}`,
      );
    }
    this.#bytesMax = bytes;
    this.#evictTo(bytes);
  }

  #evictTo(bytes: number): void {
    while (this.#count > 0 && this.#bytes > bytes) {
      const oldest = this.require(this.#static.length + this.#count);
      oldest.name = '';
      oldest.value = undefined;
      this.#bytes -= sizeOf(oldest);
      this.#count--;
    }
  }
}

export function emptyField(): HeaderField {
  return { slot: 0, name: '', nameBytes: 0, valueBytes: 0, value: undefined, hasValidValue: true };
}

/** The size with which a field counts towards the limits of the table and of a header list. */
export function sizeOf(field: HeaderField): number {
  return field.nameBytes + field.valueBytes + FIELD_OVERHEAD_BYTES;
}

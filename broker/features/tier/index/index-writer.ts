/**
 * Builds the index of a tiered file (`index-format.ts`). It gets each record twice, in the same order:
 * first to count the entries of each slot, and then to put each entry in its place.
 */
import { javaHash, javaHashBytes, PropertyList, PropertyScan } from '../../../../protocol/mod.ts';
import { messageChanges, type ScannedRecord } from '../../../../store/mod.ts';
import { type RecordSorter, viewed } from '../record-sorter.ts';
import {
  ENTRY_BYTES,
  entriesAt,
  type Indexed,
  KIND,
  type Kind,
  lightHashOf,
  slotOf,
  WORD_BYTES,
} from './index-format.ts';

const BLANK = 0x20;
const NO_RECORD = { logOffset: 0, size: 0, storeTimestamp: 0, tagsHash: 0 };

/** The hash of `topic#`, which is the prefix of each key and tag when they are hashed. */
export function hashSeedOf(topic: string): number {
  return javaHash(`${topic}#`);
}

export class IndexWriter {
  readonly #file: Indexed & { readonly start: number };
  /** For each slot the number of its entries; after `place`, the number of its next entry. */
  readonly #slots: Uint32Array;
  readonly #scan = new PropertyScan();
  readonly #properties = new PropertyList();
  readonly #entry = viewed(Buffer.alloc(ENTRY_BYTES));
  #sorter: RecordSorter | undefined;
  bytes = 0;

  constructor(file: Indexed & { readonly start: number }) {
    this.#file = file;
    this.#slots = new Uint32Array(entriesAt(file) / WORD_BYTES);
  }

  /** Ends the counting pass. Returns the index's slot table; the entries will go to `sorter`. */
  place(sorter: RecordSorter): Buffer {
    const starts = Buffer.alloc(entriesAt(this.#file));
    let next = 0;
    for (const [slot, count] of this.#slots.entries()) {
      starts.writeUInt32BE(next, slot * WORD_BYTES);
      this.#slots[slot] = next;
      next += count;
    }
    this.#sorter = sorter;
    return starts;
  }

  /** `position` has no meaning in the counting pass. Throws `DiskError`. */
  add(record: ScannedRecord, seed: number, position: number): void {
    const { buffer, size, storeTimestamp } = record;
    const scan = this.#scan;
    const at = record.logOffset - this.#file.start;
    this.#entry.view.setUint32(2 * WORD_BYTES, position);
    this.#add(KIND.logOffset, at, size, 0);
    scan.run(buffer, record.propertiesStart, record.ownPropertiesEnd);
    const seconds = Math.floor(storeTimestamp / 1000);
    if (scan.uniqueKeyEnd > scan.uniqueKeyStart) {
      this.#add(
        KIND.key,
        javaHashBytes(buffer, scan.uniqueKeyStart, scan.uniqueKeyEnd, seed),
        at,
        seconds,
      );
    }
    for (let start = scan.keysStart, end = start; start < scan.keysEnd; start = ++end) {
      while (end < scan.keysEnd && buffer[end] !== BLANK) end++;
      if (end > start) this.#add(KIND.key, javaHashBytes(buffer, start, end, seed), at, seconds);
    }
    if (scan.tagsEnd > scan.tagsStart) {
      this.#add(KIND.tag, javaHashBytes(buffer, scan.tagsStart, scan.tagsEnd, seed), at, seconds);
    }
    if (scan.namesLightQueues) this.#addLight(record);
  }

  #addLight({ buffer, propertiesEnd, propertiesStart }: ScannedRecord): void {
    const properties = this.#properties.read(buffer, propertiesStart, propertiesEnd);
    for (const { name, offset } of messageChanges(properties, NO_RECORD)) {
      const { detail, hash } = lightHashOf(name);
      this.#add(KIND.light, hash, detail, offset);
    }
  }

  #add(kind: Kind, hash: number, detail: number, value: number): void {
    const slot = slotOf(this.#file, kind, hash);
    const number = this.#slots[slot] as number;
    this.#slots[slot] = number + 1;
    if (this.#sorter === undefined) {
      this.bytes += ENTRY_BYTES;
      return;
    }
    const { view } = this.#entry;
    view.setUint32(0, hash);
    view.setUint32(WORD_BYTES, detail);
    view.setUint32(3 * WORD_BYTES, value);
    this.#sorter.add(number * ENTRY_BYTES, this.#entry, 0, ENTRY_BYTES);
  }
}

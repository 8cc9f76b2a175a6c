/**
 * Finds the fields of scanned headers by name. This is fast if the fields have the same order as in
 * the previous header, which is true for requests of one kind from one client.
 */

import { areSame, encodeName } from '../bytes/copy-compare.ts';
import { ViewCache } from '../bytes/data-view.ts';
import { parseDecimal } from '../bytes/decimal.ts';
import { TextCache } from '../bytes/text-cache.ts';
import type { ScannedFields } from './scanned-fields.ts';

export class NamedFields {
  readonly #names: readonly string[];
  readonly #encoded: readonly DataView[];
  readonly #views = new ViewCache();
  /** For each name, the index that its field had in the previous header. */
  readonly #guesses: Int32Array;
  /** For each name, the index of its field in the header, or -1 if the field is missing. */
  readonly indexes: Int32Array;
  readonly #texts = new TextCache();
  /** The header for which `indexes` is valid. */
  #scan: ScannedFields | undefined;
  #layout = 0;

  constructor(names: readonly string[]) {
    this.#names = names;
    this.#encoded = names.map(encodeName);
    this.#guesses = new Int32Array(names.length);
    this.indexes = new Int32Array(names.length);
  }

  /** Fills `indexes`. Returns false, with `indexes` invalid, for unknown or duplicate fields. */
  find(scan: ScannedFields, buffer: Buffer): boolean {
    if (scan === this.#scan && scan.layout === this.#layout) return true;
    const names = this.#names;
    const view = this.#views.of(buffer);
    let found = 0;
    for (let place = 0; place < names.length; place++) {
      const name = names[place] as string;
      let index = this.#guesses[place] as number;
      if (!isNamed(scan, view, index, this.#encoded[place] as DataView)) {
        index = scan.find(buffer, name);
        if (index >= 0) this.#guesses[place] = index;
      }
      this.indexes[place] = index;
      if (index >= 0) found++;
    }
    this.#scan = found === scan.fieldCount ? scan : undefined;
    this.#layout = scan.layout;
    return this.#scan !== undefined;
  }

  /** The number in the field for `names[place]`; NaN if it is not a plain number. Call `find` first. */
  number(scan: ScannedFields, buffer: Buffer, place: number, missing: number = Number.NaN): number {
    const index = this.indexes[place] as number;
    if (index < 0) return missing;
    return parseDecimal(buffer, scan.valueStart(index), scan.valueEnd(index));
  }

  /** Like `number`, but for a string. Returns undefined if the string has escapes. */
  text(scan: ScannedFields, buffer: Buffer, place: number, missing?: string): string | undefined {
    const index = this.indexes[place] as number;
    if (index < 0) return missing;
    if (scan.escaped[index] === 1) return undefined;
    return this.#texts.read(
      place,
      buffer,
      this.#views.of(buffer),
      scan.valueStart(index),
      scan.valueEnd(index),
    );
  }
}

function isNamed(scan: ScannedFields, view: DataView, index: number, name: DataView): boolean {
  if (index >= scan.fieldCount) return false;
  const start = scan.keyStarts[index] as number;
  return (
    (scan.keyEnds[index] as number) - start === name.byteLength &&
    areSame(view, scan.origin + start, name.byteLength, name, 0)
  );
}

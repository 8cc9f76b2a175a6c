/** Decodes UTF-8 and caches the strings, because most texts repeat from one message to the next. */

import { areSame, copyShort } from './copy-compare.ts';
import { viewOf } from './data-view.ts';

const PLACES = 16;
const BYTES_MAX = 64;

export class TextCache {
  readonly #texts: string[] = Array<string>(PLACES).fill('');
  readonly #lengths: number[] = Array<number>(PLACES).fill(0);
  readonly #bytes = viewOf(Buffer.allocUnsafe(PLACES * BYTES_MAX));

  /**
   * Decodes `buffer[start, end)`. `view` must cover the same buffer. `hint` selects the cache slot:
   * pass the same number for texts that are likely to be equal.
   */
  read(hint: number, buffer: Buffer, view: DataView, start: number, end: number): string {
    const length = end - start;
    if (length > BYTES_MAX) return buffer.toString('utf8', start, end);
    // Single characters, such as queue ids, differ each time, so they are not cached.
    if (length === 1 && view.getInt8(start) >= 0) return String.fromCharCode(view.getInt8(start));
    const place = hint % PLACES;
    const at = place * BYTES_MAX;
    if (this.#lengths[place] !== length || !areSame(view, start, length, this.#bytes, at)) {
      this.#texts[place] = buffer.toString('utf8', start, end);
      this.#lengths[place] = length;
      copyShort(view, start, length, this.#bytes, at);
    }
    return this.#texts[place] as string;
  }
}

/** Wraps the pure function `compute`, so that it is called only when the argument changes. */
export function rememberingLast<A extends number | string, R>(
  compute: (argument: A) => R,
): (argument: A) => R {
  let last: A | undefined;
  let result: R;
  return (argument) => {
    if (argument !== last) {
      result = compute(argument);
      last = argument;
    }
    return result;
  };
}

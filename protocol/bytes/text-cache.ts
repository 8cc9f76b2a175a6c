/** Decodes UTF-8. Most texts are the same as in the message before, and then need no new string. */

import { areSame, copyShort } from './copy-compare.ts';
import { viewOf } from './data-view.ts';

const PLACES = 16;
/** Longer texts are decoded each time. */
const BYTES_MAX = 64;

export class TextCache {
  readonly #texts: string[] = Array<string>(PLACES).fill('');
  readonly #lengths: number[] = Array<number>(PLACES).fill(0);
  readonly #bytes = viewOf(Buffer.allocUnsafe(PLACES * BYTES_MAX));

  /**
   * The text in `buffer[start, end)`; `view` shows the same buffer. `hint` is any number that is the
   * same for texts that are likely to be the same.
   */
  // oxlint-disable-next-line eslint/max-params -- a span; an object would be allocated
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

/** `compute`, which must be pure, is not called again while the argument stays the same. */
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

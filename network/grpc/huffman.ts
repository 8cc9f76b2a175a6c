/**
 * The Huffman code of HPACK (RFC 7541, appendix B). The code is canonical, so the length of each
 * symbol's code defines it. Letters and digits have at most 8 bits and take one table lookup.
 */
import { ConnectionError, ERROR } from './frames.ts';

/** The code length of each symbol. The last symbol means "end of string" and must not be sent. */
export const CODE_BITS: readonly number[] = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6,
  7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23,
  23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22,
  22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22,
  23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27,
  27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25,
  24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const END_OF_STRING = 256;
const CODE_BITS_MAX = 30;

/** Maps each code to its symbol. A leading 1 bit is added to the code to mark its length. */
const symbols = new Map<number, number>();
/** Indexed by the next 8 bits of input: `symbol << 8 | bits`, or 0 if the code is longer. */
const shortCodes = new Uint16Array(256);
for (let bits = 1, code = 0; bits <= CODE_BITS_MAX; bits++, code *= 2) {
  for (
    let symbol = CODE_BITS.indexOf(bits);
    symbol >= 0;
    symbol = CODE_BITS.indexOf(bits, symbol + 1)
  ) {
    symbols.set((1 << bits) | code, symbol);
    if (bits <= 8) {
      shortCodes.fill((symbol << 8) | bits, code << (8 - bits), (code + 1) << (8 - bits));
    }
    code++;
  }
}

/** Returns the number of bytes written to `target`, which needs room for 8/5 of the input. */
export function decodeHuffman(source: Buffer, start: number, end: number, target: Buffer): number {
  const table = shortCodes;
  let count = 0;
  let at = start;
  // The unread bits are the highest `bits` bits of `pending`.
  let pending = 0;
  let bits = 0;
  for (;;) {
    if (bits <= 24 && at < end) {
      pending |= (source[at++] ?? 0) << (24 - bits);
      bits += 8;
    }
    const entry = table[pending >>> 24] ?? 0;
    const used = entry & 0xff;
    if (used === 0 || used > bits) break;
    target[count++] = entry >> 8;
    pending <<= used;
    bits -= used;
  }
  const isDone = at === end && bits < 8 && pending === ~(-1 >>> bits);
  return isDone ? count : decodeBitByBit(source.subarray(start, end), target);
}

/** The slow path, for strings with a rare symbol or an error. */
function decodeBitByBit(source: Buffer, target: Buffer): number {
  let count = 0;
  let code = 1;
  for (const byte of source) {
    for (let bit = 7; bit >= 0; bit--) {
      code = (code << 1) | ((byte >> bit) & 1);
      const symbol = code < 32 ? undefined : symbols.get(code);
      if (symbol === undefined) continue;
      if (symbol === END_OF_STRING) {
        throw new ConnectionError(ERROR.COMPRESSION, 'Expected no EOS symbol in a Huffman string');
      }
      target[count++] = symbol;
      code = 1;
    }
  }
  if (code <= 0xff && (code & (code + 1)) === 0) return count;
  throw new ConnectionError(
    ERROR.COMPRESSION,
    'Expected at most seven 1 bits after a Huffman string',
  );
}

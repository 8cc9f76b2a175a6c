/**
 * Writes the LZ4 frames that `lz4-frame.ts` reads; Node has no LZ4. Blocks are independent, as Java's
 * reader demands, and the caller gets control back after each.
 */

/** The magic number; independent blocks without checksums; 64 KiB each; the checksum of these two. */
const HEADER = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82]);
const END_MARK = Buffer.alloc(4);
const BLOCK_BYTES = 65_536;
const STORED_BLOCK = 0x8000_0000;
const MATCH_BYTES_MIN = 4;
/** The format wants no match to begin in the last 12 bytes of a block, or to reach the last 5. */
const MATCH_START_GAP = 12;
const MATCH_END_GAP = 5;
const HASH_BITS = 12;
const HASH_FACTOR = 0x9e37_79b1;
/** A length from this value on is continued in further bytes. */
const LONG = 15;

/** Yields the parts of the frame. Each takes less than a millisecond. */
export function* writeLz4Frame(bytes: Buffer): Generator<Buffer, void> {
  yield HEADER;
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
    const block = bytes.subarray(start, start + BLOCK_BYTES);
    const packed = compressBlock(block);
    const isSmaller = packed.length < block.length;
    const size = Buffer.allocUnsafe(4);
    size.writeUInt32LE(isSmaller ? packed.length : STORED_BLOCK + block.length);
    yield Buffer.concat([size, isSmaller ? packed : block]);
  }
  yield END_MARK;
}

function compressBlock(block: Buffer): Buffer {
  const output = Buffer.allocUnsafe(block.length + Math.ceil(block.length / 255) + 16);
  /** For each hash of four bytes, where they were last seen. */
  const seenAt = new Uint16Array(1 << HASH_BITS);
  let written = 0;
  let literalsStart = 0;
  for (let at = 1; at < block.length - MATCH_START_GAP;) {
    const word = block.readInt32LE(at);
    const hash = Math.imul(word, HASH_FACTOR) >>> (32 - HASH_BITS);
    const earlier = seenAt[hash] ?? 0;
    seenAt[hash] = at;
    if (block.readInt32LE(earlier) !== word) {
      at++;
      continue;
    }
    const distance = at - earlier;
    let end = at + MATCH_BYTES_MIN;
    while (end < block.length - MATCH_END_GAP && block[end] === block[end - distance]) end++;
    const extraBytes = end - at - MATCH_BYTES_MIN;
    written = putLiterals(output, written, block.subarray(literalsStart, at), extraBytes);
    written = putRestOfLength(output, output.writeUInt16LE(distance, written), extraBytes);
    literalsStart = at = end;
  }
  return output.subarray(0, putLiterals(output, written, block.subarray(literalsStart), 0));
}

/** Begins a sequence. Its first byte also has the length of the match that follows. */
function putLiterals(output: Buffer, start: number, literals: Buffer, matchLength: number): number {
  output[start] = (Math.min(literals.length, LONG) << 4) | Math.min(matchLength, LONG);
  const at = putRestOfLength(output, start + 1, literals.length);
  return at + literals.copy(output, at);
}

function putRestOfLength(output: Buffer, start: number, length: number): number {
  let at = start;
  for (let rest = length - LONG; rest >= 0; rest -= 255) output[at++] = Math.min(rest, 255);
  return at;
}

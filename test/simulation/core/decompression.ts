/** Decompression in a simulated process: the real result, after a time that grows with the output. */
import { unzipSync, zstdDecompressSync } from 'node:zlib';
import { type Clock, type Runtime, sleep } from '../../../runtime/mod.ts';

const BYTES_PER_MS = 200_000;

export function simulatedDecompression(clock: Clock): Runtime['decompress'] {
  return async (bytes, { format, bytesMax }) => {
    const run = format === 'zlib' ? unzipSync : zstdDecompressSync;
    const plain = run(bytes, { maxOutputLength: bytesMax });
    await sleep(clock, Math.ceil(plain.length / BYTES_PER_MS));
    return plain;
  };
}

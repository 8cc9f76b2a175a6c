/** The thread pool of a simulated process: the real result, after a time that grows with the input. */
import { constants, deflateSync, zstdCompressSync } from 'node:zlib';
import { type Clock, type Runtime, sleep } from '../../../runtime/mod.ts';

const BYTES_PER_MS = 50_000;

export function simulatedCompression(clock: Clock): Runtime['compress'] {
  return async (bytes, { format, level }) => {
    await sleep(clock, Math.ceil(bytes.length / BYTES_PER_MS));
    if (format === 'zlib') return deflateSync(bytes, { level });
    return zstdCompressSync(bytes, { params: { [constants.ZSTD_c_compressionLevel]: level } });
  };
}

/** Compresses and decompresses in Node's thread pool. */
import { Semaphore } from '../limits/concurrency.ts';
import type { Compress, Decompress } from '../runtime.ts';

/** The pool has four threads, which also look up hosts and read files. */
const turns = new Semaphore(2);
/** Each piece of output needs a turn of the event loop. */
const PIECE_BYTES_MAX = 256 * 1024;
const PIECE_BYTES_MIN = 1024;

export const compressInPool: Compress = (bytes, { format, level }) =>
  turns.run(() => {
    const { constants, deflate, zstdCompress } = process.getBuiltinModule('node:zlib');
    const chunkSize = Math.min(Math.max(bytes.length, PIECE_BYTES_MIN), PIECE_BYTES_MAX);
    const params = { [constants.ZSTD_c_compressionLevel]: level };
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, result: Buffer): void =>
        error ? reject(error) : resolve(result);
      if (format === 'zlib') deflate(bytes, { chunkSize, level }, done);
      else zstdCompress(bytes, { chunkSize, params, pledgedSrcSize: bytes.length }, done);
    });
  });

export const decompressInPool: Decompress = (bytes, { format, bytesMax }) =>
  turns.run(() => {
    const { unzip, zstdDecompress } = process.getBuiltinModule('node:zlib');
    const options = { chunkSize: PIECE_BYTES_MAX, maxOutputLength: bytesMax };
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, result: Buffer): void =>
        error ? reject(error) : resolve(result);
      if (format === 'zlib') unzip(bytes, options, done);
      else zstdDecompress(bytes, options, done);
    });
  });

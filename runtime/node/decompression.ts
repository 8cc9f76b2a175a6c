/** Decompresses in Node's thread pool. */
import { Semaphore } from '../limits/concurrency.ts';
import type { Decompress } from '../runtime.ts';

/** The pool has four threads, which also look up hosts and read files. */
const turns = new Semaphore(2);
/** Each piece of output needs a turn of the event loop. */
const PIECE_BYTES = 256 * 1024;

export const decompressInPool: Decompress = (bytes, { format, bytesMax }) =>
  turns.run(() => {
    const { unzip, zstdDecompress } = process.getBuiltinModule('node:zlib');
    const options = { chunkSize: PIECE_BYTES, maxOutputLength: bytesMax };
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, result: Buffer): void =>
        error ? reject(error) : resolve(result);
      if (format === 'zlib') unzip(bytes, options, done);
      else zstdDecompress(bytes, options, done);
    });
  });

/**
 * Bytes of the log that a socket is sending. They are views of the tail or were read into reusable
 * buffers. Call `giveBack` once they are sent; otherwise only the garbage collector frees the
 * memory.
 */
import type { Chunk } from './log-tail.ts';

const BUFFER_BYTES = 256 * 1024;
const BUFFERS_MAX = 8;

/** A pool of read buffers. All have the same size, which is enough for all but huge reads. */
export class ReadBuffers {
  readonly #free: Buffer[] = [];

  take(bytes: number): Buffer {
    if (bytes > BUFFER_BYTES) return Buffer.allocUnsafeSlow(bytes);
    return this.#free.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
  }

  giveBack(buffer: Buffer): void {
    if (buffer.length === BUFFER_BYTES && this.#free.length < BUFFERS_MAX) this.#free.push(buffer);
  }
}

export class ZeroCopyBytes {
  /** The bytes, in log order. Do not modify them. */
  readonly buffers: Buffer[] = [];
  readonly #chunks: Chunk[] = [];
  readonly #read: Buffer[] = [];
  #pool: ReadBuffers | undefined;

  get bytes(): number {
    return this.buffers.reduce((sum, { length }) => sum + length, 0);
  }

  /** Allows the memory to be reused. Idempotent. */
  giveBack(): void {
    for (const chunk of this.#chunks) chunk.lent--;
    for (const buffer of this.#read) this.#pool?.giveBack(buffer);
    this.#chunks.length = 0;
    this.#read.length = 0;
  }

  /** Whether some bytes were read from files, which may be damaged. */
  get isFromFiles(): boolean {
    return this.#read.length > 0;
  }

  addChunk(chunk: Chunk, start: number, end: number): void {
    chunk.lent++;
    this.#chunks.push(chunk);
    this.buffers.push(chunk.buffer.subarray(start, end));
  }

  /** Adds room for `bytes`, and returns the buffer that the caller must fill. */
  addRoom(bytes: number, pool: ReadBuffers): Buffer {
    const buffer = pool.take(bytes);
    const room = buffer.subarray(0, bytes);
    this.#pool = pool;
    this.#read.push(buffer);
    this.buffers.push(room);
    return room;
  }
}

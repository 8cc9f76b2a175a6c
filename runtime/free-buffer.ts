/**
 * Frees large, short-lived buffers at once. Left to the garbage collector, their memory makes it
 * mark the whole heap several times a second.
 */

/** Smaller buffers cost the garbage collector less than this call does. */
const BYTES_MIN = 2048;

/**
 * Nothing may use the buffer afterwards, and no write of it may be under way. Does nothing if the
 * buffer is a view of only a part of its memory, or on Node 20.
 */
export function freeBuffer({ buffer, length }: Buffer): void {
  const isWhole = length >= BYTES_MIN && length === buffer.byteLength;
  if (isWhole) (buffer as { transfer?(bytes: number): unknown }).transfer?.(0);
}

/** Like `freeBuffer`, for a view whose memory has no other use. Never frees Node's buffer pool. */
export function freeMemoryOf({ buffer }: Buffer): void {
  if (buffer.byteLength > Buffer.poolSize) freeBuffer(Buffer.from(buffer));
}

/**
 * The first buffer that is freed makes V8 discard all optimized code that uses buffers, which slows
 * a busy process for 100 ms. Call this early in a process that will free buffers.
 */
export function prepareToFreeBuffers(): void {
  freeBuffer(Buffer.allocUnsafeSlow(BYTES_MIN));
}

/**
 * Decompresses request messages. A small message may expand to a very large one, so such messages are
 * queued. A few are decompressed in each turn of the event loop, the smallest first.
 */
import { gunzipSync } from 'node:zlib';
import type { Clock } from '../../runtime/mod.ts';
import { GRPC_STATUS } from './call.ts';
import type { Stream } from './stream.ts';

/** A message up to this size is decompressed at once. */
export const SMALL_BYTES_MAX = 32_768;
const TURN_BYTES = 1_048_576;
const WAITING_MAX = 4096;
const CHUNK_BYTES_MIN = 1024;
const SIZE_BYTES = 4;
const MAGIC = 0x1f8b;

/** The uncompressed size that the gzip trailer states. The true size may be larger, never smaller. */
export function statedSizeOf(compressed: Buffer): number {
  const at = compressed.length - SIZE_BYTES;
  return at < 0 ? 0 : compressed.readUInt32LE(at);
}

/** Returns an error if the data is not gzip, or is larger than its trailer states. */
export function gunzip(compressed: Buffer, bytesMax: number): Buffer | 'too large' | Error {
  const statedBytes = statedSizeOf(compressed);
  if (statedBytes > bytesMax && compressed.readUInt16BE(0) === MAGIC) return 'too large';
  // One extra byte makes zlib return a single buffer, which needs no copy.
  const chunkSize = Math.max(CHUNK_BYTES_MIN, Math.min(statedBytes, bytesMax) + 1);
  const maxOutputLength = Math.min(bytesMax, Math.max(statedBytes, SMALL_BYTES_MAX));
  try {
    return gunzipSync(compressed, { maxOutputLength, chunkSize });
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (!(error instanceof RangeError)) return error;
    if (maxOutputLength === bytesMax) return 'too large';
    return new Error(`expected ${statedBytes} bytes, as its end states, but it has more`);
  }
}

export class GzipTurns {
  readonly #clock: Clock;
  readonly #serve: (stream: Stream) => number;
  /** The waiting streams, with the stated sizes of their messages. */
  readonly #waiting = new Map<Stream, number>();
  #isScheduled = false;

  /** `serve` returns how many bytes it has decompressed. */
  constructor(clock: Clock, serve: (stream: Stream) => number) {
    this.#clock = clock;
    this.#serve = serve;
  }

  /** Returns false and fails the call if too many streams wait. */
  add(stream: Stream, statedBytes: number): boolean {
    if (this.#waiting.size === WAITING_MAX) {
      const reason = `Cannot read the request now: ${WAITING_MAX} wait for decompression`;
      stream.abort(GRPC_STATUS.RESOURCE_EXHAUSTED, reason);
      return false;
    }
    this.#waiting.set(stream, statedBytes);
    this.#schedule();
    return true;
  }

  remove(stream: Stream): void {
    this.#waiting.delete(stream);
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#clock.after(1, () => this.#takeTurn());
  }

  #takeTurn(): void {
    this.#isScheduled = false;
    let bytes = 0;
    for (const [stream] of [...this.#waiting].sort(([, one], [, other]) => one - other)) {
      if (this.#waiting.delete(stream)) bytes += this.#serve(stream);
      if (bytes >= TURN_BYTES) break;
    }
    this.#schedule();
  }
}

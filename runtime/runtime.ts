/**
 * The outside world, as one interface. This is the bottom layer, and it imports nothing.
 *
 * Code uses time, randomness, network and disk only through a `Runtime`. Production passes
 * `runtime/node`. Tests pass `simulation`, which runs a whole cluster in one process from one seed.
 *
 * The interface is designed for the hot path, which creates no promise or object per message. Input is
 * a borrowed view passed to a callback, output is sent once per turn, and file writes are positioned.
 */
import type { Clock } from './clock.ts';
import type { InternalErrors } from './containment.ts';
import type { Disk } from './disk.ts';
import type { Log } from './log.ts';
import type { Network } from './network.ts';
import type { Random } from './random.ts';

export interface Runtime {
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Network;
  readonly disk: Disk;
  readonly decompress: Decompress;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly compress: Compress;
  /** Absent if there is only one core. */
  readonly secondThread?: SecondThread | undefined;
}

/** Compresses beside the event loop. `bytes` must not change until the result is there. */
export type Compress = (
  bytes: Buffer,
  how: { readonly format: 'zlib' | 'zstd'; readonly level: number },
) => Promise<Buffer>;

/**
 * The interface to a thread that works beside the event loop, on shared memory. The program that
 * composes the runtime decides what the thread runs. Nothing may wait for the thread, because it can be
 * late or fail.
 */
export interface SecondThread {
  /** The CPU time that the event loop's own thread has used so far. */
  loopCpuMs(): number;
  /** `onFailed` runs at most once, and never inside this call. */
  start(memory: SharedArrayBuffer, onFailed: (error: unknown) => void): { stop(): void };
}

/** Decompresses beside the event loop. `zlib` includes gzip. Rejects if the result exceeds `bytesMax`. */
export type Decompress = (
  bytes: Buffer,
  how: { readonly format: 'zlib' | 'zstd'; readonly bytesMax: number },
) => Promise<Buffer>;

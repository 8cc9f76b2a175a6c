/** Compressed message bodies, in the three formats that RocketMQ's system flag can name. */
import { deflateSync, unzipSync, zstdDecompressSync } from 'node:zlib';
import { type Clock, endOfTurn, type Runtime, Semaphore } from '../../runtime/mod.ts';
import { decompressLz4Frame } from './lz4-frame.ts';
import { writeLz4Frame } from './lz4-writer.ts';
import { SYS_FLAG } from './sys-flag.ts';

const ZLIB_LEVEL = 5;
const ZSTD_LEVEL = 3;
/** Maximum size of a decompressed body. For comparison, frames are limited to 16 MiB. */
export const BODY_BYTES_MAX = 67_108_864;

type Machine = Pick<Runtime, 'clock' | 'compress'>;

const codecs = {
  zlib: {
    flag: SYS_FLAG.compressionZlib,
    run: (machine: Machine, body: Buffer) =>
      machine.compress(body, { format: 'zlib', level: ZLIB_LEVEL }),
  },
  zstd: {
    flag: SYS_FLAG.compressionZstd,
    run: (machine: Machine, body: Buffer) =>
      machine.compress(body, { format: 'zstd', level: ZSTD_LEVEL }),
  },
  lz4: { flag: SYS_FLAG.compressionLz4, run: compressWithLz4 },
} as const;

export type Codec = keyof typeof codecs;
export const CODECS = Object.keys(codecs) as readonly Codec[];

/** Like `compress`, but the event loop goes on meanwhile. */
export async function compressAside(machine: Machine, body: Buffer, codec: Codec) {
  const { flag, run } = codecs[codec];
  return { body: await run(machine, body), sysFlag: SYS_FLAG.compressed | flag };
}

/** Compresses with zlib, and returns the `sysFlag` bits that mark the body as compressed. */
export function compress(body: Buffer): { readonly body: Buffer; readonly sysFlag: number } {
  return {
    body: deflateSync(body, { level: ZLIB_LEVEL }),
    sysFlag: SYS_FLAG.compressed | SYS_FLAG.compressionZlib,
  };
}

/** Returns the original body. Throws if `body` does not have the format that `sysFlag` names. */
export function decompress(body: Buffer, sysFlag: number, bytesMax = BODY_BYTES_MAX): Buffer {
  if ((sysFlag & SYS_FLAG.compressed) === 0) return body;
  const form = sysFlag & SYS_FLAG.compressionMask;
  if (form === SYS_FLAG.compressionLz4) return decompressLz4Frame(body, bytesMax);
  if (form === SYS_FLAG.compressionZstd) {
    return zstdDecompressSync(body, { maxOutputLength: bytesMax });
  }
  // Also reads gzip, which gRPC producers send.
  return unzipSync(body, { maxOutputLength: bytesMax });
}

/** All bodies of a process take turns, so that a turn of the event loop has one block at most. */
const lz4TurnsByClock = new WeakMap<Clock, Semaphore>();

function compressWithLz4({ clock }: Machine, body: Buffer): Promise<Buffer> {
  const turns = lz4TurnsByClock.getOrInsertComputed(clock, () => new Semaphore(1));
  return turns.run(async () => {
    const parts: Buffer[] = [];
    for (const part of writeLz4Frame(body)) {
      parts.push(part);
      await endOfTurn(clock);
    }
    return Buffer.concat(parts);
  });
}

/** Compressed message bodies, in the three formats that RocketMQ's system flag can name. */
import { deflateSync, unzipSync, zstdDecompressSync } from 'node:zlib';
import type { Runtime } from '../../runtime/mod.ts';
import { decompressLz4Frame } from './lz4-frame.ts';
import { SYS_FLAG } from './sys-flag.ts';

const ZLIB_LEVEL = 5;
const ZSTD_LEVEL = 3;
/** Maximum size of a decompressed body. For comparison, frames are limited to 16 MiB. */
export const BODY_BYTES_MAX = 67_108_864;

/** The formats that Node can write. */
const codecs = {
  zlib: { flag: SYS_FLAG.compressionZlib, level: ZLIB_LEVEL },
  zstd: { flag: SYS_FLAG.compressionZstd, level: ZSTD_LEVEL },
} as const;

export type Codec = keyof typeof codecs;
export const CODECS = Object.keys(codecs) as readonly Codec[];

/** Like `compress`, but the event loop goes on meanwhile. */
export async function compressAside(
  runtime: Pick<Runtime, 'compress'>,
  body: Buffer,
  format: Codec,
) {
  const { flag, level } = codecs[format];
  return {
    body: await runtime.compress(body, { format, level }),
    sysFlag: SYS_FLAG.compressed | flag,
  };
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

/**
 * Encodes and decodes the headers of a backup archive: a tar file of plain files with short names. The
 * streams of the `tar` library are not used, because file contents must be read and written through a
 * `Disk`.
 */
import { Header } from 'tar/core';

export const BLOCK_BYTES = 512;

export interface TarFile {
  readonly name: string;
  readonly bytes: number;
}

export function paddingAfter(bytes: number): number {
  return (BLOCK_BYTES - (bytes % BLOCK_BYTES)) % BLOCK_BYTES;
}

export function tarHeader({ name, bytes }: TarFile): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  const fixed = { type: 'File', mode: 0o640, uid: 0, gid: 0, mtime: new Date(0) } as const;
  new Header({ ...fixed, path: name, size: bytes }).encode(block);
  return block;
}

export function readTarHeader(block: Buffer): TarFile | undefined {
  let header: Header;
  try {
    header = new Header(block);
  } catch {
    // The library throws if a numeric field of the header cannot be parsed.
    return undefined;
  }
  const { cksumValid, type, path, size } = header;
  if (!cksumValid || type !== 'File' || path === undefined || size === undefined) return undefined;
  return { name: path, bytes: size };
}

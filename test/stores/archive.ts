/**
 * Unpacks stored fixtures to any disk. Reads archives that GNU tar has written. The
 * library decodes the headers, but not the maps of sparse files, which are read here.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { zstdDecompressSync } from 'node:zlib';
import { Header } from 'tar/core';
import { type Disk, makeDurableFolder } from '../../runtime/mod.ts';

const STORES = fileURLToPath(new URL('../java/fixtures/stores', import.meta.url));
const BLOCK = 512;

/** Unpacks the store `name` of RocketMQ's fixtures to `folder/store`. */
export function layOut(disk: Disk, name: string, folder: string): void {
  unpack(disk, `${STORES}/${name}.tar.zst`, folder);
}

export function unpack(disk: Disk, path: string, folder: string): void {
  makeDurableFolder(disk, folder);
  const archive = zstdDecompressSync(readFileSync(path));
  for (let at = 0; archive[at] !== 0 && at < archive.length;) {
    at = layOutEntry(disk, archive, at, folder);
  }
}

/** Unpacks one file or folder; returns the position of the next entry. */
function layOutEntry(disk: Disk, archive: Buffer, start: number, folder: string): number {
  const header = archive.subarray(start, start + BLOCK);
  const { path: name = '', type, size: stored = 0 } = new Header(header);
  const path = `${folder}/${name}`.replace(/\/$/, '');
  let data = start + BLOCK;
  if (type === 'Directory') {
    makeDurableFolder(disk, path);
    return data;
  }
  const spans = [[0, stored] as const];
  if (type === 'SparseFile') {
    spans.length = 0;
    addSpans(header, 386, 4, spans);
    for (let isMore = header[482] !== 0; isMore; data += BLOCK) {
      const more = archive.subarray(data, data + BLOCK);
      addSpans(more, 0, 21, spans);
      isMore = more[504] !== 0;
    }
  }
  const file = disk.open(path, 'create');
  file.resize(type === 'SparseFile' ? number(header, 483) : stored);
  let from = data;
  for (const [position, bytes] of spans) {
    if (bytes > 0) file.write(archive.subarray(from, from + bytes), position);
    from += bytes;
  }
  file.close();
  return data + Math.ceil(stored / BLOCK) * BLOCK;
}

/** Reads which parts of a sparse file are stored: the position and length of each. */
function addSpans(
  block: Buffer,
  start: number,
  count: number,
  spans: (readonly [number, number])[],
): void {
  for (let at = start; at < start + count * 24 && block[at] !== 0; at += 24) {
    spans.push([number(block, at), number(block, at + 12)]);
  }
}

function number(block: Buffer, start: number): number {
  return Number.parseInt(block.toString('latin1', start, start + 12), 8);
}

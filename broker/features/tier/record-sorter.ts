/**
 * Sorts records whose final positions are known. The result is divided into sections. Each section has
 * a buffer, which is written to a temporary file in blocks. Then each section is assembled in memory.
 *
 * Memory: 64 KiB for each section, plus one section of 8 MiB with its last record.
 */
import { copyShort, type ViewedBuffer, viewOf } from '../../../protocol/mod.ts';
import { assert, DiskError, type OpenFile } from '../../../runtime/mod.ts';
import type { Range } from './packs.ts';

const SECTION_BYTES = 8 * 1024 * 1024;
const BLOCK_BYTES = 64 * 1024;
/** Size of the header before each record in a block: its position in the section, and its size. */
const HEADER_BYTES = 8;
const SIZE_AT = 4;
/** Records longer than this are copied by a native call, which is faster for them. */
const SHORT_BYTES = 256;

interface Section extends ViewedBuffer {
  used: number;
  /** The size of the records that begin in this section. */
  bytes: number;
  readonly blocks: Range[];
}

export type Blocks = Pick<BlockFile, 'append' | 'read'>;

/** Keeps the blocks in memory, so that a small sort also works on a full disk. */
export function blocksInMemory(): Blocks {
  const blocks: Buffer[] = [];
  return {
    append(buffers) {
      const block = Buffer.concat(buffers);
      return { position: blocks.push(block) - 1, bytes: block.length };
    },
    read: ({ position }) => Promise.resolve(blocks[position] as Buffer),
  };
}

export class BlockFile {
  readonly #file: OpenFile;
  #end = 0;
  #memory = Buffer.allocUnsafeSlow(BLOCK_BYTES);

  constructor(file: OpenFile) {
    this.#file = file;
  }

  append(buffers: readonly Buffer[]): Range {
    const bytes = buffers.reduce((sum, { length }) => sum + length, 0);
    this.#file.writeAll(buffers, this.#end);
    this.#end += bytes;
    return { position: this.#end - bytes, bytes };
  }

  /** The result is valid until the next read. */
  read({ bytes, position }: Range): Promise<Buffer> {
    if (this.#memory.length < bytes) this.#memory = Buffer.allocUnsafeSlow(bytes);
    const block = this.#memory.subarray(0, bytes);
    return new Promise((resolve, reject) => {
      this.#file.readLater(block, position, (error, count) => {
        if (error === undefined && count === bytes) resolve(block);
        else reject(error ?? new DiskError('Other', `Cannot read ${this.#file.path}: it is cut`));
      });
    });
  }
}

export class RecordSorter {
  readonly #file: Blocks;
  readonly #sectionBytes: number;
  /** The array has holes where a record is larger than a section. */
  readonly #sections: (Section | undefined)[] = [];

  constructor(file: Blocks, sectionBytes = SECTION_BYTES) {
    this.#file = file;
    this.#sectionBytes = sectionBytes;
  }

  /** Adds the record at `start` of `from`, to be placed at `position`. Throws `DiskError`. */
  add(position: number, from: ViewedBuffer, start: number, size: number): void {
    const number = Math.floor(position / this.#sectionBytes);
    const section = (this.#sections[number] ??= newSection());
    section.bytes += size;
    if (section.used + HEADER_BYTES > BLOCK_BYTES) this.#writeBlock(section, []);
    section.view.setUint32(section.used, position - number * this.#sectionBytes);
    section.view.setUint32(section.used + SIZE_AT, size);
    section.used += HEADER_BYTES;
    if (section.used + size > BLOCK_BYTES) {
      this.#writeBlock(section, [from.buffer.subarray(start, start + size)]);
      return;
    }
    if (size <= SHORT_BYTES) copyShort(from.view, start, size, section.view, section.used);
    else from.buffer.copy(section.buffer, section.used, start, start + size);
    section.used += size;
  }

  /** Yields the sorted records, which must have no gaps. A part is valid until the next is taken. */
  async *sorted(): AsyncGenerator<Buffer> {
    const largest = this.#sections.reduce((most, one) => Math.max(most, one?.bytes ?? 0), 0);
    const memory = Buffer.allocUnsafeSlow(largest);
    let start = 0;
    for (const [number, section] of this.#sections.entries()) {
      if (section === undefined) continue;
      const part = memory.subarray(0, section.bytes);
      const skipped = start - number * this.#sectionBytes;
      for (const block of section.blocks) place(await this.#file.read(block), part, skipped);
      place(section.buffer.subarray(0, section.used), part, skipped);
      yield part;
      start += section.bytes;
    }
  }

  #writeBlock(section: Section, rest: readonly Buffer[]): void {
    section.blocks.push(this.#file.append([section.buffer.subarray(0, section.used), ...rest]));
    section.used = 0;
  }
}

export function viewed(buffer: Buffer): ViewedBuffer {
  return { buffer, view: viewOf(buffer) };
}

function newSection(): Section {
  return { ...viewed(Buffer.allocUnsafeSlow(BLOCK_BYTES)), used: 0, bytes: 0, blocks: [] };
}

/** Copies the records of a block into `part`, which begins `skipped` bytes after its section. */
function place(block: Buffer, part: Buffer, skipped: number): void {
  const from = viewOf(block);
  const into = viewOf(part);
  for (let at = 0; at < block.length;) {
    const to = from.getUint32(at) - skipped;
    const size = from.getUint32(at + SIZE_AT);
    at += HEADER_BYTES;
    assert(size > 0 && to >= 0 && to + size <= part.length, 'records that lie side by side');
    if (size <= SHORT_BYTES) copyShort(from, at, size, into, to);
    else block.copy(part, to, at, at + size);
    at += size;
  }
}

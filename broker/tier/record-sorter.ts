/**
 * Puts records in order when the position of each is known. They go to a temporary file in blocks,
 * one buffer for each section of the result, and each section is then put together in memory.
 *
 * Memory: 64 KiB for each section, and one section of 8 MiB with its last record.
 */
import { assert, DiskError, type OpenFile } from '../../runtime/mod.ts';
import type { Range } from './packs.ts';

const SECTION_BYTES = 8 * 1024 * 1024;
const BLOCK_BYTES = 64 * 1024;
/** In a block, each record follows its position. */
const POSITION_BYTES = 4;

interface Section {
  readonly buffer: Buffer;
  used: number;
  /** Of the records that begin in this section. */
  bytes: number;
  readonly blocks: Range[];
}

export class RecordSorter {
  readonly #file: OpenFile;
  readonly #sectionBytes: number;
  /** Has holes where a record is larger than a section. */
  readonly #sections: Section[] = [];
  #fileEnd = 0;

  constructor(file: OpenFile, sectionBytes = SECTION_BYTES) {
    this.#file = file;
    this.#sectionBytes = sectionBytes;
  }

  /** For the record at `start` of `bytes`. Throws `DiskError`. */
  add(position: number, bytes: Buffer, start: number): void {
    const size = bytes.readInt32BE(start);
    const section = (this.#sections[Math.floor(position / this.#sectionBytes)] ??= {
      buffer: Buffer.allocUnsafeSlow(BLOCK_BYTES),
      used: 0,
      bytes: 0,
      blocks: [],
    });
    section.bytes += size;
    if (section.used + POSITION_BYTES > BLOCK_BYTES) this.#writeBlock(section, []);
    section.used = section.buffer.writeUInt32BE(position, section.used);
    if (section.used + size > BLOCK_BYTES) {
      this.#writeBlock(section, [bytes.subarray(start, start + size)]);
    } else section.used += bytes.copy(section.buffer, section.used, start, start + size);
  }

  /** The records, which must lie side by side from 0 on. Each part is valid until the next is taken. */
  async *sorted(): AsyncGenerator<Buffer> {
    const sections = Object.values(this.#sections);
    const memory = Buffer.allocUnsafeSlow(Math.max(0, ...sections.map(({ bytes }) => bytes)));
    let start = 0;
    for (const { blocks, buffer, bytes, used } of sections) {
      const part = memory.subarray(0, bytes);
      for (const block of blocks) place(await this.#read(block), part, start);
      place(buffer.subarray(0, used), part, start);
      yield part;
      start += bytes;
    }
  }

  #writeBlock(section: Section, rest: readonly Buffer[]): void {
    const buffers = [section.buffer.subarray(0, section.used), ...rest];
    const bytes = buffers.reduce((sum, { length }) => sum + length, 0);
    this.#file.writeAll(buffers, this.#fileEnd);
    section.blocks.push({ position: this.#fileEnd, bytes });
    this.#fileEnd += bytes;
    section.used = 0;
  }

  #read({ bytes, position }: Range): Promise<Buffer> {
    const block = Buffer.allocUnsafe(bytes);
    return new Promise((resolve, reject) => {
      this.#file.readLater(block, position, (error, count) => {
        if (error === undefined && count === bytes) resolve(block);
        else reject(error ?? new DiskError('Other', `Cannot read ${this.#file.path}: it is cut`));
      });
    });
  }
}

/** Copies the records of a block into `part`, which begins at the position `start`. */
function place(block: Buffer, part: Buffer, start: number): void {
  for (let at = POSITION_BYTES; at < block.length; ) {
    const [to, size] = [block.readUInt32BE(at - POSITION_BYTES) - start, block.readInt32BE(at)];
    assert(size > 0 && to >= 0 && to + size <= part.length, 'records that lie side by side');
    at += block.copy(part, to, at, at + size) + POSITION_BYTES;
  }
}

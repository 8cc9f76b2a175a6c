/**
 * Reads the index of a tiered file (`index-format.ts`), and the records that it names. A lookup takes
 * one request for the bounds of its slot, and one for each chunk of the slot. Rejects like `History`.
 */
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import type { History } from '../history.ts';
import type { Range } from '../packs.ts';
import { isStored } from '../tiered-file.ts';
import {
  decodeEntries,
  ENTRY_BYTES,
  entriesAt,
  type IndexEntry,
  type Kind,
  slotOf,
  WORD_BYTES,
} from './index-format.ts';

/** A popular key may have millions of entries, so a slot is read in chunks. */
const CHUNK_BYTES = 256 * 1024;
const CACHED_RECORD_BYTES_MAX = 64 * 1024;
/** Maximum number of files searched at once. A search reads 2 files, then 8, then 32 per round. */
const FILES_AT_ONCE_MAX = 32;

export interface Chunk {
  readonly file: TieredFile;
  readonly range: Range;
  /** The entries with the wanted hash, in the order of the log. */
  readonly entries: readonly IndexEntry[];
}

export class IndexReader {
  readonly #history: Pick<History, 'read' | 'readCached'>;

  constructor(history: Pick<History, 'read' | 'readCached'>) {
    this.#history = history;
  }

  /** Yields the index chunks for one hash, from the newest to the oldest. A chunk may be empty. */
  async *readBack(files: readonly TieredFile[], kind: Kind, hash: number): AsyncGenerator<Chunk> {
    for (
      let end = files.length, count = 2;
      end > 0;
      count = Math.min(4 * count, FILES_AT_ONCE_MAX)
    ) {
      const some = files.slice(Math.max(0, end - count), end).reverse();
      end -= count;
      const begin = async (file: TieredFile) => {
        const [range = { position: 0, bytes: 0 }, ...older] = await this.#listChunks(
          file,
          kind,
          hash,
        );
        return { newest: await this.readChunk(file, range, hash), older };
      };
      for (const { newest, older } of await Promise.all(some.map(begin))) {
        yield newest;
        for (const range of older) yield await this.readChunk(newest.file, range, hash);
      }
    }
  }

  async readChunk(file: TieredFile, range: Range, hash: number): Promise<Chunk> {
    const bytes = await this.#history.readCached(file, range.position, range.bytes);
    return { file, range, entries: decodeEntries(bytes, hash) };
  }

  /** A copy of the record; undefined if its pack has expired. */
  async readRecord(file: TieredFile, position: number): Promise<Buffer | undefined> {
    if (!isStored(file, { position, bytes: WORD_BYTES })) return undefined;
    const bytes = (await this.#history.readCached(file, position, WORD_BYTES)).readInt32BE(0);
    if (!isStored(file, { position, bytes })) return undefined;
    if (bytes > CACHED_RECORD_BYTES_MAX) return await this.#history.read(file, { position, bytes });
    return Buffer.from(await this.#history.readCached(file, position, bytes));
  }

  async #listChunks(file: TieredFile, kind: Kind, hash: number): Promise<Range[]> {
    const boundsAt = file.indexAt + slotOf(file, kind, hash) * WORD_BYTES;
    const bounds = await this.#history.readCached(file, boundsAt, 2 * WORD_BYTES);
    const positionOf = (at: number): number =>
      file.indexAt + entriesAt(file) + bounds.readUInt32BE(at) * ENTRY_BYTES;
    const start = positionOf(0);
    const chunks: Range[] = [];
    for (let end = positionOf(WORD_BYTES); end > start; end -= CHUNK_BYTES) {
      const position = Math.max(start, end - CHUNK_BYTES);
      chunks.push({ position, bytes: end - position });
    }
    return chunks;
  }
}

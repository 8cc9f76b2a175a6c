/**
 * Finds the tiered messages of a light queue. There are too many light queues to list them in the
 * directories. So the search goes backwards through the indexes of the files, from the queue's last
 * message to the wanted message.
 *
 * Queue offsets must decrease during the search. If they do not, the entries belong to an earlier queue
 * of the same name, and the search ends. Methods reject with the same errors as `History`.
 */
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import { decodeRecord } from '../../../../protocol/mod.ts';
import { type IndexEntry, KIND, lightHashOf } from '../index/index-format.ts';
import type { Chunk } from '../index/index-reader.ts';
import type { TieredSearch } from '../index/tiered-search.ts';
import type { Range } from '../packs.ts';

const RECORDS_AT_ONCE = 16;
const PART_RECORDS_MAX = 128;
const PART_BYTES = 256 * 1024;

/** Where a light queue's tiered messages may be. Valid until the start of the log moves. */
export interface LightPast {
  readonly name: string;
  /** The queue's first offset in the log. */
  readonly end: number;
  /** The files that may have the queue's earlier messages. */
  readonly files: readonly TieredFile[];
}

/**
 * A chunk of an index. Its last `count` entries with the queue's name are this queue's messages. Any
 * earlier ones belong to a deleted queue of the same name.
 */
export interface Mark {
  readonly file: TieredFile;
  readonly range: Range;
  readonly first: number;
  readonly end: number;
  readonly count: number;
}

export interface LightRecord {
  readonly offset: number;
  readonly record: Buffer;
}

/** All messages between the offsets `from` and `end` that have not expired. */
export interface LightPart {
  readonly from: number;
  readonly end: number;
  readonly records: readonly LightRecord[];
}

type Place = Pick<IndexEntry, 'position'> & { readonly offset: number };

export class LightHistory {
  readonly #search: Pick<TieredSearch, 'index' | 'readServed'>;

  constructor(search: Pick<TieredSearch, 'index' | 'readServed'>) {
    this.#search = search;
  }

  /** The marks of all messages from `offset` on, the oldest first. */
  async findMarks(past: LightPast, offset: number): Promise<Mark[]> {
    const marks: Mark[] = [];
    const { hash } = lightHashOf(past.name);
    let below = past.end;
    for await (const chunk of this.#search.index.readBack(past.files, KIND.light, hash)) {
      const places = placesIn(chunk, past);
      const end = (places.at(-1)?.offset ?? 0) + 1;
      let count = 0;
      for (const place of places.toReversed()) {
        if (place.offset < 0 || place.offset >= below) break;
        below = place.offset;
        count++;
      }
      if (count > 0) marks.push({ file: chunk.file, range: chunk.range, first: below, end, count });
      if (count < places.length || below <= offset) break;
    }
    return marks.reverse();
  }

  async readPart(past: LightPast, marks: readonly Mark[], from: number): Promise<LightPart> {
    const mark = marks.find(({ end }) => end > from);
    if (mark === undefined) return { from, end: past.end, records: [] };
    const all = await this.#placesOf(past, mark);
    const places = all.filter(({ offset }) => offset >= from).slice(0, PART_RECORDS_MAX);
    const records: LightRecord[] = [];
    let bytes = 0;
    let end = from;
    while (places.length > 0 && bytes < PART_BYTES) {
      const read = async ({ offset, position }: Place) => ({
        offset,
        record: await this.#search.readServed(mark.file, position),
      });
      // Read the first record alone, to find out whether the records are large.
      const some = places.splice(0, end === from ? 1 : RECORDS_AT_ONCE);
      for (const { offset, record } of await Promise.all(some.map(read))) {
        if (record !== undefined) records.push({ offset, record });
        bytes += record?.length ?? 0;
        end = offset + 1;
      }
    }
    return { from, end, records };
  }

  /** The first offset that was stored at `timeMs` or later; `past.end` if there is none. */
  async findByTime(past: LightPast, timeMs: number): Promise<number> {
    const files = past.files.filter(({ lastMs }) => lastMs >= timeMs);
    for (const mark of await this.findMarks({ ...past, files }, 0)) {
      const places = await this.#placesOf(past, mark);
      let low = 0;
      let high = places.length;
      while (low < high) {
        const middle = high === places.length ? high - 1 : Math.floor((low + high) / 2);
        const record = await this.#search.readServed(mark.file, (places[middle] as Place).position);
        if (record !== undefined && decodeRecord(record).storeTimestamp >= timeMs) high = middle;
        else low = middle + 1;
      }
      if (low < places.length) return (places[low] as Place).offset;
    }
    return past.end;
  }

  async #placesOf(past: LightPast, { count, file, range }: Mark): Promise<Place[]> {
    const chunk = await this.#search.index.readChunk(file, range, lightHashOf(past.name).hash);
    return placesIn(chunk, past).slice(-count);
  }
}

/** Expands the entries' 32-bit queue offsets. Those of a deleted queue may become negative. */
function placesIn({ entries }: Chunk, { end, name }: LightPast): Place[] {
  if (entries.length === 0) return [];
  const { detail } = lightHashOf(name);
  return entries
    .filter((entry) => entry.detail === detail)
    .map(({ position, value }) => ({ position, offset: end - ((end - value) >>> 0) }));
}

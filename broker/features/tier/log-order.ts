/**
 * Reads the messages of a tiered file in the order of the log, through the index of their log offsets
 * (`index-format.ts`). Messages of expired packs and of deleted topics are left out. Both functions
 * reject like `History`.
 */
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import {
  ENTRY_BYTES,
  entriesAt,
  KIND,
  LOG_BYTES_A_SLOT,
  NOWHERE,
  slotOf,
  WORD_BYTES,
} from './index/index-format.ts';
import { PAGE_BYTES, type Range, UnusableObject } from './packs.ts';
import { isStored } from './tiered-file.ts';

/** The number of slots whose entries are counted with one read: 16 MiB of the log. */
const COUNTED_SLOTS = 64;

export type ReadHistory = (file: TieredFile, range: Range) => Promise<Buffer>;

export interface OrderedPage {
  readonly records: Buffer[];
  /** The log offset at which the next page begins. */
  readonly next: number;
  /** Set if records are left out, because their object is missing or damaged. */
  readonly problem: string | undefined;
}

/** Counts the records from the log offset `from` on. */
export async function countInOrder(read: ReadHistory, file: TieredFile, from: number) {
  let count = 0;
  for (let at = Math.max(from, file.start); at < file.end;) {
    const { next, places } = await listPlaces(read, file, at, COUNTED_SLOTS);
    count += places.length;
    at = next;
  }
  return count;
}

/** Reads the records that begin between the log offset `from` and the end of its slot. */
export async function readInOrder(
  read: ReadHistory,
  file: TieredFile,
  from: number,
): Promise<OrderedPage> {
  const { next, places } = await listPlaces(read, file, from, 1);
  const found = new Map<Range, Buffer>();
  let problem: string | undefined;
  const readSpan = async ({ members, ...range }: Span): Promise<void> => {
    try {
      const bytes = await read(file, range);
      for (const place of members) {
        const at = place.position - range.position;
        found.set(place, bytes.subarray(at, at + place.bytes));
      }
    } catch (error) {
      if (!(error instanceof UnusableObject)) throw error;
      problem ??= error.message;
    }
  };
  await Promise.all(joinNeighbours(places).map(readSpan));
  return { records: places.flatMap((place) => found.get(place) ?? []), next, problem };
}

/** Where the records of up to `slotsMax` slots are in the file's stream. */
async function listPlaces(read: ReadHistory, file: TieredFile, from: number, slotsMax: number) {
  const first = slotOf(file, KIND.logOffset, from - file.start);
  const count = Math.min(slotsMax, file.indexSlots - first);
  const bounds = await read(file, {
    position: file.indexAt + first * WORD_BYTES,
    bytes: (count + 1) * WORD_BYTES,
  });
  const low = bounds.readUInt32BE(0);
  const high = bounds.readUInt32BE(count * WORD_BYTES);
  const position = file.indexAt + entriesAt(file) + low * ENTRY_BYTES;
  const bytes = (high - low) * ENTRY_BYTES;
  const entries = bytes === 0 ? Buffer.alloc(0) : await read(file, { position, bytes });
  const places: Range[] = [];
  for (let at = 0; at < bytes; at += ENTRY_BYTES) {
    const word = (index: number): number => entries.readUInt32BE(at + index * WORD_BYTES);
    const place = { bytes: word(1), position: word(2) };
    const isWanted = file.start + word(0) >= from && place.position !== NOWHERE;
    if (isWanted && isStored(file, place)) places.push(place);
  }
  return { places, next: Math.min(file.end, file.start + (first + count) * LOG_BYTES_A_SLOT) };
}

interface Span {
  readonly position: number;
  bytes: number;
  readonly members: Range[];
}

/** Joins records that are less than a page apart, so that one request reads them. */
function joinNeighbours(places: readonly Range[]): Span[] {
  const spans: Span[] = [];
  for (const place of places.toSorted((one, other) => one.position - other.position)) {
    const last = spans.at(-1);
    if (last !== undefined && place.position - (last.position + last.bytes) < PAGE_BYTES) {
      last.bytes = place.position + place.bytes - last.position;
      last.members.push(place);
    } else spans.push({ ...place, members: [place] });
  }
  return spans;
}

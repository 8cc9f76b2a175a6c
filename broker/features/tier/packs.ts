/**
 * The objects of one tiered log file. This is a storage format.
 *
 * The objects hold one stream of bytes, in pages of 16 KiB. A page is encrypted (`keys/key.ts`) or ends
 * with a CRC, and is valid only at its own position. So any range of the stream can be read and checked
 * by itself. Consecutive pages form one object, called a pack, whose name is its number.
 */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { crc32 } from '../../../protocol/mod.ts';
import { endOfTurn, freeMemoryOf, type Runtime, SLICE_BYTES } from '../../../runtime/mod.ts';
import { ADDED_BYTES, type Key, withoutPauses } from '../../security/keys/key.ts';

export const PAGE_BYTES = 16 * 1024;
const CRC_BYTES = 4;
const PAGES_IN_TURN = SLICE_BYTES / PAGE_BYTES;

export type Stream = Pick<TieredFile, 'folder' | 'packPages'>;

export interface PackParts {
  readonly runtime: Pick<Runtime, 'clock' | 'random'>;
  readonly bucket: Pick<Bucket, 'findPart' | 'write'>;
  readonly key: Key | undefined;
}

export interface Range {
  readonly position: number;
  readonly bytes: number;
}

/** The bucket is reachable, but this object is missing or damaged, or its key is. Others may be intact. */
export class UnusableObject extends BucketError {
  readonly key: string;

  constructor(key: string, state: 'damaged' | 'missing' | 'too short' | `unreadable: ${string}`) {
    super(`Cannot read tiered messages: the object ${key} is ${state}`);
    this.key = key;
  }
}

/** Holds one pack in memory. After a failure it must not be used again. */
export class PackWriter {
  position = 0;
  readonly #parts: PackParts;
  readonly #stream: Stream;
  readonly #page = Buffer.alloc(PAGE_BYTES);
  readonly #pack: Buffer;
  #packBytes = 0;

  constructor(parts: PackParts, stream: Stream) {
    this.#parts = parts;
    this.#stream = stream;
    this.#pack = Buffer.allocUnsafeSlow(
      stream.packPages * storedPageBytes(parts.key !== undefined),
    );
  }

  async write(bytes: Buffer): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const copied = bytes.copy(this.#page, this.position % PAGE_BYTES, at);
      at += copied;
      this.position += copied;
      if (this.position % PAGE_BYTES === 0) await this.#addPage();
    }
  }

  /** Fills the page with zeros. */
  async endPage(): Promise<void> {
    await this.write(Buffer.alloc((PAGE_BYTES - (this.position % PAGE_BYTES)) % PAGE_BYTES));
  }

  /** Uploads the current pack. The next write begins a new pack. */
  async endPack(): Promise<void> {
    await this.endPage();
    if (this.#packBytes > 0) await this.#upload();
    this.position = countPacks(this.#stream, this.position) * this.#stream.packPages * PAGE_BYTES;
  }

  async #addPage(): Promise<void> {
    const { key, runtime } = this.#parts;
    const page = this.position / PAGE_BYTES - 1;
    const pack = this.#pack;
    const place = placeOf(this.#stream, page);
    if (key === undefined) {
      this.#page.copy(pack, this.#packBytes);
      pack.writeInt32BE(sumOf(place, this.#page), this.#packBytes + PAGE_BYTES);
    } else {
      withoutPauses(key.encrypt(place, this.#page, runtime.random)).copy(pack, this.#packBytes);
    }
    this.#packBytes += storedPageBytes(key !== undefined);
    if (this.#packBytes === pack.length) await this.#upload();
    else if ((page + 1) % PAGES_IN_TURN === 0) await endOfTurn(runtime.clock);
  }

  async #upload(): Promise<void> {
    const name = nameOf(this.#stream, countPacks(this.#stream, this.position) - 1);
    await this.#parts.bucket.write(name, this.#pack.subarray(0, this.#packBytes));
    this.#packBytes = 0;
  }
}

/** Makes one request for each pack. Rejects with a `BucketError`, also for a missing or changed page. */
export async function readRange(parts: PackParts, stream: Stream, range: Range): Promise<Buffer> {
  const { packPages } = stream;
  const firstPage = Math.floor(range.position / PAGE_BYTES);
  const endPage = Math.ceil((range.position + range.bytes) / PAGE_BYTES);
  const read = async (pack: number): Promise<Buffer> => {
    const first = Math.max(firstPage, pack * packPages);
    const count = Math.min(endPage, (pack + 1) * packPages) - first;
    // Move the pages together within the same buffer, to avoid work for the garbage collector.
    const stored = await readPages(parts, stream, { first, count }, (page, index, memory) =>
      page.copy(memory, index * PAGE_BYTES),
    );
    return stored.subarray(0, count * PAGE_BYTES);
  };
  const all = await Promise.all(packsOf(stream, range).map(read));
  const pages = all.length === 1 ? (all[0] as Buffer) : Buffer.concat(all);
  if (all.length > 1) for (const copied of all) freeMemoryOf(copied);
  const skipped = range.position % PAGE_BYTES;
  return pages.subarray(skipped, skipped + range.bytes);
}

export function packsOf(stream: Stream, { position, bytes }: Range): number[] {
  const first = Math.floor(position / (stream.packPages * PAGE_BYTES));
  const length = bytes === 0 ? 0 : countPacks(stream, position + bytes) - first;
  return Array.from({ length }, (_, index) => first + index);
}

export function nameOf({ folder }: Stream, pack: number): string {
  return `${folder}${pack}`;
}

/** The last part of the folder's name. It stays the same when objects are copied to another cluster. */
export function attemptOf({ folder }: Pick<Stream, 'folder'>): string {
  return folder.slice(folder.lastIndexOf('/', folder.length - 2) + 1, -1);
}

/** Reads and checks pages of one pack. Resolves with the stored bytes, which `visit` may overwrite. */
export async function readPages(
  { bucket, key, runtime }: PackParts,
  stream: Stream,
  { count, first }: { readonly first: number; readonly count: number },
  visit: (page: Buffer, index: number, stored: Buffer) => void,
): Promise<Buffer> {
  const stride = storedPageBytes(key !== undefined);
  const name = nameOf(stream, Math.floor(first / stream.packPages));
  const stored = await bucket.findPart(name, (first % stream.packPages) * stride, count * stride);
  if (stored === undefined) throw new UnusableObject(name, 'missing');
  if (stored.length !== count * stride) throw new UnusableObject(name, 'too short');
  for (let index = 0; index < count; index++) {
    const bytes = stored.subarray(index * stride, (index + 1) * stride);
    const page = openPage(key, placeOf(stream, first + index), bytes);
    if (page === undefined) throw new UnusableObject(name, 'damaged');
    visit(page, index, stored);
    if ((index + 1) % PAGES_IN_TURN === 0) await endOfTurn(runtime.clock);
  }
  return stored;
}

function openPage(key: Key | undefined, place: string, stored: Buffer): Buffer | undefined {
  if (key !== undefined) return withoutPauses(key.decrypt(place, stored));
  const page = stored.subarray(0, PAGE_BYTES);
  return stored.readInt32BE(PAGE_BYTES) === sumOf(place, page) ? page : undefined;
}

function countPacks({ packPages }: Stream, end: number): number {
  return Math.ceil(end / (packPages * PAGE_BYTES));
}

export function storedPageBytes(isEncrypted: boolean): number {
  return PAGE_BYTES + (isEncrypted ? ADDED_BYTES : CRC_BYTES);
}

function placeOf(stream: Stream, page: number): string {
  return `page ${page} of ${attemptOf(stream)}`;
}

function sumOf(place: string, page: Buffer): number {
  const name = Buffer.from(place);
  return crc32(page, 0, page.length) ^ crc32(name, 0, name.length);
}

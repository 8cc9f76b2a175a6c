/**
 * Finds and reads the tiered messages of a queue. A search takes one round of requests for up to 16
 * files, two for 256, and so on. Parts of directories are cached; records are not.
 *
 * Every method rejects with a `BucketError`, also if a key is missing.
 */
import { BucketError } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { BoundedMap, endOfTurn } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import { type Key, NO_KEY } from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import {
  decodePage,
  decodeRuns,
  findRow,
  isSameTopic,
  pageOf,
  type QueueRow,
  type QueueRows,
  type Run,
} from './directory.ts';
import {
  PAGE_BYTES,
  type PackParts,
  type Range,
  readPages,
  readRange,
  UnusableObject,
} from './packs.ts';
import type { ReadJob, ReadOutcome } from './read-job.ts';
import { countPages, isStored } from './tiered-file.ts';

const PROBES_MAX = 15;
const CACHED_BYTES_MAX = 8 * 1024 * 1024;

export interface HistoryParts extends Omit<PackParts, 'key'> {
  readonly keys: Pick<KeyFile, 'require'>;
  /** Runs a read on another thread; undefined if there is no such thread. */
  readonly runRead?: ((job: ReadJob) => Promise<ReadOutcome['result']>) | undefined;
}

/** Describes the wanted message: the first at or after `offset` that was stored at or after `fromMs`. */
export interface Wanted {
  readonly key: string;
  readonly offset: number;
  readonly fromMs: number;
  /** A hint: the start of a file that has earlier messages, and perhaps the wanted message. */
  readonly near?: number | undefined;
}

export interface FoundRuns {
  readonly file: TieredFile;
  /** Adjacent runs, of which the first has the wanted message. */
  readonly runs: readonly [Run, ...Run[]];
}

export class History {
  readonly #parts: HistoryParts;
  /** The least recently used entry comes first. */
  readonly #cache = new BoundedMap<
    string,
    { readonly bytes: number; readonly read: Promise<Buffer> }
  >(CACHED_BYTES_MAX, { costOf: ({ bytes }) => bytes });

  constructor(parts: HistoryParts) {
    this.#parts = parts;
  }

  /** Finds the wanted runs. A damaged directory is an error only if its file may have the message. */
  async findRuns(files: readonly TieredFile[], wanted: Wanted): Promise<FoundRuns | undefined> {
    try {
      return await this.#findRuns(files, wanted);
    } catch (error) {
      const at = files.findIndex(
        ({ folder }) => error instanceof UnusableObject && error.key.startsWith(folder),
      );
      const unusable = files[at];
      const later = files.slice(at + 1);
      if (unusable === undefined || later.length === 0) throw error;
      const found = await this.findRuns([...files.slice(0, at), ...later], wanted);
      if (await this.#mayHide(unusable, found, later, wanted)) throw error;
      return found;
    }
  }

  /** Whether the unreadable `file` may have wanted messages that come before those in `found`. */
  async #mayHide(
    file: TieredFile,
    found: FoundRuns | undefined,
    later: readonly TieredFile[],
    wanted: Wanted,
  ): Promise<boolean> {
    if (file.lastMs < wanted.fromMs) return false;
    if (found !== undefined) {
      return found.file.start > file.start && found.runs[0].first > wanted.offset;
    }
    const row = await this.rowOf(later.at(-1) as TieredFile, wanted.key);
    return isBeyond(row, wanted) && row.lastAt >= file.start;
  }

  async #findRuns(all: readonly TieredFile[], wanted: Wanted): Promise<FoundRuns | undefined> {
    const { fromMs, near = 0 } = wanted;
    let files = near === 0 ? all : all.filter(({ start }) => start >= near);
    for (let { offset } = wanted; ;) {
      const found = await this.#search(files, { ...wanted, offset });
      if (found === undefined) return undefined;
      const [file, row] = found;
      const runs = decodeRuns(await this.readCached(file, row.runsAt, row.runsBytes));
      const [first, ...rest] = takeStored(
        file,
        runs.filter((run) => run.end > offset && run.lastMs >= fromMs),
      );
      if (first !== undefined) return { file, runs: [first, ...rest] };
      // The packs of these messages have been removed, so continue in the later files.
      offset = row.end;
      files = files.filter(({ start }) => start > file.start);
    }
  }

  async read(file: TieredFile, range: Range): Promise<Buffer> {
    return await readRange(this.#packPartsOf(file), file, range);
  }

  async readOnThread(file: TieredFile, range: Range): Promise<Buffer> {
    const { keys, runRead } = this.#parts;
    const { folder, packPages } = file;
    if (runRead === undefined) return await this.read(file, range);
    const result = await runRead({
      ...range,
      folder,
      packPages,
      secret: keyOf(keys, file)?.secret,
    });
    if (typeof result === 'string') throw new BucketError(result);
    return Buffer.from(result.buffer, result.byteOffset, result.length);
  }

  /** The object as it is stored, after a check of all its pages. */
  async readPack(file: TieredFile, pack: number): Promise<Buffer> {
    const pages = { first: pack * file.packPages, count: countPages(file, pack) };
    return await readPages(this.#packPartsOf(file), file, pages, () => undefined);
  }

  async readTable(file: TieredFile): Promise<QueueRows> {
    const rows: QueueRows = new Map();
    const table = await this.read(file, {
      position: file.tableAt,
      bytes: file.tablePages * PAGE_BYTES,
    });
    for (let at = 0; at < table.length; at += PAGE_BYTES) {
      for (const [key, row] of decodePage(table.subarray(at))) rows.set(key, row);
      await endOfTurn(this.#parts.runtime.clock);
    }
    return rows;
  }

  /** Finds the first file whose row includes the wanted message. Ignores rows of deleted topics. */
  async #search(files: readonly TieredFile[], wanted: Wanted) {
    const { key, near } = wanted;
    let low = 0;
    let high = files.length - 1;
    if (high < 0) return undefined;
    const newest = this.rowOf(files[high] as TieredFile, key);
    const rowIn = (index: number) => this.#probe(files[index] as TieredFile, key, newest);
    let probes = spread(low, near === undefined ? high : Math.min(high, 2));
    let [last, ...rows] = await Promise.all([newest, ...probes.map(rowIn)]);
    const latest = last;
    const hasWanted = (row: QueueRow | undefined): boolean =>
      isBeyond(row, wanted) && isSameTopic(row, latest);
    while (hasWanted(last)) {
      const index = rows.findIndex(hasWanted);
      low = (probes[(index < 0 ? probes.length : index) - 1] ?? low - 1) + 1;
      if (index >= 0) {
        high = probes[index] as number;
        last = rows[index];
      }
      if (low === high) return [files[high] as TieredFile, last as QueueRow] as const;
      probes = spread(low, high);
      rows = await Promise.all(probes.map(rowIn));
    }
    return undefined;
  }

  /** If the bucket answers for the `newest` file, a failure concerns only `file`, as when it is denied. */
  async #probe(file: TieredFile, key: string, newest: Promise<unknown>) {
    try {
      return await this.rowOf(file, key);
    } catch (error) {
      if (error instanceof UnusableObject || !(error instanceof BucketError)) throw error;
      await newest;
      throw new UnusableObject(file.folder, `unreadable: ${error.message}`);
    }
  }

  async rowOf(file: TieredFile, key: string): Promise<QueueRow | undefined> {
    const position = file.tableAt + pageOf(key, file.tablePages) * PAGE_BYTES;
    return findRow(await this.readCached(file, position, PAGE_BYTES), key);
  }

  /** Reads through the cache, which holds whole pages, because many queues' runs share a page. */
  async readCached(file: TieredFile, position: number, length: number): Promise<Buffer> {
    if (length === 0) return Buffer.alloc(0);
    const skipped = position % PAGE_BYTES;
    const bytes = Math.ceil((skipped + length) / PAGE_BYTES) * PAGE_BYTES;
    const name = `${file.folder} ${position - skipped} ${bytes}`;
    const read =
      this.#cache.get(name)?.read ?? this.read(file, { position: position - skipped, bytes });
    this.#cache.renew(name, { bytes, read });
    try {
      return (await read).subarray(skipped, skipped + length);
    } catch (error) {
      this.#cache.delete(name);
      throw error;
    }
  }

  #packPartsOf(file: TieredFile): PackParts {
    const { bucket, keys, runtime } = this.#parts;
    return { bucket, key: keyOf(keys, file), runtime };
  }
}

/** The file's encryption key; undefined if the catalog lists it as unencrypted. */
function keyOf(keys: HistoryParts['keys'], { folder, keyId }: TieredFile): Key | undefined {
  try {
    return keyId === NO_KEY ? undefined : keys.require(keyId, 'it');
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new UnusableObject(folder, `unreadable: ${error.message}`);
  }
}

function isBeyond(row: QueueRow | undefined, { fromMs, offset }: Wanted): row is QueueRow {
  return row !== undefined && row.end > offset && row.lastMs >= fromMs;
}

/** Returns evenly spaced indexes from `low` up to, but not including, `high`. */
function spread(low: number, high: number): number[] {
  const length = Math.min(PROBES_MAX, high - low);
  const step = (high - low + 1) / (length + 1);
  return Array.from({ length }, (_, index) => low + Math.floor((index + 1) * step) - 1);
}

/** Skips the runs in removed packs, and returns the consecutive stored runs that follow. */
function takeStored(file: TieredFile, runs: readonly Run[]): readonly Run[] {
  if (file.unused.length === 0) return runs;
  const areStored = runs.map((run) => isStored(file, run));
  const first = areStored.indexOf(true);
  const end = areStored.indexOf(false, first);
  return first < 0 ? [] : runs.slice(first, end < 0 ? undefined : end);
}

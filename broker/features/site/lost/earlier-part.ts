/**
 * The part of a lost tail that had left the disk before the tail was cut. Its messages stay in the
 * bucket, where no master removes the uploads of another log, and the tail keeps only their entries of
 * the catalog. Values of compacted topics are not tiered, so the tail keeps a copy of them.
 *
 * Like the rest of the tail, this part is read in pages that log offsets name. Values have lost their
 * log offsets, so run N is read with the page that has the offset `#placeOf(N)`.
 */
import { BucketError } from '../../../../network/bucket/mod.ts';
import type { TailSummary, TieredFile } from '../../../../protocol/bodies/mod.ts';
import { Failure } from '../../../../protocol/mod.ts';
import type { TailPage } from '../../../../store/mod.ts';
import type { TierCatalog } from '../../tier/catalog.ts';
import { countInOrder, type ReadHistory, readInOrder } from '../../tier/log-order.ts';
import { UnusableObject } from '../../tier/packs.ts';
import { type EarlierSource, findLastStoreMs, splitValues } from './earlier-source.ts';

/** How much of a file is skipped if its index cannot be read there. */
const SKIPPED_BYTES = 256 * 1024;
const DAMAGED_VALUES = 'values of a compacted topic are damaged';

export interface EarlierParts {
  readonly from: number;
  /** The log offset at which the log files of the tail begin. */
  readonly end: number;
  readonly readHistory: ReadHistory;
  /** Undefined until this broker has the catalog of the primary. */
  readonly findPrimaryCatalog: () => Pick<TierCatalog, 'find'> | undefined;
}

export interface LostPage extends TailPage {
  /** Why the page lacks messages. The tail must then be kept. */
  readonly problem?: string | undefined;
}

/** The files that the primary lacks, and the time from which it may lack values. */
interface Lacked {
  readonly files: readonly TieredFile[];
  readonly sinceMs: number;
}

export class EarlierPart {
  source: EarlierSource;
  readonly #parts: EarlierParts;
  readonly #counts = new Map<TieredFile, number>();
  readonly #values = { countedRuns: 0, count: 0, damagedBytes: 0 };
  #lacked: Lacked | undefined;

  constructor(source: EarlierSource, parts: EarlierParts) {
    this.source = source;
    this.#parts = parts;
  }

  get files(): readonly TieredFile[] {
    return this.#lacked?.files ?? this.source.list.catalog.files;
  }

  /** The folders that no catalog of the primary lists. Empty while that is not certain. */
  get ownFolders(): string[] {
    return this.#findLacked()?.files.map(({ folder }) => folder) ?? [];
  }

  /** Adds this part to the summary of the log files. An uncounted file counts as one message. */
  addTo(ofLog: TailSummary): TailSummary {
    const { count, countedRuns, damagedBytes } = this.#values;
    const uncounted = this.files.length - this.#counts.size + this.#runCount - countedRuns;
    const counts = Object.entries({
      'in tiered storage': [...this.#counts.values()].reduce((sum, one) => sum + one, 0),
      'older values of compacted topics': count,
      'files that are not counted yet': uncounted,
    }).filter(([, one]) => one > 0);
    return {
      ...ofLog,
      messages: counts.reduce((sum, [, one]) => sum + one, ofLog.messages),
      resent: new Map([...counts, ...ofLog.resent]),
      firstMs: this.files.find(({ firstMs }) => firstMs > 0)?.firstMs ?? ofLog.firstMs,
      damagedBytes: ofLog.damagedBytes + damagedBytes,
    };
  }

  /** Counts what is not counted yet, from the indexes. Resolves with whether all is counted. */
  async count(isWanted: () => boolean): Promise<boolean> {
    const lacked = this.#findLacked();
    if (lacked === undefined) return false;
    for (const values = this.#values; values.countedRuns < this.#runCount; values.countedRuns++) {
      if (!isWanted()) return false;
      const found = await this.#readRun(values.countedRuns, lacked);
      values.count += found?.length ?? 0;
    }
    const { from, readHistory } = this.#parts;
    for (const file of lacked.files.filter((one) => !this.#counts.has(one))) {
      if (!isWanted()) return false;
      try {
        this.#counts.set(file, await countInOrder(readHistory, file, from));
      } catch (error) {
        if (!isLasting(requireExpected(error))) return false;
      }
    }
    return this.#counts.size === lacked.files.length;
  }

  /**
   * Leaves out what is missing or damaged, and says so in `problem`. Rejects with a `Failure` if the
   * bucket does not answer, so that later messages do not overtake these.
   */
  async read(offset: number): Promise<LostPage> {
    const lacked =
      this.#findLacked() ?? refuse('this broker must first copy the log of the primary');
    const page = await this.#readTiered(offset, lacked);
    let { problem, records } = page;
    for (let run = this.#firstRunFrom(offset); run < this.#firstRunFrom(page.next); run++) {
      const values = await this.#readRun(run, lacked);
      if (values === undefined) problem = DAMAGED_VALUES;
      else records = records.concat(values);
    }
    return { ...page, records, problem };
  }

  get #runCount(): number {
    return this.source.list.valueRuns;
  }

  /** If the epochs did not show where the logs fork, the last file that both catalogs list does. */
  #findLacked(): Lacked | undefined {
    if (this.#lacked !== undefined) return this.#lacked;
    const { files } = this;
    if (!this.source.list.mayBeShared) return (this.#lacked = { files, sinceMs: 0 });
    const primary = this.#parts.findPrimaryCatalog();
    if (primary === undefined) return undefined;
    const sharedCount = files.findLastIndex((file) => primary.find(file) !== undefined) + 1;
    const sinceMs = findLastStoreMs(files.slice(0, sharedCount));
    return (this.#lacked = { files: files.slice(sharedCount), sinceMs });
  }

  async #readTiered(offset: number, { files }: Lacked): Promise<LostPage> {
    const file = files.find(({ end }) => end > offset);
    const empty = { records: [], damagedBytes: 0 };
    if (file === undefined || file.start > offset) {
      const nextRun = this.#placeOf(this.#firstRunFrom(offset + 1));
      return { ...empty, next: Math.min(nextRun, file?.start ?? nextRun) };
    }
    try {
      return { ...empty, ...(await readInOrder(this.#parts.readHistory, file, offset)) };
    } catch (error) {
      const expected = requireExpected(error);
      if (!isLasting(expected)) refuse(expected.message);
      const next = Math.min(offset + SKIPPED_BYTES, file.end);
      return { ...empty, next, problem: expected.message };
    }
  }

  async #readRun(index: number, { sinceMs }: Lacked): Promise<Buffer[] | undefined> {
    const records = await this.source.readValues(index);
    if (records === undefined) this.#values.damagedBytes = this.#runSpacing;
    const values = records && splitValues(records);
    return values?.filter((it) => it.storeTimestamp >= sinceMs).map(({ bytes }) => bytes);
  }

  /** The number of log offsets that each run of values stands for. */
  get #runSpacing(): number {
    const { end, from } = this.#parts;
    return Math.max(1, Math.floor((end - from) / Math.max(1, this.#runCount)));
  }

  /** After the last run comes the end of this part. */
  #placeOf(run: number): number {
    const { end, from } = this.#parts;
    return run < this.#runCount ? Math.min(end, from + run * this.#runSpacing) : end;
  }

  #firstRunFrom(offset: number): number {
    const { end, from } = this.#parts;
    if (offset >= end) return this.#runCount;
    return Math.min(this.#runCount, Math.ceil((offset - from) / this.#runSpacing));
  }
}

/** Whether trying again soon is of no use: an object or a key is missing. */
function isLasting(error: Error): boolean {
  return error instanceof UnusableObject;
}

function requireExpected(error: unknown): Error {
  if (error instanceof BucketError) return error;
  throw error;
}

function refuse(reason: string): never {
  throw new Failure('ServiceNotAvailable', `Cannot read lost messages now: ${reason}`);
}

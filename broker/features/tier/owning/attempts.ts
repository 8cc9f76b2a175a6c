/**
 * Each attempt to upload has a folder of its own, whose name says which log it copies. This is a
 * storage format.
 *
 *     CLUSTER/tier/ID/GROUP/START_EPOCH_FIRSTNEXTRANDOM/PACK
 *
 * FIRST and NEXT are fingerprints of the first record of the log file, and of the first record after
 * that file. Logs with the same NEXT agree on the whole file. Logs with the same FIRST have a common
 * past. Converted files and those of Gantry 0.3 have only RANDOM.
 */
import { createHash } from 'node:crypto';
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import { RECORD } from '../../../../protocol/mod.ts';
import type { Runtime } from '../../../../runtime/mod.ts';
import type { LogStore } from '../../../../store/mod.ts';
import { offsetName } from '../../backup/catalog.ts';
import { attemptOf, UnusableObject } from '../packs.ts';

const ATTEMPT = /^(\d{20})_(\d+)_(?:([\da-f]{16})([\da-f]{16}))?[\da-f]{16}$/;
/** Stands for the fingerprint of a record that is damaged. */
const UNREADABLE = '0'.repeat(16);

export interface Attempt {
  readonly name: string;
  readonly start: number;
  readonly epoch: number;
  readonly first: string | undefined;
  readonly next: string | undefined;
}

export interface PackName {
  readonly attempt: Attempt;
  readonly pack: number;
}

/** Parses an object name that is relative to the group's folder. */
export function parsePackName(name: string): PackName | undefined {
  const [folder = '', pack = '', ...more] = name.split('/');
  const attempt = parseAttempt(folder);
  if (attempt === undefined || more.length > 0 || !/^\d+$/.test(pack)) return undefined;
  return { attempt, pack: Number(pack) };
}

export function hasFingerprints(file: TieredFile): boolean {
  const { first, next } = parseAttempt(attemptOf(file)) ?? {};
  return (first ?? next) !== undefined;
}

/** Reads the first page of an attempt. Rejects with a `BucketError`. */
type ReadStart = (attempt: Attempt) => Promise<Buffer>;

/** Compares attempts with the log of this broker. Its methods may throw `DiskError`. */
export class LogAttempts {
  readonly #store: LogStore;
  readonly #fileBytes: number;
  readonly #readStart: ReadStart;

  constructor(store: LogStore, fileBytes: number, readStart: ReadStart) {
    this.#store = store;
    this.#fileBytes = fileBytes;
    this.#readStart = readStart;
  }

  /** The name for a new upload from `start` on. The log must have a record after that file. */
  name(start: number, epoch: number, random: Runtime['random']): string {
    const prints = [this.#findFirst(start), this.#findNext(start)].map((it) => it ?? UNREADABLE);
    return `${offsetName(start)}_${epoch}_${prints.join('')}${random.bytes(8).toString('hex')}`;
  }

  /** Whether the log on the disk and the log of the attempt have a common past. */
  async isRelated(attempt: Attempt): Promise<boolean> {
    const { first, next, start } = attempt;
    if (first === undefined && next === undefined) return await this.#hasFirstRecordOf(attempt);
    if (first !== undefined && first === this.#findFirst(start)) return true;
    return next !== undefined && next === this.#findNext(start);
  }

  /** Which log the attempt copies. `listed` is the catalog's entry for its start, if there is one. */
  findSource(attempt: Attempt, listed: TieredFile | undefined): 'this' | 'another' | 'unknown' {
    const { next, start } = attempt;
    const own = (listed && parseAttempt(attemptOf(listed))?.next) ?? this.#findNext(start);
    if (own !== undefined && next !== undefined) return own === next ? 'this' : 'another';
    return this.#endOfFile(start) > this.#store.writtenEnd ? 'another' : 'unknown';
  }

  /**
   * Whether the attempt's log may have forked from this one within the attempt's file. Every fork has
   * such a file. A log without one is unrelated, or no longer needs anything from before its fork.
   */
  mayForkAt({ first, start }: Attempt, listed: TieredFile | undefined): boolean {
    if (first === undefined) return true;
    if (start - (start % this.#fileBytes) > this.#store.writtenEnd) return false;
    const own = (listed && parseAttempt(attemptOf(listed))?.first) ?? this.#findFirst(start);
    return own === undefined || own === first;
  }

  async #hasFirstRecordOf(attempt: Attempt): Promise<boolean> {
    if (!this.#isInLog(attempt.start)) return false;
    const page = await this.#readStart(attempt).catch((error: unknown) => {
      if (!(error instanceof UnusableObject)) throw error;
    });
    if (page === undefined) return false;
    const offset = Number(page.readBigInt64BE(RECORD.logOffset));
    const record = this.#isInLog(offset) ? this.#store.rawLog.findRecord(offset) : undefined;
    return record?.subarray(0, page.length).equals(page.subarray(0, record.length)) === true;
  }

  #findFirst(start: number): string | undefined {
    return this.#findPrint(start - (start % this.#fileBytes));
  }

  #findNext(start: number): string | undefined {
    return this.#findPrint(this.#endOfFile(start));
  }

  #endOfFile(start: number): number {
    return start - (start % this.#fileBytes) + this.#fileBytes;
  }

  #findPrint(offset: number): string | undefined {
    const { rawLog } = this.#store;
    const record = this.#isInLog(offset) ? rawLog.findRecord(rawLog.skipHeader(offset)) : undefined;
    return record && createHash('sha256').update(record).digest('hex').slice(0, UNREADABLE.length);
  }

  #isInLog(offset: number): boolean {
    return this.#store.minOffset <= offset && offset < this.#store.writtenEnd;
  }
}

function parseAttempt(name: string): Attempt | undefined {
  const [, start, epoch, ...prints] = ATTEMPT.exec(name) ?? [];
  if (start === undefined) return undefined;
  const [first, next] = prints.map((print) => (print === UNREADABLE ? undefined : print));
  return { name, start: Number(start), epoch: Number(epoch), first, next };
}

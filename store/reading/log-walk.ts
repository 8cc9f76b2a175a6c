/** Visits all records of the log in short steps, for counts. Checks their form, but no checksum. */
import type { ColdFiles } from '../files/cold-files.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { LogScan, type ScannedRecord } from '../log/log-scan.ts';

const BLOCK_BYTES = 64 * 1024;
/** A step ends this far before its block, so that its last record mostly needs no second one. */
const SPARE_BYTES = 4 * 1024;

export interface LogWalkParts {
  readonly log: CommitLog;
  readonly cold: ColdFiles;
  readonly options: { readonly readLimits: { readonly memoryBytes: number } };
}

export class LogWalk {
  readonly #parts: LogWalkParts;
  readonly #openedEnd: number;
  #scan: LogScan | undefined;

  constructor(parts: LogWalkParts) {
    this.#parts = parts;
    this.#openedEnd = parts.log.writtenEnd;
  }

  /** Returns false if the step at `offset` can go on at once. Otherwise calls `done` when it can. */
  loads(offset: number, done: () => void): boolean {
    const { cold, log, options } = this.#parts;
    const coldEnd = Math.max(this.#openedEnd, log.writtenEnd - options.readLimits.memoryBytes);
    return offset < coldEnd && cold.loads([log.segments.rangeAt(offset, BLOCK_BYTES)], done);
  }

  /** `from` and `end` are in one file. Skips damage. Returns where the next step begins. */
  visitSome(from: number, end: number, visit: (record: ScannedRecord) => void): number {
    this.#scan ??= new LogScan(this.#parts.log.segments, BLOCK_BYTES, false);
    const until = Math.min(end, from + BLOCK_BYTES - SPARE_BYTES);
    try {
      return Math.max(until, this.#scan.run(from, visit, { until, validEnd: until }));
    } catch (error) {
      requireDiskError(error);
      return until;
    }
  }
}

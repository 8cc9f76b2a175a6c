/** Visits all records of the log in short steps, to count them. It checks formats, but no checksums. */
import type { ColdFiles } from '../files/cold-files.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { ColdLog } from '../log/cold-log.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { LogScan, type ScannedRecord } from '../log/log-scan.ts';

const BLOCK_BYTES = 64 * 1024;
/** A step ends this far before the end of its block, so its last record seldom needs another block. */
const EXTRA_BYTES = 4 * 1024;

export interface LogWalkParts {
  readonly log: CommitLog;
  readonly cold: ColdFiles;
  readonly coldLog: ColdLog;
}

export class LogWalk {
  readonly #parts: LogWalkParts;
  #scan: LogScan | undefined;

  constructor(parts: LogWalkParts) {
    this.#parts = parts;
  }

  /** Returns false if the step at `offset` needs no load. Otherwise loads, then calls `done`. */
  loads(offset: number, done: () => void): boolean {
    const { cold, coldLog, log } = this.#parts;
    return offset < coldLog.end && cold.loads([log.segments.rangeAt(offset, BLOCK_BYTES)], done);
  }

  /** Visits some records of [from, end) within one file, skipping damage. Returns the next `from`. */
  visitSome(from: number, end: number, visit: (record: ScannedRecord) => void): number {
    this.#scan ??= new LogScan(this.#parts.log.segments, BLOCK_BYTES, false);
    const until = Math.min(end, from + BLOCK_BYTES - EXTRA_BYTES);
    try {
      return Math.max(until, this.#scan.run(from, visit, { until, validEnd: until }));
    } catch (error) {
      requireDiskError(error);
      return until;
    }
  }
}

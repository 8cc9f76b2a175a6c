/**
 * The files of the log that are in the bucket: a table of the journal, and `gantry-tier.json`.
 *
 * A file may leave the disk once its entry is settled: in a part of this broker's log that is on disk
 * and confirmed. An entry from `gantry-tier.json` is unsettled until a snapshot of the journal names
 * it.
 */
import type { TierCatalogTable, TieredFile } from '../../protocol/bodies/mod.ts';
import { Changes } from '../metadata/recent-changes.ts';
import { attemptOf } from './packs.ts';
import { isInUse } from './tiered-file.ts';

export interface LogEnds {
  readonly appendedEnd: number;
  readonly confirmOffset: number;
  readonly flushedEnd: number;
}

const NOT_IN_LOG = Number.POSITIVE_INFINITY;

export class TierCatalog {
  readonly changes = new Changes();
  isUnsaved = false;
  onChange: () => void = () => undefined;
  readonly #log: LogEnds;
  /** By the start of the file. */
  readonly #entries = new Map<string, TieredFile>();
  /** The log must be safe up to this offset before the entry is settled. */
  readonly #unsettled = new Map<string, number>();
  #files: readonly TieredFile[] | undefined;
  #filesInUse: readonly TieredFile[] | undefined;

  constructor(log: LogEnds) {
    this.#log = log;
  }

  /** In the order of the log. The list does not change. */
  get files(): readonly TieredFile[] {
    return (this.#files ??= [...this.#entries.values()].sort((a, b) => a.start - b.start));
  }

  /** The files that readers may need. */
  get filesInUse(): readonly TieredFile[] {
    return (this.#filesInUse ??= this.files.filter(isInUse));
  }

  get end(): number {
    return this.files.at(-1)?.end ?? 0;
  }

  /** The log from this offset on must stay. */
  findSettledEnd(): number {
    const safeEnd = Math.min(this.#log.confirmOffset, this.#log.flushedEnd);
    let { end } = this;
    for (const [key, logEnd] of this.#unsettled) {
      if (logEnd <= safeEnd) this.#unsettled.delete(key);
      else end = Math.min(end, Number(key));
    }
    return end;
  }

  /** The first file from the log offset `from` on that must be uploaded again. */
  findIncomplete(from: number): TieredFile | undefined {
    return this.filesInUse.find(
      ({ isIncomplete, start }) => isIncomplete === true && start >= from,
    );
  }

  /** The present entry of the same upload, if there still is one. */
  find(file: TieredFile): TieredFile | undefined {
    const found = this.#entries.get(String(file.start));
    return found && attemptOf(found) === attemptOf(file) ? found : undefined;
  }

  /** For work that has waited, during which the entry may have changed. */
  change(file: TieredFile, update: (present: TieredFile) => TieredFile): void {
    const present = this.find(file);
    const updated = present && update(present);
    if (updated !== undefined && updated !== present) this.put(updated);
  }

  put(file: TieredFile): void {
    this.#set(String(file.start), file);
  }

  remove({ start }: TieredFile): void {
    this.#set(String(start), undefined);
  }

  onLost(from: number): void {
    for (const [key, end] of this.#unsettled) if (end > from) this.#unsettled.set(key, NOT_IN_LOG);
    this.dropAfter(from);
  }

  /** Other records will get the log offsets from `end` on. */
  dropAfter(end: number): void {
    for (const file of this.files) if (file.end > end) this.remove(file);
  }

  // A table of the journal

  keys(): Iterable<string> {
    return this.#entries.keys();
  }

  /** The journal appends the result at once. */
  entryOf(key: string): TieredFile | undefined {
    this.noteRecord(key, this.#log.appendedEnd);
    return this.#entries.get(key);
  }

  setEntry(key: string, file: TieredFile | undefined): void {
    this.#set(key, file);
  }

  /** The offset must be exact: only a cut that removes the record is followed by a snapshot. */
  noteRecord(key: string, logOffset: number): void {
    if (this.#unsettled.has(key)) this.#unsettled.set(key, logOffset + 1);
  }

  // A file

  load({ files }: TierCatalogTable): void {
    for (const file of files) this.put(file);
    this.isUnsaved = false;
  }

  toBody(): TierCatalogTable {
    return { files: [...this.files] };
  }

  #set(key: string, file: TieredFile | undefined): void {
    if (file === undefined) {
      this.#entries.delete(key);
      this.#unsettled.delete(key);
    } else {
      if (this.find(file) === undefined) this.#unsettled.set(key, NOT_IN_LOG);
      this.#entries.set(key, file);
    }
    this.#files = this.#filesInUse = undefined;
    this.isUnsaved = true;
    this.changes.note(key);
    this.onChange();
  }
}

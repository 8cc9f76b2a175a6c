/**
 * The catalog lists the log files that are in the bucket. It is a table of the journal, and is saved in
 * `gantry-tier.json`.
 *
 * A file stays on the disk at least until its entry is settled, which means that the entry's journal
 * record is flushed and confirmed. An entry loaded from `gantry-tier.json` is unsettled until a journal
 * snapshot includes it. `removal-check.ts` has the other condition.
 */
import type { TierCatalogTable, TieredFile } from '../../../protocol/bodies/mod.ts';
import { Changes } from '../../tables/files/changes.ts';
import { attemptOf } from './packs.ts';
import { isInUse } from './tiered-file.ts';

export interface LogEnds {
  readonly appendedEnd: number;
  readonly confirmOffset: number;
  readonly flushedEnd: number;
  readonly minOffset: number;
}

const NOT_IN_LOG = Number.POSITIVE_INFINITY;

export class TierCatalog {
  readonly changes = new Changes();
  isUnsaved = false;
  readonly listeners: (() => void)[] = [];
  readonly #log: LogEnds;
  readonly #entries = new Map<string, TieredFile>();
  /** For each unsettled entry: the log offset that must be flushed and confirmed to settle it. */
  readonly #unsettled = new Map<string, number>();
  /**
   * Files that have left this disk, but that the master does not list, as after a forced election. They
   * are in log order, and stay until uploads cover them again. Undefined if tiered storage is off.
   */
  #dropped: readonly TieredFile[] | undefined = [];
  #files: readonly TieredFile[] | undefined;
  #filesInUse: readonly TieredFile[] | undefined;

  constructor(log: LogEnds) {
    this.#log = log;
  }

  /** The files in log order. A change creates a new array. */
  get files(): readonly TieredFile[] {
    return (this.#files ??= [...this.#entries.values()].sort((a, b) => a.start - b.start));
  }

  /** The files that readers may need. */
  get filesInUse(): readonly TieredFile[] {
    return (this.#filesInUse ??= this.files.filter(isInUse));
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0 && this.#restorable.length === 0;
  }

  /** Dropped files that end before the log begins are outdated: the log was replaced or has expired. */
  get #restorable(): readonly TieredFile[] {
    const dropped = this.#dropped ?? [];
    return (dropped.at(-1)?.end ?? 0) >= this.#log.minOffset ? dropped : [];
  }

  get end(): number {
    return this.files.at(-1)?.end ?? 0;
  }

  /** The log offset from which the log must stay on disk. */
  findSettledEnd(): number {
    const safeEnd = Math.min(this.#log.confirmOffset, this.#log.flushedEnd);
    let { end } = this;
    for (const [key, logEnd] of this.#unsettled) {
      if (logEnd <= safeEnd) this.#unsettled.delete(key);
      else end = Math.min(end, Number(key));
    }
    return end;
  }

  /** The first file at or after log offset `from` that must be uploaded again. */
  findIncomplete(from: number): TieredFile | undefined {
    return this.filesInUse.find(
      ({ isIncomplete, start }) => isIncomplete === true && start >= from,
    );
  }

  /** Returns the current entry for the same upload as `file`, if it still exists. */
  find(file: TieredFile): TieredFile | undefined {
    const found = this.#entries.get(String(file.start));
    return found && attemptOf(found) === attemptOf(file) ? found : undefined;
  }

  /** Updates the current entry of `file`, which may have changed while the caller was waiting. */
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
    this.#keepDropped(({ end }) => end <= from);
  }

  /**
   * Lists the dropped files again. Call this on a new master: the previous master has not uploaded these
   * files, but their old objects exist.
   */
  restoreDropped(): void {
    for (const file of this.#restorable) if (file.start >= this.end) this.put(file);
    this.#keepDropped(() => false);
  }

  /** Call this if tiered storage is switched off. No dropped file is remembered from then on. */
  giveUpDropped(): void {
    this.#keepDropped(() => false);
    this.#dropped = undefined;
  }

  /** Removes the files that end after `end`, because other records will get these log offsets. */
  dropAfter(end: number): void {
    for (const file of this.files) if (file.end > end) this.remove(file);
  }

  // The catalog as a table of the journal

  keys(): Iterable<string> {
    return this.#entries.keys();
  }

  /** Returns an entry for the journal, which appends it at once, at the current end of the log. */
  entryOf(key: string): TieredFile | undefined {
    this.noteRecord(key, this.#log.appendedEnd);
    return this.#entries.get(key);
  }

  setEntry(key: string, file: TieredFile | undefined): void {
    const old = file === undefined ? this.#entries.get(key) : undefined;
    if (old !== undefined && isInUse(old) && old.start < this.#log.minOffset) {
      this.#dropped &&= [...this.#dropped, old].sort((a, b) => a.start - b.start);
    }
    this.#set(key, file);
  }

  /**
   * Notes the log offset of an entry's journal record. The offset must be exact: after a truncation of
   * the log, a new snapshot is written only if the record was removed. The first record counts, or
   * frequent snapshots would put off the settling for ever.
   */
  noteRecord(key: string, logOffset: number): void {
    if (this.#unsettled.get(key) === NOT_IN_LOG) this.#unsettled.set(key, logOffset + 1);
  }

  // The catalog as a file

  load({ dropped = [], files }: TierCatalogTable): void {
    for (const file of files) this.put(file);
    this.#dropped &&= dropped;
    this.isUnsaved = false;
  }

  toBody(): TierCatalogTable {
    const dropped = this.#dropped?.length ? [...this.#dropped] : undefined;
    return { dropped, files: [...this.files] };
  }

  #keepDropped(stays: (file: TieredFile) => boolean): void {
    this.isUnsaved ||= this.#dropped?.every(stays) === false;
    this.#dropped &&= this.#dropped.filter(stays);
  }

  #set(key: string, file: TieredFile | undefined): void {
    if (file === undefined) {
      this.#entries.delete(key);
      this.#unsettled.delete(key);
    } else {
      if (this.find(file) === undefined) this.#unsettled.set(key, NOT_IN_LOG);
      this.#entries.set(key, file);
      this.#keepDropped(({ end }) => end > file.end);
    }
    this.#files = this.#filesInUse = undefined;
    this.isUnsaved = true;
    this.changes.note(key);
    for (const listener of this.listeners) listener();
  }
}

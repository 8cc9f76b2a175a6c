/** A table and its file. Saves the table when it has changed, and again after a failure. */
import { DiskError, type Log } from '../../../runtime/mod.ts';

export interface Saved<T> {
  isUnsaved: boolean;
  load(content: T): void;
  /** Not a snapshot: if the table changes while it is written, the save may include the change. */
  toBody(): T;
  /** Called when a save begins. The returned function is called when the save is on disk. */
  saving?(): () => void;
}

export interface SavedFile<T> {
  readonly path: string;
  /** False if the last saved version is missing or damaged. */
  readonly isWhole: boolean;
  /** True if `load` found no file, or only a version older than the last saved one. */
  readonly isLost: boolean;
  /** Whether the readable versions have a checksum that would show damage. */
  readonly isProtected: boolean;
  /** Whether `load` found changes that the table's own file lacks. */
  readonly isBehind?: boolean;
  load(): T | undefined;
  /** Resolves when the content survives a power failure; rejects with a `DiskError`. */
  save(content: T): Promise<void>;
  /** Like `save`, but blocking, for use when the broker stops. Throws `DiskError`. */
  saveNow(content: T): void;
  /** Called last when the broker stops. Copies the file, so that damage to one copy loses nothing. */
  copyToFallback(): void;
}

export class TableFile<T> {
  /** Whether `load` found a version, but perhaps not the last one that was saved. */
  isOutdated = false;
  readonly #table: Saved<T>;
  readonly #file: SavedFile<T>;
  readonly #log: Log;
  #isSaving = false;
  /** The numbers of the last save that began, and of the last one that succeeded. */
  #begun = 0;
  #succeeded = 0;

  constructor(table: Saved<T>, file: SavedFile<T>, log: Log) {
    this.#table = table;
    this.#file = file;
    this.#log = log;
  }

  /** Whether there are changes that no save has started to write. */
  get isUnsaved(): boolean {
    return this.#table.isUnsaved && !this.#isSaving;
  }

  /** Returns a function that tells whether the present state of the table has reached the disk. */
  watch(): () => boolean {
    const needed = this.#begun + Number(this.#table.isUnsaved);
    return () => this.#succeeded >= needed;
  }

  load(): void {
    const content = this.#file.load();
    if (content === undefined) return;
    this.#table.load(content);
    this.isOutdated = this.isLost;
    const { isBehind = false, isProtected, isWhole } = this.#file;
    if (isBehind || !isWhole || !isProtected) this.#table.isUnsaved = true;
  }

  get isWhole(): boolean {
    return this.#file.isWhole;
  }

  get path(): string {
    return this.#file.path;
  }

  get isLost(): boolean {
    return this.#file.isLost;
  }

  ensure(): void {
    if (!this.isWhole) this.#table.isUnsaved = true;
  }

  async save(): Promise<DiskError | undefined> {
    this.#isSaving = true;
    this.#table.isUnsaved = false;
    const number = ++this.#begun;
    try {
      const onDurable = this.#table.saving?.();
      await this.#file.save(this.#table.toBody());
      this.#succeeded = number;
      onDurable?.();
      return undefined;
    } catch (error) {
      return this.#failed(error);
    } finally {
      this.#isSaving = false;
    }
  }

  /** Saves the table and its fallback copy before it returns. Called when the broker stops. */
  saveNow(): DiskError | undefined {
    try {
      if (this.#table.isUnsaved || this.#isSaving) this.#file.saveNow(this.#table.toBody());
      this.#table.isUnsaved = false;
      this.#file.copyToFallback();
      return undefined;
    } catch (error) {
      return this.#failed(error);
    }
  }

  #failed(error: unknown): DiskError {
    if (!(error instanceof DiskError)) throw error;
    this.#table.isUnsaved = true;
    this.#log.error('Cannot save metadata: trying again', { file: this.#file.path, error });
    return error;
  }
}

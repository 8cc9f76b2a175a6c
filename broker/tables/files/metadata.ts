/**
 * The files of the tables, in the `config` folder of the store.
 *
 * Topics and groups are saved when they change. One save includes all changes made before it began,
 * and callers of `saved` continue when their change is on disk. Consumer offsets and the progress
 * of delayed messages are saved every few seconds, or with the topics after `noteUrgentOffsets`.
 * All saves run in the background, so that a large table does not block requests.
 *
 * A failed save is repeated at the next change and every second. Callers of `saved` get the error,
 * so that their request is not answered as successful.
 */
import type { ConsumerOffsetTable } from '../../../protocol/bodies/mod.ts';
import {
  assert,
  type Disk,
  DiskError,
  type Runtime,
  readText,
  replaceFile,
  sleep,
  type Timer,
} from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import { type Line, LinedFile, type LineFormat, type Versioned } from './lined-file.ts';
import { MetadataFile, type TableCodec } from './metadata-file.ts';
import { type Saved, type SavedFile, TableFile } from './table-file.ts';

const OFFSETS_FILE = 'consumerOffset.json';
const RETRY_MS = 1000;
const POLL_MS = 2;

export type SavedTables = Pick<Metadata, 'saved'>;

/** `consumerOffset.json` has a mark for each of these files that existed when it was saved. */
type Mark = 'hasUsers' | 'hasTier';

export interface FileDeclaration<T, L extends Line> {
  readonly table: Saved<T>;
  /** The name in the `config` folder. */
  readonly file: string;
  readonly codec: TableCodec<T>;
  /** For a table that can be large: a change then writes one line, and not the table. */
  readonly lines?: LineFormat<T, L>;
  readonly saved: 'atOnce' | 'periodically';
  /**
   * When the file must exist. If it is missing then, the broker replays the whole journal.
   * - `withJournal`: whenever the broker keeps a journal.
   * - `onceUsed`: it may always be missing. With `AndCurrent`, an outdated version counts as damage.
   * - a mark: whenever the offsets have that mark.
   */
  readonly exists: 'withJournal' | 'onceUsed' | 'onceUsedAndCurrent' | { readonly mark: Mark };
}

interface OpenFile extends Pick<FileDeclaration<unknown, Line>, 'exists' | 'table'> {
  readonly name: string;
  readonly file: TableFile<unknown>;
}

export interface MetadataParts {
  readonly runtime: Runtime;
  readonly folder: string;
  readonly schedule: () => void;
}

export class Metadata {
  /** `stop` saves this value as `journalOffset`, if all other files can be saved. */
  journalOffsetAtStop: number | undefined;

  readonly #runtime: Runtime;
  readonly #folder: string;
  readonly #files: OpenFile[] = [];
  /** Tables that are saved as soon as they change. */
  readonly #settings: TableFile<unknown>[] = [];
  /** Offsets, saved every few seconds. */
  readonly #offsets: TableFile<unknown>[] = [];
  /** The marks in `consumerOffset.json`; undefined if no version of it could be read. */
  #marks: Pick<ConsumerOffsetTable, Mark> | undefined;
  #journalOffset: number | undefined;
  readonly #damage: DamageNote;
  readonly #schedule: () => void;
  #timer: Timer | undefined;
  #retry: Timer | undefined;
  #isSaving = false;
  #urgentOffsets = 0;
  #savedUrgentOffsets = 0;
  #isStopped = false;
  readonly #waiting: PromiseWithResolvers<void>[] = [];

  constructor({ runtime, folder, schedule }: MetadataParts) {
    this.#runtime = runtime;
    this.#folder = folder;
    this.#schedule = schedule;
    this.#damage = new DamageNote(runtime.disk, folder);
  }

  /** Loads the table, and saves it from now on. Throws a `StoreError` if its file is damaged. */
  open<T extends Versioned, L extends Line>(declaration: FileDeclaration<T, L>): TableFile<T> {
    const { codec, exists, file: name, lines, saved, table } = declaration;
    const whole = new MetadataFile(this.#runtime, `${this.#folder}/${name}`, codec);
    const stored: SavedFile<T> = lines ? new LinedFile(this.#runtime, whole, lines) : whole;
    const file = new TableFile(table, stored, this.#runtime.log);
    try {
      file.load();
    } catch (error) {
      if (error instanceof StoreError) this.#damage.note(file.path);
      throw error;
    }
    // What was loaded is no change.
    for (const changes of lines?.changes ?? []) changes.takeUnsaved();
    this.#files.push({ name, file, table, exists });
    (saved === 'atOnce' ? this.#settings : this.#offsets).push(file);
    return file;
  }

  /** The codec of `consumerOffset.json`, which also holds `journalOffset` and the marks. */
  withJournalOffset(
    codec: TableCodec<ConsumerOffsetTable>,
    offsets: { readonly onlyInFile: Partial<ConsumerOffsetTable> },
  ): TableCodec<ConsumerOffsetTable> {
    return {
      decode: (bytes) => {
        const table = codec.decode(bytes);
        this.#journalOffset = table.journalOffset;
        this.#marks = { hasUsers: table.hasUsers, hasTier: table.hasTier };
        return table;
      },
      encodeInParts: (table) => {
        const marks = this.#files.flatMap(({ exists, file }) =>
          typeof exists === 'string' ? [] : [[exists.mark, file.isWhole || undefined] as const],
        );
        const own = { ...Object.fromEntries(marks), journalOffset: this.#journalOffset };
        return codec.encodeInParts({ ...table, ...own, ...offsets.onlyInFile });
      },
    };
  }

  /**
   * The metadata files include all journal records before this offset. Undefined if the files are not
   * based on the journal. The offset is in `consumerOffset.json`; other programs omit it when they
   * save.
   */
  get journalOffset(): number | undefined {
    return this.#journalOffset;
  }

  set journalOffset(offset: number | undefined) {
    this.#offsetsFile.table.isUnsaved ||= offset !== this.#journalOffset;
    // The offset advances only when all tables are on disk, so any damage is repaired by now.
    if ((offset ?? 0) > (this.#journalOffset ?? Infinity)) this.#damage.forget();
    this.#journalOffset = offset;
  }

  /** Whether a damaged file may lack entries that the journal has. */
  get lacksJournalled(): boolean {
    const marks = this.#marks;
    if (marks === undefined || this.#damage.has(OFFSETS_FILE)) return true;
    const isLacking = ({ exists, file }: OpenFile): boolean => {
      if (exists === 'onceUsed') return false;
      if (exists === 'onceUsedAndCurrent') return file.isOutdated;
      return file.isLost && (exists === 'withJournal' || marks[exists.mark] === true);
    };
    const isDamaged = this.#damage.has() || this.#files.some(isLacking);
    return this.#journalOffset !== undefined && isDamaged;
  }

  /** Creates the files of all the journal's tables, so that a missing file later indicates damage. */
  ensureJournalled(): void {
    for (const { exists, file } of this.#files) if (exists === 'withJournal') file.ensure();
    this.#schedule();
  }

  /** Returns a function that tells whether the present state of all tables has reached the disk. */
  watchSaves(): () => boolean {
    const watches = [...this.#settings, ...this.#offsets].map((file) => file.watch());
    return () => watches.every((isSaved) => isSaved());
  }

  async saveOffsets(): Promise<void> {
    const failed = await this.#saveOffsets();
    if (failed !== undefined) throw failed;
  }

  /** Saves offsets and locks in this turn, so that a change survives a crash if there is no journal. */
  noteUrgentOffsets(): void {
    this.#urgentOffsets++;
    this.#schedule();
  }

  get urgentOffsets(): number {
    return this.#urgentOffsets;
  }

  start(periodMs: number): void {
    this.#timer = this.#runtime.clock.every(periodMs, () => {
      for (const file of this.#offsets) if (file.isUnsaved) void file.save();
    });
  }

  /** Resolves when the current topics and groups are on disk; rejects with a `DiskError`. */
  saved(): Promise<void> {
    const waiting = Promise.withResolvers<void>();
    this.#waiting.push(waiting);
    this.#schedule();
    return waiting.promise;
  }

  /** Starts to save changed topics and groups. Called once a turn; cheap if nothing changed. */
  settle(): void {
    if (this.#isSaving || this.#isStopped) return;
    const changed =
      this.#urgentOffsets > this.#savedUrgentOffsets ||
      this.#settings.some((file) => file.isUnsaved);
    if (!changed && this.#waiting.length === 0) return;
    // A save has just failed. Wait for the retry timer, unless a caller of `saved` is waiting.
    if (this.#retry !== undefined && this.#waiting.length === 0) return;
    void this.#saveSettings();
  }

  /** Saves everything. Returns false if the disk refuses. */
  stop(): boolean {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#retry?.cancel();
    const errors = [...this.#settings, ...this.#offsets]
      .filter((file) => file !== this.#offsetsFile.file)
      .map((file) => file.saveNow());
    const isSaved = errors.every((error) => error === undefined);
    if (isSaved && this.journalOffsetAtStop !== undefined) {
      this.journalOffset = this.journalOffsetAtStop;
    }
    const failed = [...errors, this.#offsetsFile.file.saveNow()].find(
      (error) => error !== undefined,
    );
    if (failed === undefined) this.#damage.forget();
    this.#settleWaiting(this.#waiting.splice(0), failed);
    return failed === undefined;
  }

  get #offsetsFile(): OpenFile {
    const found = this.#files.find(({ name }) => name === OFFSETS_FILE);
    assert(found !== undefined, 'a table of offsets');
    return found;
  }

  async #saveSettings(): Promise<void> {
    const waiting = this.#waiting.splice(0);
    this.#isSaving = true;
    this.#retry?.cancel();
    this.#retry = undefined;
    const changed = this.#settings.filter((file) => file.isUnsaved);
    const saves = [...changed.map((file) => file.save()), this.#saveUrgentOffsets()];
    const errors = await Promise.all(saves);
    this.#isSaving = false;
    const failed = errors.find((error) => error !== undefined);
    if (failed !== undefined && !this.#isStopped) {
      this.#retry = this.#runtime.clock.after(RETRY_MS, () => {
        this.#retry = undefined;
        this.#schedule();
      });
    }
    // Run another turn, for changes made during the save and for the answers that waited for it.
    this.#schedule();
    this.#settleWaiting(waiting, failed);
  }

  async #saveUrgentOffsets(): Promise<DiskError | undefined> {
    const count = this.#urgentOffsets;
    if (count === this.#savedUrgentOffsets) return undefined;
    const failed = await this.#saveOffsets();
    if (failed === undefined) this.#savedUrgentOffsets = count;
    return failed;
  }

  async #saveOffsets(): Promise<DiskError | undefined> {
    const watches = this.#offsets.map((file) => file.watch());
    while (!this.#isStopped && !watches.every((isSaved) => isSaved())) {
      const changed = this.#offsets.filter((file) => file.isUnsaved);
      const errors = await Promise.all(changed.map((file) => file.save()));
      const failed = errors.find((error) => error !== undefined);
      if (failed !== undefined) return failed;
      // Nothing new to save, but an earlier save is still running. Wait for it.
      if (changed.length === 0) await sleep(this.#runtime.clock, POLL_MS);
    }
    return undefined;
  }

  #settleWaiting(
    waiting: readonly PromiseWithResolvers<void>[],
    failed: DiskError | undefined,
  ): void {
    for (const { resolve, reject } of waiting) {
      if (failed === undefined) resolve();
      else reject(failed);
    }
  }
}

/**
 * The file `gantry-damage`, beside `config/`, lists the damaged metadata files that kept the broker
 * from starting. Somebody may replace a damaged file with an old copy. Without this list, the broker
 * could not tell that the copy may be outdated.
 */
class DamageNote {
  readonly #disk: Disk;
  readonly #path: string;
  #text: string;

  constructor(disk: Disk, configFolder: string) {
    this.#disk = disk;
    this.#path = `${configFolder.slice(0, configFolder.lastIndexOf('/'))}/gantry-damage`;
    this.#text = readText(disk, this.#path);
  }

  /** Whether the file with this name was damaged. If no name is given, whether any file was. */
  has(name = ''): boolean {
    return this.#text.includes(`${name}\n`);
  }

  note(path: string): void {
    if (!this.has(path)) this.#save(`${this.#text}${path}\n`);
  }

  forget(): void {
    if (this.has()) this.#save('');
  }

  #save(text: string): void {
    try {
      replaceFile(this.#disk, this.#path, text);
      this.#text = text;
    } catch (error) {
      // Ignore the failed write. The damaged file is the error to report; an extra repair is harmless.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

/**
 * A table on disk: its JSON file, and two files of lines with the later changes. So a change of a large
 * table writes one line, and not the table.
 *
 *     gantry-NAME-0, gantry-NAME-1   lines of JSON: {"from":…,"to":…, and the changed entries}
 *
 * Each line leads from one version of the table to another. A line is used only if it continues the
 * version in the JSON file, so all lines are ignored after another broker has rewritten that file.
 *
 * The JSON file catches up in the background, after a crash, and when the broker stops. One file of
 * lines continues the JSON file. The other leads there from the fallback copy, so that damage to the
 * JSON file loses nothing.
 */
import type { DataVersion } from '../../../protocol/bodies/mod.ts';
import { type Clock, DiskError, type Timer } from '../../../runtime/mod.ts';
import type { Changes } from './changes.ts';
import { nextVersion, noVersion } from './data-version.ts';
import { type LineCodec, LineFile } from './line-file.ts';
import type { FileParts, MetadataFile } from './metadata-file.ts';
import type { SavedFile } from './table-file.ts';

/** A table up to this size is written whole at each change. */
const SMALL_TABLE_BYTES = 32 * 1024;
/** The JSON file waits so long to catch up that it costs no more than this on average. */
const CATCH_UP_BYTES_PER_MS = 4;

/** A table without versions of its own gets them from its file. */
export type Versioned = object & { readonly dataVersion?: DataVersion | undefined };

export interface Line {
  readonly from: DataVersion;
  readonly to: DataVersion;
}

export interface LineFormat<T, L extends Line> {
  readonly name: string;
  readonly codec: LineCodec<L>;
  /** They keep the changed keys for `takeLine`. */
  readonly changes?: readonly Changes[];
  /** The changes since the last call. Undefined if the whole table must be written. */
  takeLine(versions: Line): L | undefined;
  /** Returns a copy of `content` with the changes. */
  apply(content: T, lines: readonly L[]): T;
}

export interface LinedFileParts extends FileParts {
  readonly clock: Clock;
}

export class LinedFile<T extends Versioned, L extends Line> implements SavedFile<T> {
  isBehind = false;
  readonly #parts: LinedFileParts;
  readonly #whole: MetadataFile<T>;
  readonly #format: LineFormat<T, L>;
  /** New lines go to the first file. */
  #lines: readonly [LineFile<L>, LineFile<L>];
  /** Whether the JSON file lacks changes that are in the second file of lines. */
  #needsOlderLines = false;
  /** The version on disk, including the lines. If undefined, the next save writes the whole table. */
  #saved: DataVersion | undefined;
  /** The last version that was loaded, or given to a table. */
  #newest = noVersion;
  /** The newest table. Set only while the JSON file lacks some of its changes. */
  #ahead: T | undefined;
  #catchUp: Timer | undefined;
  #catchingUp: Promise<void> | undefined;
  #hasDamagedLine = false;
  /** Nothing is written after the broker has stopped, because another process may own the files. */
  #isStopped = false;

  constructor(parts: LinedFileParts, whole: MetadataFile<T>, format: LineFormat<T, L>) {
    this.#parts = parts;
    this.#whole = whole;
    this.#format = format;
    const open = (number: number) =>
      new LineFile(parts.disk, `gantry-${format.name}-${number}`, whole.path, format.codec);
    this.#lines = [open(0), open(1)];
  }

  get path(): string {
    return this.#whole.path;
  }

  get isWhole(): boolean {
    return this.#whole.isWhole && !this.#hasDamagedLine;
  }

  get isLost(): boolean {
    return this.#whole.isLost || this.#hasDamagedLine;
  }

  get isProtected(): boolean {
    return this.#whole.isProtected;
  }

  load(): T | undefined {
    const content = this.#whole.load();
    const found = this.#lines.flatMap((file) => file.load());
    if (content === undefined) return undefined;
    const readable = found.filter((line) => line !== undefined);
    const lines = follow(content.dataVersion, readable);
    this.#hasDamagedLine = readable.length < found.length;
    this.isBehind = lines.length > 0;
    this.#newest = lines.at(-1)?.to ?? content.dataVersion ?? noVersion;
    if (this.isBehind) return { ...this.#format.apply(content, lines), dataVersion: this.#newest };
    if (this.isWhole && this.isProtected) this.#isOnDisk(content);
    return content;
  }

  async save(table: T): Promise<void> {
    const content = this.#withVersion(table);
    const from = this.#saved;
    const to = content.dataVersion;
    this.#saved = undefined;
    const line = this.#format.takeLine({ from: from ?? noVersion, to });
    // A slave may go back to its master's version. Lines must not form a circle.
    const isNext = from !== undefined && to.counter > from.counter;
    if (line === undefined || !isNext || this.#whole.bytes <= SMALL_TABLE_BYTES) {
      await this.#saveWhole(content);
      return;
    }
    // Set before the wait: a catch-up that begins meanwhile must cover this line.
    this.#ahead = content;
    await this.#lines[0].append(line);
    this.#saved = to;
    if (this.#lines[0].bytes >= this.#whole.bytes) this.#catchUpNow();
    else this.#catchUpLater();
  }

  saveNow(table: T): void {
    this.#stop();
    const content = this.#withVersion(table);
    this.#whole.saveNow(content);
    this.#isOnDisk(content);
  }

  copyToFallback(): void {
    this.#stop();
    if (this.#ahead !== undefined) this.saveNow(this.#ahead);
    this.#whole.copyToFallback();
    if (this.#saved !== undefined) for (const file of this.#lines) file.clear();
  }

  #withVersion(table: T): T & { dataVersion: DataVersion } {
    this.#newest = table.dataVersion ?? nextVersion(this.#newest, this.#parts.clock.wallMs());
    return { ...table, dataVersion: this.#newest };
  }

  #stop(): void {
    this.#isStopped = true;
    this.#cancelCatchUp();
  }

  async #saveWhole(content: T): Promise<void> {
    await this.#catchingUp;
    this.#cancelCatchUp();
    if (!this.#isStopped) await this.#whole.save(content);
    if (!this.#isStopped) this.#isOnDisk(content);
  }

  /** Called when the JSON file is complete: removes all lines. */
  #isOnDisk(content: T): void {
    this.#ahead = undefined;
    this.isBehind = this.#hasDamagedLine = this.#needsOlderLines = false;
    // The fallback copy is about to lose the lines that continue it.
    if (this.#lines.some(({ bytes }) => bytes > 0)) this.#whole.copyToFallback();
    for (const file of this.#lines) file.clear();
    this.#saved = content.dataVersion;
  }

  #cancelCatchUp(): void {
    this.#catchUp?.cancel();
    this.#catchUp = undefined;
  }

  #catchUpLater(): void {
    if (this.#isStopped || this.#ahead === undefined) return;
    const delayMs = Math.ceil(this.#whole.bytes / CATCH_UP_BYTES_PER_MS);
    this.#catchUp ??= this.#parts.clock.after(delayMs, () => this.#catchUpNow());
  }

  #catchUpNow(): void {
    this.#cancelCatchUp();
    if (this.#isStopped || this.#ahead === undefined) return;
    this.#catchingUp ??= this.#writeAhead(this.#ahead).finally(() => {
      this.#catchingUp = undefined;
      this.#catchUpLater();
    });
  }

  /** Writes the JSON file while new lines go to the other file. */
  async #writeAhead(content: T): Promise<void> {
    try {
      if (!this.#needsOlderLines) {
        const [newer, older] = this.#lines;
        older.clear();
        this.#lines = [older, newer];
        this.#needsOlderLines = true;
      }
      await this.#whole.save(content);
      this.#needsOlderLines = false;
      if (this.#ahead === content) this.#ahead = undefined;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.log.error('Cannot save metadata: trying again', { file: this.path, error });
    }
  }
}

/** The lines that continue `version`, in their order. */
function follow<L extends Line>(version: DataVersion | undefined, lines: readonly L[]): L[] {
  const byVersion = new Map(lines.map((line) => [keyOf(line.from), line]));
  const chain: L[] = [];
  let line = version && byVersion.get(keyOf(version));
  while (line !== undefined) {
    byVersion.delete(keyOf(line.from));
    chain.push(line);
    line = byVersion.get(keyOf(line.to));
  }
  return chain;
}

function keyOf({ counter, stateVersion, timestamp }: DataVersion): string {
  return `${counter} ${stateVersion} ${timestamp}`;
}

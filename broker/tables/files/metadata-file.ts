/**
 * One JSON file in the store's `config` folder, in RocketMQ's format. Its fallback copy has the suffix
 * `.bak`, and holds the previous version (after a clean stop, the newest). A file that fails its
 * checksum (`JsonChecksum`) counts as unreadable. `load` adds a checksum to a file that needs one.
 *
 * Invariant: a new version is renamed to its final name only after it is on disk. So a crash during a
 * save loses at most the change being saved and never leaves an unreadable file.
 */
import { Failure } from '../../../protocol/mod.ts';
import {
  type Clock,
  type Disk,
  DiskError,
  endOfTurn,
  type Log,
  makeDurableFolder,
  type OpenFile,
  readBytes,
  replaceFile,
} from '../../../runtime/mod.ts';
import {
  checksumTimeMs,
  JsonChecksum,
  StoreError,
  verifyChecksum,
  withChecksum,
} from '../../../store/mod.ts';
import type { SavedFile } from './table-file.ts';

export interface TableCodec<T> {
  decode(bytes: Buffer): T;
  encodeInParts(table: NoInfer<T>): Iterable<Buffer>;
}

/** Writes keys that are numbers without quotes. RocketMQ would read quoted queue ids as strings. */
export function withJavaNumbers<T>(codec: {
  decode(bytes: Buffer): T;
  encodeInParts(table: NoInfer<T>, form: 'legacy'): Iterable<Buffer>;
}): TableCodec<T> {
  return {
    decode: (bytes) => codec.decode(bytes),
    encodeInParts: (table) => codec.encodeInParts(table, 'legacy'),
  };
}

export interface FileParts {
  readonly clock: Pick<Clock, 'endOfTurn' | 'wallMs'>;
  readonly disk: Disk;
  readonly log: Log;
}

interface Version<T> {
  readonly content: T;
  readonly bytes: Buffer;
  readonly isProtected: boolean;
}

type Found<T> = Version<T> | 'missing' | Failure;

export class MetadataFile<T> implements SavedFile<T> {
  readonly path: string;
  readonly #parts: FileParts;
  readonly #codec: TableCodec<T>;
  /** Whether the file exists and is readable, so that it may become the fallback copy. */
  #isWhole = false;
  /** Whether the file is newer than the fallback copy. */
  #isAhead = false;
  isLost = false;
  isProtected = false;
  /** The size of the version that was loaded or saved last. */
  bytes = 0;
  #next: NextVersion | undefined;

  constructor(parts: FileParts, path: string, codec: TableCodec<T>) {
    this.#parts = parts;
    this.#codec = codec;
    this.path = path;
  }

  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** The newest readable version; undefined without a file. Throws `StoreError` if all are damaged. */
  load(): T | undefined {
    const newest = this.#read(this.path);
    this.#isWhole = isContent(newest);
    this.isProtected = isContent(newest) && this.#protect(newest);
    this.bytes = isContent(newest) ? newest.bytes.length : 0;
    if (isContent(newest)) return newest.content;
    const fallback = this.#read(this.#fallbackPath);
    // After a crash between the two renames of a save, the fallback copy is the last saved version.
    const wasSaving = newest === 'missing' && this.#parts.disk.exists(this.#nextPath);
    this.isLost = !(wasSaving && isContent(fallback));
    const facts = { file: this.path, reason: newest === 'missing' ? newest : newest.message };
    if (isContent(fallback)) {
      this.isProtected = fallback.isProtected;
      this.#parts.log.warn('A metadata file is missing or damaged: its copy is used', facts);
      return fallback.content;
    }
    if (newest === 'missing' && fallback === 'missing') return undefined;
    const [path, { message }] =
      newest === 'missing' ? [this.#fallbackPath, fallback as Failure] : [this.path, newest];
    throw new StoreError(
      'Unreadable',
      `Cannot read ${path}: ${message}, and there is no readable copy. Put the file back from a backup, or remove it and ${this.#fallbackPath} to continue without its content`,
    );
  }

  /**
   * Replaces the file. Resolves when the new version survives a power failure; rejects with a
   * `DiskError`. A large table is written in small parts, one per turn of the event loop, and
   * without blocking on the disk. If another save begins meanwhile, it replaces this one.
   */
  async save(content: T): Promise<void> {
    const { clock, disk } = this.#parts;
    const next = this.#begin(content);
    try {
      while (next.writeOn()) {
        await endOfTurn(clock);
        if (next !== this.#next) return;
      }
      await settled((done) => next.file.sync(done));
    } finally {
      next.file.close();
    }
    if (next !== this.#next) return;
    await settled((done) => disk.syncFolderLater(this.#takeName(), done));
  }

  saveNow(content: T): void {
    const next = this.#begin(content);
    try {
      while (next.writeOn());
      next.file.syncNow();
    } finally {
      next.file.close();
    }
    this.#parts.disk.syncFolder(this.#takeName());
  }

  /**
   * Makes the fallback copy equal to the newest version, so that damage to one of the files loses
   * nothing. Called when the broker stops, and after a save that leaves no copy with a checksum.
   */
  copyToFallback(): void {
    if (!this.#isWhole || !this.#isAhead) return;
    const { disk } = this.#parts;
    const bytes = readBytes(disk, this.path);
    const modifiedMs = disk.modifiedMs(this.path);
    if (verifyChecksum(bytes, modifiedMs) === 'damaged') return;
    replaceFile(disk, this.#fallbackPath, bytes, modifiedMs);
    this.#isAhead = false;
  }

  /**
   * Adds a checksum to both files if they have none; returns false if the disk refuses. The text is not
   * encoded again: that is faster, and keeps the JSON members that only another program knows.
   */
  #protect({ bytes, isProtected }: Version<T>): boolean {
    const { clock, disk, log } = this.#parts;
    try {
      const fallback = isProtected ? readBytes(disk, this.#fallbackPath) : Buffer.alloc(0);
      const fallbackMs = fallback.length > 0 ? disk.modifiedMs(this.#fallbackPath) : 0;
      if (verifyChecksum(fallback, fallbackMs) === 'protected') {
        this.#isAhead = !fallback.equals(bytes);
        return true;
      }
      const timeMs = checksumTimeMs(clock.wallMs());
      const checked = withChecksum(bytes, timeMs);
      // Write the fallback copy first, so that the next start repeats this step after a crash.
      for (const path of [this.#fallbackPath, this.path]) replaceFile(disk, path, checked, timeMs);
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.warn('Cannot give a metadata file its checksum yet', { file: this.path, error });
      return false;
    }
  }

  #begin(content: T): NextVersion {
    const { clock, disk } = this.#parts;
    makeDurableFolder(disk, this.#folder);
    const file = disk.open(this.#nextPath, 'create', this.path);
    this.#next = new NextVersion(file, this.#codec.encodeInParts(content), clock);
    return this.#next;
  }

  /** Gives the synced new version its final name. Returns the folder, which the caller must sync. */
  #takeName(): string {
    const { disk } = this.#parts;
    // A damaged file must not replace the fallback copy, which is then the only good one.
    if (this.#isWhole) disk.rename(this.path, this.#fallbackPath);
    this.#isWhole = false;
    disk.rename(this.#nextPath, this.path);
    this.#isWhole = true;
    this.#isAhead = true;
    this.bytes = this.#next?.bytes ?? 0;
    this.#next = undefined;
    if (!this.isProtected) this.copyToFallback();
    this.isProtected = true;
    return this.#folder;
  }

  get #folder(): string {
    return this.path.slice(0, this.path.lastIndexOf('/'));
  }

  get #nextPath(): string {
    return `${this.path}.tmp`;
  }

  get #fallbackPath(): string {
    return `${this.path}.bak`;
  }

  #read(path: string): Found<T> {
    if (!this.#parts.disk.exists(path)) return 'missing';
    const file = this.#parts.disk.open(path, 'existing');
    try {
      const bytes = Buffer.alloc(file.size());
      const content = bytes.subarray(0, file.read(bytes, 0));
      // Brokers never write an empty object, so this is damage.
      if (/^\s*(?:\{\s*\})?\s*$/.test(content.toString('latin1', 0, 64))) {
        return new Failure('InvalidParameter', 'it is empty');
      }
      const verdict = verifyChecksum(content, this.#parts.disk.modifiedMs(path));
      if (verdict === 'damaged') {
        const reason = 'its checksum is wrong (if you have edited the file, run touch on it)';
        return new Failure('InvalidParameter', reason);
      }
      const isProtected = verdict === 'protected';
      return { content: this.#codec.decode(content), bytes: content, isProtected };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return error;
    } finally {
      file.close();
    }
  }
}

function isContent<T>(found: Found<T>): found is Version<T> {
  return found !== 'missing' && !(found instanceof Failure);
}

class NextVersion {
  readonly file: OpenFile;
  readonly #parts: Iterator<Buffer>;
  readonly #clock: FileParts['clock'];
  readonly #written = new JsonChecksum();

  constructor(file: OpenFile, parts: Iterable<Buffer>, clock: FileParts['clock']) {
    this.#clock = clock;
    this.file = file;
    this.#parts = parts[Symbol.iterator]();
  }

  get bytes(): number {
    return this.#written.size;
  }

  /** Writes the next part. If none is left, writes the checksum and returns false. Throws `DiskError`. */
  writeOn(): boolean {
    const { done, value } = this.#parts.next();
    if (done === true) {
      this.#written.writeTo(this.file, this.#clock.wallMs());
      return false;
    }
    if (this.#written.size === 0) this.file.resize(0);
    this.file.write(value, this.#written.size);
    this.#written.add(value);
    return true;
  }
}

export function settled(begin: (done: (error?: DiskError) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    begin((error) => {
      if (error === undefined) resolve();
      else reject(error);
    });
  });
}

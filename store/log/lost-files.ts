/**
 * The folder `gantry-lost/`. It has the log tails that this site dropped in order to follow the other
 * site's log (ADR 67). They never expire. Each tail is a folder `EPOCH-FROM-END` with sparse log files.
 * The folder gets that name when all its bytes are durable, and is renamed before its removal.
 *
 * A tail may begin before its first log file. The owner describes that part in attached files, each of
 * which begins with the CRC-32 of the rest.
 */
import { crc32 } from '../../protocol/mod.ts';
import {
  type Disk,
  DiskError,
  makeDurableFolder,
  type OpenFile,
  readBytes,
} from '../../runtime/mod.ts';
import { OpenFiles } from '../files/open-files.ts';
import { Segments } from '../files/segments.ts';
import { type LogRange, LogScan, type ScannedRecord } from './log-scan.ts';

const COPY_BYTES = 4 * 1024 * 1024;
const PAGE_BYTES = 256 * 1024;
const NAME = /^(\d+)-(\d+)-(\d+)$/;
const LOG_FILE = /^\d{20}$/;
const CRC_BYTES = 4;
const UNFINISHED = '.tmp';

/** `epoch` is the epoch of the tail's last record. */
export interface TailRange extends LogRange {
  readonly epoch: number;
}

export interface TailPage {
  readonly records: readonly Buffer[];
  readonly damagedBytes: number;
  readonly next: number;
}

export class LostFiles {
  readonly #holds: (() => number | undefined)[] = [];
  readonly #disk: Disk;
  readonly #root: string;
  readonly #folder: string;
  readonly #log: Segments;

  constructor(disk: Disk, storeFolder: string, log: Segments) {
    this.#disk = disk;
    this.#root = storeFolder;
    this.#folder = `${storeFolder}/gantry-lost`;
    this.#log = log;
  }

  /** `findStart` returns the start of a tail that has no copy yet. Retention keeps that tail. */
  hold(findStart: () => number | undefined): void {
    this.#holds.push(findStart);
  }

  heldFrom(): number {
    return Math.min(...this.#holds.map((findStart) => findStart() ?? Number.POSITIVE_INFINITY));
  }

  list(): TailRange[] {
    // Sync first, because the previous process may have ended between a rename and its sync.
    if (this.#disk.exists(this.#folder)) this.#disk.syncFolder(this.#folder);
    return this.#disk.list(this.#folder).flatMap(({ name }) => {
      const [, epoch, from, end] = NAME.exec(name) ?? [];
      return end ? { epoch: Number(epoch), from: Number(from), end: Number(end) } : [];
    });
  }

  /** The log offset at which the first log file of a saved tail begins. */
  findFirstFile(tail: TailRange): number {
    const files = this.#disk.list(this.#pathOf(tail)).filter(({ name }) => LOG_FILE.test(name));
    return files.reduce((first, { name }) => Math.min(first, Number(name)), tail.end);
  }

  /** Whether a copy fits: it leaves the disk usage below `ratio`, or needs at most 1% of free space. */
  hasRoom(bytes: number, ratio: number): boolean {
    const { freeBytes, totalBytes } = this.#disk.space(this.#root);
    return bytes <= Math.max(freeBytes - (1 - ratio) * totalBytes, freeBytes / 100);
  }

  /** Adds a file to the copy that `save` completes. Rejects with `DiskError`. */
  async attach(tail: TailRange, name: string, content: Buffer): Promise<void> {
    const folder = this.#pathOf(tail) + UNFINISHED;
    makeDurableFolder(this.#disk, folder);
    const bytes = Buffer.concat([Buffer.alloc(CRC_BYTES), content]);
    bytes.writeInt32BE(sumOf(bytes));
    await this.#writeDurably(`${folder}/${name}`, bytes, 0);
  }

  /** Undefined if the saved tail lacks the file, or if the file is damaged or unreadable. */
  findAttached(tail: TailRange, name: string): Buffer | undefined {
    try {
      const bytes = readBytes(this.#disk, `${this.#pathOf(tail)}/${name}`);
      const isIntact = bytes.length >= CRC_BYTES && bytes.readInt32BE() === sumOf(bytes);
      return isIntact ? bytes.subarray(CRC_BYTES) : undefined;
    } catch (error) {
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }

  /**
   * Copies the log from `logStart` on, as long as `isWanted()`. Resolves to true if complete. Rejects
   * with `DiskError`.
   */
  async save(tail: TailRange, logStart: number, isWanted: () => boolean): Promise<boolean> {
    const folder = this.#pathOf(tail) + UNFINISHED;
    makeDurableFolder(this.#disk, folder);
    const copy = this.#segmentsIn(folder, new OpenFiles(this.#disk, 1));
    for (let at = logStart; at < tail.end && isWanted();) {
      const { bytes, path, position } = copy.rangeAt(at, Math.min(COPY_BYTES, tail.end - at));
      await this.#writeDurably(path, this.#log.salvage(at, bytes), position);
      at += bytes;
    }
    if (!isWanted()) return false;
    this.#disk.syncFolder(folder);
    this.#disk.rename(folder, this.#pathOf(tail));
    this.#disk.syncFolder(this.#folder);
    return true;
  }

  /** The next intact records from `offset` on. */
  read(tail: TailRange, place: 'copy' | 'log', offset: number): TailPage {
    const files = new OpenFiles(this.#disk, 1);
    const segments = place === 'log' ? this.#log : this.#segmentsIn(this.#pathOf(tail), files);
    if (place === 'copy') segments.assume(segments.startFor(offset), tail.end);
    const page = { records: [] as Buffer[], damagedBytes: 0 };
    const add = ({ buffer, propertiesEnd: end, size }: ScannedRecord): unknown =>
      page.records.push(Buffer.from(buffer.subarray(end - size, end)));
    const until = Math.min(offset + PAGE_BYTES, tail.end);
    try {
      const next = new LogScan(segments, PAGE_BYTES).run(offset, add, {
        until,
        validEnd: until,
        rejectsChanged: () => true,
        onDamage: (from, end) => (page.damagedBytes += end - from),
      });
      // If the scan stops early, it has reached the blank record at the end of the last file.
      return { ...page, next: next < until ? tail.end : next };
    } finally {
      files.closeAll();
    }
  }

  /** Marks the tail for removal. Call `removeUnfinished` afterwards. Throws `DiskError`. */
  discard(tail: TailRange): void {
    const path = this.#pathOf(tail);
    if (this.#disk.exists(path)) this.#disk.rename(path, path + UNFINISHED);
    this.#disk.syncFolder(this.#folder);
  }

  /** Deletes discarded and incomplete copies. Do not call this during a `save`. */
  async removeUnfinished(): Promise<void> {
    for (const { name } of this.#disk.list(this.#folder)) {
      if (name.endsWith(UNFINISHED)) await this.#disk.remove(`${this.#folder}/${name}`);
    }
  }

  async #writeDurably(path: string, bytes: Buffer, position: number): Promise<void> {
    const file = this.#disk.open(path, 'create');
    try {
      file.write(bytes, position);
      await synced(file);
    } finally {
      file.close();
    }
  }

  #pathOf({ end, epoch, from }: TailRange): string {
    return `${this.#folder}/${epoch}-${from}-${end}`;
  }

  #segmentsIn(folder: string, files: OpenFiles): Segments {
    const { fileBytes, remover } = this.#log;
    const deps = { root: this.#root, files, remover, unsyncedFolders: new Set<string>() };
    // Set `hasCopies`, so that a scan skips unreadable bytes.
    return Object.assign(new Segments(deps, folder, fileBytes), { hasCopies: true });
  }
}

function sumOf(attached: Buffer): number {
  return crc32(attached, CRC_BYTES, attached.length) | 0;
}

function synced(file: OpenFile): Promise<void> {
  return new Promise((resolve, reject) =>
    file.sync((error) => (error ? reject(error) : resolve())),
  );
}

/**
 * What uploads do about damage in the log and in the bucket.
 *
 * A file that is incomplete in the bucket stays on the master's disk until it is uploaded again. Its
 * entry is then replaced.
 *
 * Other damage fails the attempt. If it is still there after ten minutes, the next attempt goes around it: it
 * continues an earlier table than the last one, or leaves out records of the log. A disk with room waits
 * longer for records of which a replica may have a copy.
 */
import type { Bucket } from '../../bucket/mod.ts';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { TierCatalog } from './catalog.ts';
import { nameOf } from './packs.ts';
import { allPacks, objectBytes, unusedSince } from './tiered-file.ts';
import type { UploadJob, UploadOutcome } from './upload-job.ts';

const REPAIR_MS = 600_000;

export interface UploadDamageParts {
  readonly runtime: Runtime;
  readonly store: MessageStore;
  readonly catalog: TierCatalog;
  readonly bucket: Pick<Bucket, 'list'>;
  /** Of the group in the bucket. */
  readonly folder: string;
}

/** In the part of the log that begins at `start`. */
interface Damage {
  readonly start: number;
  readonly sinceMs: number;
  lost: UploadJob['lost'];
  skipsTable: boolean;
}

export class UploadDamage {
  readonly #parts: UploadDamageParts;
  #damage: Damage | undefined;
  /** By the start of a file, the folder in which an object was found missing or damaged. */
  readonly #incomplete = new Map<number, string>();

  constructor(parts: UploadDamageParts) {
    this.#parts = parts;
  }

  /** The first file that must be uploaded again. */
  get incompleteFile(): TieredFile | undefined {
    if (this.#incomplete.size === 0) return undefined;
    return this.#filesOnDisk.find((one) => this.#incomplete.get(one.start) === one.folder);
  }

  /** What the upload from `start` on must go around. */
  at(start: number): Readonly<Pick<Damage, 'lost' | 'skipsTable'>> | undefined {
    return this.#damage?.start === start ? this.#damage : undefined;
  }

  note(job: UploadJob, { damage, lacksTable }: UploadOutcome): void {
    const { start } = job.plan;
    if (damage !== undefined && start >= this.#parts.store.minOffset)
      this.#noteDamage(start, damage);
    if (lacksTable) this.#noteLostTable(job);
  }

  /** A replica of the bucket, or a copy, may lack the newest objects. Rejects with a `BucketError`. */
  async findIncompleteFiles(signal: AbortSignal): Promise<void> {
    const { bucket, catalog, folder, store } = this.#parts;
    for (const start of this.#incomplete.keys()) {
      if (start < store.minOffset) this.#incomplete.delete(start);
    }
    for (const file of this.#filesOnDisk.filter((one) => one.folder.startsWith(folder))) {
      const sizes = new Map<string, number>();
      for await (const page of bucket.list(file.folder)) {
        for (const { bytes, key } of page) sizes.set(key, bytes);
      }
      signal.throwIfAborted();
      const now = catalog.find(file) ?? file;
      const needed = allPacks(now).filter((pack) => unusedSince(now, pack) === undefined);
      const isWhole = (pack: number) => sizes.get(nameOf(now, pack)) === objectBytes(now, pack);
      if (!needed.every(isWhole)) this.#noteIncomplete(now);
    }
  }

  /** For a broker that is no longer the master. The next master checks the bucket itself. */
  forgetIncompleteFiles(): void {
    this.#incomplete.clear();
  }

  #noteIncomplete({ folder, start }: TieredFile): void {
    this.#incomplete.set(start, folder);
    const text = 'An object of a tiered file is missing or damaged: the file is uploaded again';
    this.#parts.runtime.log.error(text, { folder });
  }

  get #filesOnDisk(): TieredFile[] {
    const { catalog, store } = this.#parts;
    return catalog.filesInUse.filter(({ start }) => start >= store.minOffset);
  }

  #noteDamage(start: number, { bytes, offset }: NonNullable<UploadOutcome['damage']>): void {
    const { runtime, store } = this.#parts;
    const damage = this.#findLasting(start);
    const isCopyExpected = store.rawLog.check(offset, bytes);
    if (damage === undefined || (isCopyExpected && !store.isFull)) return;
    const found = store.rawLog.findDamage(offset, offset + bytes);
    if (found === undefined || damage.lost.some(({ from }) => from === found.from)) return;
    runtime.log.error('The commit log is damaged: tiered storage will lack these messages', found);
    damage.lost = [...damage.lost, found].sort((a, b) => a.from - b.from);
  }

  #noteLostTable({ earlier: [last], plan: { start } }: UploadJob): void {
    if (last !== undefined && last.start >= this.#parts.store.minOffset) {
      // Only once, or a bucket that shows no new object would be filled with copies.
      if (!this.#incomplete.has(last.start)) this.#noteIncomplete(last);
      return;
    }
    const damage = this.#findLasting(start);
    if (damage === undefined || damage.skipsTable) return;
    damage.skipsTable = true;
    const text = 'The directory of the last tiered file is lost: uploads go on without that file';
    this.#parts.runtime.log.error(text, { end: start });
  }

  /** Notes that damage has failed the upload from `start` on. Undefined unless that has lasted. */
  #findLasting(start: number): Damage | undefined {
    const nowMs = this.#parts.runtime.clock.monotonicMs();
    if (this.#damage?.start !== start) {
      this.#damage = { start, sinceMs: nowMs, lost: [], skipsTable: false };
    }
    return nowMs - this.#damage.sinceMs >= REPAIR_MS ? this.#damage : undefined;
  }
}

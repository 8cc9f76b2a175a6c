/**
 * How uploads handle damage in the log and in the bucket.
 *
 * A file that is incomplete in the bucket, or whose key is gone, is marked in the catalog, and stays on
 * the disks until it is uploaded again. Its entry is then replaced.
 *
 * Other damage makes the upload fail. If the damage lasts, the next attempt works around it: it does
 * without the queue table of the last file, or skips the damaged records of the log. If the disk has
 * room, the broker waits longer for records that a replica may be able to repair.
 */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import { NO_KEY } from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import type { TierCatalog } from './catalog.ts';
import { nameOf } from './packs.ts';
import { allPacks, objectBytes, unusedSince } from './tiered-file.ts';
import type { UploadJob, UploadOutcome } from './upload-job.ts';

const REPAIR_MS = 600_000;
/** For how long uploads wait for a queue table. A failure may be an outage, which also stops them. */
const TABLE_WAIT_MS = { unusable: 30_000, failed: REPAIR_MS };

export interface UploadDamageParts {
  readonly runtime: Runtime;
  readonly store: LogStore;
  readonly catalog: TierCatalog;
  readonly keys: Pick<KeyFile, 'find'>;
  readonly bucket: Pick<Bucket, 'list'>;
}

interface Damage {
  readonly start: number;
  readonly sinceMs: number;
  lost: UploadJob['lost'];
  skipsTable: boolean;
}

export class UploadDamage {
  readonly #parts: UploadDamageParts;
  #damage: Damage | undefined;
  /** The start of the last file that was uploaded again because its queue table was unreadable. */
  #repeatedStart: number | undefined;

  constructor(parts: UploadDamageParts) {
    this.#parts = parts;
  }

  /** The damage that the upload from `start` on must avoid. */
  at(start: number): Readonly<Pick<Damage, 'lost' | 'skipsTable'>> | undefined {
    return this.#damage?.start === start ? this.#damage : undefined;
  }

  note(job: UploadJob, { damage, tableFault }: UploadOutcome): void {
    const { start } = job.plan;
    if (damage !== undefined && start >= this.#parts.store.minOffset) {
      this.#noteDamage(start, damage);
    }
    if (tableFault !== undefined) this.#noteLostTable(job, tableFault);
  }

  hasKeyOf({ keyId }: TieredFile): boolean {
    return keyId === NO_KEY || this.#parts.keys.find(keyId) !== undefined;
  }

  /** Whether this broker has the key of the file, and its bucket the objects. Rejects with `BucketError`. */
  async isUsable(file: TieredFile, signal: AbortSignal): Promise<boolean> {
    return this.hasKeyOf(file) && (await this.#isWhole(file, signal));
  }

  /** Marks the files that lack their key, or objects as in a copied bucket. Rejects with `BucketError`. */
  async findIncompleteFiles(signal: AbortSignal): Promise<void> {
    const { catalog, store } = this.#parts;
    for (const file of catalog.filesInUse) {
      if (file.start < store.minOffset || (await this.isUsable(file, signal))) continue;
      this.noteIncomplete(file);
    }
    for (const file of catalog.filesInUse) {
      if (file.isIncomplete !== true || file.start >= store.minOffset) continue;
      if (!(await this.#isWhole(file, signal))) {
        const remedy = 'restore them, or make a broker the master whose log still has that file';
        throw new BucketError(`Objects in ${file.folder} are missing or damaged: ${remedy}`);
      }
      catalog.change(file, (now) => ({ ...now, isIncomplete: undefined }));
    }
  }

  async #isWhole(file: TieredFile, signal: AbortSignal): Promise<boolean> {
    const { bucket, catalog } = this.#parts;
    const sizes = new Map<string, number>();
    for await (const page of bucket.list(file.folder)) {
      for (const { bytes, key } of page) sizes.set(key, bytes);
    }
    signal.throwIfAborted();
    const now = catalog.find(file) ?? file;
    const needed = allPacks(now).filter((pack) => unusedSince(now, pack) === undefined);
    return needed.every((pack) => sizes.get(nameOf(file, pack)) === objectBytes(now, pack));
  }

  /** Only a master may call this. */
  noteIncomplete(file: TieredFile): void {
    const { catalog, runtime } = this.#parts;
    catalog.change(file, (now) => {
      if (now.isIncomplete === true) return now;
      const text = 'An object of a tiered file cannot be read: the file is uploaded again';
      runtime.log.error(text, { folder: now.folder });
      return { ...now, isIncomplete: true };
    });
  }

  #noteDamage(start: number, { bytes, offset }: NonNullable<UploadOutcome['damage']>): void {
    const { runtime, store } = this.#parts;
    const damage = this.#findLasting(start, REPAIR_MS);
    const isCopyExpected = store.rawLog.check(offset, bytes);
    if (damage === undefined || (isCopyExpected && !store.isFull)) return;
    const found = store.rawLog.findDamage(offset, offset + bytes);
    if (found === undefined || damage.lost.some(({ from }) => from === found.from)) return;
    runtime.log.error('The commit log is damaged: tiered storage will lack these messages', found);
    damage.lost = [...damage.lost, found].sort((a, b) => a.from - b.from);
  }

  #noteLostTable(
    { plan: { start }, previous: last }: UploadJob,
    fault: keyof typeof TABLE_WAIT_MS,
  ): void {
    const damage = this.#findLasting(start, TABLE_WAIT_MS[fault]);
    if (fault === 'failed' && damage === undefined) return;
    if (last !== undefined && last.start >= this.#parts.store.minOffset) {
      // Repeat an upload only once, or a bucket that hides new objects would fill up with copies.
      if (last.start !== this.#repeatedStart) this.noteIncomplete(last);
      this.#repeatedStart = last.start;
      return;
    }
    if (damage === undefined || damage.skipsTable) return;
    damage.skipsTable = true;
    const text = 'The directory of the last tiered file cannot be read: uploads go on without it';
    this.#parts.runtime.log.error(text, { end: start });
  }

  /** Notes that damage made the upload from `start` fail. Returns the damage only if it has lasted. */
  #findLasting(start: number, waitMs: number): Damage | undefined {
    const nowMs = this.#parts.runtime.clock.monotonicMs();
    if (this.#damage?.start !== start) {
      this.#damage = { start, sinceMs: nowMs, lost: [], skipsTable: false };
    }
    return nowMs - this.#damage.sinceMs >= waitMs ? this.#damage : undefined;
  }
}

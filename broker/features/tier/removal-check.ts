/**
 * Decides which files of the log tiered storage lets go. An entry of the catalog is not enough: the
 * bucket may be gone, or be another one than the uploader's. So each broker, in any role, lists the
 * objects of a file in its own bucket, and the file may go only for `VALID_MS` after it has found them.
 *
 * Only files that may go soon are checked: the oldest one, which a disk that fills up takes without
 * notice, and those after it if they have expired or the disk needs room.
 */
import { BucketError } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';
import type { QueueStore, RetentionStore } from '../../../store/mod.ts';
import type { TierCatalog } from './catalog.ts';
import type { TierFailures } from './reporting.ts';
import type { UploadDamage } from './upload-damage.ts';

const VALID_MS = 60_000;
const RENEWED_AFTER_MS = VALID_MS / 2;
const PAUSE_MS = { afterSuccess: 500, afterFailure: 2000 };
/** Number of log files that are checked ahead. One pass of the retention removes no more. */
const FILES_MAX = 10;
const JOB = 'removal';

export interface RemovalCheckParts {
  readonly clock: Clock;
  readonly store: QueueStore & RetentionStore;
  readonly catalog: TierCatalog;
  readonly damage: Pick<UploadDamage, 'isUsable' | 'noteIncomplete'>;
  readonly failures: TierFailures;
  readonly fileBytes: number;
  /** Whether this broker is the one that uploads. */
  readonly isUploader: () => boolean;
}

export class RemovalCheck {
  readonly #parts: RemovalCheckParts;
  /** When the objects in each folder were found. An entry is forgotten after `VALID_MS`. */
  readonly #foundMs = new Map<string, number>();
  #needsRoom = false;

  constructor(parts: RemovalCheckParts) {
    this.#parts = parts;
  }

  /** Returns the offset up to which the log may be removed. */
  findReleasedEnd(): number {
    const { catalog, store } = this.#parts;
    const { minOffset } = store;
    const held = catalog.filesInUse.find(
      (file) => file.start >= minOffset && !this.#wasFound(file, VALID_MS),
    );
    return Math.min(catalog.findSettledEnd(), held?.start ?? Number.POSITIVE_INFINITY);
  }

  /** The next round also checks files that have not expired. */
  noteFillingDisk(): void {
    this.#needsRoom = true;
  }

  /** Resolves when the signal has ended the checks. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, failures } = this.#parts;
    for (let pauseMs = 0; !signal.aborted;) {
      try {
        await sleep(clock, pauseMs, signal);
        await this.#checkDueFiles(signal);
        failures.clear(JOB);
        pauseMs = PAUSE_MS.afterSuccess;
      } catch (error) {
        if (signal.reason === undefined) failures.note(error, JOB);
        pauseMs = PAUSE_MS.afterFailure;
      }
    }
  }

  #wasFound({ folder, isIncomplete }: TieredFile, withinMs: number): boolean {
    const foundMs = this.#foundMs.get(folder) ?? Number.NEGATIVE_INFINITY;
    return isIncomplete !== true && this.#parts.clock.monotonicMs() - foundMs < withinMs;
  }

  async #checkDueFiles(signal: AbortSignal): Promise<void> {
    const { clock, damage } = this.#parts;
    for (const [folder, foundMs] of this.#foundMs) {
      if (clock.monotonicMs() - foundMs >= VALID_MS) this.#foundMs.delete(folder);
    }
    for (const file of this.#listDue()) {
      if (file.isIncomplete === true || this.#wasFound(file, RENEWED_AFTER_MS)) continue;
      const askedMs = clock.monotonicMs();
      if (await damage.isUsable(file, signal)) this.#foundMs.set(file.folder, askedMs);
      else this.#noteUnusable(file);
    }
  }

  /** Throws if the file is needed, and this broker cannot upload it again. */
  #noteUnusable(file: TieredFile): void {
    const { catalog, damage, isUploader, store } = this.#parts;
    this.#foundMs.delete(file.folder);
    // The file may have been removed, replaced or copied during the check.
    if (file.start < store.minOffset || catalog.find(file)?.folder !== file.folder) return;
    if (!isUploader()) {
      throw new BucketError(
        `Cannot remove a file of the log: objects in ${file.folder} are missing, damaged or without their key. Restore them, repair the replication of the bucket, or make this broker the master`,
      );
    }
    damage.noteIncomplete(file);
  }

  #listDue(): TieredFile[] {
    const { catalog, fileBytes, store } = this.#parts;
    const { minOffset, rawLog, retention, writtenEnd } = store;
    const needsRoom = this.#needsRoom || store.isFull;
    this.#needsRoom = false;
    const hasExpired = (end: number): boolean =>
      end < writtenEnd && (rawLog.storeTimeAt(end) ?? Infinity) <= retention.cutoffMs;
    let dueEnd = minOffset + fileBytes;
    for (let count = 1; count < FILES_MAX && dueEnd < catalog.end; count++) {
      if (!needsRoom && !hasExpired(dueEnd + fileBytes)) break;
      dueEnd += fileBytes;
    }
    return catalog.filesInUse.filter(({ start }) => minOffset <= start && start < dueEnd);
  }
}

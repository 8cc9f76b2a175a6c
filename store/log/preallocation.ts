/**
 * Creates the log's next file ahead of time. A new file's name and size must be durable before
 * anything is written to it. On a busy disk that takes up to a tenth of a second, and no message
 * should wait for it.
 */
import { type Disk, DiskError, type OpenFile } from '../../runtime/mod.ts';
import { orEnd, syncOrEnd } from '../files/fatal-sync.ts';
import type { Segments } from '../files/segments.ts';

type PreallocationDisk = Pick<Disk, 'open' | 'syncFolder' | 'syncFolderLater'>;

export class Preallocation {
  readonly #segments: Segments;
  readonly #disk: PreallocationDisk;
  /** Start of the file that is being made durable; infinite if there is none. */
  start = Number.POSITIVE_INFINITY;
  /** Number of files created. Used to ignore the callbacks of earlier files. */
  #made = 0;

  constructor(segments: Segments, disk: PreallocationDisk) {
    this.#segments = segments;
    this.#disk = disk;
  }

  /**
   * Creates the file; it becomes durable later. If the disk is full, the write that needs the file
   * creates it.
   */
  make(): void {
    const { end } = this.#segments;
    let file: OpenFile;
    try {
      this.#segments.add(end);
      // A write that reaches this file must now make it durable, unless the sync below is done
      // before.
      this.start = end;
      // Use a separate handle, because the log may sync the file at the same time.
      file = this.#disk.open(this.#segments.pathOf(end), 'existing');
    } catch (error) {
      if (error instanceof DiskError) return;
      throw error;
    }
    const made = ++this.#made;
    file.sync(
      orEnd(() => {
        file.close();
        if (made !== this.#made) return;
        syncOrEnd(() => {
          this.#disk.syncFolderLater(
            this.#segments.folderOf(end),
            orEnd(() => {
              if (made === this.#made) this.forget();
            }),
          );
        });
      }),
    );
  }

  /** Called when the log has reached the file: makes it durable now and blocks meanwhile. */
  finishNow(): void {
    const { start } = this;
    syncOrEnd(() => {
      this.#segments.fileAt(start).syncNow();
      this.#disk.syncFolder(this.#segments.folderOf(start));
    });
    this.forget();
  }

  /** Called when the file is durable, was removed or is no longer needed. */
  forget(): void {
    this.start = Number.POSITIVE_INFINITY;
    this.#made++;
  }
}

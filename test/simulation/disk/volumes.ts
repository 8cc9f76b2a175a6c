/** The space on the disks of a machine: one is at the root, others may be mounted on folders. */
import type { StoredNode } from './stored-folder.ts';

export const ROOT = '/';

export interface Volume {
  /** The folder that it is mounted on. */
  readonly folder: string;
  readonly totalBytes: number;
  usedPages: number;
}

/** Bytes of each disk, by the folder that it is mounted on. */
export type VolumeSizes = Readonly<Record<string, number>>;

export class Volumes {
  /** Nested ones first. */
  readonly #volumes: readonly Volume[];

  constructor(sizes: VolumeSizes) {
    this.#volumes = Object.entries(sizes)
      .map(([folder, totalBytes]) => ({ folder, totalBytes, usedPages: 0 }))
      .sort((a, b) => b.folder.length - a.folder.length);
  }

  /** The one that `path` is on, or would be. */
  of(path: string): Volume {
    return this.#volumes.find(({ folder }) => isWithin(path, folder)) as Volume;
  }

  /** After pages may have become free. */
  recount(find: (path: string) => StoredNode | undefined): void {
    for (const volume of this.#volumes) {
      const nested = this.#volumes.filter(
        ({ folder }) => folder !== volume.folder && isWithin(folder, volume.folder),
      );
      // Nested volumes come first, so their pages are already counted.
      const elsewhere = nested.reduce((sum, { usedPages }) => sum + usedPages, 0);
      volume.usedPages = (find(volume.folder)?.pages ?? 0) - elsewhere;
    }
  }
}

function isWithin(path: string, folder: string): boolean {
  return folder === ROOT || path === folder || path.startsWith(`${folder}/`);
}

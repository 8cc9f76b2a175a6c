/** The small files in which a store keeps facts about its log. */
import { type Disk, DiskError, replaceFile } from '../../../runtime/mod.ts';

/** A broker must start and go on with a full disk, so the file then keeps its former text. */
export function saveMarker(disk: Disk, path: string, text: string): void {
  try {
    replaceFile(disk, path, text);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}

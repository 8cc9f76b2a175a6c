/**
 * Reads of an index file that outlast a bad page. The page is overwritten with zeros, which lead to no
 * message. Otherwise no key could be added there, and the store would refuse all messages.
 */
import type { OpenFile } from '../../runtime/mod.ts';
import { PAGE_BYTES } from '../files/segments.ts';
import { requireDiskError } from '../files/store-error.ts';

export type IndexBytes = Pick<OpenFile, 'read' | 'write'>;

export function clearingFile(open: () => OpenFile, onCleared: () => void): IndexBytes {
  return {
    write: (bytes, position) => open().write(bytes, position),
    read(into, position) {
      const file = open();
      const count = tryRead(file, into, position);
      if (count !== undefined) return count;
      const size = file.size();
      const end = Math.min(size, position + into.length);
      for (let at = position - (position % PAGE_BYTES); at < end; at += PAGE_BYTES) {
        const page = Buffer.alloc(Math.min(PAGE_BYTES, size - at));
        if (tryRead(file, page, at) !== undefined) continue;
        file.write(page.fill(0), at);
        onCleared();
      }
      return file.read(into, position);
    },
  };
}

function tryRead(file: OpenFile, into: Buffer, position: number): number | undefined {
  try {
    return file.read(into, position);
  } catch (error) {
    requireDiskError(error);
    return undefined;
  }
}

/**
 * Keeps a tag filter from passing over a message whose hash has changed in the queue's file. If one
 * changed byte or a cleared page can have made that hash from a wanted one, the record decides.
 *
 * Entries are trusted as long as their records are: see `shouldVerifyPull`.
 */
import { javaHash, PROPERTY } from '../../protocol/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { QueueEntries } from '../queues/queue-entries.ts';
import type { PropertyReader } from './property-reader.ts';
import type { HashDoubts, TagFilter } from './queue-reader.ts';
import type { RecordCheck } from './span-reader.ts';

/** With more wanted tags, a look at the record costs less than comparing them. */
const COMPARED_MAX = 256;

export class HashCheck implements HashDoubts {
  readonly #properties: PropertyReader;
  readonly #repair: RecordCheck;

  constructor(properties: PropertyReader, repair: RecordCheck) {
    this.#properties = properties;
    this.#repair = repair;
  }

  /** Whether `findHash` reads the record of this entry. */
  doubts(run: QueueEntries, index: number, matches: TagFilter): boolean {
    const hash = run.tagsHash(index);
    if (!this.#repair.shouldVerifyPull(run.logOffset(index)) || matches(hash)) return false;
    const { codes } = matches;
    // 0 is what a cleared page leaves, and what a batch has that every filter wants.
    if (codes === undefined || codes.size > COMPARED_MAX || isOneByte(hash)) return true;
    for (const code of codes) if (isOneByte(code ^ hash)) return true;
    return false;
  }

  /** If the record is what is damaged, the entry's hash counts. */
  findHash(run: QueueEntries, index: number, matches: TagFilter): number {
    const hash = run.tagsHash(index);
    if (!this.doubts(run, index, matches)) return hash;
    try {
      const found = this.#properties.findUnverified(run.logOffset(index), run.size(index));
      return found === undefined ? hash : javaHash(found.get(PROPERTY.TAGS) ?? '');
    } catch (error) {
      requireDiskError(error);
      return hash;
    }
  }
}

/** Whether all bits that are set are in one byte. */
function isOneByte(bits: number): boolean {
  return (bits & (0x00ff_ffff >>> (Math.clz32(bits) & 24))) === 0;
}

/**
 * Imports and exports RocketMQ's light queue folders, `consumequeue/NAME/0/`. Gantry reads them once,
 * when it takes over a store, and removes them because they would become outdated. It can write them
 * again when the store stops.
 *
 * If RocketMQ started without these folders, it would silently lose the light queues. So the store gets
 * a guard: an empty folder of the wrong kind, which makes RocketMQ refuse to start. The guard's name
 * tells the user what to do.
 */
import { isLightName, writeLong } from '../../protocol/mod.ts';
import { type Disk, makeDurableFolder, type Unsynced } from '../../runtime/mod.ts';
import { readConfiguredTopics } from '../files/configured-topics.ts';
import { foldersIn } from '../files/store-files.ts';
import { ENTRY_BYTES, FILLER_SIZE, SIZE_AT, TAGS_AT } from '../queues/queue-entries.ts';
import type { LightQueue } from './light-queue.ts';

const GUARD_TOPIC = '%LMQ%stop_Gantry_with_a_higher_lightQueuesExportedMax_first';
const READ_ENTRIES = 4096;
const FILLER = { logOffset: 0, size: FILLER_SIZE, tagsHash: 0 };

export interface RocketmqLayout {
  readonly disk: Disk;
  readonly root: string;
  readonly fileBytes: number;
}

export class RocketmqFiles {
  readonly #disk: Disk;
  readonly #root: string;
  readonly #fileBytes: number;
  readonly #guard: string;

  constructor({ disk, root, fileBytes }: RocketmqLayout) {
    this.#disk = disk;
    this.#root = root;
    this.#fileBytes = fileBytes;
    this.#guard = `${root}/batchconsumequeue/${GUARD_TOPIC}`;
  }

  /** Whether RocketMQ has run with `enableLmq`. If so, its light queues may be in RocksDB. */
  get hasOffsets(): boolean {
    return this.#disk.exists(`${this.#root}/config/lmqConsumerOffset.json`);
  }

  get hasGuard(): boolean {
    return this.#disk.exists(this.#guard);
  }

  /**
   * The light queues with a folder. Skips ordinary topics, which may use `%LMQ%` without `enableLmq`.
   */
  listQueues(): string[] {
    const names = foldersIn(this.#disk, `${this.#root}/consumequeue`).filter(isLightName);
    if (names.length === 0) return names;
    const topics = readConfiguredTopics(this.#disk, this.#root, '%LMQ%');
    return names.filter((name) => !topics.has(name));
  }

  /** The next offset of a queue. Throws `DiskError`. */
  readEnd(name: string): number {
    const folder = this.#folderOf(name);
    const last = this.#disk.list(folder).findLast((entry) => /^\d{20}$/.test(entry.name));
    if (last === undefined) return 0;
    const file = this.#disk.open(`${folder}/${last.name}`, 'read');
    try {
      const entry = Buffer.alloc(ENTRY_BYTES);
      let low = 0;
      let high = Math.floor(file.size() / ENTRY_BYTES);
      while (low < high) {
        const middle = (low + high) >> 1;
        file.read(entry, middle * ENTRY_BYTES);
        if (entry.readInt32BE(SIZE_AT) > 0) low = middle + 1;
        else high = middle;
      }
      return Math.floor(Number(last.name) / ENTRY_BYTES) + low;
    } finally {
      file.close();
    }
  }

  /** Writes the files of the queues; returns what must be synced. Throws `DiskError`. */
  write(queues: Iterable<LightQueue>): Unsynced {
    const files = new Set<string>();
    const folders = [this.#root, `${this.#root}/consumequeue`];
    for (const queue of queues) {
      const folder = this.#folderOf(queue.name);
      this.#disk.makeFolder(folder);
      folders.push(folder, `${this.#root}/consumequeue/${queue.name}`);
      const { maxOffset, minOffset } = queue;
      const fileEntries = this.#fileBytes / ENTRY_BYTES;
      const first = Math.min(minOffset, maxOffset - 1);
      for (let offset = first - (first % fileEntries); offset < maxOffset;) {
        const count = Math.min(
          READ_ENTRIES,
          maxOffset - offset,
          fileEntries - (offset % fileEntries),
        );
        files.add(this.#writeAt(folder, offset, encodeEntries(queue, minOffset, offset, count)));
        offset += count;
      }
    }
    return { files: [...files], folders };
  }

  addGuard(): void {
    makeDurableFolder(this.#disk, `${this.#guard}/0`);
  }

  async removeGuard(): Promise<void> {
    if (!this.hasGuard) return;
    await this.#disk.remove(this.#guard);
    this.#disk.syncFolder(`${this.#root}/batchconsumequeue`);
  }

  /** Returns the path of the file. */
  #writeAt(folder: string, offset: number, entries: Buffer): string {
    const position = offset * ENTRY_BYTES;
    const inFile = position % this.#fileBytes;
    const path = `${folder}/${String(position - inFile).padStart(20, '0')}`;
    const file = this.#disk.open(path, 'create');
    try {
      file.resize(this.#fileBytes);
      file.write(entries, inFile);
    } finally {
      file.close();
    }
    return path;
  }

  #folderOf(name: string): string {
    return `${this.#root}/consumequeue/${name}/0`;
  }
}

/**
 * Encodes queue entries for RocketMQ. Entries before `minOffset` are fillers. RocketMQ allows no filler
 * after a real entry. So the entry of a lost message points to the next message, or to the last message
 * if none follows.
 */
function encodeEntries(queue: LightQueue, minOffset: number, first: number, count: number): Buffer {
  const bytes = Buffer.alloc(count * ENTRY_BYTES);
  const start = Math.max(first, minOffset);
  const entries = start < first + count ? queue.read(start, first + count - start) : [];
  for (let index = 0, next = 0; index < count; index++) {
    if ((entries[next]?.queueOffset ?? Infinity) < first + index) next++;
    const entry = first + index < minOffset ? undefined : (entries[next] ?? entries.at(-1));
    const { logOffset, size, tagsHash } = entry ?? FILLER;
    const at = index * ENTRY_BYTES;
    writeLong(bytes, logOffset, at);
    bytes.writeInt32BE(size, at + SIZE_AT);
    bytes.writeBigInt64BE(BigInt(tagsHash), at + TAGS_AT);
  }
  return bytes;
}

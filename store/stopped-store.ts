/**
 * Locks the store of a stopped broker, and reads where its log and its queues begin. It does not open
 * the store, because the next start must still see that RocketMQ wrote the store last.
 */
import { METADATA_JOURNAL_TOPIC, readLong } from '../protocol/mod.ts';
import type { Disk, FolderLock } from '../runtime/mod.ts';
import { isCheckpointOurs } from './checkpoint/checkpoint.ts';
import { readConfiguredTopics } from './files/configured-topics.ts';
import { FileSequence } from './files/file-sequence.ts';
import { findLogStart } from './files/log-places.ts';
import { StoreError } from './files/store-error.ts';
import { hasAbort } from './files/store-files.ts';
import { lockStore } from './files/store-lock.ts';
import { findMismatches } from './mismatches.ts';
import { UNIT_BYTES, UnitView } from './queues/batch-unit.ts';
import { searchQueue } from './queues/consume-queue.ts';
import { ENTRY_BYTES, SIZE_AT } from './queues/queue-entries.ts';
import { topicFolder } from './queues/queue-kinds.ts';
import { findUnsupportedParts, TIERED_PART } from './recovery/unsupported-parts.ts';
import type { StoreOptions } from './store-options.ts';

const QUEUE_KINDS = [
  { name: 'consumequeue', entryBytes: ENTRY_BYTES },
  { name: 'batchconsumequeue', entryBytes: UNIT_BYTES },
] as const;

export class StoppedStore implements Disposable {
  readonly logStart: number;
  readonly topics: ReturnType<typeof readConfiguredTopics>;
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #lock: FolderLock;

  /** Rejects with a `StoreError` if the files may differ from what a running broker would serve. */
  static async lock(disk: Disk, options: StoreOptions): Promise<StoppedStore> {
    const logStart = findLogStart(disk, options);
    if (logStart === undefined) {
      throw new StoreError('BadOption', 'it has no log. Check the paths in the file of the broker');
    }
    const lock = await lockStore(disk, options, () => requireUsable(disk, options));
    return new StoppedStore(disk, options.folder, logStart, lock);
  }

  private constructor(disk: Disk, folder: string, logStart: number, lock: FolderLock) {
    this.#disk = disk;
    this.#folder = folder;
    this.#lock = lock;
    this.logStart = logStart;
    this.topics = readConfiguredTopics(disk, folder, '');
  }

  /** Whether the next start may replace the files in `config` with the metadata journal's content. */
  get followsJournal(): boolean {
    const isOurs = isCheckpointOurs(this.#disk, `${this.#folder}/checkpoint`);
    return isOurs && this.hasQueues(METADATA_JOURNAL_TOPIC);
  }

  hasQueues(topic: string): boolean {
    return QUEUE_KINDS.some(({ name }) => this.#disk.exists(this.#folderOf(name, topic)));
  }

  /** The queue offsets of the messages in the log. Both are 0 if the queue has no file. */
  rangeOf(topic: string, queueId: number): { min: number; max: number } {
    for (const { entryBytes, name } of QUEUE_KINDS) {
      const folder = `${this.#folderOf(name, topic)}/${queueId}`;
      const names = this.#disk.list(folder).filter((entry) => /^\d{20}$/.test(entry.name));
      if (names.length === 0) continue;
      const starts = names.map((entry) => Number(entry.name));
      const pathOf = (start: number): string => `${folder}/${String(start).padStart(20, '0')}`;
      using files = new FileSequence(this.#disk, starts, pathOf);
      const entryAt = (index: number): Buffer =>
        files.find(index * entryBytes, entryBytes) ?? Buffer.alloc(entryBytes);
      const first = (starts[0] ?? 0) / entryBytes;
      const limit = files.findEnd() / entryBytes;
      const max = searchQueue(first, limit, (at) => entryAt(at).readInt32BE(SIZE_AT) > 0);
      const min = searchQueue(first, max, (at) => readLong(entryAt(at), 0) < this.logStart);
      if (entryBytes === ENTRY_BYTES) return { min, max };
      const { end } = unitOf(entryAt(max - 1));
      return { min: min < max ? unitOf(entryAt(min)).first : end, max: end };
    }
    return { min: 0, max: 0 };
  }

  [Symbol.dispose](): void {
    this.#lock.release();
  }

  #folderOf(kind: string, topic: string): string {
    return topicFolder(`${this.#folder}/${kind}`, topic);
  }
}

function requireUsable(disk: Disk, options: StoreOptions): void {
  // Check `abort` too, because the lock does not detect a RocketMQ broker in another container.
  if (hasAbort(disk, options.folder)) {
    const reason =
      'its broker runs, or has crashed. Stop it with SIGTERM; after a crash, start it first';
    throw new StoreError('InUse', reason);
  }
  const part = findUnsupportedParts(disk, options).find(({ name }) => name !== TIERED_PART);
  const mismatch = part ? `it has ${part.name}. ${part.remedy}` : findMismatches(disk, options)[0];
  if (mismatch !== undefined) throw new StoreError('NotSupported', mismatch);
}

function unitOf({ buffer, byteOffset }: Buffer): UnitView {
  const unit = new UnitView();
  unit.view = new DataView(buffer, byteOffset, UNIT_BYTES);
  return unit;
}

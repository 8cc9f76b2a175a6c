/**
 * The folders of one compacted queue, and how its files are replaced atomically:
 *
 *     compaction/compactionLog/TOPIC/QUEUE/       records, as in RocketMQ
 *     compaction/compactionCq/TOPIC/QUEUE/        units, as in RocketMQ
 *     compaction/gantry/TOPIC/QUEUE/state.json    our `QueueState`
 *     compaction/gantry/TOPIC/QUEUE/new/          the next `records`, `units` and `state.json`
 *     compaction/gantry/TOPIC/QUEUE/ready/        the same, once they are complete
 *
 * Renaming `new` to `ready` commits the change. Startup removes `new` and moves `ready` into place.
 */
import { crc32 } from '../../protocol/mod.ts';
import { type Disk, makeDurableFolder, readText, replaceFile } from '../../runtime/mod.ts';
import { syncOrEnd } from '../files/fatal-sync.ts';
import { foldersIn } from '../files/store-files.ts';
import type { PairFolders, PairsParts } from './file-pairs.ts';

/** The parent folders, in order of removal. Units go last: without records they do no harm. */
const PARENTS = ['gantry', 'compactionLog', 'compactionCq'];
const ROCKETMQ_PROGRESS = ['position-checkpoint', 'position-checkpoint.bak'];

/** The ends are queue offsets. */
export interface QueueState {
  /** Messages before this offset no longer need the log. It may be beyond the last kept record. */
  readonly copiedEnd: number;
  /** Before this offset, each key has only one message. This is the clean part of the queue. */
  readonly cleanEnd: number;
  /** Only messages before this offset may have made compaction remove older messages. */
  readonly reliedEnd: number;
  /** Whether some messages that have left the log are missing from the files. */
  readonly lacksKeys: boolean;
  /** The files must be rebuilt from their records. */
  readonly isDamaged: boolean;
  /** The messages that have left with the moves up to this `MovedKeys.version` are removed, and no later ones. */
  readonly sweptVersion?: number | undefined;
}

export const NEW_STATE: QueueState = {
  copiedEnd: 0,
  cleanEnd: 0,
  reliedEnd: 0,
  lacksKeys: false,
  isDamaged: false,
};

export function listCompacted(disk: Disk, root: string): Map<string, Set<number>> {
  const found = new Map<string, Set<number>>();
  for (const parent of PARENTS.slice(0, 2).map((name) => `${root}/${name}`)) {
    for (const topic of foldersIn(disk, parent)) {
      const ids = foldersIn(disk, `${parent}/${topic}`).filter((id) => /^\d{1,9}$/.test(id));
      found.set(topic, new Set([...(found.get(topic) ?? []), ...ids.map(Number)]));
    }
  }
  return found;
}

/** The `TOPIC/QUEUE` paths of all compacted queues of the store in `folder`. */
export function compactedQueuesIn(disk: Disk, folder: string): string[] {
  const topics = [...listCompacted(disk, `${folder}/compaction`)];
  return topics.flatMap(([topic, ids]) => Array.from(ids, (id) => `${topic}/${id}`));
}

/** Durably removes the files of a topic, or those of a queue if `path` is `TOPIC/QUEUE`. */
export function removeCompacted(parts: PairsParts, root: string, path: string): void {
  // Remove RocketMQ's progress files too. Otherwise RocketMQ would not compact the first messages of a
  // new topic with this name.
  for (const name of ROCKETMQ_PROGRESS) discard(parts, `${root}/${name}`);
  for (const parent of PARENTS) discard(parts, `${root}/${parent}/${path}`);
}

export class QueueFolders {
  readonly live: PairFolders;
  readonly next: PairFolders;
  readonly #parts: PairsParts;
  readonly #own: string;

  constructor(parts: PairsParts, root: string, path: string) {
    this.#parts = parts;
    this.#own = `${root}/gantry/${path}`;
    this.live = { records: `${root}/compactionLog/${path}`, units: `${root}/compactionCq/${path}` };
    this.next = { records: `${this.#own}/new/records`, units: `${this.#own}/new/units` };
  }

  /** Returns `{}` if RocketMQ wrote the files. Omits the offsets if the saved state is damaged. */
  readState(): Partial<QueueState> {
    try {
      const text = readText(this.#parts.files.disk, `${this.#own}/state.json`);
      const { crc, ...state } = { ...NEW_STATE, ...(JSON.parse(text) as { crc?: number }) };
      const hasOffsets = [state.copiedEnd, state.cleanEnd, state.reliedEnd].every(
        Number.isSafeInteger,
      );
      if (hasOffsets && (crc === undefined || crc === crcOf(state))) return state;
      // Keep the flags. An earlier version may have changed them without updating the checksum.
      return { lacksKeys: state.lacksKeys, isDamaged: state.isDamaged };
    } catch (error) {
      if (error instanceof SyntaxError) return {};
      throw error;
    }
  }

  saveState(state: QueueState): void {
    replaceFile(this.#parts.files.disk, `${this.#own}/state.json`, encode(state));
  }

  beginNext(): void {
    this.settle();
    const { disk } = this.#parts.files;
    for (const folder of [this.next.records, this.next.units]) makeDurableFolder(disk, folder);
  }

  /** Replaces the files in `live` with the files in `next`, which must be on disk already. */
  useNext(state: QueueState): void {
    const { files } = this.#parts;
    replaceFile(files.disk, `${this.#own}/new/state.json`, encode(state));
    this.#move(`${this.#own}/new`, `${this.#own}/ready`);
    this.settle();
  }

  /** Completes or undoes an interrupted replacement. */
  settle(): void {
    const { disk } = this.#parts.files;
    discard(this.#parts, `${this.#own}/new`);
    const ready = `${this.#own}/ready`;
    if (!disk.exists(ready)) return;
    const places = { ...this.live, 'state.json': `${this.#own}/state.json` };
    for (const [name, place] of Object.entries(places)) {
      if (!disk.exists(`${ready}/${name}`)) continue;
      discard(this.#parts, place);
      this.#move(`${ready}/${name}`, place);
    }
    discard(this.#parts, ready);
  }

  #move(from: string, to: string): void {
    const { files } = this.#parts;
    files.closeIn(from);
    makeDurableFolder(files.disk, parentOf(to));
    files.disk.rename(from, to);
    for (const folder of new Set([to, from].map(parentOf))) {
      syncOrEnd(() => files.disk.syncFolder(folder));
    }
  }
}

function encode(state: QueueState): string {
  return JSON.stringify({ ...state, crc: crcOf(state) });
}

function crcOf({ cleanEnd, copiedEnd, reliedEnd }: QueueState): number {
  const bytes = Buffer.from(`${copiedEnd} ${cleanEnd} ${reliedEnd}`);
  return crc32(bytes, 0, bytes.length);
}

function discard({ files, remover }: PairsParts, path: string): void {
  if (!files.disk.exists(path)) return;
  files.closeIn(path);
  remover.discard(path);
  syncOrEnd(() => files.disk.syncFolder(parentOf(path)));
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

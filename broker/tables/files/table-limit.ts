/**
 * The limit for the number of topics or of consumer groups. Entries that are created automatically on
 * first use may fill only three quarters of the limit, so that a careless client leaves room for
 * administrators. The limit does not apply to existing entries, to entries copied from the master, or
 * to entries that the broker must add for either of those.
 */
import type { NoteRefusal } from '../../../network/remoting/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import type { Clock, Disk } from '../../../runtime/mod.ts';

const MEMORY_PER_ENTRY = 16_384;
/** One queue is allowed per this many bytes of memory. A queue in use needs 2.5 KiB. */
const MEMORY_PER_QUEUE = 4096;
const DEFAULT_MAX = 500_000;
const FIRST_USE_SHARE = 3 / 4;

/** `move`: an administrator of the cluster moves queues here from another broker group. */
export type Creator = 'firstUse' | 'administrator' | 'move';

/** Throws a `Failure` if the table may not grow to `size` entries by adding `name`. */
export type TableLimit = (size: number, name: string, creator: Creator) => void;

/** Throws a `Failure` if the tenant of this topic or group has used up its share of the table. */
export type RequireShare = (
  name: string,
  table: {
    readonly noun: string;
    readonly size: number;
    readonly sizeMax: number;
    readonly entries: () => Iterable<readonly [name: string, amount: number]>;
  },
) => void;

export const NO_LIMIT: TableLimit = () => undefined;

const nouns = { topicsMax: 'topic', consumerGroupsMax: 'consumer group' } as const;
type Option = keyof typeof nouns;

export interface TableLimitParts {
  readonly config: Readonly<Record<Option, number>>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly memoryBytes: number;
  readonly heap: HeapGuard;
  readonly noteRefusal: NoteRefusal;
}

export function tableLimit(option: Option, parts: TableLimitParts): TableLimit {
  const { config, memoryBytes, noteRefusal } = parts;
  const byMemory = Math.min(DEFAULT_MAX, Math.floor(memoryBytes / MEMORY_PER_ENTRY));
  return (size, name, creator) => {
    const max = config[option] || byMemory;
    const allowed = allowedFor(creator, max);
    if (config[option] === 0 && parts.heap.isFull) {
      noteRefusal('heap', { name });
      throw new Failure('NoPermission', `Cannot create ${nouns[option]} ${name}: ${HEAP_IS_FULL}`);
    }
    if (size <= allowed) return;
    noteRefusal(option, { name, allowed });
    const how = creator === 'firstUse' ? ' by their first use' : '';
    throw new Failure(
      'NoPermission',
      `Cannot create ${nouns[option]} ${name}: this broker takes at most ${allowed}${how}. Delete some, or raise ${option} (${max})`,
    );
  };
}

/** Limits the total number of queues, unless `topicsMax` is set. */
export function queueLimit({ config, memoryBytes, noteRefusal }: TableLimitParts): TableLimit {
  const max = Math.floor(memoryBytes / MEMORY_PER_QUEUE);
  return (queues, name, creator) => {
    const allowed = allowedFor(creator, max);
    if (config.topicsMax > 0 || queues <= allowed) return;
    noteRefusal('topicsMax', { name, queues, allowed });
    throw new Failure(
      'NoPermission',
      `Cannot set topic ${name}: the topics would have ${queues} queues, and this broker has memory for ${allowed}. Delete some, or give it more memory`,
    );
  };
}

function allowedFor(creator: Creator, max: number): number {
  return creator === 'firstUse' ? Math.floor(max * FIRST_USE_SHARE) : max;
}

/** Above this ratio the heap counts as full. A GC runs about halfway from live size to limit. */
const FULL_RATIO = 0.8;
/** How long the heap still counts as full afterwards, because it looks emptier right after a GC. */
const HOLD_MS = 10_000;

/**
 * Stops all tables from taking new entries while the heap is nearly full, so that the broker can keep
 * serving the existing ones. Each table has its own limit, but together they can still fill the heap.
 */
export class HeapGuard {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #disk: Pick<Disk, 'measureHeap'>;
  #fullUntilMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, disk: Pick<Disk, 'measureHeap'>) {
    this.#clock = clock;
    this.#disk = disk;
  }

  get isFull(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#disk.measureHeap() > FULL_RATIO) this.#fullUntilMs = nowMs + HOLD_MS;
    return nowMs < this.#fullUntilMs;
  }
}

export const HEAP_IS_FULL =
  'the heap of this broker is nearly full. Delete some topics or groups, or give it more memory';

/**
 * Keeps consumers from skipping messages after the end of the log was lost, for example in a power cut
 * or in a failover to a slave that was behind. They may have read the lost messages, and the new
 * master gives the same queue offsets to new ones.
 *
 * Until a group has pulled from a queue of the new master, its offset cannot be beyond the end that
 * the queue had at the takeover, unless it has looked that offset up. Otherwise it is set back.
 */
import { isSystemTopic } from '../../protocol/mod.ts';
import type { ServerConnection } from '../../remoting/mod.ts';
import {
  type Clock,
  DiskError,
  type Log,
  SampledWarning,
  SlicedJob,
  type Slices,
  type Timer,
} from '../../runtime/mod.ts';
import type { ConsumeQueue, MessageStore } from '../../store/mod.ts';
import type { RoleService } from '../role.ts';
import type { Topics } from '../topics/topics.ts';
import { type ConsumerOffsets, halvesOf } from './consumer-offsets.ts';

/** Running consumers find the new master long before this time has passed. */
const WATCH_MS = 600_000;
/** The check of each may open a file. */
const QUEUES_PER_SLICE = 16;
const SET_BACK = 'Set a group back: it had read messages that this master does not have';

export interface LostOffsetsParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly store: Pick<MessageStore, 'writtenEnd'>;
  readonly topics: Pick<Topics, 'find'>;
  readonly offsets: ConsumerOffsets;
  readonly replication: { readonly mayLackConsumed: boolean };
}

export interface GroupQueue {
  readonly topic: string;
  readonly group: string;
  readonly queueId: number;
}

interface Pull {
  readonly connection: ServerConnection;
  readonly offset: number;
  /** 0 if it does not wait. */
  readonly deadlineMs: number;
}

export class LostOffsets implements RoleService {
  readonly #parts: LostOffsetsParts;
  readonly #warning: SampledWarning;
  readonly #savedCheck: SlicedJob;
  /** The queues in which a group's offset is known to be from this log. */
  readonly #trusted = new Set<string>();
  /** Connections that have looked up an offset here. */
  readonly #informed = new WeakSet<ServerConnection>();
  /** The end of the log at the takeover. */
  #logEnd = 0;
  #timer: Timer | undefined;

  constructor(parts: LostOffsetsParts) {
    this.#parts = parts;
    this.#warning = new SampledWarning(parts, SET_BACK);
    this.#savedCheck = new SlicedJob(parts.clock);
  }

  get isWatching(): boolean {
    return this.#timer !== undefined;
  }

  start(): void {
    const { clock, replication, store } = this.#parts;
    if (!replication.mayLackConsumed) return;
    this.#logEnd = store.writtenEnd;
    this.#timer = clock.after(WATCH_MS, () => this.stop());
    this.#savedCheck.start(this.#checkSaved());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#savedCheck.cancel();
    this.#trusted.clear();
  }

  noteLookup(connection: ServerConnection): void {
    if (this.isWatching) this.#informed.add(connection);
  }

  /** Returns the offset that the group may commit instead of `offset`. */
  limitCommit(place: GroupQueue, offset: number, connection: ServerConnection): number {
    const end = this.#findPassedEnd(place, offset);
    if (end === undefined) return offset;
    if (!this.#informed.has(connection)) return end;
    this.#trusted.add(keyOf(place));
    return offset;
  }

  /** Resets the group if `offset` is from the lost log. The pull then gets the new offset. */
  checkPull(place: GroupQueue, { connection, deadlineMs, offset }: Pull): void {
    const { offsets } = this.#parts;
    const { topic, group, queueId } = place;
    const committed = offsets.find(topic, group, queueId);
    // Tools read at any offset. Unlike consumers, they neither commit nor wait for messages.
    if (committed === undefined && deadlineMs === 0) return;
    const end = this.#findPassedEnd(place, offset);
    if (end === undefined || this.#informed.has(connection)) {
      this.#trusted.add(keyOf(place));
      return;
    }
    // A client that is moved drops the messages that it has pulled and not yet consumed.
    const to = Math.min(committed ?? end, end);
    offsets.reset(topic, group, queueId, to);
    this.#warning.raise({ ...place, from: offset, to });
  }

  /** The file of offsets may be newer than the log, and a group may not run now. */
  *#checkSaved(): Slices {
    const { offsets } = this.#parts;
    let checked = 0;
    for (const [key, queues] of offsets.toBody().offsetTable) {
      const [topic, group] = halvesOf(key);
      for (const queueId of queues.keys()) {
        if (++checked % QUEUES_PER_SLICE === 0) yield 'pause';
        const place = { topic, group, queueId };
        const from = offsets.find(topic, group, queueId) ?? 0;
        const to = this.#findPassedEnd(place, from);
        if (to === undefined) continue;
        offsets.commit(topic, group, queueId, to);
        this.#warning.raise({ ...place, from, to });
      }
    }
  }

  /** The end of the queue at the takeover, if `offset` is beyond it and cannot be from this log. */
  #findPassedEnd(place: GroupQueue, offset: number): number | undefined {
    const { offsets, topics } = this.#parts;
    const { topic, group, queueId } = place;
    if (!this.isWatching || isSystemTopic(topic)) return undefined;
    if (this.#trusted.has(keyOf(place))) return undefined;
    const stored = topics.find(topic)?.stored;
    // The offsets of a closed topic are about to change.
    if (stored === undefined || stored.isClosed) return undefined;
    const end = endAt(stored.queue(queueId), this.#logEnd);
    if ((offsets.findReset(topic, group, queueId) ?? 0) > end) {
      this.#trusted.add(keyOf(place));
      return undefined;
    }
    return offset > end ? end : undefined;
  }
}

function keyOf({ topic, group, queueId }: GroupQueue): string {
  return `${topic}@${group}@${queueId}`;
}

/** The next offset of the queue when the log ended at `logEnd`; infinite if it cannot be read. */
function endAt(queue: ConsumeQueue, logEnd: number): number {
  let [low, high]: [number, number] = [queue.minOffset, queue.maxOffset];
  try {
    if (low === high || queue.lastRecord < logEnd) return queue.nextOffset;
    while (low < high) {
      const middle = low + Math.floor((high - low) / 2);
      if (queue.logOffsetOf(middle) < logEnd) low = middle + 1;
      else high = middle;
    }
    return low;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return Number.POSITIVE_INFINITY;
  }
}

/**
 * Keeps consumers from skipping messages after the end of the log was lost, for example in a power cut
 * or in a failover to a slave that was behind. They may have read the lost messages, and the new
 * master gives the same queue offsets to new ones.
 *
 * Until a group has pulled from a queue of the new master, its offset cannot be beyond the end that
 * the queue had at the takeover, unless it has looked that offset up. Otherwise it is set back.
 */
import { halvesOf, isSystemTopic } from '../../protocol/mod.ts';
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
import { type ConsumeQueue, firstFrom } from '../../store/mod.ts';
import type { Topics } from '../topics/topics.ts';
import { type ConsumerOffsets } from './consumer-offsets.ts';

/** Running consumers find the new master long before this time has passed. */
const WATCH_MS = 600_000;
/** The check of a queue may open a file. */
const QUEUES_PER_SLICE = 16;
const SET_BACK = 'Set a group back: it may have read messages that this master does not have';
/** In place of an offset: the connection may seek to any offset of the queue. */
const ANY_OFFSET = -1;

/** A master has taken over with a log that may lack messages which consumers have read. */
export interface LogLoss {
  readonly logEnd: number;
  readonly wallMs: number;
  /** False if an earlier process has taken over. */
  readonly isNew: boolean;
}

export interface LostOffsetsParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly topics: Pick<Topics, 'find'>;
  readonly offsets: ConsumerOffsets;
  readonly replication: { readonly lastLoss: LogLoss | undefined };
}

interface Queue {
  readonly topic: string;
  readonly queueId: number;
}

export interface GroupQueue extends Queue {
  readonly group: string;
}

export class LostOffsets {
  readonly #parts: LostOffsetsParts;
  readonly #warning: SampledWarning;
  readonly #savedCheck: SlicedJob;
  /** The queues in which a group's offset is known to be from this log. */
  readonly #trusted = new Set<string>();
  /** The offset that a connection was last told, by queue. */
  #told = new WeakMap<ServerConnection, Map<string, number>>();
  #loss: LogLoss | undefined;
  #timer: Timer | undefined;

  constructor(parts: LostOffsetsParts) {
    this.#parts = parts;
    this.#warning = new SampledWarning(parts, SET_BACK);
    this.#savedCheck = new SlicedJob(parts.clock);
  }

  get isWatching(): boolean {
    return this.#loss !== undefined;
  }

  start(): void {
    const { clock, replication } = this.#parts;
    const loss = replication.lastLoss;
    const leftMs = Math.min(WATCH_MS, (loss?.wallMs ?? 0) + WATCH_MS - clock.wallMs());
    if (loss === undefined || leftMs <= 0) return;
    this.#loss = loss;
    this.#timer = clock.after(leftMs, () => this.stop());
    if (loss.isNew) this.#savedCheck.start(this.#checkSaved());
  }

  stop(): void {
    this.#loss = undefined;
    this.#timer?.cancel();
    this.#savedCheck.cancel();
    this.#trusted.clear();
    this.#told = new WeakMap();
  }

  /**
   * Without `offset`, the connection may go to any offset of the queue. The end of a queue permits
   * only itself, because programs also ask for it to show their lag.
   */
  noteLookup(connection: ServerConnection, queue: Queue, offset = ANY_OFFSET): void {
    if (!this.isWatching) return;
    const told = this.#told.get(connection) ?? new Map<string, number>();
    if (told.get(queueKeyOf(queue)) !== ANY_OFFSET) told.set(queueKeyOf(queue), offset);
    this.#told.set(connection, told);
  }

  /** Like `commitUnlessReset`, but an offset from the lost log counts only up to the end. */
  commit(place: GroupQueue, offset: number, connection: ServerConnection): boolean {
    const limited = this.#limitCommit(place, offset, connection);
    return this.#parts.offsets.commitUnlessReset(place.topic, place.group, place.queueId, limited);
  }

  /**
   * A commit that was made at a slave. It may arrive after the group was set back, so only an
   * accepted commit beyond the end shows that the group reads this log.
   */
  commitFromSlave({ topic, group, queueId }: GroupQueue, offset: number): void {
    const { offsets } = this.#parts;
    const end = this.#findEnd({ topic, queueId }) ?? offset;
    const isChecked = (offsets.find(topic, group, queueId) ?? 0) > end;
    offsets.commitUnlessReset(topic, group, queueId, isChecked ? offset : Math.min(offset, end));
  }

  #limitCommit(place: GroupQueue, offset: number, connection: ServerConnection): number {
    const end = this.#findExceededEnd(place, offset);
    if (end === undefined) return offset;
    if (!this.#wasTold(connection, place, offset)) return end;
    this.#trusted.add(keyOf(place));
    return offset;
  }

  /** Resets the group if `offset` is from the lost log. The pull then gets the new offset. */
  checkPull(place: GroupQueue, offset: number, connection: ServerConnection): void {
    const end = this.#findExceededEnd(place, offset);
    if (end === undefined || this.#wasTold(connection, place, offset)) {
      this.#trusted.add(keyOf(place));
      return;
    }
    const { offsets } = this.#parts;
    const { topic, group, queueId } = place;
    // A client that is moved drops the messages that it has pulled and not yet consumed.
    const to = Math.min(offsets.find(topic, group, queueId) ?? 0, end);
    offsets.reset(topic, group, queueId, to);
    this.#warning.raise({ ...place, from: offset, to });
  }

  #wasTold(connection: ServerConnection, queue: Queue, offset: number): boolean {
    const told = this.#told.get(connection)?.get(queueKeyOf(queue));
    return told === ANY_OFFSET || told === offset;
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
        const to = this.#findExceededEnd(place, from);
        if (to === undefined) continue;
        offsets.commit(topic, group, queueId, to);
        this.#warning.raise({ ...place, from, to });
      }
    }
  }

  /** The end of the queue at the takeover, if `offset` is beyond it and cannot be from this log. */
  #findExceededEnd(place: GroupQueue, offset: number): number | undefined {
    if (!this.isWatching || this.#trusted.has(keyOf(place))) return undefined;
    const end = this.#findEnd(place);
    if (end === undefined) return undefined;
    if (!this.#isExempt(place, end)) return offset > end ? end : undefined;
    this.#trusted.add(keyOf(place));
    return undefined;
  }

  /** The end of the queue at the takeover; undefined if the queue is not watched. */
  #findEnd({ topic, queueId }: Queue): number | undefined {
    const stored = this.#parts.topics.find(topic)?.stored;
    if (this.#loss === undefined || stored === undefined) return undefined;
    // The offsets of a closed topic are about to change.
    if (stored.isClosed || isSystemTopic(topic)) return undefined;
    return endAt(stored.queue(queueId), this.#loss.logEnd);
  }

  #isExempt({ topic, group, queueId }: GroupQueue, end: number): boolean {
    const { offsets } = this.#parts;
    const committed = offsets.find(topic, group, queueId);
    // Without a commit, nobody knows from where the group could go on without skipping.
    if (committed === undefined) return true;
    // An earlier process has accepted this commit.
    if (committed > end && this.#loss?.isNew === false) return true;
    return (offsets.findReset(topic, group, queueId) ?? 0) > end;
  }
}

function queueKeyOf({ topic, queueId }: Queue): string {
  return `${topic}@${queueId}`;
}

function keyOf(place: GroupQueue): string {
  return `${queueKeyOf(place)}@${place.group}`;
}

/** The next offset of the queue when the log ended at `logEnd`; infinite if it cannot be read. */
function endAt(queue: ConsumeQueue, logEnd: number): number {
  const [low, high] = [queue.minOffset, queue.maxOffset];
  try {
    if (low === high || queue.lastRecord < logEnd) return queue.nextOffset;
    return firstFrom(queue, low, logEnd);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return Number.POSITIVE_INFINITY;
  }
}

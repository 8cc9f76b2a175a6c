/**
 * The offset checks after a promotion. One member of a group may stay at the former primary while
 * others use this broker, so each reader (`readers.ts`) is checked separately. An offset does not show
 * which log it came from. So the offset of a pull or a commit is accepted only up to the highest of:
 *
 * - the end that the queue had at the loss;
 * - the group's commit or, for a consumer that keeps its own offsets, its position;
 * - the offsets that this master has given to the same reader.
 *
 * Only accepted offsets become commits and positions, so no message before them was skipped. Another
 * member's pulls are not considered, because that member may stop before it consumes the messages.
 *
 * A position is the offset of a consumer's last accepted pull. The master
 * records it for broadcasting consumers, which never commit, and for a group before its first commit.
 */
import type { ServerConnection } from '../../../network/remoting/mod.ts';
import type { PositionEntry } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import type { Clock, SampledWarning } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import {
  type GroupQueue,
  keyOf,
  type Queue,
  queueKeyOf,
} from '../../tables/offsets/group-queue.ts';
import type { Consumers } from '../consumers.ts';
import type { QueueEnds } from './queue-ends.ts';
import { Readers } from './readers.ts';
import type { SavedCommits } from './saved-commits.ts';

/** How long a client that was moved back may still commit offsets from before the move. */
const STALE_COMMITS_MS = 30_000;

interface ReaderChecksParts {
  readonly clock: Clock;
  readonly store: LogStore;
  readonly consumers: Pick<Consumers, 'find'>;
  readonly offsets: ConsumerOffsets;
  readonly commits: SavedCommits;
  readonly ends: QueueEnds;
  readonly warning: SampledWarning;
  readonly entriesMax: number;
  readonly isPromotion: boolean;
}

/** The answer to a pull whose offset is not accepted. */
export interface SetBack {
  readonly status: 'OFFSET_RESET' | 'NO_MATCHED_MESSAGE';
  readonly from: number;
  readonly to: number;
}

export interface PullAnswer {
  readonly offset: number;
  readonly nextOffset: number;
  readonly isToSlave: boolean;
}

/** The offsets that a reader last looked up in a queue. The reader may or may not move there. */
export interface Lookups {
  /** The reader may continue at exactly `end` or `byTime`. */
  readonly end?: number;
  readonly byTime?: number;
  /** Set if the reader asked for the queue's start, as before a `seek`. It may then pull anywhere. */
  readonly maySeek?: true;
}

/** An unbroken series of pulls by one reader, for one group and queue. */
interface Reading {
  /** The offset of the last pull, and the highest offset allowed for the next pull. */
  last: number;
  next: number;
  /** The reader was redirected to a slave, so it may come back with a higher offset. */
  isAtSlave?: boolean;
  /** The offset of the first pull, kept until the consumer is identified. */
  readonly uncheckedFrom?: number;
  readonly setBack?: SetBack;
  readonly staleUntilMs?: number;
}

/** Where a consumer continues: its group's committed offset, the key of its position, or unknown. */
type Progress = number | string | undefined;

interface Beginning {
  readonly connection: ServerConnection;
  /** The reader has read from `first` to `offset`. `first` is the offset to check. */
  readonly first: number;
  readonly offset: number;
  readonly progress: Progress;
  readonly isLite: boolean;
}

export class ReaderChecks {
  readonly #parts: ReaderChecksParts;
  readonly #readings: ByConnection<Reading>;
  readonly #lookups: ByConnection<Lookups>;
  readonly #readers = new Readers();

  constructor(parts: ReaderChecksParts) {
    this.#parts = parts;
    this.#readings = new ByConnection(parts.entriesMax);
    this.#lookups = new ByConnection(parts.entriesMax);
  }

  forgetClosed(): void {
    this.#readings.forgetClosed();
    this.#lookups.forgetClosed();
    this.#readers.forgetClosed();
  }

  noteClient(connection: ServerConnection, clientId: string): void {
    this.#readers.noteClient(connection, clientId);
  }

  noteLookup(connection: ServerConnection, queue: Queue, lookup: Lookups): void {
    const reader = this.#readers.of(connection);
    const key = queueKeyOf(queue);
    this.#lookups.set(reader, key, { ...this.#lookups.find(reader, key), ...lookup });
  }

  limitCommit(place: GroupQueue, offset: number, connection: ServerConnection): number {
    const { commits, ends } = this.#parts;
    const committed = commits.find(place) ?? 0;
    if (offset <= committed || this.#hasRead(connection, place, offset)) return offset;
    if (this.#wasTold(connection, place, offset)) return offset;
    return Math.min(offset, Math.max(committed, ends.atLoss(place)));
  }

  /** Whether the reader was just moved back, and may still commit its former offset. */
  mayBeStale(connection: ServerConnection, place: GroupQueue, offset: number): boolean {
    const { setBack, staleUntilMs = -Infinity } = this.#findReading(connection, place) ?? {};
    return offset <= (setBack?.from ?? 0) && this.#parts.clock.monotonicMs() < staleUntilMs;
  }

  /** Undefined if the pull may be served. */
  checkPull(
    place: GroupQueue,
    offset: number,
    connection: ServerConnection,
    isLite: boolean,
  ): SetBack | undefined {
    const progress = this.#findProgress(place, connection);
    const former = this.#findReading(connection, place);
    const goesOn = former !== undefined && continues(former, offset, typeof progress === 'number');
    if (goesOn && former.uncheckedFrom === undefined) {
      moveTo(former, offset);
      this.#notePosition(progress, former);
      return undefined;
    }
    const first = (goesOn ? former.uncheckedFrom : undefined) ?? offset;
    const begun = this.#begin(place, { connection, first, offset, progress, isLite });
    this.#readings.set(this.#readers.of(connection), keyOf(place), begun);
    const key = typeof progress === 'string' ? progress : begun.setBack && unidentifiedKeyOf(place);
    this.#notePosition(key, begun);
    return begun.setBack;
  }

  noteAnswer(place: GroupQueue, connection: ServerConnection, answer: PullAnswer): void {
    const reading = this.#findReading(connection, place);
    if (reading === undefined || answer.offset > reading.next) return;
    reading.next = Math.max(reading.next, answer.nextOffset);
    reading.isAtSlave = answer.isToSlave;
  }

  #findReading(connection: ServerConnection, place: GroupQueue): Reading | undefined {
    return this.#readings.find(this.#readers.of(connection), keyOf(place));
  }

  #wasTold(connection: ServerConnection, queue: Queue, offset: number): boolean {
    const lookups = this.#lookups.find(this.#readers.of(connection), queueKeyOf(queue));
    return lookups?.maySeek === true || lookups?.end === offset || lookups?.byTime === offset;
  }

  #hasRead(connection: ServerConnection, place: GroupQueue, offset: number): boolean {
    const { offsets } = this.#parts;
    // With `vipChannelEnabled`, a client commits at the port that takes no pulls.
    if (connection.listener.codes?.has(brokerRequests.PULL_MESSAGE.code) === false) {
      return offset <= (offsets.pulledQueues(place.topic, place.group).get(place.queueId) ?? 0);
    }
    const reading = this.#findReading(connection, place);
    if (reading === undefined || reading.uncheckedFrom !== undefined) return false;
    return !this.mayBeStale(connection, place, offset) && continues(reading, offset, true);
  }

  #findProgress(place: GroupQueue, connection: ServerConnection): Progress {
    const { commits, consumers, isPromotion } = this.#parts;
    const group = consumers.find(place.group);
    const member = group?.members.get(connection);
    if (group?.messageModel === 'BROADCASTING' && isPromotion) {
      return member && `${keyOf(place)}@${member.clientId}`;
    }
    return commits.find(place) ?? (member && `${keyOf(place)}@`);
  }

  #begin(place: GroupQueue, pull: Beginning): Reading {
    const { clock, ends, offsets, warning } = this.#parts;
    const { topic, group, queueId } = place;
    const { connection, first, isLite, offset, progress } = pull;
    const reset = offsets.findReset(topic, group, queueId);
    if (reset !== undefined) return { last: reset, next: reset };
    const to = this.#wasTold(connection, place, first)
      ? first
      : this.#startOf(place, first, progress);
    if (to === first) return { last: offset, next: offset };
    // Check later, when a heartbeat or a commit has identified the reader. Otherwise each new
    // connection would get all messages again.
    if (progress === undefined && offset <= ends.now(place)) {
      return { last: offset, next: offset, uncheckedFrom: first };
    }
    warning.raise({ topic, group, queueId, from: offset, to });
    // `OFFSET_RESET` makes a client drop its pulled messages, so use it only if a commit exists.
    const status = typeof progress === 'number' ? 'OFFSET_RESET' : 'NO_MATCHED_MESSAGE';
    const staleMs = isLite || status !== 'OFFSET_RESET' ? STALE_COMMITS_MS : 0;
    const setBack = { status, from: offset, to } as const;
    return { last: to, next: to, setBack, staleUntilMs: clock.monotonicMs() + staleMs };
  }

  #startOf(place: GroupQueue, offset: number, progress: Progress): number {
    const { ends, offsets } = this.#parts;
    if (typeof progress === 'number') {
      return offset <= progress || offset <= ends.atLoss(place) ? offset : progress;
    }
    const { positions } = offsets.lossTables;
    const start = safeStartOf(positions.entryOf(progress ?? ''), offset, ends.atLoss(place));
    return repeatSetBack(positions.entryOf(unidentifiedKeyOf(place))?.setBack, start);
  }

  #notePosition(progress: Progress, reading: Reading): void {
    if (typeof progress !== 'string') return;
    const { offsets, store } = this.#parts;
    const former = offsets.lossTables.positions.entryOf(progress);
    const position = positionAfter(former, reading, store.writtenEnd);
    if (position !== undefined) offsets.lossTables.notePosition(progress, position);
  }
}

/**
 * The position key for a reader that was moved back, but has no position key of its own yet. A later
 * heartbeat may identify the reader as a broadcasting consumer.
 */
function unidentifiedKeyOf(place: GroupQueue): string {
  return `${keyOf(place)}@?`;
}

function continues({ isAtSlave, last, next }: Reading, offset: number, mayGoBack: boolean) {
  return (mayGoBack || offset >= last) && (isAtSlave === true || offset <= next);
}

function moveTo(reading: Reading, offset: number): void {
  reading.last = offset;
  reading.next = Math.max(reading.next, offset);
  reading.isAtSlave = false;
}

type Move = PositionEntry['setBack'];

/** The offset at which to serve a consumer that asks for `offset`, so that it skips nothing. */
function safeStartOf(
  position: PositionEntry | undefined,
  offset: number,
  endAtLoss: number,
): number {
  const start = Math.min(offset, Math.max(position?.next ?? 0, endAtLoss));
  return repeatSetBack(position?.setBack, start);
}

/**
 * Repeats an earlier move back (`setBack`) if `start` is within its range. A Java client never lowers
 * the offset in its local file, so after a restart it may again ask for an offset of the lost log.
 */
function repeatSetBack(setBack: Move, start: number): number {
  return setBack !== undefined && start <= setBack.from ? Math.min(start, setBack.to) : start;
}

/** The position after a pull; undefined if it stays the same. */
function positionAfter(
  former: PositionEntry | undefined,
  pull: { readonly last: number; readonly setBack?: Move },
  logEnd: number,
): PositionEntry | undefined {
  const setBack = joinSetBacks(former?.setBack, pull.setBack);
  if (former?.next === pull.last && former.setBack?.from === setBack?.from) return undefined;
  return { next: pull.last, at: logEnd, setBack };
}

function joinSetBacks(former: Move, later: Move): Move {
  if (later === undefined) return former;
  const { from, to } = former !== undefined && later.to <= former.from ? former : later;
  return { from: Math.max(from, later.from), to: Math.min(to, later.to) };
}

interface Connection {
  readonly closed: boolean;
}

/** Values by connection and key. When it is full, the connection with the most values is cleared. */
export class ByConnection<V> {
  readonly #tables = new Map<Connection, Map<string, V>>();
  readonly #sizeMax: number;
  #size = 0;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  find(connection: Connection, key: string): V | undefined {
    return this.#tables.get(connection)?.get(key);
  }

  set(connection: Connection, key: string, value: V): void {
    if (this.find(connection, key) === undefined) {
      if (this.#size >= this.#sizeMax) this.#makeRoom();
      this.#size++;
    }
    const table = this.#tables.get(connection) ?? new Map<string, V>();
    this.#tables.set(connection, table.set(key, value));
  }

  forgetClosed(): void {
    for (const connection of this.#tables.keys()) if (connection.closed) this.#forget(connection);
  }

  #makeRoom(): void {
    this.forgetClosed();
    if (this.#size < this.#sizeMax) return;
    const [largest] = [...this.#tables].reduce((one, other) =>
      other[1].size > one[1].size ? other : one,
    );
    this.#forget(largest);
  }

  #forget(connection: Connection): void {
    this.#size -= this.#tables.get(connection)?.size ?? 0;
    this.#tables.delete(connection);
  }
}

/**
 * Keeps consumers from skipping messages after the end of the log was lost: in a power cut, a failover
 * to a slave that was behind, or the promotion of a standby. They may have read the lost messages, and
 * the new master gives the same queue offsets to new ones (ADR 68).
 *
 * An offset does not tell from which log it is. So a pull or a commit counts only up to the highest of:
 *
 * - the end that the queue had at the loss;
 * - the group's commit or, for a consumer that keeps its own offsets, the position of its last pull;
 * - what this master has told the same connection.
 *
 * Only offsets that count become commits and positions, so no message before those was skipped.
 *
 * Within a site, no member of a group stays at the former master. So there, one good pull ends the
 * checks of that group in the queue.
 */
import { isDeepStrictEqual } from 'node:util';
import type { LossEntry, PositionEntry } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type DecodedRecord,
  halvesOf,
  isSystemTopic,
  offsetMessageId,
  PROPERTY,
  parseProperties,
  TOOLS_GROUP,
} from '../../protocol/mod.ts';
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
import { type ConsumeQueue, firstFrom, type MessageStore, searchQueue } from '../../store/mod.ts';
import type { Consumers } from '../clients/consumers.ts';
import type { Topics } from '../topics/topics.ts';
import { ByConnection } from './by-connection.ts';
import type { ConsumerOffsets } from './consumer-offsets.ts';
import { lossAfter, type Takeover } from './loss-watch.ts';

const HOUR_MS = 3_600_000;
const TICK_MS = 10_000;
/** A client that keeps its pulled messages when it is set back commits their offsets for a while. */
const STALE_COMMITS_MS = 30_000;
/** The limit is one entry for this much memory. An entry needs about a tenth of it. */
const MEMORY_PER_ENTRY = 4096;
/** The check of a queue may open a file. */
const QUEUES_PER_SLICE = 16;
const SET_BACK = 'Set a group back: it may have read messages that this master does not have';
/** In place of an offset: the connection may seek to any offset of the queue. */
const ANY_OFFSET = -1;
const LIMITED_COMMIT =
  'A lower offset was committed: the end of the log was lost, and this connection has not read so far';

export interface LostOffsetsParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly config: { readonly fileReservedTime: number };
  readonly memoryBytes: number;
  readonly store: Pick<MessageStore, 'light' | 'writtenEnd'>;
  readonly topics: Pick<Topics, 'find'>;
  readonly consumers: Pick<Consumers, 'find'>;
  readonly offsets: ConsumerOffsets;
  readonly replication: Takeover;
}

interface Queue {
  readonly topic: string;
  readonly queueId: number;
}

export interface GroupQueue extends Queue {
  readonly group: string;
  /** The commits of light queues are in a table of their own. */
  readonly lightCommit?: number | undefined;
}

/** The answer to a pull whose offset does not count. */
export interface SetBack {
  readonly status: 'OFFSET_RESET' | 'NO_MATCHED_MESSAGE';
  readonly from: number;
  readonly to: number;
}

/** The pulls of a group in a queue over one connection, as long as they leave no gap. */
interface Reading {
  /** The offset of the last pull, and the highest one for the next. */
  last: number;
  next: number;
  /** It was sent to a slave, and comes back with a higher offset. */
  isAtSlave?: boolean;
  /** Where it began, while the consumer is unknown. */
  readonly uncheckedFrom?: number;
  readonly setBack?: SetBack;
  readonly staleUntilMs?: number;
}

export class LostOffsets {
  readonly #parts: LostOffsetsParts;
  readonly #warning: SampledWarning;
  readonly #savedCheck: SlicedJob;
  readonly #readings: ByConnection<Reading>;
  /** The offset that a connection has last looked up, by queue. */
  readonly #told: ByConnection<number>;
  /** While the saved commits are compared with the log: its end, and the commits that are done. */
  #saved: { readonly logEnd: number; readonly done: Set<string> } | undefined;
  /** After a loss within a site: the queues in which a group is known to read this log. */
  readonly #trusted = new Set<string>();
  #watch: LossEntry['watch'];
  #timer: Timer | undefined;

  constructor(parts: LostOffsetsParts) {
    this.#parts = parts;
    this.#warning = new SampledWarning(parts, SET_BACK);
    this.#savedCheck = new SlicedJob(parts.clock);
    this.#readings = new ByConnection(parts.memoryBytes / MEMORY_PER_ENTRY);
    this.#told = new ByConnection(parts.memoryBytes / MEMORY_PER_ENTRY);
  }

  get isWatching(): boolean {
    return this.#watch !== undefined;
  }

  /** Whether this is a slave whose master must see each reader. */
  get isMasterWatching(): boolean {
    const { clock, offsets } = this.#parts;
    const { watch } = offsets.lossTables.last;
    return watch !== undefined && !this.isWatching && clock.wallMs() < watch.untilMs;
  }

  start(): void {
    const { clock, config, offsets, replication } = this.#parts;
    const { lossTables } = offsets;
    const retentionMs = config.fileReservedTime * HOUR_MS;
    this.#enter(lossAfter(lossTables.last, replication, clock.wallMs(), retentionMs));
    if (this.#watch === undefined) return;
    const endMs = clock.monotonicMs() + this.#watch.untilMs - clock.wallMs();
    this.#timer = clock.every(TICK_MS, () => this.#tick(endMs));
    if (replication.lastLoss?.isNew !== true) return;
    const { logEnd } = replication.lastLoss;
    lossTables.forgetPositions(logEnd);
    this.#saved = { logEnd, done: new Set() };
    this.#savedCheck.start(this.#checkSaved());
  }

  stop(): void {
    this.#watch = this.#saved = undefined;
    this.#timer?.cancel();
    this.#savedCheck.cancel();
    this.#readings.clear();
    this.#told.clear();
    this.#trusted.clear();
  }

  /**
   * Without `offset`, the connection may go to any offset of the queue. The end of a queue permits
   * only itself, because programs also ask for it to show their lag.
   */
  noteLookup(connection: ServerConnection, queue: Queue, offset = ANY_OFFSET): void {
    if (!this.isWatching || this.#wasTold(connection, queue, offset)) return;
    this.#told.set(connection, queueKeyOf(queue), offset);
  }

  /** Like `commitUnlessReset`, with `limitCommit`. */
  commit(place: GroupQueue, offset: number, connection: ServerConnection): void {
    const limited = this.limitCommit(place, offset, connection);
    this.#parts.offsets.commitUnlessReset(place.topic, place.group, place.queueId, limited);
  }

  /** How much of a commit counts. */
  limitCommit(place: GroupQueue, offset: number, connection: ServerConnection): number {
    if (!this.#watches(place)) return offset;
    const committed = this.#findCommit(place) ?? 0;
    if (offset <= committed || this.#hasRead(connection, place, offset)) return offset;
    if (this.#isTrusted(place) && !this.#mayBeStale(connection, place, offset)) return offset;
    if (this.#wasTold(connection, place, offset)) return offset;
    return Math.min(offset, Math.max(committed, this.#endOf(place)));
  }

  /**
   * A commit that was made at a slave. It may arrive after the group was set back, so only an
   * accepted commit beyond the end shows that the group reads this log.
   */
  commitFromSlave(place: GroupQueue, offset: number): void {
    const end = this.#watches(place) ? this.#endOf(place) : offset;
    const limited = (this.#findCommit(place) ?? 0) > end ? offset : Math.min(offset, end);
    this.#parts.offsets.commitUnlessReset(place.topic, place.group, place.queueId, limited);
  }

  /** Undefined if the pull may be served. Call `noteAnswer` then. */
  checkPull(
    place: GroupQueue,
    offset: number,
    connection: ServerConnection,
    isLite: boolean,
  ): SetBack | undefined {
    if (!this.#watches(place) || this.#isTrusted(place)) return undefined;
    const reset = this.#parts.offsets.findReset(place.topic, place.group, place.queueId);
    const setBack = this.#checkConnection(place, offset, connection, isLite);
    // After a reset into the common log, the next pull must show that the consumer has moved.
    const hasMoved = reset === undefined || reset > this.#endOf(place);
    if (setBack === undefined && hasMoved) this.#trust(place);
    return setBack;
  }

  #checkConnection(
    place: GroupQueue,
    offset: number,
    connection: ServerConnection,
    isLite: boolean,
  ): SetBack | undefined {
    const key = keyOf(place);
    const progress = this.#findProgress(place, connection);
    const former = this.#readings.find(connection, key);
    const goesOn = former !== undefined && continues(former, offset, typeof progress === 'number');
    const first = goesOn ? former.uncheckedFrom : offset;
    const begun =
      first === undefined
        ? undefined
        : this.#begin(place, { connection, first, offset, progress, isLite });
    const reading = begun ?? (former as Reading);
    if (begun === undefined) moveTo(reading, offset);
    else this.#readings.set(connection, key, begun);
    if (typeof progress === 'string') this.#notePosition(progress, reading);
    return begun?.setBack;
  }

  /** The pull from `offset` is answered with `nextOffset`. */
  noteAnswer(
    place: GroupQueue,
    connection: ServerConnection,
    answer: { readonly offset: number; readonly nextOffset: number; readonly isToSlave: boolean },
  ): void {
    const reading = this.isWatching ? this.#readings.find(connection, keyOf(place)) : undefined;
    if (reading === undefined || answer.offset > reading.next) return;
    reading.next = Math.max(reading.next, answer.nextOffset);
    reading.isAtSlave = answer.isToSlave;
  }

  /** Whether a lost message may have had this offset too. */
  isReused(queue: Queue, offset: number): boolean {
    return this.isWatching && offset >= this.#endOf(queue);
  }

  /** Whether a request that has found `message` by its log offset names a lost message instead. */
  isOtherMessage(message: DecodedRecord, ...ids: (string | undefined)[]): boolean {
    if (message.logOffset < (this.#watch?.logEnd ?? Number.POSITIVE_INFINITY)) return false;
    const named = ids.filter((id) => id !== undefined && id !== '');
    const properties = parseProperties(message.properties);
    const own = [
      properties.get(PROPERTY.UNIQUE_KEY),
      properties.get(PROPERTY.ORIGIN_MESSAGE_ID),
      offsetMessageId(message.storeHost, message.logOffset),
    ];
    return named.length > 0 && !named.some((id) => own.includes(id));
  }

  #enter(entry: LossEntry): void {
    const { lossTables } = this.#parts.offsets;
    const { generation, watch } = lossTables.last;
    if (generation !== entry.generation || !isDeepStrictEqual(watch, entry.watch)) {
      lossTables.last = entry;
    }
    this.#watch = entry.watch;
    if (!this.isWatching) lossTables.forgetPositions();
  }

  #tick(endMs: number): void {
    const { clock, offsets } = this.#parts;
    this.#readings.forgetClosed();
    this.#told.forgetClosed();
    // Messages expire by the wall clock.
    const { isPromotion = false, untilMs = 0 } = this.#watch ?? {};
    if (isPromotion ? clock.wallMs() < untilMs : clock.monotonicMs() < endMs) return;
    this.#enter({ generation: offsets.lossTables.last.generation });
    this.stop();
  }

  /** Tools read wherever a person wants. */
  #watches({ group, topic }: GroupQueue): boolean {
    return this.isWatching && group !== TOOLS_GROUP && !isSystemTopic(topic);
  }

  /** Without a commit, nobody knows from where the group could go on. */
  #isTrusted(place: GroupQueue): boolean {
    if (this.#watch?.isPromotion === true) return false;
    if (this.#trusted.has(keyOf(place))) return true;
    const committed = this.#findCommit(place);
    // An earlier process may have accepted a commit beyond the end.
    const isFirst = this.#parts.replication.lastLoss?.isNew === true;
    if (committed !== undefined && (isFirst || committed <= this.#endOf(place))) return false;
    this.#trust(place);
    return true;
  }

  #trust(place: GroupQueue): void {
    const hasRoom = this.#trusted.size < this.#parts.memoryBytes / MEMORY_PER_ENTRY;
    if (hasRoom && this.#watch?.isPromotion === false) this.#trusted.add(keyOf(place));
  }

  #wasTold(connection: ServerConnection, queue: Queue, offset: number): boolean {
    const told = this.#told.find(connection, queueKeyOf(queue));
    return told === ANY_OFFSET || told === offset;
  }

  #hasRead(connection: ServerConnection, place: GroupQueue, offset: number): boolean {
    const { offsets } = this.#parts;
    // With `vipChannelEnabled`, a client commits at the port that takes no pulls.
    if (connection.listener.codes?.has(brokerRequests.PULL_MESSAGE.code) === false) {
      return offset <= (offsets.pulledQueues(place.topic, place.group).get(place.queueId) ?? 0);
    }
    const reading = this.#readings.find(connection, keyOf(place));
    if (reading === undefined || reading.uncheckedFrom !== undefined) return false;
    return !this.#mayBeStale(connection, place, offset) && continues(reading, offset, true);
  }

  #mayBeStale(connection: ServerConnection, place: GroupQueue, offset: number): boolean {
    const { setBack, staleUntilMs = -Infinity } =
      this.#readings.find(connection, keyOf(place)) ?? {};
    return offset <= (setBack?.from ?? 0) && this.#parts.clock.monotonicMs() < staleUntilMs;
  }

  #findProgress(place: GroupQueue, connection: ServerConnection): Progress {
    const group = this.#parts.consumers.find(place.group);
    const member = group?.members.get(connection);
    if (group?.messageModel === 'BROADCASTING' && this.#watch?.isPromotion === true) {
      return member && `${keyOf(place)}@${member.clientId}`;
    }
    return this.#findCommit(place) ?? (member && `${keyOf(place)}@`);
  }

  #begin(place: GroupQueue, pull: Beginning): Reading {
    const { clock, offsets } = this.#parts;
    const { topic, group, queueId } = place;
    const { connection, first, isLite, offset, progress } = pull;
    const reset = offsets.findReset(topic, group, queueId);
    if (reset !== undefined) return { last: reset, next: reset };
    const to = this.#wasTold(connection, place, first)
      ? first
      : this.#startOf(place, first, progress);
    if (to === first) return { last: offset, next: offset };
    // A heartbeat or a commit will tell who it is. Until then, each new connection would repeat all.
    if (progress === undefined && offset <= this.#nextOffsetOf(place)) {
      return { last: offset, next: offset, uncheckedFrom: first };
    }
    this.#warning.raise({ topic, group, queueId, from: offset, to });
    // After a reset, a client drops what it has pulled. Only a commit tells where that begins.
    const status = typeof progress === 'number' ? 'OFFSET_RESET' : 'NO_MATCHED_MESSAGE';
    const staleMs = isLite || status !== 'OFFSET_RESET' ? STALE_COMMITS_MS : 0;
    const setBack = { status, from: offset, to } as const;
    return { last: to, next: to, setBack, staleUntilMs: clock.monotonicMs() + staleMs };
  }

  /** From where a consumer that asks for `offset` skips nothing. */
  #startOf(place: GroupQueue, offset: number, progress: Progress): number {
    if (typeof progress === 'number') {
      return offset <= progress || offset <= this.#endOf(place) ? offset : progress;
    }
    const { positions } = this.#parts.offsets.lossTables;
    const { next = 0, setBack } = positions.entryOf(progress ?? '') ?? {};
    const start = Math.min(offset, Math.max(next, this.#endOf(place)));
    // The offset in the file of a Java client never falls, so it may still be from the lost log.
    return setBack !== undefined && start <= setBack.from ? Math.min(start, setBack.to) : start;
  }

  #notePosition(key: string, reading: Reading): void {
    const { offsets, store } = this.#parts;
    const former = offsets.lossTables.positions.entryOf(key);
    const setBack = joinSetBacks(former?.setBack, reading.setBack);
    if (former?.next === reading.last && former.setBack?.from === setBack?.from) return;
    offsets.lossTables.notePosition(key, { next: reading.last, at: store.writtenEnd, setBack });
  }

  /** The file of offsets may be newer than the log, and a group may not run now. */
  *#checkSaved(): Slices {
    let checked = 0;
    for (const [key, queues] of this.#parts.offsets.toBody().offsetTable) {
      const [topic, group] = halvesOf(key);
      for (const queueId of isSystemTopic(topic) ? [] : queues.keys()) {
        if (++checked % QUEUES_PER_SLICE === 0) yield 'pause';
        this.#findCommit({ topic, group, queueId });
      }
    }
    this.#saved = undefined;
  }

  /** Corrects a saved commit first, if `#checkSaved` has not come to it. */
  #findCommit(place: GroupQueue): number | undefined {
    const { offsets, topics } = this.#parts;
    const { topic, group, queueId } = place;
    const from = place.lightCommit ?? offsets.find(topic, group, queueId);
    if (this.#saved === undefined || this.#saved.done.has(keyOf(place))) return from;
    this.#saved.done.add(keyOf(place));
    const stored = topics.find(topic)?.stored;
    // The offsets of a closed topic are about to change.
    if (from === undefined || stored?.isClosed !== false) return from;
    const to = highestCommit(stored.queue(queueId), this.#saved.logEnd);
    if (from <= to || offsets.findReset(topic, group, queueId) !== undefined) return from;
    offsets.commit(topic, group, queueId, to);
    this.#warning.raise({ topic, group, queueId, from, to });
    return to;
  }

  /**
   * The next offset of the queue when the log ended at `logEnd`. It is too low until that much is
   * confirmed, which causes only repeats. Throws `DiskError`.
   */
  #endOf({ topic, queueId }: Queue, logEnd = this.#watch?.logEnd ?? 0): number {
    const { store, topics } = this.#parts;
    const queue = topics.find(topic)?.stored.queue(queueId);
    if (queue !== undefined) return firstFrom(queue, queue.minOffset, logEnd);
    const light = store.light.find(topic);
    if (light === undefined) return 0;
    const isBefore = (at: number): boolean => (light.read(at, 1)[0]?.logOffset ?? logEnd) < logEnd;
    return searchQueue(light.minOffset, light.maxOffset, isBefore);
  }

  #nextOffsetOf({ topic, queueId }: Queue): number {
    const { store, topics } = this.#parts;
    return topics.find(topic)?.stored.queue(queueId).nextOffset ?? store.light.nextOffset(topic);
  }
}

export function answerToCommit(isTaken: boolean, isLimited: boolean): { remark?: string } {
  if (!isTaken) return { remark: 'Offset has been previously reset' };
  return isLimited ? { remark: LIMITED_COMMIT } : {};
}

/** What tells the progress of a consumer: its group's commit, the key of its position, or nothing. */
type Progress = number | string | undefined;

interface Beginning {
  readonly connection: ServerConnection;
  /** The offset to check. The connection has read from there to `offset`. */
  readonly first: number;
  readonly offset: number;
  readonly progress: Progress;
  readonly isLite: boolean;
}

function continues({ isAtSlave, last, next }: Reading, offset: number, mayGoBack: boolean) {
  return (mayGoBack || offset >= last) && (isAtSlave === true || offset <= next);
}

function moveTo(reading: Reading, offset: number): void {
  reading.last = offset;
  reading.next = Math.max(reading.next, offset);
  reading.isAtSlave = false;
}

function joinSetBacks(former: PositionEntry['setBack'], later: PositionEntry['setBack']) {
  if (later === undefined) return former;
  const { from, to } = former !== undefined && later.to <= former.from ? former : later;
  return { from: Math.max(from, later.from), to: Math.min(to, later.to) };
}

/** Like `#endOf`, but too high in doubt: nearly all saved commits are right. */
function highestCommit(queue: ConsumeQueue, logEnd: number): number {
  try {
    const hasNoNewer = queue.minOffset === queue.maxOffset || queue.lastRecord < logEnd;
    return hasNoNewer ? queue.nextOffset : firstFrom(queue, queue.minOffset, logEnd);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return Number.POSITIVE_INFINITY;
  }
}

function queueKeyOf({ topic, queueId }: Queue): string {
  return `${topic}@${queueId}`;
}

function keyOf(place: GroupQueue): string {
  return `${queueKeyOf(place)}@${place.group}`;
}

/**
 * Delivers delayed messages, those of each level in order. To deliver a message means to store a copy in
 * its real topic. That happens as soon as the message is due, and never earlier.
 *
 * A level sleeps until its first message is due. Progress is recorded when the copies are in the log.
 * If the log loses a copy, the message is delivered again.
 */
import { type PropertyList, type RecordView, SCHEDULE_TOPIC } from '../../../protocol/mod.ts';
import {
  afterDue,
  type Clock,
  continueSoon,
  type InternalErrors,
  type Log,
  type Timer,
} from '../../../runtime/mod.ts';
import {
  type ConsumeQueue,
  LOADING,
  type LoadingReader,
  QueueEntries,
  type QueueStore,
} from '../../../store/mod.ts';
import { dueTimeOf } from '../../storing/delay-levels.ts';
import type { TakenEscapes } from '../../storing/escapes.ts';
import type { Intake } from '../../storing/intake.ts';
import { MessageReader } from '../../storing/message-reader.ts';
import type { SendCounts } from '../../storing/send-counts.ts';
import {
  COPIES_PER_TURN,
  copiesOfTurn,
  copyOf,
  storeMessage,
} from '../../storing/store-message.ts';
import {
  type DeliverySteps,
  type Destination,
  deliver,
  findTarget,
  isOrphan,
} from '../../storing/waiting.ts';
import type { DeletedTopics } from '../../tables/topics/deleted-topics.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { DelayProgress } from './delay-progress.ts';
import { type DelayTopic, firstWaiting } from './delay-topic.ts';

export interface DelayedQueueParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly store: QueueStore;
  readonly topics: Topics;
  readonly deletedTopics: DeletedTopics;
  readonly intake: Intake;
  readonly sent: SendCounts;
  readonly delayTopic: DelayTopic;
  readonly progress: DelayProgress;
  readonly escaped: TakenEscapes;
}

type Route = (properties: PropertyList) => Destination | undefined;

/** The longest wait for the disk. A finished read ends it. */
const LOADING_MS = 1000;
const RETRY_MS = 100;

/** Delivers delayed messages, with one `DelayedQueue` for each delay level. */
export class DelayService {
  readonly #parts: DelayedQueueParts;
  readonly #queues = new Map<number, DelayedQueue>();
  #isRunning = false;

  constructor(parts: DelayedQueueParts) {
    this.#parts = parts;
    parts.store.observe({
      topic: SCHEDULE_TOPIC,
      onArrival: ({ queueId }) => {
        if (this.#isRunning) this.#wake(queueId + 1);
      },
    });
  }

  start(): void {
    const { progress, store } = this.#parts;
    this.#isRunning = true;
    // Levels that are no longer configured may still have messages.
    const stored = store.queuesOf(SCHEDULE_TOPIC).map(({ queueId }) => queueId + 1);
    for (const level of new Set([...stored, ...progress.levels()])) this.#wake(level);
  }

  stop(): void {
    this.#isRunning = false;
    for (const queue of this.#queues.values()) queue.stop();
    this.#queues.clear();
  }

  /** Log offset of the oldest undelivered message, or infinity. This also works on a slave. */
  neededFrom(): number {
    const { progress, store } = this.#parts;
    const waiting = store.queuesOf(SCHEDULE_TOPIC).map((queue) => {
      const first = firstWaiting(store, queue, progress.next(queue.queueId + 1));
      if (first >= queue.maxOffset) return Number.POSITIVE_INFINITY;
      return store.isIntact(queue, first) ? queue.logOffsetOf(first) : 0;
    });
    return Math.min(Number.POSITIVE_INFINITY, ...waiting);
  }

  #wake(level: number): void {
    let queue = this.#queues.get(level);
    if (queue === undefined) {
      queue = new DelayedQueue(this.#parts, level);
      this.#queues.set(level, queue);
    }
    queue.wake();
  }
}

class DelayedQueue {
  readonly #parts: DelayedQueueParts;
  readonly #level: number;
  readonly #elapsed: ElapsedDelay;
  readonly #entry = new QueueEntries();
  readonly #reader: MessageReader;
  readonly #ifLoaded: LoadingReader;
  /** A place is a queue offset. An outcome is 0, or the time to wait before the next attempt. */
  readonly #steps: DeliverySteps<number, number>;
  #next: number;
  /** Number of copies that the log has not confirmed yet. */
  #open = 0;
  #nowMs = 0;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(parts: DelayedQueueParts, level: number) {
    const { clock, delayTopic, progress } = parts;
    this.#parts = parts;
    this.#reader = new MessageReader(parts.store);
    this.#ifLoaded = parts.store.coldReader.openReader(() => this.#isStopped || this.#sleep(0));
    this.#steps = {
      work: 'a delayed message',
      internalErrors: parts.internalErrors,
      escaped: parts.escaped,
      later: RETRY_MS,
      copy: (logOffset, offset) => this.#copy(offset, logOffset, this.#destinationOf),
      postpone: (logOffset, offset) => {
        this.#returnTo(offset);
        return this.#copy(offset, logOffset, this.#longestDelay);
      },
    };
    this.#level = level;
    this.#elapsed = new ElapsedDelay(clock, () => delayTopic.delayMs(level));
    // The queue may end before the saved offset. Continue at its end then, to skip no new message.
    const { nextOffset } = delayTopic.queueOf(level);
    // Use `nextOffset`, not `maxOffset`: a new master may not have dispatched its whole log yet.
    this.#next = Math.min(progress.next(level), nextOffset);
    if (this.#next < progress.next(level)) progress.move(level, this.#next);
  }

  wake(): void {
    if (this.#timer === undefined && !this.#isStopped) this.#sleep(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #sleep(ms: number): void {
    this.#timer?.cancel();
    this.#timer = afterDue(this.#parts.clock, ms, this.#onTime);
  }

  readonly #onTime = (): void => {
    this.#timer = undefined;
    this.#deliverDue();
    this.#parts.progress.noteAppended(this.#level, this.#next);
  };

  #deliverDue(): void {
    const { clock, delayTopic, store } = this.#parts;
    this.#nowMs = clock.wallMs();
    const logEndMax = store.appendedEnd + COPIES_PER_TURN.bytes;
    const queue = delayTopic.queueOf(this.#level);
    if (!queue.isInMemory(this.#next) && this.#loadsEntries(queue)) {
      this.#sleep(LOADING_MS);
      return;
    }
    // The oldest messages may have expired.
    this.#next = firstWaiting(store, queue, this.#next);
    for (let count = 0; this.#next < queue.maxOffset; count++) {
      const entry = this.#entry;
      queue.entries(this.#next, COPIES_PER_TURN.messages, entry);
      // Instead of a message, an entry can be a placeholder for a message that the log has lost.
      const isMessage = entry.count > 0 && entry.isMessage(0);
      if (count >= copiesOfTurn(this.#parts.intake) || store.appendedEnd >= logEndMax) {
        this.#timer?.cancel();
        this.#timer = continueSoon(clock, this.#onTime);
        return;
      }
      const waitMs = isMessage ? this.#deliver(this.#next, entry.logOffset(0)) : this.#skip();
      if (waitMs > 0) {
        this.#sleep(waitMs);
        return;
      }
    }
  }

  /** Loads from disk the queue entries that one turn may need. Returns true if the caller must wait. */
  #loadsEntries(queue: ConsumeQueue): boolean {
    const read = (): void => {
      const first = queue.isRemoved
        ? queue.maxOffset
        : firstWaiting(this.#parts.store, queue, this.#next);
      queue.logOffsetOf(first);
      queue.logOffsetOf(Math.min(first + COPIES_PER_TURN.messages, queue.maxOffset - 1));
    };
    return this.#ifLoaded(read) === LOADING;
  }

  /** Delivers the message at `logOffset`. Returns 0, or the time to wait before the next attempt. */
  #deliver(offset: number, logOffset: number): number {
    const waitMs = deliver(this.#steps, logOffset, offset);
    if (waitMs > 0) this.#returnTo(offset);
    return waitMs;
  }

  /** Makes sure that the message at `offset` is tried again. */
  #returnTo(offset: number): void {
    this.#next = Math.min(this.#next, offset);
  }

  #copy(offset: number, logOffset: number, route: Route): number {
    const { deletedTopics, escaped, intake, log, sent } = this.#parts;
    if (escaped.hasDelayed(this.#level, offset, logOffset)) return this.#skip();
    const entryMs = Number(this.#entry.tagsCode(0));
    const message = this.#findDue(offset, logOffset, entryMs);
    if (typeof message === 'number') return message;
    if (message && isOrphan(deletedTopics, message, this.#reader.properties)) return this.#skip();
    const destination = message && route(this.#reader.properties);
    if (message === undefined || destination === undefined) {
      if (!this.#isIntact(offset)) return RETRY_MS;
      log.warn('Skipped a delayed message that is missing or names no topic', { logOffset });
      this.#passOver();
      return 0;
    }
    // Increment `#next` before storing. During the append, the log may report earlier copies as lost.
    // That lowers `#next`, and a later increment would skip a message.
    this.#next++;
    const copy = copyOf(message, destination);
    if (storeMessage(intake, copy) !== 'stored') return RETRY_MS;
    this.#open++;
    intake.spans?.copied({ dueMs: this.#dueMsOf(message, entryMs) });
    const { logEnd } = intake.output;
    sent.delivered(copy.topic, logEnd - intake.output.logOffset);
    intake.whenStored((result) =>
      this.#onResult(offset, result === 'lost' && !this.#isStillInLog(logEnd)),
    );
    return 0;
  }

  /** Returns the message if it is due, or else how long it must wait. */
  #findDue(offset: number, logOffset: number, entryMs: number): RecordView | undefined | number {
    const message = this.#parts.store.coldReader.isCold(logOffset)
      ? this.#findIfLoaded(offset, logOffset)
      : this.#find(offset, logOffset);
    if (message === LOADING) return LOADING_MS;
    const waitMs = message === undefined ? 0 : this.#waitMsOf(message, entryMs);
    return waitMs > 0 ? waitMs : message;
  }

  #findIfLoaded(offset: number, logOffset: number) {
    const { delayTopic, store } = this.#parts;
    return this.#ifLoaded(
      () => this.#find(offset, logOffset),
      () => store.coldReader.requireMessages(delayTopic.queueOf(this.#level), offset),
    );
  }

  /** Undefined if the record is missing, or if a damaged entry points to another message. */
  #find(offset: number, logOffset: number): RecordView | undefined {
    const message = this.#reader.find(logOffset);
    const isIts = message?.queueOffset === offset && message.queueId === this.#level - 1;
    return isIts && message.hasTopic(SCHEDULE_TOPIC) ? message : undefined;
  }

  #dueMsOf({ storeTimestamp }: RecordView, entryMs: number): number {
    return dueTimeOf(entryMs, storeTimestamp, this.#parts.delayTopic.delayMs(this.#level));
  }

  #waitMsOf(message: RecordView, entryMs: number): number {
    const { delayTopic } = this.#parts;
    const waitMs = this.#dueMsOf(message, entryMs) - this.#nowMs;
    if (waitMs <= 0) return 0;
    const { maxOffset } = delayTopic.queueOf(this.#level);
    return this.#elapsed.hasPassed(message.queueOffset, maxOffset) ? 0 : waitMs;
  }

  /**
   * Whether this broker is no longer master, but the copy is still in its log. Such a copy counts as
   * delivered. That is safe, because a later truncation resets the progress.
   */
  #isStillInLog(logEnd: number): boolean {
    return this.#isStopped && logEnd <= this.#parts.store.writtenEnd;
  }

  /** Returns false if the queue is damaged at this offset; its repair is then started. */
  #isIntact(offset: number): boolean {
    const { delayTopic, store } = this.#parts;
    return store.isIntact(delayTopic.queueOf(this.#level), offset);
  }

  #skip(): number {
    const isIntact = this.#isIntact(this.#next);
    if (isIntact) this.#passOver();
    return isIntact ? 0 : RETRY_MS;
  }

  #passOver(): void {
    this.#next++;
    this.#parts.progress.noteAppended(this.#level, this.#next);
    if (this.#open === 0) this.#parts.progress.move(this.#level, this.#next);
  }

  #onResult(offset: number, isLost: boolean): void {
    this.#open--;
    if (isLost) {
      this.#returnTo(offset);
      this.#parts.progress.noteAppended(this.#level, this.#next);
      this.wake();
    }
    // If no copy is pending, the progress also includes the messages skipped after the last copy.
    if (this.#open === 0) this.#parts.progress.move(this.#level, this.#next);
    else if (!isLost) this.#parts.progress.move(this.#level, offset + 1);
  }

  readonly #destinationOf: Route = (properties) => {
    const target = findTarget(this.#parts.topics, properties);
    if (target === undefined) return undefined;
    const { topic, queueId } = target;
    if (topic.unsupported === undefined) return { topic, queueId, properties: properties.bytes() };
    // This broker does not support the topic's queue type. Keep the message for a broker that does.
    return this.#longestDelay(properties);
  };

  readonly #longestDelay: Route = (properties) => this.#parts.delayTopic.postpone(properties);
}

/**
 * Finds messages that have waited for their full delay, using only the monotonic clock. This matters
 * when the wall clock is set back. Store times never decrease, so an hour back would otherwise add an
 * hour of delay.
 *
 * The class records the end of the queue. One delay later, all messages before that end have waited
 * long enough. So a message is held for at most two delays, and none is delivered early.
 */
export class ElapsedDelay {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #delayMs: () => number;
  #noted = { queueEnd: 0, atMs: 0 };
  #waitedEnd = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, delayMs: () => number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#noted.atMs = clock.monotonicMs();
  }

  hasPassed(offset: number, queueEnd: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#noted.atMs >= this.#delayMs()) {
      this.#waitedEnd = this.#noted.queueEnd;
      this.#noted = { queueEnd, atMs: nowMs };
    }
    return offset < this.#waitedEnd;
  }
}

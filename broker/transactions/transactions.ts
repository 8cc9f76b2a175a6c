/**
 * Ends transactions as their producers decide, and asks producers that have not decided.
 *
 * A commit stores the message in its real topic, and the operation topic notes that the transaction
 * has ended. Both are written at once. Only a power cut or a failover can leave a log that ends
 * between them; then the next master adds the note. So no commit is forgotten or repeated.
 */

import {
  type DecodedRecord,
  Failure,
  formatProperties,
  HALF_TOPIC,
  OPERATION_HALF_TOPIC,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
  parseProperties,
  SYS_FLAG,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../protocol/mod.ts';
import type { NoteRefusal } from '../../remoting/mod.ts';
import {
  type Clock,
  changeState,
  type InternalErrors,
  type Log,
  type Random,
  type Timer,
} from '../../runtime/mod.ts';
import type { ConsumeQueue, MessageStore } from '../../store/mod.ts';
import type { Producers } from '../clients/producers.ts';
import type { BrokerConfig } from '../config.ts';
import { delayLevelOf } from '../delays/delay-levels.ts';
import type { DelayTopic, Destination } from '../delays/delay-topic.ts';
import type { BrokerMeter } from '../metrics.ts';
import type { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import { parseTime } from '../options/times.ts';
import type { Intake } from '../storing/intake.ts';
import type { SendAnswer } from '../storing/send-answer.ts';
import { copyOf, findMessage, storeTogether, type WholeMessage } from '../storing/store-message.ts';
import type { TimerTopic } from '../timers/timer-topic.ts';
import type { Topics } from '../topics/topics.ts';
import {
  encodeEnded,
  factsOf,
  type HalfMessage,
  HalfMessages,
  immunityMs,
  keyOf,
  OPERATION_PROPERTIES,
  type Progress,
  topicOf,
} from './half-messages.ts';
import { ownTopic } from './half-topic.ts';
import { ProducerChecks } from './producer-check.ts';
import { type CountEnd, countEnds, type Decision } from './transaction-counts.ts';
import { findUnnotedCommit, type UnnotedCommit } from './unnoted-commit.ts';

export interface TransactionParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly config: BrokerConfig;
  readonly store: Pick<
    MessageStore,
    'awaitsRepair' | 'expiry' | 'findRecord' | 'isMessage' | 'queuesOf' | 'rawLog' | 'topic'
  >;
  readonly topics: Topics;
  readonly offsets: ConsumerOffsets;
  readonly producers: Producers;
  readonly intake: Intake;
  readonly delayTopic: DelayTopic;
  readonly timerTopic: TimerTopic;
  readonly answer: SendAnswer;
  readonly metrics: BrokerMeter;
  readonly memoryBytes: number;
  readonly noteRefusal: NoteRefusal;
  /** Address of this broker, which is the sender of its own messages. */
  readonly host: DecodedRecord['storeHost'];
  /** Port to the acting master: the half messages that a slave has moved to other groups. */
  readonly escaped: {
    readonly isAwaited: boolean;
    readonly halvesEnd: number;
    hasHalf(logOffset: number): boolean;
  };
}

type Place = Pick<DecodedRecord, 'logOffset' | 'queueOffset'>;

/** Maximum number of half messages to check in one turn of the event loop. */
const ROUND_MESSAGES = 256;
/** The same limit in bytes. */
const ROUND_BYTES = 1_048_576;
/** Time until the next attempt while earlier checks are not sent yet. */
const WAIT_MS = 5;
/** The limit is one open transaction for this much memory. Each needs about 400 bytes. */
const MEMORY_PER_TRANSACTION = 2048;
/** Repeated sends of one message end together, in one record. */
const COPIES_MAX = 256;
const HOUR_MS = 3_600_000;

export class Transactions {
  readonly #parts: TransactionParts;
  readonly #loaded: HalfMessages;
  readonly #countEnd: CountEnd;
  readonly #checks: ProducerChecks;
  /** The size of the messages that were read for checks in this turn. */
  #readBytes = 0;
  /** The log has lost something that `#loaded` still counts on. */
  #mustReload = false;
  #timer: Timer | undefined;
  #isRunning = false;
  /** Number of appends that may still be lost. */
  #unsafe = 0;
  /** Number of appends so far, and the requests that wait for one of them. */
  #appends = 0;
  readonly #waiting: { readonly append: number; readonly resolve: (isSafe: boolean) => void }[] =
    [];
  /**
   * Progress that is saved when `appends` more appends are safe. Under load, `#unsafe` is never 0.
   */
  #unsaved: { readonly progress: Progress; appends: number } | undefined;
  /** The half messages that are still to be checked in this round. */
  #round: MapIterator<HalfMessage> | undefined;
  /** Kept after its note is added, because the log may lose that. */
  #unnoted: UnnotedCommit | undefined;
  /** End of the notes that were not confirmed at the last load; 0 once all are read. */
  #unreadNotesEnd = 0;
  /** The queue offset after the last half message that may be a copy of an earlier one. */
  #copiesEnd = 0;

  constructor(parts: TransactionParts) {
    this.#parts = parts;
    this.#loaded = new HalfMessages(parts.store, parts.offsets);
    this.#countEnd = countEnds(parts.metrics);
    this.#checks = new ProducerChecks(parts);
  }

  /** Reloads once however many appends were lost: a full disk loses many together. */
  get #halves(): HalfMessages {
    if (this.#mustReload) {
      this.#mustReload = false;
      this.#loaded.load();
    }
    return this.#loaded;
  }

  start(): void {
    this.#isRunning = true;
    this.#halves.load();
    this.#awaitNotes();
    // An earlier process, or another master, may have stored copies that are not confirmed yet.
    this.#copiesEnd = this.#parts.store.topic(HALF_TOPIC).queue(0).nextOffset;
    this.#unnoted = this.#halves.mayHaveOpen ? findUnnotedCommit(this.#parts.store) : undefined;
    // Not at once, because the store may still be changing its role.
    if (this.#unnoted !== undefined) this.#parts.clock.endOfTurn(() => this.#catchUp());
    this.#checkIn(this.#parts.config.transactionCheckInterval);
  }

  stop(): void {
    this.#isRunning = false;
    this.#unsaved = undefined;
    this.#round = undefined;
    this.#timer?.cancel();
  }

  checkNow(): void {
    if (this.#isRunning) this.#checkIn(0);
  }

  /** Log offset of the oldest message of an open transaction, on slaves too; or infinite. */
  neededFrom(): number {
    return this.#loaded.neededFrom();
  }

  /** Called when a queue has new messages. */
  onArrival({ topic }: ConsumeQueue): void {
    if (this.#isRunning && topic.name === HALF_TOPIC) this.#halves.readNew();
  }

  /**
   * Ends the transaction of `half`. Returns false if the message cannot be stored now: the producer
   * is asked again later. A second decision about the same transaction changes nothing.
   */
  end(half: DecodedRecord, properties: PropertyList, decision: Decision): boolean {
    if (!this.#catchUp()) return false;
    const { queueOffset, logOffset } = half;
    const halves = this.#halves;
    // A new master may not have confirmed the half message yet, and would take it for ended.
    const { maxOffset, nextOffset } = this.#parts.store.topic(HALF_TOPIC).queue(0);
    if (queueOffset >= maxOffset) return false;
    const known = halves.copiesAt(queueOffset, logOffset);
    // A body that looks like a half message decides nothing.
    if (known === undefined && !this.#parts.store.isMessage(half)) return true;
    const copies = known ?? halves.copiesOf(keyOf(properties, logOffset));
    // Another group may decide it, and must be able to ask the producer.
    const { escaped } = this.#parts;
    const hasMoved = copies.length > 0 ? escaped.hasHalf(logOffset) : logOffset < escaped.halvesEnd;
    if (hasMoved) return false;
    // It has ended, unless its only copy is one that is not confirmed yet.
    if (copies.length === 0) return maxOffset >= Math.min(this.#copiesEnd, nextOffset);
    const outcome = decision === 'commit' ? [this.#committed(half, properties)] : [];
    if (!this.#end(copies, outcome)) return false;
    const ageMs = this.#parts.clock.wallMs() - Number(half.bornTimestamp);
    this.#countEnd(decision, topicOf(properties), ageMs);
    return true;
  }

  /** Resolves with whether all decisions so far are as safe as a sent message. */
  areEndsSafe(): Promise<boolean> {
    const { maxOffset, nextOffset } = this.#notes;
    if (this.#unsafe === 0) return Promise.resolve(maxOffset >= nextOffset);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#waiting.push({ append: this.#appends, resolve });
    return promise;
  }

  /** The number of open transactions by topic, for the metrics. */
  get open(): ReadonlyMap<string, number> {
    return this.#halves.openByTopic;
  }

  /** Throws a `Failure` if there is no memory for another open transaction in `topic`. */
  requireRoom(topic: string, properties: PropertyLookup): void {
    if (this.#loaded.countCopies(keyOf(properties, -1, topic)) >= COPIES_MAX) {
      throw new Failure(
        'IllegalMessage',
        `Cannot begin a transaction: ${COPIES_MAX} open ones have the same ${PROPERTY.UNIQUE_KEY}. Create a new message for each transaction`,
      );
    }
    if (!this.isNearlyFull) return;
    const { openByTopic, size } = this.#loaded;
    const allowed = this.#openMax;
    const inTopic = openByTopic.get(topic) ?? 0;
    if (size < allowed && inTopic < allowed / 64) return;
    this.#parts.noteRefusal('openTransactions', { topic, inTopic, allowed });
    throw new Failure(
      'SystemBusy',
      `Cannot begin a transaction: topic ${topic} has ${inTopic} open ones, and this broker has memory for ${allowed} in all. Producers must commit them or roll them back`,
    );
  }

  /** The last quarter of the limit is for topics with few open transactions. */
  get isNearlyFull(): boolean {
    return this.#loaded.size >= (this.#openMax * 3) / 4;
  }

  get #openMax(): number {
    return Math.floor(this.#parts.memoryBytes / MEMORY_PER_TRANSACTION);
  }

  /** Whether the transaction of a message in the half topic has not ended yet. */
  isOpen(half: DecodedRecord): boolean {
    const key = keyOf(parseProperties(half.properties), half.logOffset);
    return this.#halves.copiesOf(key).length > 0;
  }

  /**
   * Stores a half message again with its number of checks reset; it may have been given up. Returns
   * false if it cannot be stored now; otherwise calls `onResult`.
   */
  resume(message: DecodedRecord, onResult: (isSafe: boolean) => void): boolean {
    const named = parseProperties(message.properties);
    const copies = this.#halves.copiesOf(keyOf(named, message.logOffset));
    named.set(PROPERTY.TRANSACTION_CHECK_TIMES, '0');
    const properties = Buffer.from(formatProperties(named));
    const topic = ownTopic(this.#parts.topics, HALF_TOPIC);
    const copy = { ...message, topic, queueId: 0, properties };
    if (!this.#store([copy], (place) => onResult(place !== undefined))) return false;
    this.#replace(copies);
    return true;
  }

  get #notes(): ConsumeQueue {
    return this.#parts.store.topic(OPERATION_HALF_TOPIC).queue(0);
  }

  /** Decisions wait for unconfirmed notes: a load does not see them, so a commit could repeat. */
  #awaitNotes(): void {
    const { maxOffset, nextOffset } = this.#notes;
    this.#unreadNotesEnd = nextOffset > maxOffset ? nextOffset : 0;
  }

  /**
   * Catches up with the transactions that the former master ended last. Returns false if that is
   * not possible yet: a decision could then repeat a commit.
   */
  #catchUp(): boolean {
    if (this.#parts.escaped.isAwaited) return false;
    if (this.#unreadNotesEnd > 0) {
      if (this.#notes.maxOffset < this.#unreadNotesEnd) return false;
      this.#unreadNotesEnd = 0;
      this.#mustReload = true;
    }
    while (this.#halves.damagedAt !== undefined) {
      if (this.#parts.store.awaitsRepair(this.#halves.damagedAt)) return false;
      this.#mustReload = true;
    }
    if (this.#unnoted === undefined || !this.#isRunning) return true;
    const { key, halvesEnd } = this.#unnoted;
    const copies = this.#halves.copiesOf(key).filter((offset) => offset < halvesEnd);
    return copies.length === 0 || this.#end(copies, []);
  }

  #committed(half: DecodedRecord, properties: PropertyList): WholeMessage {
    const sysFlag = (half.sysFlag & ~SYS_FLAG.transactionMask) | SYS_FLAG.transactionCommit;
    return copyOf(half, this.#destinationOf(properties), sysFlag, half.logOffset);
  }

  #destinationOf(properties: PropertyList): Destination {
    const { delayTopic, timerTopic, topics } = this.#parts;
    const queueId = Number(properties.get(PROPERTY.REAL_QUEUE_ID) ?? 0);
    const target = { topic: topics.forDelivery(topicOf(properties)), queueId };
    const timed = delayLevelOf(properties) > 0 ? undefined : timerTopic.route(target, properties);
    return timed ?? delayTopic.route(target, properties);
  }

  /**
   * Stores `outcome`, and notes in the operation topic that the transaction with these copies has
   * ended. The log has both or neither.
   */
  #end(copies: readonly number[], outcome: readonly WholeMessage[]): boolean {
    const { clock, host, intake, topics } = this.#parts;
    const note: WholeMessage = {
      topic: ownTopic(topics, OPERATION_HALF_TOPIC),
      queueId: 0,
      properties: OPERATION_PROPERTIES,
      flag: 0,
      sysFlag: 0,
      bornTimestamp: clock.wallMs(),
      bornHost: host,
      reconsumeTimes: 0,
      preparedTransactionOffset: 0,
      body: encodeEnded(copies),
    };
    const isStored = this.#store([...outcome, note]);
    if (isStored) changeState(() => this.#halves.end(copies, intake.output.queueOffset));
    return isStored;
  }

  /**
   * Returns false if the messages cannot be stored now. Otherwise `onResult` gets the place of the
   * last one when they are safe, or undefined if they were lost or late.
   */
  #store(
    messages: readonly WholeMessage[],
    onResult?: (place: Place | undefined) => void,
  ): boolean {
    const { intake } = this.#parts;
    if (storeTogether(intake, messages) !== 'stored') return false;
    const { logOffset, queueOffset } = intake.output;
    const append = ++this.#appends;
    this.#unsafe++;
    intake.whenStored((result) => {
      this.#unsafe--;
      this.#answerWaiting(append, result === 'stored');
      onResult?.(result === 'stored' ? { logOffset, queueOffset } : undefined);
      // The state includes changes that the log has lost.
      if (result === 'lost') {
        this.#mustReload = true;
        this.#awaitNotes();
      }
      if (result !== 'stored') this.#unsaved = undefined;
      if (this.#isRunning) this.#saveProgress();
    });
    return true;
  }

  /** A failed write is reported before the results of earlier appends, which wait for replicas. */
  #answerWaiting(append: number, isSafe: boolean): void {
    const last = isSafe && this.#unsafe > 0 ? append : this.#appends;
    while ((this.#waiting[0]?.append ?? Infinity) <= last) this.#waiting.shift()?.resolve(isSafe);
  }

  /** While appends are unsafe, call it exactly once for each result. */
  #saveProgress(): void {
    if (this.#unsafe === 0) {
      this.#unsaved = undefined;
      this.#halves.saveProgress(this.#halves.takeProgress());
    } else if (this.#unsaved === undefined) {
      if (this.#mustReload) return;
      this.#unsaved = { progress: this.#loaded.takeProgress(), appends: this.#unsafe };
    } else if (--this.#unsaved.appends === 0) {
      this.#loaded.saveProgress(this.#unsaved.progress);
      this.#unsaved = undefined;
    }
  }

  #checkIn(ms: number): void {
    this.#timer?.cancel();
    this.#timer = this.#parts.clock.after(ms, () => this.#check());
  }

  /** Asks the producers of transactions that are open for too long, a part of them each time. */
  #check(): void {
    const { clock, config } = this.#parts;
    const nowMs = clock.wallMs();
    let nextMs = this.#catchUp() ? 0 : config.transactionTimeOut;
    if (nextMs === 0 && this.#checks.mustWait()) nextMs = WAIT_MS;
    this.#readBytes = 0;
    // Also in the middle of a round, so that it never goes on with what the log has lost.
    const halves = this.#halves;
    const round = (this.#round ??= halves.all());
    for (let count = 0; count < ROUND_MESSAGES && nextMs === 0; count++) {
      const { done, value: half } = round.next();
      const isOver = done === true || nowMs - half.storeTimestamp < config.transactionTimeOut;
      if (isOver) {
        this.#round = undefined;
        nextMs = config.transactionCheckInterval;
        // A former master may not have saved its last progress, which then delays the retention.
        if (this.#unsafe === 0) this.#saveProgress();
      } else if (this.#attempt(half, () => this.#checkOne(half, nowMs)) === false) {
        nextMs = config.transactionTimeOut;
      } else if (this.#readBytes > ROUND_BYTES) break;
    }
    this.#checkIn(nextMs);
  }

  /** After a bug the transaction stays open, and the next round checks it again. */
  #attempt<T>({ logOffset }: HalfMessage, check: () => T): T | undefined {
    return this.#parts.internalErrors.attempt('a transaction check', check, { logOffset });
  }

  /** Returns false if nothing can be stored now. */
  #checkOne(half: HalfMessage, nowMs: number): boolean {
    const { config, log, store, topics } = this.#parts;
    const moved = this.#movedCopiesOf(half);
    if (moved.includes(half.queueOffset)) return this.#end(moved, []);
    const message = findMessage(store, half.logOffset);
    if (message === undefined) {
      if (store.awaitsRepair(half.logOffset)) return false;
      log.warn('The message of an open transaction has expired', factsOf(half));
      this.#halves.forget(half.queueOffset);
      return true;
    }
    this.#readBytes += message.body.length + message.properties.length;
    const properties = parseProperties(message.properties);
    const checks = Number(properties.get(PROPERTY.TRANSACTION_CHECK_TIMES) ?? 0);
    if (checks === 0 && nowMs - half.storeTimestamp < immunityMs(properties)) return true;
    // The producer of a restored transaction has not been asked since the backup.
    const restoredMs = parseTime(config.retentionStartsAt) ?? 0;
    const bornMs = Math.max(Number(message.bornTimestamp), restoredMs);
    const hasExpired = bornMs < store.expiry.cutoffMs(config.fileReservedTime * HOUR_MS);
    if (checks >= config.transactionCheckMax || hasExpired) {
      log.warn('Gave up a transaction that its producer never decided', {
        ...factsOf(half),
        checks,
      });
      const topic = ownTopic(topics, TRANSACTION_EXPIRED_TOPIC);
      return this.#end(this.#halves.copiesOf(half.key), [{ ...message, topic, queueId: 0 }]);
    }
    properties.set(PROPERTY.TRANSACTION_CHECK_TIMES, String(checks + 1));
    // A check that cannot be sent must not count.
    if (this.#checks.areAllBusy(message, properties)) return true;
    return this.#ask(half, message, Buffer.from(formatProperties(properties)));
  }

  /** The copies up to the last that has escaped. A later one may have come back from that group. */
  #movedCopiesOf({ copies }: HalfMessage): readonly number[] {
    const { escaped } = this.#parts;
    const hasMoved = (copy: number): boolean => escaped.hasHalf(this.#halves.logOffsetOf(copy));
    return copies.slice(0, copies.findLastIndex(hasMoved) + 1);
  }

  /**
   * Stores the message again, with the number of checks, and asks a producer of its group. So the
   * saved progress never waits for a transaction that stays open.
   */
  #ask(half: HalfMessage, message: DecodedRecord, properties: Buffer): boolean {
    const topic = ownTopic(this.#parts.topics, HALF_TOPIC);
    // A producer that answers at once must find the copy in its queue.
    const bytes = message.body.length + properties.length;
    const isStored = this.#store([{ ...message, topic, properties }], (place) => {
      this.#checks.countStoring(-bytes);
      if (place !== undefined) {
        this.#attempt(half, () => this.#checks.ask({ ...message, ...place, properties }));
      }
    });
    if (!isStored) return false;
    this.#checks.countStoring(bytes);
    this.#replace([half.queueOffset]);
    return true;
  }

  /** The message that was stored last takes the place of these copies. */
  #replace(copies: readonly number[]): void {
    this.#copiesEnd = this.#parts.intake.output.queueOffset + 1;
    for (const former of copies) this.#halves.forget(former);
  }
}

/**
 * Visits the undecided transactions periodically: asks their producers, gives them up, moves them to
 * the end of the log, or drops them. `round-rules.ts` says when.
 */

import {
  type DecodedRecord,
  HALF_TOPIC,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  type PropertyLookup,
  parseProperties,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../../protocol/mod.ts';
import {
  type DueClock,
  dueClockOf,
  type InternalErrors,
  type Log,
  type Timer,
} from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { DiskLimits } from '../../security/limits.ts';
import type { Intake } from '../../storing/intake.ts';
import { findMessage, storeMessage, type WholeMessage } from '../../storing/store-message.ts';
import { ownTopic } from '../../storing/waiting.ts';
import type { DeletedTopics } from '../../tables/topics/deleted-topics.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import { type CheckState, propertiesOfCopy } from './copies.ts';
import {
  ageOf,
  factsOf,
  type HalfMessage,
  type HalfMessages,
  immunityMs,
} from './half-messages.ts';
import { type CheckParts, ProducerChecks } from './producer-check.ts';
import { CheckTimes, Keeping, type KeepingParts, needsCopy } from './round-rules.ts';

/** Maximum number of half messages to check in one turn of the event loop. */
const ROUND_MESSAGES = 256;
/** Maximum number of bytes to read for checks in one turn. */
const ROUND_BYTES = 1_048_576;
/** Time until the next attempt while earlier checks are not sent yet. */
const WAIT_MS = 5;
/** The producers that connect within this time share one extra round. */
const JOIN_MS = 500;

export type Place = Pick<DecodedRecord, 'logOffset' | 'queueOffset'>;

export interface LossesPort {
  note(loss: { group: string; topic: string; cause: 'givenUp'; count: number }): void;
}

interface RoundParts extends CheckParts, KeepingParts {
  readonly config: BrokerConfig;
  readonly intake: Intake;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly topics: Topics;
  readonly deletedTopics: DeletedTopics;
  readonly diskLimits: DiskLimits;
  readonly losses: LossesPort;
  readonly escaped: { hasHalf(logOffset: number): boolean };
}

/** Methods of `Transactions`, which writes all records. False means that it cannot write now. */
interface Ends {
  catchUp(): boolean;
  end(halves: readonly HalfMessage[]): boolean;
  storeAgain(
    copy: WholeMessage,
    former: HalfMessage,
    onResult: (place: Place | undefined) => void,
  ): boolean;
  saveProgress(): void;
}

interface Round {
  readonly rest: MapIterator<HalfMessage>;
  /** False for an extra round, which only asks the producers that have just connected. */
  readonly isRegular: boolean;
}

export class CheckRounds {
  readonly keeping: Keeping;
  readonly #parts: RoundParts;
  readonly #dueClock: DueClock;
  readonly #halves: HalfMessages;
  readonly #ends: Ends;
  readonly #checks: ProducerChecks;
  readonly #times: CheckTimes;
  readonly #askedBeforeMove = new WeakSet<HalfMessage>();
  #readBytes = 0;
  #timer: Timer | undefined;
  #round: Round | undefined;
  /** The monotonic time of the next regular round. */
  #regularMs = 0;
  #wantsExtraRound = false;

  constructor(parts: RoundParts, halves: HalfMessages, ends: Ends) {
    this.#parts = parts;
    this.#dueClock = dueClockOf(parts.clock);
    this.#halves = halves;
    this.#ends = ends;
    this.#checks = new ProducerChecks(parts);
    this.#times = new CheckTimes(parts.config);
    this.keeping = new Keeping(parts, halves);
  }

  stop(): void {
    this.#round = undefined;
    this.#wantsExtraRound = false;
    this.#timer?.cancel();
  }

  /** Sets the time of the next regular round. */
  checkIn(ms: number): void {
    this.#regularMs = this.#dueClock.monotonicMs() + ms;
    this.#continueIn(ms);
  }

  onProducer(group: string): void {
    if (this.#halves.size + this.#halves.unread === 0) return;
    this.#times.noteJoin(group, this.#parts.clock.wallMs());
    if (this.#wantsExtraRound) return;
    this.#wantsExtraRound = true;
    if (this.#round === undefined) this.#continueIn(this.#pauseMs);
  }

  get #pauseMs(): number {
    const leftMs = Math.max(0, Math.ceil(this.#regularMs - this.#dueClock.monotonicMs()));
    return this.#wantsExtraRound ? Math.min(JOIN_MS, leftMs) : leftMs;
  }

  #continueIn(ms: number): void {
    this.#timer?.cancel();
    this.#timer = this.#dueClock.after(ms, () => this.#continueIn(this.#visitSome()));
  }

  /** Returns the time until the next call. */
  #visitSome(): number {
    const { clock, config } = this.#parts;
    if (!this.#ends.catchUp()) return config.transactionTimeOut;
    if (this.#checks.mustWait()) return WAIT_MS;
    const nowMs = clock.wallMs();
    const round = (this.#round ??= this.#beginRound(nowMs));
    this.#readBytes = 0;
    for (let count = 0; count < ROUND_MESSAGES && this.#readBytes <= ROUND_BYTES; count++) {
      const { done, value: half } = round.rest.next();
      if (done === true || ageOf(half, nowMs) < config.transactionTimeOut) {
        return this.#endRound(round);
      }
      const isDone = this.#attempt(half, () => this.#visit(half, nowMs, round));
      if (isDone === false) return config.transactionTimeOut;
    }
    return 0;
  }

  #beginRound(nowMs: number): Round {
    const { internalErrors } = this.#parts;
    // A timer may fire a little early.
    const isRegular = this.#dueClock.monotonicMs() >= this.#regularMs - 1;
    this.#wantsExtraRound = false;
    if (isRegular) {
      this.#times.forgetOldJoins(nowMs);
      internalErrors.attempt('a transaction check', () => this.keeping.measure());
    }
    return { rest: this.#halves.all(), isRegular };
  }

  #endRound({ isRegular }: Round): number {
    const { config } = this.#parts;
    this.#round = undefined;
    if (isRegular) this.#regularMs = this.#dueClock.monotonicMs() + config.transactionCheckInterval;
    // Save even without a change: the progress saved by a former master may be old, and delay retention.
    this.#ends.saveProgress();
    return this.#pauseMs;
  }

  /** Runs one check. After an internal error, the transaction stays open until the next round. */
  #attempt<T>({ logOffset }: HalfMessage, check: () => T): T | undefined {
    return this.#parts.internalErrors.attempt('a transaction check', check, { logOffset });
  }

  /** Returns false if nothing can be stored now. */
  #visit(half: HalfMessage, nowMs: number, { isRegular }: Round): boolean {
    // Check this again, because a write may have failed in the middle of the round.
    if (!this.#halves.knowsAllEnds()) return false;
    const escaped = this.#escapedSendsOf(half);
    if (escaped.includes(half)) return this.#ends.end(escaped);
    if (!this.#halves.isNewest(half)) return true;
    if (this.#parts.deletedTopics.wasDeletedAfter(half.topic, half)) return this.#endOrphan(half);
    if (isRegular && this.keeping.takeDrop(half)) return this.#drop(half);
    return this.#askOrMove(half, nowMs, isRegular);
  }

  /** A topic is closed until its deletion is confirmed. Until then, a failover may keep the topic. */
  #endOrphan(half: HalfMessage): boolean {
    const { store } = this.#parts;
    const isClosed = store.topicNames.has(half.topic) && store.topic(half.topic).isClosed;
    return isClosed || this.#ends.end([half]);
  }

  #askOrMove(half: HalfMessage, nowMs: number, isRegular: boolean): boolean {
    const mustMove = isRegular && this.keeping.mustMove(half, nowMs) && this.#hasRoom(half);
    // Only the record says which group a new transaction has.
    const mustRead = mustMove || half.group === undefined;
    if (!mustRead && !this.#isDue(half, nowMs, isRegular)) return true;
    return this.#readAndVisit(half, nowMs, { isRegular, mustMove });
  }

  #readAndVisit(
    half: HalfMessage,
    nowMs: number,
    { isRegular, mustMove }: Record<'isRegular' | 'mustMove', boolean>,
  ): boolean {
    const message = findMessage(this.#parts.store, half.logOffset);
    if (message === undefined) return this.#forgetMissing(half);
    this.#readBytes += message.body.length + message.properties.length;
    const properties = parseProperties(message.properties);
    half.group = properties.get(PROPERTY.PRODUCER_GROUP) ?? '';
    const asksFirst = mustMove && this.#asksBeforeMove(half);
    const isDue = asksFirst || this.#isDue(half, nowMs, isRegular);
    const isStored = isDue ? this.#advance(half, message, properties) : undefined;
    return isStored ?? (!mustMove || asksFirst || this.#move(half, message, {}));
  }

  /** A full disk has room for a commit only while its message is in the oldest file. So it moves a round later. */
  #asksBeforeMove(half: HalfMessage): boolean {
    const { producers, store } = this.#parts;
    const canAsk = half.state?.givenUpMs === undefined && producers.has(half.group ?? '');
    if (!canAsk || store.takesCopy() || this.#askedBeforeMove.has(half)) return false;
    this.#askedBeforeMove.add(half);
    return true;
  }

  #isDue(half: HalfMessage, nowMs: number, isRegular: boolean): boolean {
    const { config, producers } = this.#parts;
    if (half.state?.givenUpMs !== undefined) return false;
    // Do not read the message in each round while its producers are away.
    const isAway = !producers.has(half.group ?? '');
    if (isAway && answersOf(half) < config.transactionCheckMax) return false;
    return (isRegular && this.#times.isDue(half, nowMs)) || this.#times.hasNewProducer(half);
  }

  /** Gives the transaction up, or asks its producer. Returns undefined if this needs no copy. */
  #advance(half: HalfMessage, message: DecodedRecord, properties: PropertyLookup) {
    const { clock, config, diskLimits } = this.#parts;
    const { begunMs = half.storeTimestamp, checks = 0 } = half.state ?? {};
    const nowMs = clock.wallMs();
    if (checks === 0 && Math.abs(nowMs - begunMs) < immunityMs(properties)) return undefined;
    const answers = answersOf(half);
    if (answers >= config.transactionCheckMax) return this.#giveUp(half, message, properties);
    if (!this.#checks.canAsk(message, properties)) return undefined;
    half.askedMs = nowMs;
    const copy = {
      ...message,
      properties: propertiesOfCopy(message, { checks: checks + 1, answers }),
    };
    const fits = copy.properties.length <= PROPERTIES_BYTES_MAX;
    const bytes = copy.body.length + copy.properties.length;
    if (fits && this.#takesCheck(half) && diskLimits.takeCheck(properties, bytes)) {
      // Ask only when the copy is safe: a producer that answers at once must find it in its queue.
      return this.#storeCopy(half, copy, true);
    }
    // Ask without storing a copy. The check is then not counted, but the producer can still decide.
    this.#checks.ask(fits ? copy : message);
    return undefined;
  }

  #takesCheck(half: HalfMessage): boolean {
    return needsCopy(half) && this.#parts.store.takesCopy();
  }

  /** Without room, a round goes on without copies: the next round may have to free the oldest file. */
  #hasRoom({ logOffset }: HalfMessage): boolean {
    return this.#parts.store.takesCopy({ originalOffset: logOffset, purpose: 'move' });
  }

  /** The transaction stays in the half topic, so that a commit still delivers its message. */
  #giveUp(half: HalfMessage, message: DecodedRecord, properties: PropertyLookup): boolean {
    const { clock, intake, log, topics } = this.#parts;
    if (!this.#hasRoom(half)) return true;
    const changes = { givenUpMs: clock.wallMs() };
    if (!this.#move(half, message, changes)) return false;
    const facts = { ...factsOf(half), group: half.group, answers: answersOf(half) };
    log.warn('Gave up asking about a transaction that its producer does not decide', facts);
    intake.spans?.transaction(message, properties, 'give up');
    // This record is only for those who watch RocketMQ's topic of given-up transactions.
    const topic = ownTopic(topics, TRANSACTION_EXPIRED_TOPIC);
    storeMessage(intake, { ...message, topic, properties: propertiesOfCopy(message, changes) });
    return true;
  }

  #move(half: HalfMessage, message: DecodedRecord, changes: Partial<CheckState>): boolean {
    const properties = propertiesOfCopy(message, changes);
    // Only a message that another kind of broker has accepted can lack the room.
    if (properties.length > PROPERTIES_BYTES_MAX) return true;
    return this.#storeCopy(half, { ...message, properties }, false);
  }

  #storeCopy(half: HalfMessage, copy: DecodedRecord, asks: boolean): boolean {
    const topic = ownTopic(this.#parts.topics, HALF_TOPIC);
    const bytes = copy.body.length + copy.properties.length;
    const moved = { ...copy, topic, originalOffset: half.logOffset };
    const isStored = this.#ends.storeAgain(moved, half, (place) => {
      this.#checks.countStoring(-bytes);
      if (!asks || place === undefined) return;
      this.#attempt(half, () => this.#checks.ask({ ...copy, ...place }));
    });
    if (isStored) this.#checks.countStoring(bytes);
    return isStored;
  }

  #drop(half: HalfMessage): boolean {
    if (!this.#ends.end([half])) return false;
    this.#noteLoss(half);
    return true;
  }

  #forgetMissing(half: HalfMessage): boolean {
    const { log, store } = this.#parts;
    if (store.awaitsRepair(half.logOffset)) return false;
    log.warn('The message of an open transaction is no longer in the log', factsOf(half));
    this.#halves.forget(half.queueOffset);
    this.#noteLoss(half);
    return true;
  }

  /** A message that was sent several times is lost only with its last send. */
  #noteLoss({ group = '', key, topic }: HalfMessage): void {
    const isLast = this.#halves.sendsOf(key).length === 0;
    if (isLast) this.#parts.losses.note({ group, topic, cause: 'givenUp', count: 1 });
  }

  /** The sends up to the last one that escaped to another group. Later ones may have come back. */
  #escapedSendsOf({ sends }: HalfMessage): readonly HalfMessage[] {
    const { escaped } = this.#parts;
    return sends.slice(0, sends.findLastIndex(({ logOffset }) => escaped.hasHalf(logOffset)) + 1);
  }
}

function answersOf({ isAnswered, state }: HalfMessage): number {
  return (state?.answers ?? 0) + Number(isAnswered);
}

/** Decides what a round of checks does with an undecided transaction: ask, move or drop it. */

import type { QueueStore, RetentionStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { findExcess, KEPT_MS } from '../../storing/kept-limits.ts';
import { ageOf, type HalfMessage, type HalfMessages } from './half-messages.ts';

/** After this many checks, the pause doubles with each check. */
const QUICK_CHECKS = 3;
/** The longest pause, in multiples of `transactionCheckInterval`. */
const INTERVALS_MAX = 10;
const GROUPS_MAX = 10_000;

/**
 * Decides when the producer of an open transaction is asked. The first checks come in each round, later
 * ones more and more rarely. A producer that connects is asked at once about the transactions of its
 * group, except those whose last check was answered: restarts must not use up the checks.
 *
 * Bound: `GROUPS_MAX` groups. Further groups wait for their regular checks.
 */
export class CheckTimes {
  readonly #config: Pick<BrokerConfig, 'transactionCheckInterval'>;
  /** When a producer of each group last connected. */
  readonly #joinedMs = new Map<string, number>();

  constructor(config: Pick<BrokerConfig, 'transactionCheckInterval'>) {
    this.#config = config;
  }

  noteJoin(group: string, nowMs: number): void {
    const joined = this.#joinedMs;
    if (joined.size < GROUPS_MAX || joined.has(group)) joined.set(group, nowMs);
  }

  /** Forgets the producers that connected so long ago that all their checks are due anyway. */
  forgetOldJoins(nowMs: number): void {
    const pauseMsMax = INTERVALS_MAX * this.#config.transactionCheckInterval;
    for (const [group, joinedMs] of this.#joinedMs) {
      if (Math.abs(nowMs - joinedMs) > pauseMsMax) this.#joinedMs.delete(group);
    }
  }

  /** Whether the pause after the last check ends in this round, rather than in the next one. */
  isDue(half: HalfMessage, nowMs: number): boolean {
    const intervals = intervalsAfter(half);
    const pauseMs = (intervals - 0.5) * this.#config.transactionCheckInterval;
    return intervals === 1 || Math.abs(nowMs - half.askedMs) >= pauseMs;
  }

  /** Whether a producer has connected since a check was missed or left without an answer. */
  hasNewProducer({ askedMs, group, isAnswered }: HalfMessage): boolean {
    if (group === undefined || isAnswered) return false;
    return (this.#joinedMs.get(group) ?? -1) > askedMs;
  }
}

/** Whether the next check changes the state. So a producer that never answers does not fill the log. */
export function needsCopy(half: HalfMessage): boolean {
  return half.isAnswered || intervalsAfter(half) < INTERVALS_MAX;
}

function intervalsAfter({ state }: HalfMessage): number {
  return Math.min(2 ** Math.max(0, (state?.checks ?? 0) - QUICK_CHECKS), INTERVALS_MAX);
}

const HOUR_MS = 3_600_000;
/** A start reads all transactions after the oldest undecided one, so that one moves even within a file. */
const DISTANCE_BYTES = 16 * 1_048_576;
/** Before all undecided messages move again, the log must grow by this multiple of their size. */
const GROWTH_FACTOR = 4;

export interface KeepingParts {
  readonly config: Pick<BrokerConfig, 'fileReservedTime' | 'mappedFileSizeCommitLog'>;
  readonly store: QueueStore & Pick<RetentionStore, 'retention'>;
}

/**
 * Decides how undecided transactions are kept. They are stored again as the log grows or ages, so they
 * neither leave with an old file nor keep it. Open ones stay for ever, given-up ones within two limits.
 */
export class Keeping {
  readonly #parts: KeepingParts;
  readonly #halves: HalfMessages;
  /** The bytes that each topic must lose in this round. */
  #excess = new Map<string, number>();
  #releasedEnd = 0;

  constructor(parts: KeepingParts, halves: HalfMessages) {
    this.#parts = parts;
    this.#halves = halves;
  }

  /** Call this before each round. Throws `DiskError`. */
  measure(): void {
    const bytesByTopic = new Map<string, number>();
    for (const { size, topic } of this.#halves.givenUp) {
      bytesByTopic.set(topic, (bytesByTopic.get(topic) ?? 0) + size);
    }
    this.#excess.clear();
    if (bytesByTopic.size === 0) return;
    const { totalBytes } = this.#parts.store.retention.measureRoom().log;
    this.#excess = findExcess(bytesByTopic, totalBytes);
  }

  /** Makes all messages before the log offset `end` move, whatever that costs. */
  release(end: number): void {
    this.#releasedEnd = end;
  }

  mustMove(half: HalfMessage, nowMs: number): boolean {
    const { config, store } = this.#parts;
    if (half.logOffset < this.#releasedEnd) return true;
    const fileOf = (offset: number) => Math.floor(offset / config.mappedFileSizeCommitLog);
    const distance = store.appendedEnd - half.logOffset;
    if (distance < DISTANCE_BYTES && fileOf(half.logOffset) === fileOf(store.appendedEnd)) {
      return false;
    }
    const ageMsMax = Math.max(1, config.fileReservedTime / 2) * HOUR_MS;
    return distance > GROWTH_FACTOR * this.#halves.bytes || ageOf(half, nowMs) > ageMsMax;
  }

  /** Whether a given-up transaction must be dropped. If so, its bytes count as freed. */
  takeDrop({ size, state, topic }: HalfMessage): boolean {
    if (state?.givenUpMs === undefined) return false;
    const excess = this.#excess.get(topic) ?? 0;
    if (excess > 0) this.#excess.set(topic, excess - size);
    return excess > 0 || state.givenUpMs < this.#parts.store.expiry.cutoffMs(KEPT_MS);
  }
}

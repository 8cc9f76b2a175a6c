/**
 * The work that a slave does while its master is down. It finds due delayed and timed messages, and
 * transactions that need a check, and gives them to `EscapeSender`. An `Escaping` object is valid only
 * while the log does not change.
 *
 * Bound: while the sender has `HELD_MAX` messages, further ones wait in the log.
 */
import { SCHEDULE_TOPIC, TIMER_TOPIC } from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import { type ConsumeQueue, QueueEntries, type QueueStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { DelayProgress } from '../../send/delays/delay-progress.ts';
import type { DueWalk } from '../../send/timers/due-walk.ts';
import type { Timers } from '../../send/timers/timers.ts';
import { findUnnotedCommit } from '../../send/transactions/commits.ts';
import { ageOf, type HalfMessage } from '../../send/transactions/half-messages.ts';
import type { Transactions } from '../../send/transactions/transactions.ts';
import { delayLevelsOf, dueTimeOf } from '../../storing/delay-levels.ts';
import type { Escapes } from '../../storing/escapes.ts';
import type { EscapeSender } from './escape-sender.ts';

const HELD_MAX = 10_000;
/** Messages per step. The limit applies to each delay level, to timers and to transactions. */
const MESSAGES_AT_ONCE = 256;

export interface EscapingParts {
  readonly clock: Clock;
  readonly config: Pick<BrokerConfig, 'messageDelayLevel' | 'transactionTimeOut'>;
  readonly store: QueueStore;
  readonly transactions: Pick<Transactions, 'findOpen'>;
  readonly delays: DelayProgress;
  readonly timers: Pick<Timers, 'deliveredMs' | 'settleAdopted' | 'walkFrom'> | undefined;
  readonly sender: EscapeSender;
  readonly escapes: Escapes;
  readonly onChange: () => void;
}

export class Escaping {
  readonly #parts: EscapingParts;
  readonly #delaysMs: () => readonly number[];
  readonly #entry = new QueueEntries();
  readonly #halves = this.#findHalves();
  #walk: DueWalk | undefined;

  constructor(parts: EscapingParts) {
    this.#parts = parts;
    this.#delaysMs = delayLevelsOf(parts.config);
    for (const logOffset of parts.escapes.held) parts.sender.add(logOffset);
  }

  step(): void {
    const { clock, sender, store } = this.#parts;
    const nowMs = clock.wallMs();
    for (const queue of store.queuesOf(SCHEDULE_TOPIC)) this.#findDelayed(queue, nowMs);
    this.#findTimed(nowMs);
    this.#halves.next();
    sender.send();
  }

  get #room(): number {
    return Math.min(MESSAGES_AT_ONCE, HELD_MAX - this.#parts.sender.size);
  }

  #findDelayed(queue: ConsumeQueue, nowMs: number): void {
    const { delays, escapes, store } = this.#parts;
    const level = queue.queueId + 1;
    const first = Math.max(delays.next(level), queue.minOffset);
    const known = escapes.delayed.get(level);
    const isContinued = known !== undefined && known.from <= first && first <= known.end;
    let range = isContinued ? known : { from: first, end: first };
    const entry = this.#entry;
    for (let left = this.#room; left > 0 && range.end < queue.maxOffset; left--) {
      if (!store.isIntact(queue, range.end)) return;
      queue.entries(range.end, 1, entry);
      if (entry.count === 0 || !entry.isMessage(0)) {
        // This slave has lost the message, but the master may still have it. The master skips all
        // messages in the range, so start a new range after the lost message.
        range = { from: range.end + 1, end: range.end + 1 };
        continue;
      }
      const logOffset = entry.logOffset(0);
      if (this.#dueTimeOf(queue, range.end, Number(entry.tagsCode(0))) > nowMs) return;
      this.#hold(logOffset);
      range.end++;
      escapes.delayed.set(level, range);
    }
  }

  #dueTimeOf(queue: ConsumeQueue, offset: number, entryMs: number): number {
    const storeMs = this.#parts.store.storeTimeOf(queue, offset);
    const delayMs = this.#delaysMs()[queue.queueId];
    if (storeMs === undefined || delayMs === undefined) return entryMs;
    return dueTimeOf(entryMs, storeMs, delayMs);
  }

  #findTimed(nowMs: number): void {
    const { escapes } = this.#parts;
    const walk = (this.#walk ??= this.#beginWalk());
    if (walk === undefined || escapes.timed === undefined) return;
    for (const logOffset of walk.next(nowMs, this.#room)) this.#hold(logOffset);
    escapes.timed = { ...escapes.timed, untilMs: walk.untilMs };
  }

  #beginWalk(): DueWalk | undefined {
    const { escapes, store, timers } = this.#parts;
    // Apply the timer progress that this slave has copied from the master. Normally the metadata
    // journal triggers this, but the group may have no journal.
    timers?.settleAdopted();
    const fromMs = timers?.deliveredMs;
    if (fromMs === undefined) return undefined;
    const queue = store.topic(TIMER_TOPIC).queue(0);
    const logEnd = queue.logOffsetOf(queue.maxOffset - 1) + 1;
    const known = escapes.timed;
    const isContinued =
      known?.logEnd === logEnd && known.fromMs <= fromMs && fromMs <= known.untilMs;
    const times = isContinued ? known : { fromMs, untilMs: fromMs };
    // The master must not skip messages before `logStart`, because this slave's log lacks them.
    escapes.timed = { ...times, logStart: store.minOffset, logEnd };
    return timers?.walkFrom(escapes.timed.untilMs);
  }

  /** Sends each due half message that has not escaped yet. */
  *#findHalves(): Generator<void> {
    const { clock, config, sender, escapes, store, transactions } = this.#parts;
    let open = transactions.findOpen();
    for (; open === undefined; open = transactions.findOpen()) yield;
    let committed: string | undefined;
    let visited = 0;
    for (const half of open) {
      const { key, logOffset } = half;
      while (this.#room <= 0 || ageOf(half, clock.wallMs()) < config.transactionTimeOut) yield;
      if (visited === 0) committed = findUnnotedCommit(store)?.key;
      if (needsCheck(half) && key !== committed && !escapes.halves.has(logOffset)) {
        sender.add(logOffset);
      }
      if (++visited % MESSAGES_AT_ONCE === 0) yield;
    }
  }

  #hold(logOffset: number): void {
    const { sender, escapes, onChange } = this.#parts;
    escapes.held.add(logOffset);
    sender.add(logOffset);
    onChange();
  }
}

/** Only the last of equal sends escapes. A given-up one stays, for its late commit comes to this group. */
function needsCheck(half: HalfMessage): boolean {
  return half === half.sends.at(-1) && half.state?.givenUpMs === undefined;
}

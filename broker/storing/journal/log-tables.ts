/**
 * The tables whose state is in the log: metadata, delays, timers, transactions, POP and light queues.
 * Each table has its own records. This file has the rules that they share: when a master appends and
 * answers, how a replica reads, what the retention keeps, and what a truncation does (ADR 49).
 */
import { Failure } from '../../../protocol/mod.ts';
import type { Timer } from '../../../runtime/mod.ts';
import { type ReaderParts, type ReadTable, TableReader } from './table-reader.ts';

const EXPIRY_CHECK_MS = 100;
const DOUBTS = {
  late: 'the replicas have not confirmed it in time',
  notWritten: 'the log could not be written',
  deposed: 'this broker is no longer the master',
};

/** `later`: changes are left for another turn. `refused`: the store takes no changes now. */
export type Written = 'all' | 'later' | 'refused';

export interface LogTable {
  /** Called at the end of each turn to append the changes. `isAwaited` means that an answer waits. */
  write?(isAwaited: boolean): Written;
  /** Called in each turn. Returns the log offset, at most `safeEnd`, up to which changes are applied. */
  onSafe?(safeEnd: number): number;
  /** The log offset of the oldest record that the table needs, or infinity. Also used on replicas. */
  neededFrom?(): number;
  readonly isOpenEnded?: boolean;
  /** See `RetentionHold.release`. */
  release?(end: number): void;
  /** The log has lost its records from `logOffset` on. */
  onLost?(logOffset: number): void;
}

/** `late`: the sync or the replication timed out. The change is in the log; no election undoes it. */
export type Safety = 'safe' | 'late' | Failure;

export interface SafetyWaiter {
  /** The callback must not append to the log. */
  onSafety(safety: Safety): void;
}

interface LogTablesParts extends ReaderParts {
  readonly replication: { hasElections: boolean; sendTimeout: { timeoutMs: number } };
}

export class LogTables {
  readonly #parts: LogTablesParts;
  /** One per table. Tables write in reverse order, because a write may change an earlier table. */
  readonly #answers: Answers[] = [];
  readonly #readers: TableReader[] = [];

  constructor(parts: LogTablesParts) {
    this.#parts = parts;
    parts.store.observe({ onLost: (from) => this.#onLost(from) });
  }

  // True in a group with elections. There, replicas must keep their tables ready to become master, and
  // the master needs the replicas' confirmation to know that it is still the master.
  get mayBeElected(): boolean {
    return this.#parts.replication.hasElections;
  }

  get isInstalled(): boolean {
    const { compactedTransfer } = this.#parts.store;
    return this.#readers.every(({ isInstalled }) => isInstalled) && !compactedTransfer.awaitsOffer;
  }

  get hasWaiters(): boolean {
    for (const { isEmpty } of this.#answers) if (!isEmpty) return true;
    return false;
  }

  /** `name` appears in messages that say which table delays the retention. */
  add(name: string, table: LogTable): Answers {
    const answers = new Answers(this.#parts, table);
    this.#answers.unshift(answers);
    const neededFrom = table.neededFrom?.bind(table);
    if (neededFrom === undefined) return answers;
    const release = table.release?.bind(table);
    const { isOpenEnded } = table;
    this.#parts.store.keepFor({
      name,
      neededFrom,
      release,
      isOpenEnded,
      endsByItself: !isOpenEnded,
    });
    return answers;
  }

  follow(table: ReadTable): TableReader {
    const reader = new TableReader(this.#parts, table);
    this.#readers.push(reader);
    const onArrival = (): void => reader.wake();
    for (const topic of table.topics) this.#parts.store.observe({ topic, onArrival });
    return reader;
  }

  start(): void {
    for (const reader of this.#readers) reader.start();
  }

  stop(): void {
    for (const reader of this.#readers) reader.stop();
    for (const { expiry } of this.#answers) expiry?.cancel();
  }

  /** Called at the end of each turn, before the log is written. */
  write(): void {
    for (const answers of this.#answers) answers.write();
  }

  /** Called at the end of each turn, with the log offset up to which senders are answered. */
  release(safeEnd: number): void {
    for (const answers of this.#answers) {
      const end = answers.table.onSafe?.(safeEnd) ?? safeEnd;
      if (!answers.isEmpty) answers.release(end);
    }
  }

  onDeposed(): void {
    for (const answers of this.#answers) answers.refuse('deposed');
  }

  #onLost(logOffset: number): void {
    for (const reader of this.#readers) if (logOffset < reader.logEnd) reader.restart();
    for (const answers of this.#answers) {
      answers.table.onLost?.(logOffset);
      answers.refuse('notWritten', logOffset);
    }
  }
}

interface Batch {
  readonly waiters: SafetyWaiter[];
  readonly sinceMs: number;
  /** Infinite until the records of these waiters are appended. */
  logEnd: number;
}

/**
 * The requests that wait until their changes to a table are flushed or replicated like a sent message.
 * First the table appends its records, and then the log must become safe up to those records. Each
 * waiter is notified exactly once.
 */
export class Answers {
  readonly table: LogTable;
  expiry: Timer | undefined;
  readonly #parts: LogTablesParts;
  /** The oldest batch is first. */
  #batches: Batch[] = [];
  #turn: Batch | undefined;

  constructor(parts: LogTablesParts, table: LogTable) {
    this.#parts = parts;
    this.table = table;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  tell(waiter: SafetyWaiter): void {
    if (this.#turn === undefined) {
      const sinceMs = this.#parts.clock.monotonicMs();
      this.#turn = { waiters: [], sinceMs, logEnd: Number.POSITIVE_INFINITY };
      this.#batches.push(this.#turn);
      this.#parts.schedule();
    }
    this.#turn.waiters.push(waiter);
  }

  /** `tell` as a promise. On `late`, rejects with `ifLate()` if that is given, or else resolves. */
  whenSafe<T>(answer: T, ifLate?: () => Failure): Promise<T> {
    return new Promise((resolve, reject) => {
      const onSafety = (safety: Safety): void => {
        const result = safety === 'late' ? ifLate?.() : safety;
        if (result instanceof Failure) reject(result);
        else resolve(answer);
      };
      this.tell({ onSafety });
    });
  }

  write(): void {
    const written = this.table.write?.(this.#batches.at(-1)?.logEnd === Number.POSITIVE_INFINITY);
    if (this.isEmpty || written === 'later') return;
    const { appendedEnd } = this.#parts.store;
    if (written === 'refused') this.refuse('notWritten', appendedEnd);
    for (const batch of this.#batches) batch.logEnd = Math.min(batch.logEnd, appendedEnd);
    this.#turn = undefined;
  }

  release(safeEnd: number): void {
    this.#decide(({ logEnd }) => logEnd <= safeEnd, 'safe');
  }

  /** Refuses the waiters whose records end after the log offset `keptEnd`. */
  refuse(doubt: keyof typeof DOUBTS, keptEnd = -1): void {
    if (!this.isEmpty) this.#decide(({ logEnd }) => logEnd > keptEnd, mayBeUndone(doubt));
  }

  readonly #expire = (): void => {
    const { clock, replication } = this.#parts;
    const oldestMs = clock.monotonicMs() - replication.sendTimeout.timeoutMs;
    const safety = replication.hasElections ? mayBeUndone('late') : 'late';
    this.expiry = undefined;
    this.#decide(({ sinceMs }) => sinceMs <= oldestMs, safety);
  };

  #decide(isChosen: (batch: Batch) => boolean, safety: Safety): void {
    const chosen = this.#batches.filter(isChosen);
    this.#turn = undefined;
    if (chosen.length > 0) this.#batches = this.#batches.filter((batch) => !isChosen(batch));
    for (const { waiters } of chosen) for (const waiter of waiters) waiter.onSafety(safety);
    if (!this.isEmpty) this.expiry ??= this.#parts.clock.after(EXPIRY_CHECK_MS, this.#expire);
  }
}

export function mayBeUndone(doubt: keyof typeof DOUBTS): Failure {
  const message = `The change may be undone, send the request again: ${DOUBTS[doubt]}`;
  return new Failure('ServiceNotAvailable', message);
}

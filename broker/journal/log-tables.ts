/**
 * The tables whose state is in the log: metadata, delays, timers, transactions, POP and light queues.
 * Each has its own records. They share when a master appends and answers, how a replica reads, what the
 * retention keeps, and what a cut does (docs/adr/0049-tables-in-the-log.md).
 */
import type { ConsumeQueue } from '../../store/mod.ts';
import { Answers, type AnswersParts, DEPOSED, NOT_WRITTEN } from './answers.ts';
import { type ReadTable, TableReader, type TableReaderParts } from './table-reader.ts';

/** `later`: changes are left for another turn. `refused`: the store takes none now. */
export type Written = 'all' | 'later' | 'refused';

export interface LogTable {
  /** Appends the changes, at the end of each turn. `isAwaited`: an answer waits for them. */
  write?(isAwaited: boolean): Written;
  /** Called in each turn. Returns how much of the safe log has taken effect. */
  onSafe?(safeEnd: number): number;
  /** The log offset of the oldest record that it needs, on replicas too; or infinite. */
  neededFrom?(): number;
  /** The log has lost its records from `logOffset` on. */
  onLost?(logOffset: number): void;
}

export class LogTables {
  readonly #parts: AnswersParts & TableReaderParts;
  /** The newest first: a table may change those that it is built on, and so writes before them. */
  readonly #rows: { readonly table: LogTable; readonly answers: Answers }[] = [];
  readonly #readers: TableReader[] = [];
  readonly #byTopic = new Map<string, TableReader>();

  constructor(parts: AnswersParts & TableReaderParts) {
    this.#parts = parts;
  }

  /** Whether a replica must be ready to lead. Otherwise it needs only its metadata. */
  get mayBeElected(): boolean {
    return this.#parts.replication.hasElections;
  }

  get isInstalled(): boolean {
    const { compactedTransfer } = this.#parts.store;
    return this.#readers.every(({ isInstalled }) => isInstalled) && !compactedTransfer.awaitsOffer;
  }

  get hasWaiters(): boolean {
    for (const { answers } of this.#rows) if (!answers.isEmpty) return true;
    return false;
  }

  /** `name` tells a person what holds the retention up. */
  add(name: string, table: LogTable): Answers {
    const answers = new Answers(this.#parts);
    this.#rows.unshift({ table, answers });
    const neededFrom = table.neededFrom?.bind(table);
    if (neededFrom !== undefined) this.#parts.store.keepFor({ name, neededFrom });
    return answers;
  }

  follow(table: ReadTable): TableReader {
    const reader = new TableReader(this.#parts, table);
    this.#readers.push(reader);
    for (const topic of table.topics) this.#byTopic.set(topic, reader);
    return reader;
  }

  start(): void {
    for (const reader of this.#readers) reader.start();
  }

  stop(): void {
    for (const reader of this.#readers) reader.stop();
    for (const { answers } of this.#rows) answers.stop();
  }

  /** Called at the end of each turn, before the log is written. */
  write(): void {
    const { store } = this.#parts;
    for (const { table, answers } of this.#rows) {
      const written = table.write?.(answers.awaitsRecords);
      if (!answers.awaitsRecords) continue;
      if (written === 'all') answers.onAppended(store.appendedEnd);
      if (written === 'refused') answers.refuse(NOT_WRITTEN, store.appendedEnd);
    }
  }

  /** Called at the end of each turn, with the log offset up to which senders are answered. */
  release(safeEnd: number): void {
    for (const { table, answers } of this.#rows) {
      const end = table.onSafe?.(safeEnd) ?? safeEnd;
      if (!answers.isEmpty) answers.release(end);
    }
  }

  onDeposed(): void {
    for (const { answers } of this.#rows) answers.refuse(DEPOSED);
  }

  onArrival({ topic }: ConsumeQueue): void {
    this.#byTopic.get(topic.name)?.wake();
  }

  onLost(logOffset: number): void {
    for (const reader of this.#readers) reader.onLost(logOffset);
    for (const { table, answers } of this.#rows) {
      table.onLost?.(logOffset);
      answers.refuse(NOT_WRITTEN, logOffset);
    }
  }
}

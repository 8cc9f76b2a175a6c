/**
 * Summarizes a lost log tail in one pass. Memory use grows only with the number of transactions that
 * were open at the same time, and the master has limited that number.
 */
import type { JournalRecord, TailSummary } from '../../../../protocol/bodies/mod.ts';
import {
  type DecodedRecord,
  decodeRecord,
  isDerivedTopic,
  isSystemTopic,
  METADATA_JOURNAL_TOPIC,
  messagesIn,
  OPERATION_HALF_TOPIC,
  PropertyList,
} from '../../../../protocol/mod.ts';
import type { TailPage } from '../../../../store/mod.ts';
import { keyOf } from '../../../send/transactions/copies.ts';
import { endedIn } from '../../../send/transactions/half-messages.ts';
import { AUDIENCE, recordOf } from '../../../storing/journal/records.ts';
import { classify, KINDS, type LostRecord } from './kinds.ts';

const CHANGES_MAX = 100;
/** The journal's tables that administrators change, each with the noun that names one entry. */
const NOUNS = [
  ['topics', 'topic'],
  ['groups', 'group'],
  ['modes', 'request mode'],
  ['tenants', 'tenant'],
  ['users', 'user'],
] as const;

export class TailSurvey {
  readonly #counts = new Map<LostRecord['kind'], number>();
  readonly #changes = new Set<string>();
  /** The queue offset of each open transaction's newest half message. `#open` is the reverse map. */
  readonly #halves = new Map<string, number>();
  readonly #open = new Map<number, string>();
  readonly #totals = { firstMs: 0, lastMs: 0, damagedBytes: 0 };
  #isInSnapshot = false;

  add({ damagedBytes, records }: TailPage): void {
    this.#totals.damagedBytes += damagedBytes;
    for (const bytes of records) {
      const lost = classify(decodeRecord(bytes));
      const { kind, record } = lost;
      this.#totals.firstMs ||= record.storeTimestamp;
      this.#totals.lastMs = record.storeTimestamp;
      if (kind === 'open transaction') this.#noteHalf(lost);
      else if (record.topic === OPERATION_HALF_TOPIC) this.#noteEnds(record);
      else if (record.topic === METADATA_JOURNAL_TOPIC) this.#noteJournal(record);
      else if (kind !== 'internal') {
        this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + messagesIn(record).length);
      }
    }
  }

  /** Records damage that is found later, when a page is read. */
  noteDamage(bytes: number): void {
    this.#totals.damagedBytes ||= bytes;
  }

  passOf({ kind, record }: LostRecord) {
    const hasEnded = kind === 'open transaction' && !this.#open.has(record.queueOffset);
    return hasEnded ? 'none' : KINDS[kind].pass;
  }

  get summary(): TailSummary {
    const counts = [...this.#counts, ['open transaction', this.#open.size] as const];
    const countsOf = (pass: string) =>
      new Map(counts.filter(([kind, count]) => count > 0 && KINDS[kind].pass === pass));
    const resent = countsOf('messages');
    return {
      ...this.#totals,
      messages: [...resent.values()].reduce((sum, count) => sum + count, 0),
      resent,
      notResent: countsOf('none'),
      changes: [...this.#changes],
      hasRecalls: this.#counts.has('recall'),
    };
  }

  get isEmpty(): boolean {
    const { changes, damagedBytes, hasRecalls, messages } = this.summary;
    return messages + changes.length + damagedBytes === 0 && !hasRecalls;
  }

  #noteHalf({ properties, record }: LostRecord): void {
    // A rollback ends only one of several equal sends.
    const key = `${record.bornTimestamp} ${keyOf(PropertyList.of(properties), record)}`;
    this.#open.delete(this.#halves.get(key) ?? -1);
    this.#halves.set(key, record.queueOffset);
    this.#open.set(record.queueOffset, key);
  }

  #noteEnds({ body }: DecodedRecord): void {
    for (const offset of endedIn(body)) {
      this.#halves.delete(this.#open.get(offset) ?? '');
      this.#open.delete(offset);
    }
  }

  #noteJournal(record: DecodedRecord): void {
    const tables = record.flag === AUDIENCE.all ? recordOf(record) : undefined;
    if (tables === undefined) return;
    // Skip snapshots, because a snapshot names every key, changed or not.
    if (tables.beginsSnapshot === true) this.#isInSnapshot = true;
    if (!this.#isInSnapshot) this.#noteChanges(tables);
    if (tables.endsSnapshot === true) this.#isInSnapshot = false;
  }

  #noteChanges(tables: JournalRecord): void {
    for (const [table, noun] of NOUNS) {
      for (const { key, value } of tables[table] ?? []) {
        if (isDerivedTopic(key) || isSystemTopic(key)) continue;
        this.#noteChange(`${noun} ${key}${value === undefined ? ' (deleted)' : ''}`);
      }
    }
    for (const name of tables.deletedTopics ?? []) this.#noteChange(`topic ${name} (deleted)`);
  }

  #noteChange(text: string): void {
    if (this.#changes.has(text)) return;
    this.#changes.add(this.#changes.size < CHANGES_MAX ? text : 'and more');
  }
}

/**
 * The confirmed state of all light queues: the table and the entries.
 *
 * Invariant: the state has exactly the changes of the records that end at or before `end`. The one
 * exception is a cut of the confirmed log: commits and removals in the removed part stay in effect.
 */
import type { ColdFiles } from '../files/cold-files.ts';
import type { LightChange } from './light-changes.ts';
import { LINK_STEPS, type LightEntries, type LightEntry } from './light-entries.ts';
import type { LightTable } from './light-table.ts';
import { NO_NUMBER, SLOT_MASK } from './name-index.ts';

/** This many of the newest entries are assumed to be in the system's cache. */
const CACHED_ENTRIES = 1 << 20;

export interface LightStateParts {
  readonly entries: LightEntries;
  readonly cold: ColdFiles;
  readonly logStart: () => number;
  readonly onDamage: (entry: number) => never;
}

/** A search goes back no further than this queue offset and this entry number. */
interface Limits {
  readonly queueOffset: number;
  readonly entry: number;
}

export class LightState {
  readonly entries: LightEntries;
  table: LightTable;
  end = 0;
  /** The start of the oldest record whose change is not saved yet; infinite if all are saved. */
  unsavedFrom = Number.POSITIVE_INFINITY;
  /** Entries before this one were written by an earlier process. */
  openedEnd = 0;
  /** A lower bound for the log offset of the first light journal record; infinite if there is none. */
  journalStart = Number.POSITIVE_INFINITY;
  /** Log offset after the last record whose message was renumbered; 0 if there is none. */
  renumberedEnd = 0;
  readonly #parts: LightStateParts;
  /** The cached result of `firstLive`. It is valid while the log begins at `logStart`. */
  #live = { logStart: 0, firstEntry: 1 };

  constructor(parts: LightStateParts, table: LightTable) {
    this.#parts = parts;
    this.entries = parts.entries;
    this.table = table;
  }

  /** The number of the oldest entry whose message is still in the log. */
  get firstLive(): number {
    const logStart = this.#parts.logStart();
    if (logStart !== this.#live.logStart) {
      const firstEntry = this.firstWhere(
        ({ logOffset }) => logOffset >= logStart,
        this.entries.start,
      );
      this.#live = { logStart, firstEntry };
    }
    return this.#live.firstEntry;
  }

  apply(change: LightChange): void {
    const { table } = this;
    const { kind, name, group, offset, position, record } = change;
    this.unsavedFrom = Math.min(this.unsavedFrom, record.logOffset);
    if (kind === 'message') this.#addMessage(change);
    else if (kind === 'end') this.setEnd(name, offset, record.logOffset, position);
    else if (kind === 'removeGroup') table.removeGroup(group);
    else if (kind === 'removeAll') this.#removeAll(Buffer.from(name));
    else {
      const queue = table.names.find(name);
      if (queue === NO_NUMBER) return;
      if (kind === 'remove') table.remove(queue);
      else {
        const { nextOffsets, offsets } = table.change(queue);
        const slot = queue & SLOT_MASK;
        const wanted = position === undefined ? offset : this.#offsetAt(queue, position);
        offsets.set(slot, group, Math.min(wanted, nextOffsets[slot] as number));
      }
    }
  }

  /** Raises the next offset to `offset`. `logOffset` is the journal record of this change, or 0. */
  setEnd(name: string, offset: number, logOffset: number, lastStoreMs = 0): void {
    const queue = this.#require(name);
    const { heads, nextOffsets, seconds } = this.table.change(queue);
    const slot = queue & SLOT_MASK;
    nextOffsets[slot] = Math.max(offset, nextOffsets[slot] as number);
    seconds[slot] = Math.max(Math.ceil(lastStoreMs / 1000), seconds[slot] as number);
    if ((heads[slot] as number) < this.firstLive) heads[slot] = -logOffset;
  }

  /** Removes the messages from `logOffset` on. Throws `DiskError`, and can then be repeated. */
  cutTo(logOffset: number): void {
    const { entries, table } = this;
    for (let number = entries.end - 1; number >= entries.start; number--) {
      const { links, logOffset: start, queue, queueOffset } = this.entry(number);
      if (start < logOffset) break;
      const slot = queue & SLOT_MASK;
      if (table.names.has(queue) && table.pageOf(queue).heads[slot] === number) {
        const page = table.change(queue);
        page.setLinks(slot, links);
        page.nextOffsets[slot] = queueOffset;
        page.offsets.limit(slot, queueOffset);
        if (queueOffset === 0) table.remove(queue);
      }
      entries.endAt(number);
    }
    this.end = Math.min(this.end, logOffset);
    this.#live.firstEntry = Math.min(this.#live.firstEntry, entries.end);
  }

  /** Starts again with `table`, which must match the existing entries. */
  restart(table: LightTable, end: number): void {
    this.table = table;
    this.end = end;
    this.renumberedEnd = 0;
    this.openedEnd = this.entries.end;
    this.#live = { logStart: Number.NaN, firstEntry: 1 };
  }

  /** The entries of up to `count` messages of the queue, from `queueOffset` on. */
  read(queue: number, queueOffset: number, count: number): LightEntry[] {
    const { firstLive } = this;
    const found: LightEntry[] = [];
    const head = this.table.pageOf(queue).heads[queue & SLOT_MASK] as number;
    const last = queueOffset + count - 1;
    const isToEnd = last >= (this.table.pageOf(queue).nextOffsets[queue & SLOT_MASK] as number);
    let entry = isToEnd ? undefined : this.lowest(queue, { queueOffset: last, entry: firstLive });
    if (entry === undefined && head >= firstLive) entry = this.entry(head);
    while (entry !== undefined && entry.queueOffset >= queueOffset) {
      found.push(entry);
      const before = entry.links[0] as number;
      const hasMore = before >= firstLive && entry.queueOffset > queueOffset;
      entry = hasMore ? this.entry(before) : undefined;
    }
    const first = found.at(-1)?.queueOffset ?? queueOffset;
    return first > queueOffset ? this.read(queue, first, count) : found.reverse();
  }

  /** The oldest entry of the queue that is within both limits. */
  lowest(queue: number, limits: Limits): LightEntry | undefined {
    const page = this.table.pageOf(queue);
    const slot = queue & SLOT_MASK;
    if ((page.heads[slot] as number) < limits.entry) return undefined;
    let found: LightEntry | undefined;
    let next = this.#stepBack(page.linksOf(slot), page.nextOffsets[slot] as number, limits);
    for (; next !== undefined; next = this.#stepBack(next.links, next.queueOffset, limits)) {
      found = next;
    }
    return found;
  }

  /** The number of the first entry that `matches`. All entries after it must match too. */
  firstWhere(matches: (entry: LightEntry) => boolean, from: number): number {
    let low = from;
    let high = this.entries.end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (matches(this.entry(middle))) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  entry(number: number): LightEntry {
    const { cold, entries, onDamage } = this.#parts;
    if (cold.isTrying && number < Math.max(this.openedEnd, entries.end - CACHED_ENTRIES)) {
      const range = entries.rangeOf(number);
      if (range !== undefined) cold.require([range]);
    }
    return entries.find(number) ?? onDamage(number);
  }

  /** Queue offset of the first message at or after log offset `position`; infinite if there is none. */
  #offsetAt(queue: number, position: number): number {
    const { firstLive } = this;
    const isLater = ({ logOffset }: LightEntry): boolean => logOffset >= position;
    const head = this.table.pageOf(queue).heads[queue & SLOT_MASK] as number;
    if (head < firstLive || !isLater(this.entry(head))) return Number.POSITIVE_INFINITY;
    const entry = this.firstWhere(isLater, firstLive);
    return (this.lowest(queue, { queueOffset: 0, entry }) as LightEntry).queueOffset;
  }

  /** Follows the longest of the `links` that stays within the limits. All links lead below `end`. */
  #stepBack(links: readonly number[], end: number, limits: Limits): LightEntry | undefined {
    for (let level = LINK_STEPS.length - 1; level >= 0; level--) {
      const number = links[level] as number;
      const blockStart = end - 1 - ((end - 1) % (LINK_STEPS[level] as number));
      if (number < limits.entry || blockStart < limits.queueOffset) continue;
      // Check the entry too: if the log has lost messages, its offset can be below `blockStart`.
      const entry = this.entry(number);
      if (entry.queueOffset >= limits.queueOffset) return entry;
    }
    return undefined;
  }

  /**
   * Adds a message. If its offset is lower than expected, there are two possible causes:
   * - RocketMQ deleted the queue, which leaves no record in the log. The queue must be reset.
   * - The writer lost a message, or did not support light queues. The queue must stay.
   *
   * The journal tells the cases apart: only Gantry writes it, and Gantry records each removal there.
   */
  #addMessage({ isStated, name, offset, record }: LightChange): void {
    const { logOffset, size, storeTimestamp, tagsHash } = record;
    const queue = this.#require(name);
    const page = this.table.change(queue);
    const slot = queue & SLOT_MASK;
    const mayBeNew = offset === 0 && logOffset < this.journalStart;
    if (mayBeNew && page.nextOffsets[slot] !== 0) this.table.reset(queue);
    const queueOffset = Math.max(offset, page.nextOffsets[slot] as number);
    const isRenumbered = queueOffset > offset || !isStated;
    if (isRenumbered) this.renumberedEnd = logOffset + size;
    const last = Math.max(0, (page.nextOffsets[slot] as number) - 1);
    const links = page.linksOf(slot);
    const entry = { logOffset, queueOffset, size, isRenumbered, tagsHash, queue, links };
    const number = this.entries.add(entry);
    links[0] = number;
    for (let level = 1; level < LINK_STEPS.length; level++) {
      const step = LINK_STEPS[level] as number;
      if (Math.floor(queueOffset / step) > Math.floor(last / step)) links[level] = number;
    }
    page.setLinks(slot, links);
    page.nextOffsets[slot] = queueOffset + 1;
    page.seconds[slot] = Math.ceil(storeTimestamp / 1000);
  }

  #require(name: string): number {
    const queue = this.table.names.find(name);
    return queue === NO_NUMBER ? this.table.add(name) : queue;
  }

  #removeAll(prefix: Buffer): void {
    const { table } = this;
    for (let pageNumber = 0; pageNumber < table.pageCount; pageNumber++) {
      for (const queue of table.names.listPage(pageNumber, prefix)) table.remove(queue);
    }
  }
}

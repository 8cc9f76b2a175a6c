/**
 * Counts the messages that were removed while somebody waited for them, by group, topic and cause. The
 * counts are in `gantry-removed-unread.json` and in the metadata journal, so they outlast restarts and
 * elections. They end only with their group. A full table drops the entry that changed longest ago.
 */
import {
  describeCause,
  REMOVAL_SHOWN_MS,
  REMOVED_UNREAD_KEY,
  type RemovalCause,
  type RemovedUnread,
  type RemovedUnreadTable,
  removedUnreadTable,
} from '../../../protocol/bodies/mod.ts';
import { assert, changeState, type Runtime } from '../../../runtime/mod.ts';
import { Changes } from '../files/changes.ts';

const ENTRIES_MAX = 10_000;
const RECENT_MAX = 20;
/** The causes that take messages from a group's topic. */
const TOLD_CAUSES: readonly RemovalCause[] = ['expired', 'diskFull', 'idleGroup'];

export interface Loss {
  readonly group: string;
  readonly topic: string;
  readonly cause: RemovalCause;
  readonly count: number;
}

export class Losses {
  isUnsaved = false;
  /** Keys are `topic@group@cause`. */
  readonly changes = new Changes();
  readonly #runtime: Pick<Runtime, 'clock' | 'log'>;
  /** In the order of their last change. */
  readonly #entries = new Map<string, RemovedUnread>();

  constructor(runtime: Pick<Runtime, 'clock' | 'log'>) {
    this.#runtime = runtime;
  }

  /** Only a master calls this. Its replicas get the counts from the journal. */
  note(loss: Loss): void {
    const { group, topic, cause, count } = loss;
    assert(Number.isInteger(count) && count >= 0, 'a count of messages');
    if (count === 0) return;
    const { clock, log } = this.#runtime;
    const key = keyOf(loss);
    const former = this.#entries.get(key);
    const total = (former?.count ?? 0) + count;
    const facts = { group, topic, count, total };
    log.warn(`Messages that a group waited for were removed ${describeCause(cause)}`, facts);
    this.setEntry(key, { ...former, group, topic, cause, count: total, lastMs: clock.wallMs() });
    const [oldest = key] = this.#entries.keys();
    if (this.#entries.size > ENTRIES_MAX) this.setEntry(oldest, undefined);
  }

  /** How many messages the group has lost in the topic since the last call. */
  takeUntold(group: string, topic: string): number {
    if (this.#entries.size === 0) return 0;
    let untold = 0;
    for (const cause of TOLD_CAUSES) {
      const key = keyOf({ group, topic, cause });
      const entry = this.#entries.get(key);
      if (entry === undefined || entry.told === entry.count) continue;
      untold += entry.count - (entry.told ?? 0);
      this.setEntry(key, { ...entry, told: entry.count });
    }
    return untold;
  }

  all(): RemovedUnread[] {
    return [...this.#entries.values()];
  }

  of(group: string): RemovedUnread[] {
    return this.all().filter((entry) => entry.group === group);
  }

  /** The removals that still count as a problem, newest first. */
  get runtimeInfo(): Record<string, string> {
    const sinceMs = this.#runtime.clock.wallMs() - REMOVAL_SHOWN_MS;
    const entries = this.all()
      .filter(({ lastMs }) => lastMs > sinceMs)
      .toSorted((left, right) => right.lastMs - left.lastMs)
      .slice(0, RECENT_MAX);
    if (entries.length === 0) return {};
    return { [REMOVED_UNREAD_KEY]: String(removedUnreadTable.encode({ entries }, 'standard')) };
  }

  forgetGroup(group: string): void {
    for (const entry of this.of(group)) this.setEntry(keyOf(entry), undefined);
  }

  keys(): string[] {
    return [...this.#entries.keys()];
  }

  entryOf(key: string): RemovedUnread | undefined {
    return this.#entries.get(key);
  }

  setEntry(key: string, entry: RemovedUnread | undefined): void {
    changeState(() => {
      this.#entries.delete(key);
      if (entry !== undefined) this.#entries.set(key, entry);
      this.isUnsaved = true;
      this.changes.note(key);
    });
  }

  load({ entries }: RemovedUnreadTable): void {
    for (const entry of entries) this.#entries.set(keyOf(entry), entry);
  }

  toBody(): RemovedUnreadTable {
    return { entries: this.all() };
  }
}

function keyOf({ group, topic, cause }: Omit<RemovedUnread, 'count' | 'lastMs'>): string {
  return `${topic}@${group}@${cause}`;
}

/**
 * Periodically recounts what tenants have in the store, on masters and slaves. Because of this recount,
 * the code that adds or removes a message need not report the change.
 */
import type { TenantLimit } from '../../../protocol/bodies/mod.ts';
import { WAITING_TOPICS } from '../../../protocol/mod.ts';
import { continueSoon, DiskError, type Runtime, type Timer } from '../../../runtime/mod.ts';
import { type ConsumeQueue, StoreError } from '../../../store/mod.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { Account } from './accounts.ts';
import { type Counting, ITEMS_A_TURN } from './counting.ts';
import type { DiskShares } from './disk-shares.ts';
import { LogBytes, type LogBytesParts } from './log-bytes.ts';
import { bytesOf, type Sums } from './payers.ts';
import { type Waiting, WaitingMessages, type WaitingParts } from './waiting-messages.ts';

/** The pause between counts. The byte count reads only new records, so its pause is capped. */
const PAUSE = { minMs: 1000, msPerItem: 0.01, ofBytesMsMax: 2000 };

export interface CountParts extends WaitingParts {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'internalErrors'>;
  readonly config: WaitingParts['config'] & LogBytesParts['config'];
  readonly disk: DiskShares;
  readonly topics: Topics;
}

type Totals = Map<Account | undefined, number>;
type Row = readonly [TenantLimit, (totals: Totals) => Counting];

export class StoreCounts {
  readonly #parts: CountParts;
  readonly #bytes: LogBytes;
  readonly #waiting: WaitingMessages;
  /** The topics whose queues on disk were opened. */
  readonly #opened = new WeakSet<object>();
  readonly #timers = new Map<Row, Timer>();
  #isStopped = false;
  readonly #rows: readonly Row[] = [
    ['storedBytes', (totals) => this.#countBytes(totals)],
    ['timers', (totals) => this.#countTimers(totals)],
    ['liteTopics', (totals) => this.#countLightQueues(totals)],
  ];

  constructor(parts: CountParts) {
    this.#parts = parts;
    this.#bytes = new LogBytes(parts);
    this.#waiting = new WaitingMessages(parts);
  }

  start(): void {
    for (const row of this.#rows) this.#run(row, this.#count(row), 0);
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
  }

  /** Runs one turn of a count. `before` is the number of items that earlier turns have visited. */
  #run(row: Row, counting: Counting, before: number): void {
    const { clock, internalErrors } = this.#parts.runtime;
    if (this.#isStopped) return;
    let items = before;
    const goOn = (): void => this.#run(row, counting, items);
    try {
      for (let step = counting.next(); !step.done; step = counting.next()) {
        if (typeof step.value === 'number') items += step.value;
        else if (step.value(goOn)) return;
        if (items - before < ITEMS_A_TURN) continue;
        this.#timers.set(row, continueSoon(clock, goOn));
        return;
      }
    } catch (error) {
      // The last result stays until a count succeeds.
      const isExpected = error instanceof DiskError || error instanceof StoreError;
      if (!isExpected) internalErrors.contain('count the use of tenants', error);
    }
    const again = (): void => this.#run(row, this.#count(row), 0);
    const pauseMs = Math.max(PAUSE.minMs, items * PAUSE.msPerItem);
    const maxMs = row[0] === 'storedBytes' ? PAUSE.ofBytesMsMax : Infinity;
    this.#timers.set(row, clock.after(Math.min(pauseMs, maxMs), again));
  }

  *#count([limit, count]: Row): Counting {
    const { all } = this.#parts.accounts;
    if (all.size === 0) return;
    const before = Array.from(all.values(), (one) => [one, one[limit].added] as const);
    const totals: Totals = new Map();
    yield* count(totals);
    for (const [account, added] of before) {
      account[limit].counted = Math.max(0, totals.get(account) ?? 0);
      account[limit].added -= added;
    }
  }

  *#countBytes(totals: Totals): Counting {
    const { accounts, disk } = this.#parts;
    if (!this.#bytes.isLoaded) this.#useSavedBytes();
    disk.measure();
    const before = Array.from(
      accounts.all.values(),
      (one) => [one, accounts.diskOf(one).added] as const,
    );
    const sums: Sums = new Map();
    const reserve = yield* this.#countReserved(sums);
    const isWhole = yield* this.#bytes.follow();
    yield* this.#bytes.sumInto(sums);
    yield* this.#countCompacted(totals);
    for (const [account, added] of before) {
      totals.set(account, this.#setBytes(account, sums, totals.get(account) ?? 0));
      accounts.diskOf(account).added -= added;
    }
    reserve();
    disk.checkJournals(isWhole);
  }

  /** Loads the saved sums in one step, so that after a restart no request sees a tenant's use as 0. */
  #useSavedBytes(): void {
    const sums: Sums = new Map();
    this.#bytes.load();
    Array.from(this.#bytes.sumInto(sums));
    for (const account of this.#parts.accounts.all.values()) {
      account.storedBytes.counted = this.#setBytes(account, sums, 0);
    }
  }

  /** Updates the tenant's `DiskUse`, and returns the bytes that count for the limit `storedBytes`. */
  #setBytes(account: Account, sums: Sums, compacted: number): number {
    const use = this.#parts.accounts.diskOf(account);
    const { entries, journals, owned, sent } = bytesOf(sums, use.tenant);
    Object.assign(use, { counted: sent + entries + journals + compacted, entries, journals });
    return owned + compacted;
  }

  *#countCompacted(totals: Totals): Counting {
    const { store } = this.#parts;
    for (const name of store.compaction.isUsed ? store.topicNames : []) {
      for (const queue of store.compaction.has(name) ? yield* this.#queuesOf(name) : []) {
        yield this.#add(totals, name, store.compactedBytesOf(queue));
      }
      yield 1;
    }
  }

  /** Counts reserved bytes. The returned function stores the counts, keeping newer reservations. */
  *#countReserved(sums: Sums): Counting<() => void> {
    const { accounts } = this.#parts;
    const changes = new Map(
      Array.from(accounts.all.values(), (one) => [one, -one.storedBytes.reserved]),
    );
    let changeOfAll = -accounts.reservedBytes;
    yield* this.#visitWaiting(({ bytes, owner, payer }) => {
      if (payer) bytesOf(sums, payer.storedBytes.tenant).sent += bytes;
      changeOfAll += bytes;
      if (owner && changes.has(owner)) changes.set(owner, (changes.get(owner) ?? 0) + bytes);
    });
    return () => {
      accounts.reservedBytes += changeOfAll;
      for (const [{ storedBytes }, change] of changes) storedBytes.reserved += change;
    };
  }

  #countTimers(totals: Totals): Counting {
    return this.#visitWaiting(({ messages, owner }) => {
      totals.set(owner, (totals.get(owner) ?? 0) + messages);
    });
  }

  *#visitWaiting(visit: (waiting: Waiting) => void): Counting {
    for (const name of WAITING_TOPICS) {
      for (const queue of yield* this.#queuesOf(name)) {
        for (const waiting of yield* this.#waiting.findIn(queue)) {
          visit(waiting);
          yield 1 + (waiting.lightQueues?.size ?? 0);
        }
      }
    }
  }

  *#countLightQueues(totals: Totals): Counting {
    const { accounts, store } = this.#parts;
    const reserved = new Set<string>();
    yield* this.#visitWaiting(({ lightQueues = [] }) => {
      for (const name of lightQueues) reserved.add(name);
    });
    for (const name of reserved) {
      yield this.#add(totals, name, Number(store.light.nextOffset(name) === 0));
    }
    accounts.reservedQueues = reserved;
    for (const queues of store.light.list('')) {
      for (const { name } of queues) this.#add(totals, name, 1);
      yield 1 + 4 * queues.length;
    }
  }

  *#queuesOf(name: string): Counting<ConsumeQueue[]> {
    const { store } = this.#parts;
    if (!store.topicNames.has(name)) return [];
    const topic = store.topic(name);
    if (!this.#opened.has(topic)) {
      yield (store.queuesOf(name).length * ITEMS_A_TURN) / 8;
      this.#opened.add(topic);
    }
    return topic.openQueues();
  }

  /** Returns the number of items visited. */
  #add(totals: Totals, name: string, amount: number): number {
    const owner = this.#parts.accounts.findOwner(name);
    totals.set(owner, (totals.get(owner) ?? 0) + amount);
    return 1;
  }
}

/**
 * Decides which tenant is refused first when the disk fills up (ADR 62). A tenant's share is a multiple
 * of the remaining free space, but never less than a small minimum.
 *
 * The figures are estimates. A wrong estimate cannot lose a message, because the store removes only
 * expired messages while disk shares are on.
 */
import { Failure, type PropertyLookup } from '../../../protocol/mod.ts';
import { type Clock, type DiskSpace, sleep } from '../../../runtime/mod.ts';
import type { LogStore, RetentionStore } from '../../../store/mod.ts';
import type { Account, Accounts, DiskUse } from './accounts.ts';

/** A tenant's share of the disk is the free space, times this factor, times the tenant's weight. */
const TIMES_FREE_ROOM = 4;
/** The fraction of the disk that is divided among tenants by weight, as their guaranteed minimum. */
const MINIMUMS = 0.0125;
/** Retries may exceed a limit or share by this factor, so consumers can finish accepted messages. */
export const RETRIES_FACTOR = 2;
// A tenant is "far above" its share if it uses `RETRIES_FACTOR` times that share. The broker slows such
// a tenant once its journal records have grown by this fraction of the disk.
const JOURNALS = 0.01;
/** A slowed tenant gets one request each `stepMs`. `waitMsMax` is below the timeout of clients. */
const SLOWED = { stepMs: 10, waitMsMax: 1000 };
/** Bytes not measured yet count double, because queues, index and compacted files need space too. */
const UNMEASURED_FACTOR = 2;

export interface DiskShareParts {
  readonly clock: Clock;
  readonly config: { readonly diskSharesEnable: boolean };
  readonly accounts: Accounts;
  readonly store: RetentionStore & LogStore;
}

export class DiskShares {
  /** The slowed tenants. Their requests must call `wait` before they write to a journal. */
  readonly slowed = new Set<Account>();
  readonly #parts: DiskShareParts;
  #measured: ReturnType<RetentionStore['retention']['measureRoom']> | undefined;
  #withUsers: ReadonlySet<string | undefined> | undefined;

  constructor(parts: DiskShareParts) {
    this.#parts = parts;
  }

  /** Throws `DiskError`. */
  measure(): void {
    this.#measured = this.#parts.store.retention.measureRoom();
    this.#withUsers = undefined;
  }

  /**
   * Decides which tenants are slowed. Call this after each count. `isWhole` is false if the count also
   * read old records. An increase then does not prove new writes, so no tenant is slowed.
   */
  checkJournals(isWhole: boolean): void {
    const { accounts } = this.#parts;
    this.slowed.clear();
    for (const account of accounts.all.values()) {
      const use = accounts.diskOf(account);
      const grown = use.journals - use.journalsBefore;
      if (grown < 0 || !isWhole || !this.#isFarAbove(account)) use.journalsBefore = use.journals;
      else if (grown > this.#room.log.totalBytes * JOURNALS) this.slowed.add(account);
    }
  }

  wait(account: Account): Promise<void> {
    const { accounts, clock } = this.#parts;
    const use = accounts.diskOf(account);
    const nowMs = clock.monotonicMs();
    use.servedMs = Math.min(
      Math.max(use.servedMs, nowMs) + SLOWED.stepMs,
      nowMs + SLOWED.waitMsMax,
    );
    return sleep(clock, use.servedMs - nowMs);
  }

  hasRoom(payer: Account | undefined, factor: number): boolean {
    if (payer === undefined || !this.#parts.config.diskSharesEnable) return true;
    const use = this.#parts.accounts.diskOf(payer);
    if (use.counted + use.added >= factor * this.#shareOfLog(use)) return false;
    return use.entries < factor * this.#shareOf(use, this.#room.entries, 0);
  }

  requireRoom(payer: Account | undefined, factor: number): void {
    if (payer === undefined || this.hasRoom(payer, factor)) return;
    const { accounts } = this.#parts;
    const use = accounts.diskOf(payer);
    const ofEntries = this.#shareOf(use, this.#room.entries, 0);
    const [held, share, unit] =
      use.entries < factor * ofEntries
        ? [use.counted + use.added, this.#shareOfLog(use), 'bytes']
        : [use.entries, ofEntries, 'bytes of queues and index'];
    const { tenant } = use;
    const max = Math.floor(factor * share);
    accounts.noteRefusal({ limit: 'storedBytes', tenant, max }, held);
    throw new Failure(
      'FlowControl',
      `Cannot store more: tenant ${tenant} has ${held} ${unit} on the disk, and the free room allows ${max}. Wait until messages expire, or enlarge the disk`,
    );
  }

  /** Adds a record's size to the use of `payer`, until the next count includes the record. */
  add(payer: Account | undefined, size: number): void {
    if (payer !== undefined) this.#parts.accounts.diskOf(payer).added += size;
  }

  /** Whether the group's tenant uses so much disk that the broker must postpone its retries. */
  holdsRetries(group: string): boolean {
    return this.#isFarAbove(this.#parts.accounts.findOwner(group));
  }

  countRetry(group: string, size: number): void {
    this.add(this.#parts.accounts.findOwner(group), size);
  }

  /** Charges for the half message copy that a transaction check stores. False if there is no room. */
  takeCheck(half: PropertyLookup, size: number): boolean {
    const payer = this.#parts.accounts.findPayerOfWaiting(half);
    if (this.#isFarAbove(payer)) return false;
    this.add(payer, size);
    return true;
  }

  /** Whether the tenant is far above its share. Always false for a tenant that has no users yet. */
  #isFarAbove(payer: Account | undefined): boolean {
    if (payer === undefined || this.hasRoom(payer, RETRIES_FACTOR)) return false;
    this.#withUsers ??= this.#parts.accounts.listTenantsWithUsers();
    return this.#withUsers.has(payer.storedBytes.tenant);
  }

  get #room() {
    return (this.#measured ??= this.#parts.store.retention.measureRoom());
  }

  #shareOfLog(use: DiskUse): number {
    const { accounts, store } = this.#parts;
    const { log, logEnd } = this.#room;
    const unmeasured = Math.max(0, store.appendedEnd - logEnd) + accounts.reservedBytes;
    return this.#shareOf(use, log, UNMEASURED_FACTOR * unmeasured);
  }

  #shareOf({ weight }: DiskUse, room: DiskSpace, takenBytes: number): number {
    const minimum = (room.totalBytes * MINIMUMS) / this.#parts.accounts.weights;
    return weight * Math.max(minimum, TIMES_FREE_ROOM * (room.freeBytes - takenBytes));
  }
}

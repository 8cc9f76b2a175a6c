/**
 * The one rule for the disk (ADR 62): a tenant may hold a multiple of the room that is still free, and
 * always a small minimum. So tenants never fill the disk, and the largest is refused first.
 *
 * Others may have filled it. What tenants hold within their minimum then causes no forced cleaning.
 */
import { Failure, type PropertyLookup } from '../../protocol/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { Account, Accounts, Use } from './accounts.ts';

/** For each unit of a tenant's weight. */
const TIMES_FREE_ROOM = 4;
/** The part of the disk that tenants divide by weight as their minimum. */
const MINIMUMS = 0.0125;
/** Copies of accepted messages may go above a limit or share, so that consumers can finish them. */
export const RETRIES_FACTOR = 2;
/** The part of the disk that a tenant above that may add to the journals, so that it can consume. */
const JOURNALS = 0.01;
/** Bytes that were not measured yet may need as much again for queues, index and compacted files. */
const UNMEASURED_FACTOR = 2;

export interface DiskShareParts {
  readonly config: { readonly fairSharePercent: number };
  readonly accounts: Accounts;
  readonly store: Pick<MessageStore, 'appendedEnd' | 'retention'>;
}

export class DiskShares {
  /** The tenants that may add nothing to the journals. */
  readonly stopped = new Set<Use>();
  /** What each had in the journals when it last had room. */
  readonly #journaledBefore = new WeakMap<Use, number>();
  readonly #parts: DiskShareParts;
  #room: { totalBytes: number; freeBytes: number; logEnd: number } | undefined;

  constructor(parts: DiskShareParts) {
    this.#parts = parts;
    parts.store.retention.findExemptBytes = () => this.#findExemptBytes();
  }

  /** Returns the log offset before which files count as free room. Throws `DiskError`. */
  measure(): number {
    const room = this.#parts.store.retention.measureRoom();
    this.#room = room;
    return room.expiredEnd;
  }

  /** Call it after each count. Unless that `isWhole`, it may have found old records. */
  checkJournals(isWhole: boolean): void {
    this.stopped.clear();
    for (const { storedBytes: bytes } of this.#parts.accounts.all.values()) {
      const before = this.#journaledBefore.get(bytes);
      if (before === undefined || !isWhole || this.hasRoom(bytes, RETRIES_FACTOR)) {
        this.#journaledBefore.set(bytes, bytes.journaled);
      } else if (bytes.journaled - before > this.#journalBytesMax) this.stopped.add(bytes);
    }
  }

  /** `bytes` are the stored ones of a tenant. It may have `factor` times its share. */
  hasRoom(bytes: Use, factor: number): boolean {
    if (this.#parts.config.fairSharePercent === 0) return true;
    return heldOf(bytes) < factor * this.#shareOf(bytes);
  }

  /** Whether the broker must put off the retries that it makes by itself for this group. */
  holdsRetries(group: string): boolean {
    return this.#holdsCopies(this.#parts.accounts.findOwner(group));
  }

  countRetry(group: string, size: number): void {
    const payer = this.#parts.accounts.findOwner(group);
    if (payer !== undefined) payer.storedBytes.added += size;
  }

  /** Takes the room for another copy of a half message, if there is any. */
  takeCheck(half: PropertyLookup, size: number): boolean {
    const payer = this.#parts.accounts.findOfWaiting(half);
    if (this.#holdsCopies(payer)) return false;
    if (payer !== undefined) payer.storedBytes.added += size;
    return true;
  }

  refuse(bytes: Use, factor: number): never {
    const [{ limit, tenant }, held] = [bytes, heldOf(bytes)];
    const max = Math.floor(factor * this.#shareOf(bytes));
    this.#parts.accounts.noteRefusal({ limit, tenant, max }, held);
    throw new Failure(
      'FlowControl',
      `Cannot store more: tenant ${tenant} has ${held} bytes on the disk, and the free room allows ${max}. Wait until messages expire, or enlarge the disk`,
    );
  }

  #holdsCopies(payer: Account | undefined): boolean {
    return payer !== undefined && !this.hasRoom(payer.storedBytes, RETRIES_FACTOR);
  }

  #shareOf(bytes: Use): number {
    const { accounts, store } = this.#parts;
    const { freeBytes, logEnd } = (this.#room ??= store.retention.measureRoom());
    const unmeasured = Math.max(0, store.appendedEnd - logEnd) + accounts.reservedBytes;
    const free = freeBytes - UNMEASURED_FACTOR * unmeasured;
    return Math.max(this.#minimumOf(bytes), TIMES_FREE_ROOM * bytes.weight * free);
  }

  get #journalBytesMax(): number {
    return (this.#room?.totalBytes ?? 0) * JOURNALS;
  }

  #minimumOf({ weight }: Use): number {
    return ((this.#room?.totalBytes ?? 0) * MINIMUMS * weight) / this.#parts.accounts.weights;
  }

  #findExemptBytes(): number | undefined {
    const { accounts, config } = this.#parts;
    if (accounts.all.size === 0 || config.fairSharePercent === 0) return undefined;
    let sum = 0;
    for (const { storedBytes } of accounts.all.values()) {
      const journaled = Math.min(storedBytes.journaled, this.#journalBytesMax);
      sum += Math.min(
        heldOf(storedBytes),
        RETRIES_FACTOR * this.#minimumOf(storedBytes) + journaled,
      );
    }
    return sum;
  }
}

function heldOf({ added, counted, expired, journaled, reserved }: Use): number {
  return counted - expired + journaled + added + reserved;
}

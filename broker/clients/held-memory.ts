/**
 * Limits the memory of held pulls and pops, whose size depends on their filters. A request that does
 * not fit is answered at once instead of being held.
 *
 * Requests without a tenant share the first three quarters of the limit. The last quarter is a reserve,
 * of which each connection gets only a little. A tenant may use up to three quarters of the memory that
 * others do not use. The same fraction limits the number of a tenant's held requests.
 */

import type { NoteRefusal } from '../../network/remoting/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import { type FindOwners, NO_LIMITS } from '../security/limits.ts';

/** A parsed filter needs this many bytes for each character. */
export const FILTER_BYTES_PER_CHARACTER = 8;
/** How much of the reserve one connection may use. */
const OWN_BYTES = 1_048_576;

/** A tenant may use up to this many times the amount that is still free. */
const TENANT_FACTOR = 3;

/** The memory that one tenant uses. For a connection without a tenant, its use of the reserve. */
export interface Share {
  bytes: number;
  count: number;
}

export class HeldMemory {
  readonly #bytesMax: number;
  readonly #noteRefusal: NoteRefusal;
  readonly #shares = new WeakMap<object, Share>();
  readonly #common: Share = { bytes: 0, count: 0 };
  #bytes = 0;
  readonly findOwners: () => FindOwners;

  constructor(bytesMax: number, noteRefusal: NoteRefusal, findOwners = () => NO_LIMITS.owners) {
    this.findOwners = findOwners;
    this.#bytesMax = bytesMax;
    this.#noteRefusal = noteRefusal;
  }

  /** Returns the share to pass to `giveBack`; undefined if there is no room. */
  take(remote: Address, bytes: number, tenant?: object, freePlaces = Infinity): Share | undefined {
    const total = this.#bytes + bytes;
    const isCommon = tenant === undefined && total <= (this.#bytesMax * 3) / 4;
    const share = isCommon ? this.#common : this.#shareOf(tenant ?? remote);
    const hasEnough =
      tenant === undefined
        ? !isCommon && share.bytes + bytes > OWN_BYTES
        : share.count >= TENANT_FACTOR * freePlaces ||
          share.bytes + bytes > TENANT_FACTOR * (this.#bytesMax - total);
    if (total > this.#bytesMax || hasEnough) {
      this.#noteRefusal('longPolls', { remote: formatAddress(remote) });
      return undefined;
    }
    this.#bytes = total;
    share.bytes += bytes;
    share.count++;
    return share;
  }

  giveBack(share: Share, bytes: number): void {
    this.#bytes -= bytes;
    share.bytes -= bytes;
    share.count--;
  }

  #shareOf(holder: object): Share {
    const share = this.#shares.get(holder) ?? { bytes: 0, count: 0 };
    this.#shares.set(holder, share);
    return share;
  }
}

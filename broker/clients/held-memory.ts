/**
 * Limits the memory of waiting pulls and pops, which depends on their filters. The last quarter of the
 * limit is a reserve for connections that use little. A request that gets no memory is answered at
 * once.
 *
 * A tenant gets at most three quarters of the memory and of the request slots that all others leave
 * free.
 */
import type { NoteRefusal } from '../../remoting/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';

/** A parsed filter needs this many bytes for each character. */
export const FILTER_BYTES_PER_CHARACTER = 8;
/** How much of the reserve one connection may use. */
const OWN_BYTES = 1_048_576;

/** A tenant may use up to this many times the amount that is still free. */
const TENANT_FACTOR = 3;

/** The memory that a tenant uses, or the part of the reserve that another connection uses. */
export interface Share {
  bytes: number;
  count: number;
}

export class HeldMemory {
  readonly #bytesMax: number;
  readonly #noteRefusal: NoteRefusal;
  readonly #shares = new WeakMap<object, Share>();
  /** The shared count for the first three quarters of the memory. */
  readonly #common: Share = { bytes: 0, count: 0 };
  #bytes = 0;
  /** Finds the tenant of a user, or of a topic or group. Set by `limits/`. */
  tenants: Record<'findOfUser' | 'findOwner', (name: string) => object | undefined> | undefined;

  constructor(bytesMax: number, noteRefusal: NoteRefusal) {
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

/**
 * Limits how many sends or receives may wait for brokers. The last quarter of the limit is reserved for
 * connections with few calls, so that a client whose broker hangs does not stop other clients. As the
 * reserve fills, each connection may use less of it. This keeps batches from crowding out single
 * messages.
 */
import type { NoteRefusal } from '../../network/remoting/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import { StatusError } from './status.ts';

const BYTES_MAX = 128 * 1024 * 1024;
/** How much of the reserve one connection may use at most. */
const OWN = { count: 64, bytes: 1_048_576 };

/** A connection may use at most this fraction of the room that is still free. */
const SHARE_OF_FREE = { count: 1 / 16, bytes: 1 / 4 };

const kinds = {
  grpcSends: { verb: 'send', noun: 'messages' },
  grpcReceives: { verb: 'receive', noun: 'receives' },
} as const;

interface Amount {
  count: number;
  bytes: number;
}

export class CallLimit {
  readonly #kind: keyof typeof kinds;
  readonly #max: Readonly<Amount>;
  readonly #noteRefusal: NoteRefusal;
  readonly #all: Amount = { count: 0, bytes: 0 };
  /** How much of the reserve each connection uses. */
  readonly #ofReserve = new WeakMap<Address, Amount>();

  constructor(
    kind: keyof typeof kinds,
    countMax: number,
    bufferBytes: number,
    noteRefusal: NoteRefusal,
  ) {
    this.#kind = kind;
    this.#max = { count: countMax, bytes: Math.min(BYTES_MAX, bufferBytes) };
    this.#noteRefusal = noteRefusal;
  }

  /** Counts a call. Pass the result to `release` when the call ends. Throws if there is no room. */
  admit(remote: Address, count: number, bytes: number): Amount | undefined {
    const own = this.requireRoom(remote, count, bytes);
    this.#add(own, counted(count, this.#max.count), counted(bytes, this.#max.bytes));
    return own;
  }

  /** Throws if there is no room. If the call needs the reserve, returns the connection's usage. */
  requireRoom(remote: Address, count: number, bytes: number): Amount | undefined {
    const all = this.#all;
    const max = this.#max;
    const allCount = all.count + counted(count, max.count);
    const used = Math.max(
      allCount / max.count,
      (all.bytes + counted(bytes, max.bytes)) / max.bytes,
    );
    const own = used > 3 / 4 ? this.#shareOf(remote) : undefined;
    const isTooLarge = count > max.count || bytes > max.bytes;
    if (used > 1 || isTooLarge || (own !== undefined && this.#hasMany(own, count, bytes))) {
      const { noun, verb } = kinds[this.#kind];
      this.#noteRefusal(this.#kind, { remote: formatAddress(remote) });
      throw new StatusError(
        'TOO_MANY_REQUESTS',
        `Cannot ${verb} now: at most ${max.count} ${noun} and ${max.bytes} bytes may wait for brokers`,
      );
    }
    return own;
  }

  release(admitted: Amount | undefined, count: number, bytes: number): void {
    this.#add(admitted, -counted(count, this.#max.count), -counted(bytes, this.#max.bytes));
  }

  #hasMany(own: Amount, count: number, bytes: number): boolean {
    const all = this.#all;
    const max = this.#max;
    const countMax = Math.min(OWN.count, (max.count - all.count) * SHARE_OF_FREE.count);
    const bytesMax = (max.bytes - all.bytes) * SHARE_OF_FREE.bytes;
    return (
      own.count + count > Math.max(1, countMax) ||
      own.bytes >= OWN.bytes ||
      own.bytes + bytes > bytesMax
    );
  }

  #shareOf(remote: Address): Amount {
    const own = this.#ofReserve.get(remote) ?? { count: 0, bytes: 0 };
    this.#ofReserve.set(remote, own);
    return own;
  }

  #add(own: Amount | undefined, count: number, bytes: number): void {
    this.#all.count += count;
    this.#all.bytes += bytes;
    if (own === undefined) return;
    own.count += count;
    own.bytes += bytes;
  }
}

/** One call counts as at most three quarters of the limit, so that the reserve stays free. */
function counted(amount: number, max: number): number {
  return Math.min(amount, (max * 3) / 4);
}

/**
 * Bounds the messages that wait for brokers. The last quarter is for connections with few, so that
 * one producer whose broker hangs does not stop the others.
 */
import type { NoteRefusal } from '../../remoting/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import { StatusError } from '../api/status.ts';

const BYTES_MAX = 128 * 1024 * 1024;
/** A connection that has this much of the last quarter gets no more. */
const OWN = { messages: 64, bytes: 1_048_576 };

interface Amount {
  messages: number;
  bytes: number;
}

export class SendLimit {
  readonly #max: Readonly<Amount>;
  readonly #noteRefusal: NoteRefusal;
  readonly #all: Amount = { messages: 0, bytes: 0 };
  /** What each connection has of the last quarter. */
  readonly #ofReserve = new WeakMap<Address, Amount>();

  constructor(messagesMax: number, bufferBytes: number, noteRefusal: NoteRefusal) {
    this.#max = { messages: messagesMax, bytes: Math.min(BYTES_MAX, bufferBytes) };
    this.#noteRefusal = noteRefusal;
  }

  /** Counts the messages of a call, until `release` gets the result. Throws if there is no room. */
  admit(remote: Address, messages: number, bytes: number): Amount | undefined {
    const all = this.#all;
    const max = this.#max;
    const used = Math.max(
      (all.messages + messages) / max.messages,
      (all.bytes + bytes) / max.bytes,
    );
    const own = used > 3 / 4 ? this.#shareOf(remote) : undefined;
    const hasMany = own !== undefined && (own.messages >= OWN.messages || own.bytes >= OWN.bytes);
    if (used > 1 || hasMany) {
      this.#noteRefusal('grpcSends', { remote: formatAddress(remote) });
      throw new StatusError(
        'TOO_MANY_REQUESTS',
        `Cannot send now: at most ${max.messages} messages and ${max.bytes} bytes may wait for brokers`,
      );
    }
    this.#add(own, messages, bytes);
    return own;
  }

  release(admitted: Amount | undefined, messages: number, bytes: number): void {
    this.#add(admitted, -messages, -bytes);
  }

  #shareOf(remote: Address): Amount {
    const own = this.#ofReserve.get(remote) ?? { messages: 0, bytes: 0 };
    this.#ofReserve.set(remote, own);
    return own;
  }

  #add(own: Amount | undefined, messages: number, bytes: number): void {
    this.#all.messages += messages;
    this.#all.bytes += bytes;
    if (own === undefined) return;
    own.messages += messages;
    own.bytes += bytes;
  }
}

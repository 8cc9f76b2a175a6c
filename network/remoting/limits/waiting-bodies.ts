/** Limits the total body size of requests that wait for a handler, such as sends to a new topic. */
import { type Command, responseCodes } from '../../../protocol/mod.ts';
import { type Address, formatAddress } from '../../../runtime/mod.ts';
import type { Outgoing } from '../command-to-send.ts';
import type { NoteRefusal } from './refusals.ts';

/** A body up to this size is accepted from any connection that has no body waiting. */
const SMALL_BYTES = 8192;

/** A header up to this size is covered by the limit on open requests. */
const USUAL_HEADER_BYTES = 4096;
/** The memory of a field without its texts. */
const FIELD_BYTES = 64;

/** What a waiting request counts as: its body, and its header if that is unusually large. */
export function heldBytesOf({ body, fields, remark = '' }: Command): number {
  let bytes = remark.length;
  for (const key in fields) bytes += FIELD_BYTES + key.length + (fields[key]?.length ?? 0);
  return body.length + (bytes > USUAL_HEADER_BYTES ? bytes : 0);
}

interface Client {
  readonly remote: Address;
  waitingBodyBytes: number;
}

export class WaitingBodies {
  readonly #bytesMax: number;
  readonly #noteRefusal: NoteRefusal;
  #bytes = 0;

  constructor(bytesMax: number, noteRefusal: NoteRefusal) {
    this.#bytesMax = bytesMax;
    this.#noteRefusal = noteRefusal;
  }

  /** Returns a refusal at the limit. The last quarter is reserved for clients with no waiting body. */
  refusalOf({ remote, waitingBodyBytes }: Client, bytes: number): Outgoing | undefined {
    if (bytes === 0 || this.#bytes <= (this.#bytesMax * 3) / 4) return undefined;
    const hasRoom = bytes <= SMALL_BYTES || this.#bytes <= this.#bytesMax;
    if (waitingBodyBytes === 0 && hasRoom) return undefined;
    this.#noteRefusal('waitingRequests', { remote: formatAddress(remote), waitingBodyBytes });
    return {
      code: responseCodes.SYSTEM_BUSY,
      remark: `[OVERLOAD]system busy: the server has ${this.#bytesMax} bytes for requests that wait, and those of this connection need ${waitingBodyBytes}`,
    };
  }

  /** Adds `bytes` to the count. Pass a negative number when the request has ended. */
  count(client: Client, bytes: number): void {
    this.#bytes += bytes;
    client.waitingBodyBytes += bytes;
  }
}

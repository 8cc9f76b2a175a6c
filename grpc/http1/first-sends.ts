/**
 * Decides about the first send of a connection. In a flood of connections its age is unknown: it may have
 * waited in the backlog, or the client has tried to connect for seconds.
 *
 * Such a send is refused in favour of the clients that are connected, and its connection then joins them.
 * But some clients open a connection for each send, and refusing all of those would leave nothing to
 * serve. So each refusal needs one send on a reused connection.
 */
import type { Overload } from '../../runtime/mod.ts';

const CREDIT_MAX = 4096;
/** A backlog may empty while clients still try to connect, which they do once a second. */
const GAP_MS = 1200;

export class FirstSends {
  readonly #overload: Overload;
  #credit = 0;
  /** When a connection had last waited too long. */
  #floodMs = Number.NEGATIVE_INFINITY;

  constructor(overload: Overload) {
    this.#overload = overload;
  }

  noteLaterSend(): void {
    if (this.#credit < CREDIT_MAX) this.#credit++;
  }

  /** `waitedMs` is how long the connection may have waited for the server. Counts the refusal. */
  refuses(waitedMs: number): boolean {
    const overload = this.#overload;
    if (this.#credit === 0) return false;
    const nowMs = overload.nowMs();
    if (overload.provesLate(waitedMs) || overload.isTooLongNow(waitedMs)) this.#floodMs = nowMs;
    if (nowMs - this.#floodMs > GAP_MS) return false;
    this.#credit--;
    overload.countRefusal();
    return true;
  }
}

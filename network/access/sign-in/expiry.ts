/**
 * Ends a client's calls or connections when its token or certificate expires, unless the client has
 * presented a newer one for the same user. Closed calls and connections are forgotten within
 * `SWEEP_MS_MAX`.
 */
import type { Clock } from '../../../runtime/mod.ts';

const SWEEP_MS_MIN = 50;
const SWEEP_MS_MAX = 1000;

interface Ending<Open> {
  isOpen(open: Open): boolean;
  end(open: Open, userName: string): void;
}

interface Proof {
  endMs: number;
  token?: string | undefined;
}

interface Entry<Open> extends Proof {
  readonly open: Set<Open>;
}

export class Expiry<Client, Open> {
  readonly #clock: Clock;
  readonly #ending: Ending<Open>;
  readonly #clients = new Map<Client, Map<string, Entry<Open>>>();
  #isWatching = false;

  constructor(clock: Clock, ending: Ending<Open>) {
    this.#clock = clock;
    this.#ending = ending;
  }

  /** Call this for each authenticated request. `endMs` is infinite if a password was used. */
  note(client: Client, userName: string, { endMs, token }: Proof, open?: Open): void {
    let entry = this.#clients.get(client)?.get(userName);
    if (entry === undefined) {
      if (open === undefined || endMs === Number.POSITIVE_INFINITY) return;
      entry = { endMs, open: new Set() };
      const users = this.#clients.get(client) ?? new Map<string, Entry<Open>>();
      this.#clients.set(client, users.set(userName, entry));
      this.#watch(endMs);
    }
    entry.endMs = Math.max(entry.endMs, endMs);
    entry.token = token;
    if (open !== undefined) entry.open.add(open);
    if (endMs === Number.POSITIVE_INFINITY) this.#clients.get(client)?.delete(userName);
  }

  /** The client's last valid token; undefined if the client has no open call or connection. */
  findToken(client: Client, userName: string): string | undefined {
    return this.#clients.get(client)?.get(userName)?.token;
  }

  #watch(endMs: number): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    const delayMs = Math.max(SWEEP_MS_MIN, Math.min(endMs - this.#clock.wallMs(), SWEEP_MS_MAX));
    this.#clock.after(delayMs, () => this.#sweep());
  }

  #sweep(): void {
    const nowMs = this.#clock.wallMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [client, users] of this.#clients) {
      for (const [userName, entry] of users) {
        this.#sweepEntry(entry, userName, nowMs);
        if (entry.open.size === 0) users.delete(userName);
        else nextMs = Math.min(nextMs, entry.endMs);
      }
      if (users.size === 0) this.#clients.delete(client);
    }
    this.#isWatching = false;
    if (this.#clients.size > 0) this.#watch(nextMs);
  }

  #sweepEntry({ endMs, open }: Entry<Open>, userName: string, nowMs: number): void {
    for (const one of open) {
      if (endMs <= nowMs && this.#ending.isOpen(one)) this.#ending.end(one, userName);
      if (!this.#ending.isOpen(one)) open.delete(one);
    }
  }
}

/**
 * Keeps a producer registered with the masters of its topics, even if the producer sends nothing. A
 * broker sends transaction checks and replies only on connections that have carried a heartbeat. So a
 * new master or a new connection gets a heartbeat at once, without waiting for the heartbeat interval.
 */

import { type ClientConnection, RemoteRefusal } from '../../network/remoting/mod.ts';
import { responseCodes } from '../../protocol/mod.ts';
import { NetworkError, type Timer } from '../../runtime/mod.ts';
import { mastersOf } from './route.ts';
import type { Session } from './session.ts';
import { unlessRefused } from './unless-refused.ts';

/** How often registrations are checked. Nothing is sent if all routes and masters are up to date. */
const LOOK_MS = 1000;

export class Registration {
  readonly #session: Session;
  readonly #topics: Set<string>;
  readonly #greeted = new WeakSet<ClientConnection>();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(session: Session, topics: readonly string[]) {
    this.#session = session;
    this.#topics = new Set(topics);
  }

  /** Rejects only if a broker refuses the user. Unreachable servers are tried at the next check. */
  async start(): Promise<void> {
    await this.#look();
    const session = this.#session;
    // Reports a missing topic now, and not only at the first send.
    for (const topic of this.#topics) {
      if (!session.routes.peek(topic)) void unlessRefused(session.findModelRoute(topic));
    }
    this.#keepLooking();
  }

  add(topic: string): void {
    if (this.#topics.has(topic)) return;
    this.#topics.add(topic);
    void unlessRefused(this.#look());
    this.#keepLooking();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #keepLooking(): void {
    if (this.#isClosed) return;
    const { clock } = this.#session.runtime;
    this.#timer ??= clock.every(LOOK_MS, () => void unlessRefused(this.#look()));
  }

  async #look(): Promise<void> {
    const { routes } = this.#session;
    const registrations = Array.from(this.#topics, async (topic) => {
      const route = await unlessRefused(routes.find(topic));
      await Promise.all(mastersOf(route?.brokers ?? []).map((address) => this.#greet(address)));
    });
    await Promise.all(registrations);
  }

  async #greet(address: string): Promise<void> {
    const session = this.#session;
    try {
      const connection = await session.remoting.connect(address);
      if (this.#greeted.has(connection)) return;
      this.#greeted.add(connection);
      await session.heartbeatTo(address);
    } catch (error) {
      // Refresh the routes, because the broker group may have a new master.
      if (error instanceof NetworkError) session.routes.refreshAllWith(address);
      // Ignore all refusals except NO_PERMISSION. A busy broker gets the next regular heartbeat.
      else if (!(error instanceof RemoteRefusal) || error.code === responseCodes.NO_PERMISSION) {
        throw error;
      }
    }
  }
}

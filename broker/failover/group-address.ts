/**
 * An address on which the present master of a group listens. RocketMQ's clients request routes only
 * every 30 seconds; if the address stays the same, they need no new route after a failover.
 */
import type { ListenerOptions, RemotingServer } from '../../remoting/mod.ts';
import {
  type Address,
  type Clock,
  formatAddress,
  type Log,
  NetworkError,
  type Timer,
} from '../../runtime/mod.ts';

/** The former master may hold the address a little longer. */
const RETRY_MS = 20;

export interface GroupAddressParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly address: Address;
  readonly server: Pick<RemotingServer, 'alsoListen' | 'stopListening'>;
}

export class GroupAddress {
  readonly #parts: GroupAddressParts;
  #listening: ListenerOptions | undefined;
  #retry: Timer | undefined;

  constructor(parts: GroupAddressParts) {
    this.#parts = parts;
  }

  start(): void {
    // Shared, because a frozen former master cannot release the address.
    const listening = { address: { ...this.#parts.address, isShared: true } };
    this.#listening = listening;
    this.#listen(listening, false);
  }

  /** Clients that came by this address are disconnected, and find the next master there. */
  stop(): void {
    const listening = this.#listening;
    this.#listening = undefined;
    this.#retry?.cancel();
    if (listening !== undefined) void this.#parts.server.stopListening(listening);
  }

  #listen(listening: ListenerOptions, hasWarned: boolean): void {
    const { clock, log, server } = this.#parts;
    void server.alsoListen(listening).then(
      () => {
        if (this.#listening !== listening) void server.stopListening(listening);
      },
      (error: unknown) => {
        if (!(error instanceof NetworkError)) throw error;
        if (this.#listening !== listening) return;
        const facts = { address: formatAddress(listening.address), reason: error.message };
        if (!hasWarned) log.warn('Cannot take the address of the group yet', facts);
        this.#retry = clock.after(RETRY_MS, () => this.#listen(listening, true));
      },
    );
  }
}

/**
 * Sends oneway requests to peers that reply on connections of their own, as the nodes of a Raft group
 * do. So a connection counts as dead when no message has come from its peer for a while.
 */
import type { Clock } from '../runtime/mod.ts';
import type { Outgoing } from './command-to-send.ts';
import type { RemotingClient } from './remoting-client.ts';

/**
 * After a network partition, data written to an old connection may take minutes to arrive. A new
 * connection works at once.
 */
const SILENT_MS_MAX = 2000;

export class PeerSender {
  readonly #clock: Clock;
  readonly #client: Pick<RemotingClient, 'disconnect' | 'notify'>;
  /** By peer: the time of its last message, or when its connection was last dropped. */
  readonly #lastContactMs = new Map<string, number>();

  constructor(clock: Clock, client: Pick<RemotingClient, 'disconnect' | 'notify'>) {
    this.#clock = clock;
    this.#client = client;
  }

  onMessageFrom(id: string): void {
    this.#lastContactMs.set(id, this.#clock.monotonicMs());
  }

  /** A lost request is not sent again. */
  send(
    { id, address }: { readonly id: string; readonly address: string },
    request: Outgoing,
  ): void {
    const lastContactMs = this.#lastContactMs.get(id);
    const isSilent = this.#clock.monotonicMs() - (lastContactMs ?? Number.NaN) > SILENT_MS_MAX;
    if (isSilent) this.#client.disconnect(address);
    if (isSilent || lastContactMs === undefined) this.onMessageFrom(id);
    this.#client.notify(address, request).catch(() => undefined);
  }
}

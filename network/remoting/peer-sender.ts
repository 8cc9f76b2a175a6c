/**
 * Sends oneway requests to peers that reply on separate connections, as Raft nodes do. No answers
 * arrive that would show whether a connection works. So a connection counts as dead if its peer has
 * sent no message for a while, or if the peer has moved to another host.
 */
import type { Clock } from '../../runtime/mod.ts';
import type { Outgoing } from './command-to-send.ts';
import type { RemotingClient } from './remoting-client.ts';

/**
 * Reconnect after this much silence. After a network partition, data on an old connection may take
 * minutes to arrive, but a new connection works at once.
 */
const SILENT_MS_MAX = 2000;

interface Contact {
  /** The time of the last message from the peer, or of the last disconnect from it. */
  lastMs: number;
  address?: string;
  host?: string;
}

export class PeerSender {
  readonly #clock: Clock;
  readonly #client: Pick<RemotingClient, 'disconnect' | 'notify'>;
  readonly #contacts = new Map<string, Contact>();

  constructor(clock: Clock, client: Pick<RemotingClient, 'disconnect' | 'notify'>) {
    this.#clock = clock;
    this.#client = client;
  }

  onMessageFrom(id: string, host: string): void {
    const contact = this.#contactOf(id);
    if (this.#isSilent(contact) || host !== (contact.host ?? host)) this.#disconnect(contact);
    contact.host = host;
    contact.lastMs = this.#clock.monotonicMs();
  }

  /** A lost request is not sent again. */
  send(
    { id, address }: { readonly id: string; readonly address: string },
    request: Outgoing,
  ): void {
    const contact = this.#contactOf(id);
    contact.address = address;
    if (this.#isSilent(contact)) this.#disconnect(contact);
    this.#client.notify(address, request).catch(() => undefined);
  }

  #contactOf(id: string): Contact {
    const contact = this.#contacts.get(id) ?? { lastMs: this.#clock.monotonicMs() };
    this.#contacts.set(id, contact);
    return contact;
  }

  #isSilent({ lastMs }: Contact): boolean {
    return this.#clock.monotonicMs() - lastMs > SILENT_MS_MAX;
  }

  #disconnect(contact: Contact): void {
    if (contact.address !== undefined) this.#client.disconnect(contact.address);
    contact.lastMs = this.#clock.monotonicMs();
  }
}

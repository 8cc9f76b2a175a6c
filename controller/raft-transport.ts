/**
 * Sends Raft messages to the other controllers as oneway requests. Each controller replies on its
 * own connections, so a connection counts as dead when no message has come from its peer for a
 * while.
 */
import { controllerRequests } from '../protocol/mod.ts';
import { encodeMessage, type Member, type Message } from '../raft/mod.ts';
import type { RemotingClient } from '../remoting/mod.ts';
import type { Clock } from '../runtime/mod.ts';

const { CONTROLLER_RAFT_MESSAGE: row } = controllerRequests;

/**
 * After a network partition, data written to an old connection may take minutes to arrive. A new
 * connection works at once.
 */
const SILENT_MS_MAX = 2000;

export interface RaftTransportParts {
  readonly clock: Clock;
  readonly client: Pick<RemotingClient, 'disconnect' | 'notify'>;
  readonly group: string;
  /** The configured members, whose addresses count first, and the current members of the group. */
  readonly members: () => readonly Member[];
}

export class RaftTransport {
  readonly #parts: RaftTransportParts;
  /** By peer: the time of its last message, or when its connection was last dropped. */
  readonly #lastContactMs = new Map<string, number>();

  constructor(parts: RaftTransportParts) {
    this.#parts = parts;
  }

  onMessageFrom(id: string): void {
    this.#lastContactMs.set(id, this.#parts.clock.monotonicMs());
  }

  /** Lost messages are not sent again here: Raft repeats what it needs. */
  send(message: Message): void {
    const { clock, client, group, members } = this.#parts;
    const address = members().find(({ id }) => id === message.to)?.address;
    if (address === undefined) return;
    const nowMs = clock.monotonicMs();
    const lastContactMs = this.#lastContactMs.get(message.to) ?? nowMs;
    if (nowMs - lastContactMs > SILENT_MS_MAX) client.disconnect(address);
    if (nowMs - lastContactMs > SILENT_MS_MAX || !this.#lastContactMs.has(message.to)) {
      this.onMessageFrom(message.to);
    }
    const fields = row.request.encode({ group });
    const body = encodeMessage(message);
    client.notify(address, { code: row.code, fields, body }).catch(() => undefined);
  }
}

/** Sends Raft messages to the other controllers. Raft repeats what it needs of lost ones. */
import { controllerRequests } from '../protocol/mod.ts';
import { encodeMessage, type Member, type Message } from '../raft/mod.ts';
import { PeerSender, type RemotingClient } from '../remoting/mod.ts';
import type { Clock } from '../runtime/mod.ts';

const { CONTROLLER_RAFT_MESSAGE: row } = controllerRequests;

export interface RaftTransportParts {
  readonly clock: Clock;
  readonly client: Pick<RemotingClient, 'disconnect' | 'notify'>;
  readonly group: string;
  /** The configured members, whose addresses count first, and the current members of the group. */
  readonly members: () => readonly Member[];
}

export class RaftTransport {
  readonly #parts: RaftTransportParts;
  readonly #sender: PeerSender;

  constructor(parts: RaftTransportParts) {
    this.#parts = parts;
    this.#sender = new PeerSender(parts.clock, parts.client);
  }

  onMessageFrom(id: string, host: string): void {
    this.#sender.onMessageFrom(id, host);
  }

  send(message: Message): void {
    const { group, members } = this.#parts;
    const member = members().find(({ id }) => id === message.to);
    if (member === undefined) return;
    const fields = row.request.encode({ group });
    this.#sender.send(member, { code: row.code, fields, body: encodeMessage(message) });
  }
}

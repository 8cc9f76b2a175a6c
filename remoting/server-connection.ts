/** A server's connection to one client, as handlers see it. */

import type { Connection, ListenAddress } from '../runtime/mod.ts';
import { Channel, type ChannelParts } from './channel.ts';
import { ClientRequests } from './gathering.ts';
import type { Turn } from './turn.ts';

/** The interface through which a connection calls its server. */
export interface ConnectionOwner {
  onFrame(connection: ServerConnection, buffer: Buffer, start: number, end: number): void;
  onMalformed(connection: ServerConnection, reason: string): void;
  onEnd(connection: ServerConnection): void;
}

export interface ServerConnectionParts extends ChannelParts {
  /** The listener that accepted the connection. */
  readonly listener: ListenerOptions;
}

export interface ListenerOptions {
  readonly address: ListenAddress;
  /** The only codes it serves; others are answered "not supported". All when absent. */
  readonly codes?: ReadonlySet<number>;
}

export class ServerConnection extends Channel {
  /** Requests of this client that are still open after the turn in which they arrived. */
  openRequests = 0;
  readonly recentRequests: ClientRequests = new ClientRequests();

  readonly #owner: ConnectionOwner;
  readonly listener: ListenerOptions;

  constructor(
    connection: Connection,
    turn: Turn,
    owner: ConnectionOwner,
    parts: ServerConnectionParts,
  ) {
    super(connection, turn, parts);
    this.#owner = owner;
    this.listener = parts.listener;
  }

  /** Whether its listener serves `code`. */
  serves(code: number): boolean {
    const { codes } = this.listener;
    return codes === undefined || codes.has(code);
  }

  protected override onFrame(buffer: Buffer, start: number, end: number): void {
    this.#owner.onFrame(this, buffer, start, end);
  }

  protected override onMalformed(reason: string): void {
    this.#owner.onMalformed(this, reason);
  }

  protected override onEnd(): void {
    this.#owner.onEnd(this);
  }
}

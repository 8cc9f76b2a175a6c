/**
 * Identifies the reader behind a connection. Usually each connection is one reader. But a load balancer
 * may spread a gRPC client's calls over several proxies. All connections that name this client are then
 * one reader. The reader is forgotten when they are all closed, because the client may have used
 * another master since. There is at most one entry for each connection.
 */
import type { ServerConnection } from '../../../network/remoting/mod.ts';

/** A longer client id is ignored. Proxies accept only shorter ids. */
const ID_LENGTH_MAX = 1024;

type Connection = Pick<ServerConnection, 'closed' | 'userName'>;

export class Readers {
  readonly #byConnection = new Map<Connection, NamedClient>();
  readonly #byName = new Map<string, NamedClient>();

  of(connection: Connection): { readonly closed: boolean } {
    return this.#byConnection.get(connection) ?? connection;
  }

  /** The name includes the user, so that nobody can act as the client of another user. */
  noteClient(connection: Connection, clientId: string): void {
    if (this.#byConnection.has(connection) || clientId.length > ID_LENGTH_MAX) return;
    const name = JSON.stringify([connection.userName, clientId]);
    const known = this.#byName.get(name);
    const client = known === undefined || known.closed ? new NamedClient() : known;
    client.connections.add(connection);
    this.#byName.set(name, client);
    this.#byConnection.set(connection, client);
  }

  forgetClosed(): void {
    for (const [connection, client] of this.#byConnection) {
      if (!connection.closed) continue;
      client.connections.delete(connection);
      this.#byConnection.delete(connection);
    }
    for (const [name, client] of this.#byName) if (client.closed) this.#byName.delete(name);
  }
}

class NamedClient {
  readonly connections = new Set<Connection>();

  get closed(): boolean {
    return [...this.connections].every(({ closed }) => closed);
  }
}

/** The client's address in the format of records. It is computed once per connection. */

import type { ServerConnection } from '../../network/remoting/mod.ts';
import { type Host, parseIp } from '../../protocol/mod.ts';
import type { Append } from '../../store/mod.ts';

interface BornHost {
  readonly host: Host;
  readonly address4: number;
  readonly address6: Buffer | undefined;
  readonly port: number;
}

const NOBODY: BornHost = {
  host: { address: Buffer.alloc(4), port: 0 },
  address4: 0,
  address6: undefined,
  port: 0,
};

export class BornHosts {
  readonly #known = new WeakMap<ServerConnection, BornHost>();
  #last: ServerConnection | undefined;
  #lastHost: BornHost = NOBODY;

  fill(input: Append, connection: ServerConnection): void {
    // Cache the last connection, because the messages of one connection arrive together.
    if (connection !== this.#last) this.#lookUp(connection);
    const host = this.#lastHost;
    input.bornAddress4 = host.address4;
    input.bornAddress6 = host.address6;
    input.bornPort = host.port;
  }

  of(connection: ServerConnection): Host {
    if (connection !== this.#last) this.#lookUp(connection);
    return this.#lastHost.host;
  }

  #lookUp(connection: ServerConnection): void {
    let host = this.#known.get(connection);
    if (host === undefined) {
      const address = parseIp(connection.remote.host);
      const is4 = address.length === 4;
      host = {
        host: { address, port: connection.remote.port },
        address4: is4 ? address.readInt32BE(0) : 0,
        address6: is4 ? undefined : address,
        port: connection.remote.port,
      };
      this.#known.set(connection, host);
    }
    this.#last = connection;
    this.#lastHost = host;
  }
}

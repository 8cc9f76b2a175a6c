/** What the broker adds to a sent message. All of it is encoded in advance, for the fast path. */

import type { ServerConnection } from '../../network/remoting/mod.ts';
import {
  type UniqueKeys as Generator,
  type Host,
  parseIp,
  uniqueKeys,
} from '../../protocol/mod.ts';
import type { Clock, Random } from '../../runtime/mod.ts';
import type { Append } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';

type Settings = Pick<BrokerConfig, 'brokerClusterName' | 'regionId' | 'traceOn'>;

/** The properties that the broker adds to every message, encoded. */
export class AddedProperties {
  bytes: Buffer;

  constructor(settings: Settings) {
    this.bytes = encode(settings);
  }

  follow(settings: Settings): void {
    this.bytes = encode(settings);
  }
}

function encode({ regionId, traceOn, brokerClusterName }: Settings): Buffer {
  const added = { MSG_REGION: regionId, TRACE_ON: String(traceOn), CLUSTER: brokerClusterName };
  const texts = Object.entries(added).map(([name, value]) => `${name}\u0001${value}\u0002`);
  return Buffer.from(texts.join(''));
}

export const UNIQUE_KEY_BYTES = 32;

/**
 * Creates unique keys for messages that have none. The next key is encoded in advance and passed with
 * every append, because the append has no time to create a key.
 */
export class UniqueKeys {
  readonly next: Buffer = Buffer.alloc(UNIQUE_KEY_BYTES);
  readonly #generator: Generator;

  constructor(runtime: { readonly clock: Clock; readonly random: Random }, address4: Buffer) {
    this.#generator = uniqueKeys(runtime, address4);
    this.next.write(this.#generator.next());
  }

  /** Prepares a new key if the last message used `next`. The message's key is `buffer[start, end)`. */
  takeIfUsed(buffer: Buffer, start: number, end: number): void {
    if (end - start !== UNIQUE_KEY_BYTES) return;
    // Compare from the end, because two keys usually differ in the counter there.
    for (let at = UNIQUE_KEY_BYTES - 1; at >= 0; at--) {
      if (buffer[start + at] !== this.next[at]) return;
    }
    this.next.write(this.#generator.next());
  }
}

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

/** The client's address in the format of records. It is computed once per connection. */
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

/**
 * Calls many processes over a limited number of connections. Among the connections without a
 * running call, the least recently used one is closed first.
 */
import {
  type ClientCredentials,
  clientTls,
  RemotingClient,
  signing,
  type TlsOptions,
} from '../../remoting/mod.ts';
import type { Clock, Log, Runtime } from '../../runtime/mod.ts';
import type { BodyOptions } from '../messages/message.ts';
import type { Link } from './server.ts';

export interface DirectAdminOptions extends BodyOptions {
  readonly connectTimeoutMs: number;
  readonly callTimeoutMs: number;
  readonly connectionsMax: number;
  /** Connects by TLS; `{}` trusts the same authorities as Node. */
  readonly tls?: TlsOptions;
  /** The user that signs every request. */
  readonly credentials?: ClientCredentials;
  readonly log?: Log;
}

export class ConnectionPool implements Link {
  readonly bodies: BodyOptions['bodies'];
  readonly clock: Clock;
  readonly #remoting: RemotingClient;
  readonly #connectionsMax: number;
  /** Number of running calls by address, the least recently used address first. */
  readonly #running = new Map<string, number>();

  constructor(
    runtime: Runtime,
    { bodies, connectionsMax, credentials, tls, ...timeouts }: DirectAdminOptions,
  ) {
    this.#remoting = new RemotingClient(signing(runtime, credentials), {
      ...timeouts,
      tls: tls && clientTls(tls, runtime),
    });
    this.#connectionsMax = connectionsMax;
    this.bodies = bodies;
    this.clock = runtime.clock;
  }

  /** The addresses that have a connection. */
  get connected(): string[] {
    return this.#remoting.connected;
  }

  readonly request: Link['request'] = async (address, row, request) => {
    this.#begin(address);
    try {
      return await this.#remoting.request(address, row, request);
    } finally {
      const running = this.#running.get(address) ?? 1;
      this.#running.set(address, running - 1);
    }
  };

  async close(): Promise<void> {
    await this.#remoting.close();
  }

  #begin(address: string): void {
    const running = this.#running.get(address) ?? 0;
    this.#running.delete(address);
    this.#running.set(address, running + 1);
    for (const [other, calls] of this.#running) {
      if (this.#running.size <= this.#connectionsMax) return;
      if (calls > 0) continue;
      this.#running.delete(other);
      this.#remoting.disconnect(other);
    }
  }
}

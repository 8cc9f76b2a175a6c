/**
 * Calls many servers over a limited number of connections. At the limit, the idle connection that was
 * least recently used is closed.
 */
import {
  type ClientCredentials,
  clientTls,
  RemotingClient,
  signing,
  type TlsOptions,
} from '../../network/remoting/mod.ts';
import type { Clock, Log, Runtime } from '../../runtime/mod.ts';
import type { BodyOptions } from '../messages/message.ts';
import type { Link } from './server.ts';

export interface DirectAdminOptions extends BodyOptions {
  readonly connectTimeoutMs: number;
  readonly callTimeoutMs: number;
  readonly connectionsMax: number;
  /** Connects with TLS. `{}` trusts the same certificate authorities as Node. */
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
  readonly #running = new Map<string, number>();
  /** The addresses without a running call, least recently used first. */
  readonly #idle = new Set<string>();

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

  get connected(): string[] {
    return this.#remoting.connected;
  }

  readonly request: Link['request'] = async (address, row, request) => {
    this.#begin(address);
    try {
      return await this.#remoting.request(address, row, request);
    } finally {
      const running = this.#running.get(address) ?? 1;
      if (running > 1) this.#running.set(address, running - 1);
      else if (this.#running.delete(address)) this.#idle.add(address);
    }
  };

  async close(): Promise<void> {
    await this.#remoting.close();
  }

  #begin(address: string): void {
    this.#idle.delete(address);
    this.#running.set(address, (this.#running.get(address) ?? 0) + 1);
    for (const other of this.#idle) {
      if (this.#running.size + this.#idle.size <= this.#connectionsMax) return;
      this.#idle.delete(other);
      this.#remoting.disconnect(other);
    }
  }
}

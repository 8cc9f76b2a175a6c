/**
 * The two ports of a test's broker. A broker cannot take any free port, because its fast port lies two
 * below. So both are opened before it starts, and it gets the listeners when it asks for them.
 */
import { FAST_PORT_BELOW } from '../../broker/mod.ts';
import {
  type Connection,
  type ConnectionEvents,
  type Listener,
  type Network,
  NetworkError,
} from '../../runtime/mod.ts';
import { LOOPBACK } from '../servers.ts';

type Accept = (connection: Connection) => ConnectionEvents;

const ATTEMPTS_MAX = 100;

export class Ports {
  readonly #network: Network;
  readonly #listeners = new Map<number, Listener>();
  readonly #accepts = new Map<number, Accept>();

  constructor(network: Network) {
    this.#network = network;
  }

  /** Resolves with the port for clients and the fast port. */
  async open(): Promise<number[]> {
    for (let attempt = 1; ; attempt++) {
      const port = await this.#open(0);
      try {
        // This bit tells the two kinds of ports apart. So no fast port takes the port of a killed broker.
        if ((port & FAST_PORT_BELOW) !== 0) return [port, await this.#open(port - FAST_PORT_BELOW)];
      } catch (error) {
        if (!(error instanceof NetworkError) || attempt >= ATTEMPTS_MAX) throw error;
      }
      await this.#listeners.get(port)?.close();
      this.#listeners.delete(port);
    }
  }

  /** For the broker. A port that is not open yet is opened now. */
  listen(port: number, accept: Accept): Promise<Listener> {
    const listener = this.#listeners.get(port);
    if (listener === undefined) return this.#network.listen({ host: LOOPBACK, port }, accept);
    this.#accepts.set(port, accept);
    return Promise.resolve(listener);
  }

  async #open(port: number): Promise<number> {
    const listener = await this.#network.listen({ host: LOOPBACK, port }, (connection) =>
      (this.#accepts.get(connection.local.port) ?? turnAway)(connection),
    );
    this.#listeners.set(listener.address.port, listener);
    return listener.address.port;
  }
}

function turnAway(connection: Connection): ConnectionEvents {
  queueMicrotask(() => connection.destroy());
  const ignore = (): void => undefined;
  return { onData: ignore, onDrain: ignore, onClose: ignore };
}

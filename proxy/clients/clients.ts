/** The gRPC clients of this proxy, by id. A client is removed when it terminates or times out. */
import { type Call, GRPC_STATUS } from '../../grpc/mod.ts';
import type { Clock, Timer } from '../../runtime/mod.ts';
import { calls, respond } from '../api/calls.ts';
import { NO_MESSAGE, StatusError } from '../api/status.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { Client } from './client.ts';

const CLIENTS_MAX = 50_000;
const SWEEPS = 8;

export class Clients {
  readonly #clock: Clock;
  readonly #cluster: Cluster;
  readonly #clients = new Map<string, Client>();
  readonly #timer: Timer;
  #isClosed = false;

  constructor(clock: Clock, cluster: Cluster, silenceMsMax: number) {
    this.#clock = clock;
    this.#cluster = cluster;
    this.#timer = clock.every(silenceMsMax / SWEEPS, () => {
      for (const client of this.all) {
        if (clock.monotonicMs() - client.seenMs > silenceMsMax) this.#endSession(client);
      }
    });
  }

  get all(): Iterable<Client> {
    return this.#clients.values();
  }

  find(id: string): Client | undefined {
    return this.#clients.get(id);
  }

  /** Notes that the client is alive, and adds it if it is new. */
  touch(id: string): Client {
    let client = this.#clients.get(id);
    if (client === undefined) {
      if (this.#isClosed || this.#clients.size >= CLIENTS_MAX) {
        const reason = this.#isClosed ? 'is stopping' : `has ${CLIENTS_MAX} clients`;
        throw new StatusError('TOO_MANY_REQUESTS', `Cannot serve this client: the proxy ${reason}`);
      }
      client = new Client(id, this.#clock, this.#cluster, (topic) => this.#findChecker(topic));
      this.#clients.set(id, client);
    }
    client.seenMs = this.#clock.monotonicMs();
    return client;
  }

  /** Also answers the client's long polls, for which it may wait before it shuts down. */
  remove(client: Client): void {
    this.#clients.delete(client.id);
    for (const call of client.receives) {
      respond(call, calls.ReceiveMessage.response, { status: NO_MESSAGE });
      call.end();
    }
    client.telemetry = undefined;
    client.disconnect();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    for (const client of this.all) this.#endSession(client);
  }

  #findChecker(topic: string): Call | undefined {
    for (const { telemetry, transactionTopics } of this.all) {
      if (telemetry !== undefined && transactionTopics.has(topic)) return telemetry;
    }
    return undefined;
  }

  /** A client that is still there opens a new stream and sends its settings again. */
  #endSession(client: Client): void {
    client.telemetry?.end(
      GRPC_STATUS.UNAVAILABLE,
      'The proxy has ended the session: connect again',
    );
    this.remove(client);
  }
}

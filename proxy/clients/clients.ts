/**
 * The gRPC clients of this proxy, by id and user. A client is removed when it ends or times out.
 *
 * Bound: each client's estimated memory is charged to the connection that sent its settings. Above the
 * limit, clients that have left are removed first. Then the connection that uses the most memory loses
 * its oldest clients.
 */
import { type Call, GRPC_STATUS } from '../../network/grpc/mod.ts';
import type { NoteRefusal } from '../../network/remoting/mod.ts';
import { CLIENT_USER } from '../../protocol/mod.ts';
import { assert, type Clock, formatAddress, Lanes, Shares, type Timer } from '../../runtime/mod.ts';
import { type CallContext, calls, respond } from '../api/calls.ts';
import type { Settings } from '../api/messages.ts';
import { NO_MESSAGE, StatusError } from '../api/status.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { Client } from './client.ts';

const SWEEPS = 8;
/** The least time between two searches for clients that have left. */
const SEARCH_MS = 250;
/** Estimated sizes, without strings. A client's size includes its calls and one broker connection. */
const CLIENT_BYTES = 16_384;
const TOPIC_BYTES = 300;

export interface ClientsParts {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly noteRefusal: NoteRefusal;
  readonly silenceMsMax: number;
  readonly bytesMax: number;
}

interface Charge {
  /** The remote address of the connection that is charged. */
  readonly owner: string;
  readonly bytes: number;
}

export class Clients {
  readonly #parts: ClientsParts;
  readonly #clients = new Map<string, readonly Client[]>();
  readonly #charges = new Map<Client, Charge>();
  readonly #byOwner = new Lanes<string, Client>();
  readonly #shares: Shares<string>;
  readonly #timer: Timer;
  #nextSearchMs = 0;
  #isClosed = false;

  constructor(parts: ClientsParts) {
    const { bytesMax, clock, silenceMsMax } = parts;
    this.#parts = parts;
    this.#shares = new Shares(bytesMax);
    this.#timer = clock.every(silenceMsMax / SWEEPS, () => {
      for (const client of this.all) {
        if (clock.monotonicMs() - client.seenMs > silenceMsMax) this.#endSession(client);
      }
    });
  }

  get all(): Iterable<Client> {
    return this.#charges.keys();
  }

  /** Finds a client by id and user. The id is enough if caller or client has no verified user. */
  find({ clientId, clientFields }: CallContext): Client | undefined {
    const caller = clientFields?.[CLIENT_USER];
    let unverified: Client | undefined;
    for (const client of this.#clients.get(clientId) ?? []) {
      if (client.userName === caller) return client;
      if (client.userName === undefined || caller === undefined) unverified ??= client;
    }
    return unverified;
  }

  /** Notes that the client is alive, and adds it if it is new. Throws if there is no room for it. */
  touch(context: CallContext, settings?: Settings): Client {
    const { clock, cluster } = this.#parts;
    const { call, clientId: id, clientFields } = context;
    const known = this.find(context);
    if (known === undefined && this.#isClosed) {
      throw new StatusError('TOO_MANY_REQUESTS', 'Cannot serve this client: the proxy is stopping');
    }
    const client: Client =
      known ?? new Client(id, clock, cluster, (topic) => this.#findChecker(topic, client));
    client.clientFields = clientFields;
    if (known === undefined || settings !== undefined) {
      const bytes = CLIENT_BYTES + id.length + settingsBytes(settings);
      this.#admit(client, { owner: formatAddress(call.remote), bytes });
    }
    client.seenMs = clock.monotonicMs();
    return client;
  }

  /** Also answers the client's long polls, because the client may wait for them before it shuts down. */
  remove(client: Client): void {
    const others = this.#othersWithIdOf(client);
    if (others.length === 0) this.#clients.delete(client.id);
    else this.#clients.set(client.id, others);
    this.#discharge(client);
    for (const call of client.receives.keys()) {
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

  #admit(client: Client, charge: Charge): void {
    const shares = this.#shares;
    this.#discharge(client);
    this.#clients.set(client.id, [...this.#othersWithIdOf(client), client]);
    this.#charges.set(client, charge);
    this.#byOwner.add(charge.owner, client);
    shares.add(charge.owner, charge.bytes);
    if (shares.findOffender(charge.owner) !== undefined) this.#removeLeft(client);
    for (
      let gone = shares.findOffender(charge.owner);
      gone;
      gone = shares.findOffender(charge.owner)
    ) {
      const reason = `the proxy has ${shares.bytesMax} bytes for all clients, and those of this connection need ${shares.bytesOf(gone)}`;
      this.#parts.noteRefusal('clients', { remote: gone, reason });
      if (gone === charge.owner) {
        this.#endSession(client);
        throw new StatusError('TOO_MANY_REQUESTS', `Cannot serve this client: ${reason}`);
      }
      this.#endOldestOf(gone);
    }
  }

  #othersWithIdOf(client: Client): Client[] {
    return this.#clients.get(client.id)?.filter((one) => one !== client) ?? [];
  }

  #removeLeft(newcomer: Client): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs < this.#nextSearchMs) return;
    this.#nextSearchMs = nowMs + SEARCH_MS;
    for (const client of this.all) if (client !== newcomer && client.hasLeft) this.remove(client);
  }

  #endOldestOf(owner: string): void {
    assert(this.#byOwner.has(owner), 'a client of a connection that has a share');
    this.#endSession(this.#byOwner.take(owner));
  }

  #discharge(client: Client): void {
    const charge = this.#charges.get(client);
    if (charge === undefined) return;
    this.#shares.add(charge.owner, -charge.bytes);
    this.#byOwner.delete(charge.owner, client);
    this.#charges.delete(client);
  }

  /** Finds a producer for a transaction check. It must have the same user as the client `asked`. */
  #findChecker(topic: string, asked: Client): Call | undefined {
    for (const { telemetry, transactionTopics, userName } of this.all) {
      const isFitting = userName === asked.userName && transactionTopics.has(topic);
      if (telemetry !== undefined && isFitting) return telemetry;
    }
    return undefined;
  }

  /** Ends the session. A client that still runs opens a new stream and resends its settings. */
  #endSession(client: Client): void {
    client.telemetry?.end(
      GRPC_STATUS.UNAVAILABLE,
      'The proxy has ended the session: connect again',
    );
    this.remove(client);
  }
}

function settingsBytes(settings: Settings | undefined): number {
  if (settings === undefined) return 0;
  const { publishing, subscription } = settings;
  const topics = (publishing?.topics.length ?? 0) + (subscription?.subscriptions.length ?? 0);
  return TOPIC_BYTES * topics + JSON.stringify(settings).length;
}

/**
 * A port on which every broker of a group accepts clients: the master serves them, and the slaves
 * relay their connections to the master. So a load balancer in front of the group always reaches
 * the master, and needs to know nothing about elections.
 *
 * The master gets the address of a client from a PROXY header. After an election the connections
 * are closed, so that clients reconnect to the new master.
 */
import type { ListenerOptions, NoteRefusal, RemotingServer } from '../../remoting/mod.ts';
import {
  type Address,
  type Clock,
  type Connection,
  type ConnectionEvents,
  ConnectionLimit,
  formatAddress,
  freeBuffer,
  type Listener,
  type Network,
  NetworkError,
  prepareToFreeBuffers,
  sleep,
  type Timer,
} from '../../runtime/mod.ts';
import type { BrokerRole } from '../role.ts';

const CONNECT_MS_MAX = 1000;
/**
 * Relays stay open this long after an election, so that the last answers of the former master
 * arrive. That broker closes its direct connections itself.
 */
const FORMER_MS = 100;
/** While no master can be reached, a client waits for the next one. */
const RETRY_MS = 20;
const WAIT_MS_MAX = 5000;

export interface GroupPortParts {
  readonly clock: Clock;
  readonly network: Network;
  readonly address: Address;
  readonly server: Pick<RemotingServer, 'accept' | 'stopListening'>;
  readonly role: Pick<BrokerRole, 'isMaster'>;
  /** Where the master serves clients; undefined while it is unknown. */
  readonly master: () => Address | undefined;
  /** Whether this broker cannot reach its group. Clients must then try another broker. */
  readonly isCutOff: () => boolean;
  /** The time after an election at which all relays are closed once more; 0 for never. */
  readonly reconnectMs: () => number;
  readonly relaysMax: number;
  readonly noteRefusal: NoteRefusal;
}

export class GroupPort {
  readonly #parts: GroupPortParts;
  readonly #options: ListenerOptions;
  readonly #relays = new Set<Relay>();
  readonly #limit: ConnectionLimit<Relay>;
  #listener: Listener | undefined;
  #reconnect: Timer | undefined;

  constructor(parts: GroupPortParts) {
    this.#parts = parts;
    this.#options = { address: parts.address };
    this.#limit = new ConnectionLimit(parts.relaysMax);
  }

  /** Rejects with a `NetworkError` if the port is taken. */
  async listen(): Promise<void> {
    const { address, network } = this.#parts;
    prepareToFreeBuffers();
    this.#listener = await network.listen(address, (connection) => this.#accept(connection));
  }

  /** Another broker became the master, perhaps this one. */
  onElected(): void {
    const { clock, reconnectMs, role, server } = this.#parts;
    const relays = [...this.#relays];
    // Answers of this turn leave first, such as that to the request to hand over.
    if (!role.isMaster) clock.after(1, () => void server.stopListening(this.#options));
    clock.after(FORMER_MS, () => {
      for (const relay of relays) relay.close();
    });
    this.#reconnect?.cancel();
    if (reconnectMs() > 0) this.#reconnect = clock.after(reconnectMs(), () => this.#closeRelays());
  }

  /** Disconnects all clients, so that they try another broker. */
  onCutOff(): void {
    void this.#parts.server.stopListening(this.#options);
    this.#closeRelays();
  }

  async close(): Promise<void> {
    this.#reconnect?.cancel();
    await this.#listener?.close();
    this.#closeRelays();
  }

  #closeRelays(): void {
    for (const relay of this.#relays) relay.close();
  }

  #accept(connection: Connection): ConnectionEvents {
    const { isCutOff, role, server } = this.#parts;
    if (role.isMaster && !isCutOff()) return server.accept(connection, this.#options);
    const relay: Relay = new Relay(connection, this.#parts, {
      onFirstBytes: () => this.#drop(this.#limit.admit(relay)),
      onClosed: () => {
        this.#relays.delete(relay);
        this.#limit.remove(relay);
      },
    });
    this.#relays.add(relay);
    this.#drop(this.#limit.add(relay));
    if (isCutOff()) relay.close();
    return relay.client;
  }

  #drop(relays: readonly Relay[]): void {
    for (const relay of relays) {
      const facts = { remote: formatAddress(relay.remote), allowed: this.#limit.max };
      this.#parts.noteRefusal('relayedConnections', facts);
      relay.close();
    }
  }
}

interface RelayOwner {
  onFirstBytes(): void;
  onClosed(): void;
}

/** Forwards bytes in both directions between a client and the master. */
class Relay {
  readonly remote: Address;
  /** The master closes idle connections. */
  readonly quietSweeps = 0;
  readonly #parts: GroupPortParts;
  readonly #owner: RelayOwner;
  readonly #toClient: Connection;
  #toMaster: Connection | undefined;
  /** What the client sent before there was a connection to the master. */
  #early: Buffer[] = [];
  #isClosed = false;

  constructor(client: Connection, parts: GroupPortParts, owner: RelayOwner) {
    this.remote = client.remote;
    this.#parts = parts;
    this.#owner = owner;
    this.#toClient = client;
  }

  readonly client: ConnectionEvents = {
    onData: (bytes) => {
      if (this.#toMaster !== undefined) {
        pass(bytes, this.#toClient, this.#toMaster);
        return;
      }
      this.#toClient.pause();
      // A silent client gets no connection to the master.
      if (this.#early.push(Buffer.from(bytes)) > 1) return;
      this.#owner.onFirstBytes();
      void this.#connect();
    },
    onDrain: () => this.#toMaster?.resume(),
    onClose: () => this.close(),
  };

  readonly #master: ConnectionEvents = {
    onData: (bytes) => pass(bytes, this.#toMaster, this.#toClient),
    onDrain: () => this.#toClient.resume(),
    onClose: () => this.close(),
  };

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#toClient.close();
    this.#toMaster?.close();
    this.#owner.onClosed();
  }

  async #connect(): Promise<void> {
    const { clock } = this.#parts;
    const untilMs = clock.monotonicMs() + WAIT_MS_MAX;
    while (!this.#isClosed && clock.monotonicMs() < untilMs) {
      const master = this.#parts.master();
      const connection = master && (await this.#dial(master));
      if (connection !== undefined) {
        this.#begin(connection);
        return;
      }
      await sleep(clock, RETRY_MS);
    }
    this.close();
  }

  async #dial(master: Address): Promise<Connection | undefined> {
    try {
      return await this.#parts.network.dial(master, this.#master, CONNECT_MS_MAX);
    } catch (error) {
      if (error instanceof NetworkError) return undefined;
      throw error;
    }
  }

  #begin(connection: Connection): void {
    if (this.#isClosed) {
      connection.close();
      return;
    }
    this.#toMaster = connection;
    connection.write(Buffer.concat([proxyHeader(this.#toClient), ...this.#early]));
    this.#early = [];
    this.#toClient.resume();
  }
}

/** Pauses `from` while `to` has unsent bytes. */
function pass(bytes: Buffer, from: Connection | undefined, to: Connection): void {
  // A copy, because `bytes` is valid only during this call and the write may finish later.
  const copy = Buffer.from(bytes);
  if (to.write(copy)) freeBuffer(copy);
  else from?.pause();
}

function proxyHeader({ local, remote }: Connection): Buffer {
  const family = remote.host.includes(':') ? 'TCP6' : 'TCP4';
  const ends = `${remote.host} ${local.host} ${remote.port} ${local.port}`;
  return Buffer.from(`PROXY ${family} ${ends}\r\n`);
}

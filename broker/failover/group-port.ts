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
  type Connection,
  type ConnectionEvents,
  ConnectionLimit,
  formatAddress,
  freeBuffer,
  type Listener,
  NetworkError,
  prepareToFreeBuffers,
  type Runtime,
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

export interface GroupPortParts extends Pick<Runtime, 'clock' | 'network'> {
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

/** The connection of a client, and the one that leads on to the master. */
interface Relay {
  readonly remote: Address;
  /** The master closes idle connections. */
  readonly quietSweeps: 0;
  readonly client: Connection;
  master?: Connection | undefined;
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
    clock.after(FORMER_MS, () => this.#closeRelays(relays));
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

  #closeRelays(relays: Iterable<Relay> = this.#relays): void {
    for (const relay of relays) {
      this.#relays.delete(relay);
      this.#limit.remove(relay);
      relay.client.close();
      relay.master?.close();
    }
  }

  #accept(client: Connection): ConnectionEvents {
    const { isCutOff, role, server } = this.#parts;
    if (role.isMaster && !isCutOff()) return server.accept(client, this.#options);
    const relay: Relay = { remote: client.remote, quietSweeps: 0, client };
    this.#relays.add(relay);
    this.#drop(this.#limit.add(relay));
    if (isCutOff()) this.#closeRelays([relay]);
    const early: Buffer[] = [];
    const onData = (bytes: Buffer): void => {
      client.pause();
      // A silent client gets no connection to the master.
      if (early.push(Buffer.from(bytes)) === 1) void this.#connect(relay, early);
    };
    return { ...this.#forward(relay, 'client', 'master'), onData };
  }

  #drop(relays: readonly Relay[]): void {
    for (const { remote } of relays) {
      const facts = { remote: formatAddress(remote), allowed: this.#limit.max };
      this.#parts.noteRefusal('relayedConnections', facts);
    }
    this.#closeRelays(relays);
  }

  /** `early` is what the client sends before there is a connection to the master. */
  async #connect(relay: Relay, early: readonly Buffer[]): Promise<void> {
    this.#drop(this.#limit.admit(relay));
    relay.master = await this.#dial(relay);
    if (relay.master !== undefined && this.#relays.has(relay)) {
      relay.master.write(Buffer.concat([proxyHeader(relay.client), ...early]));
      relay.client.handTo(this.#forward(relay, 'client', 'master'));
      relay.client.resume();
    } else this.#closeRelays([relay]);
  }

  async #dial(relay: Relay): Promise<Connection | undefined> {
    const { clock, network } = this.#parts;
    const events = this.#forward(relay, 'master', 'client');
    const untilMs = clock.monotonicMs() + WAIT_MS_MAX;
    for (; this.#relays.has(relay) && clock.monotonicMs() < untilMs; await sleep(clock, RETRY_MS)) {
      const master = this.#parts.master();
      try {
        if (master !== undefined) return await network.dial(master, events, CONNECT_MS_MAX);
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
      }
    }
    return undefined;
  }

  /** The events of `from`. It is paused while `to` has unsent bytes. */
  #forward(relay: Relay, from: 'client' | 'master', to: typeof from): ConnectionEvents {
    return {
      onData(bytes) {
        // A copy, because `bytes` is valid only during this call and the write may finish later.
        const copy = Buffer.from(bytes);
        if (relay[to]?.write(copy)) freeBuffer(copy);
        else relay[from]?.pause();
      },
      onDrain: () => relay[to]?.resume(),
      onClose: () => this.#closeRelays([relay]),
    };
  }
}

function proxyHeader({ local, remote }: Connection): Buffer {
  const family = remote.host.includes(':') ? 'TCP6' : 'TCP4';
  const ends = `${remote.host} ${local.host} ${remote.port} ${local.port}`;
  return Buffer.from(`PROXY ${family} ${ends}\r\n`);
}

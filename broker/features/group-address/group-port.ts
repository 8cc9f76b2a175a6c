/**
 * Lets clients reach the current master at one fixed address, so that they need no new route after a
 * failover. RocketMQ's clients request routes only every 30 seconds. There are two mechanisms:
 * - `holdGroupAddress`: the master itself listens on the address.
 * - `GroupPort`: every broker accepts clients, and slaves relay them to the master. So a load balancer
 *   in front of the group need not know about elections.
 *
 * The master learns the address of a relayed client from a PROXY header. After an election the
 * connections to the former master are closed, so that clients reconnect to the new master.
 */
import type {
  ListenerOptions,
  NoteRefusal,
  RemotingServer,
} from '../../../network/remoting/mod.ts';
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
} from '../../../runtime/mod.ts';
import type { Replication } from '../../replication/replication.ts';
import type { ElectionNotices } from './election-notices.ts';

const CONNECT_MS_MAX = 1000;
/**
 * Connections to a former master stay open this long after an election, so that it can answer pending
 * requests and the next pulls. If a connection closes during a pull, a Java client may wait 30 seconds
 * for the answer.
 */
const FORMER_MS = 100;
/** While no master can be reached, a relay retries at this interval, and its client waits. */
const RETRY_MS = 20;
const WAIT_MS_MAX = 5000;
const LISTEN_AGAIN_MS = 50;

export interface GroupPortParts extends Pick<Runtime, 'clock' | 'network'> {
  readonly address: Address;
  readonly server: Pick<RemotingServer, 'accept' | 'stopListening'>;
  readonly config: { readonly groupReconnectMillis: number };
  readonly role: { readonly isMaster: boolean };
  readonly replication: Pick<Replication, 'isCutOff' | 'isStandingBy' | 'masterAddress'>;
  readonly notices: Pick<ElectionNotices, 'onElected' | 'stop'>;
  readonly relaysMax: number;
  readonly noteRefusal: NoteRefusal;
}

interface Relay {
  readonly remote: Address;
  /** Always 0, because closing idle connections is left to the master. */
  readonly quietSweeps: 0;
  readonly client: Connection;
  master?: Connection | undefined;
  /** The value of `GroupPort.#elections` when the relay last tried to reach the master. */
  elections: number;
}

export class GroupPort {
  readonly #parts: GroupPortParts;
  readonly #options: ListenerOptions;
  readonly #relays = new Set<Relay>();
  readonly #limit: ConnectionLimit<Relay>;
  #elections = 0;
  #isClosed = false;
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

  /** Call it when the group has a new master, which may be this broker. */
  onElected(): void {
    const { clock, config, notices, role, server } = this.#parts;
    notices.onElected();
    const reconnectMs = config.groupReconnectMillis;
    const relays = [...this.#relays];
    const elections = ++this.#elections;
    // When the timer below fires, it closes only relays that have not connected to the new master.
    const isStale = (relay: Relay) => relay.master === undefined || relay.elections < elections;
    if (!role.isMaster) {
      clock.after(FORMER_MS, () => void server.stopListening(this.#options));
    }
    clock.after(FORMER_MS, () => this.#closeRelays(relays.filter(isStale)));
    this.#reconnect?.cancel();
    if (reconnectMs > 0) this.#reconnect = clock.after(reconnectMs, () => this.#closeRelays());
  }

  /**
   * Disconnects all clients, so that they try another broker, and refuses new ones meanwhile. Accepting
   * and closing them would be worse: a Java client can overlook the pulls that it has sent on such a
   * connection, and waits 30 seconds for their answers.
   */
  onCutOff(): void {
    void this.#parts.server.stopListening(this.#options);
    this.#closeRelays();
    if (this.#listener === undefined) return;
    void this.#listener.close();
    this.#listener = undefined;
    void this.#listenAgain();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#parts.notices.stop();
    this.#reconnect?.cancel();
    await this.#listener?.close();
    this.#closeRelays();
  }

  async #listenAgain(): Promise<void> {
    const { clock, replication } = this.#parts;
    do {
      await sleep(clock, LISTEN_AGAIN_MS);
      if (this.#isClosed || replication.isCutOff) continue;
      await this.listen().catch((error: unknown) => {
        if (!(error instanceof NetworkError)) throw error;
      });
    } while (this.#listener === undefined && !this.#isClosed);
    if (this.#isClosed) await this.#listener?.close();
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
    const { replication, role } = this.#parts;
    const isOwn = role.isMaster || replication.isStandingBy;
    if (isOwn && !replication.isCutOff) return this.#parts.server.accept(client, this.#options);
    const relay: Relay = { remote: client.remote, quietSweeps: 0, client, elections: 0 };
    this.#relays.add(relay);
    this.#drop(this.#limit.add(relay));
    if (replication.isCutOff) this.onCutOff();
    const early: Buffer[] = [];
    const onData = (bytes: Buffer): void => {
      client.pause();
      // Connect to the master only when the client sends its first bytes.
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
      const master = this.#parts.replication.masterAddress;
      relay.elections = this.#elections;
      try {
        if (master !== undefined) return await network.dial(master, events, CONNECT_MS_MAX);
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
      }
    }
    return undefined;
  }

  /** The event handlers that copy bytes from `from` to `to`. They pause `from` while `to` is busy. */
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

/** Listens on the group address while this broker is master. Retries while the address is in use. */
export function holdGroupAddress({ clock, log }: Runtime, server: RemotingServer, at: Address) {
  let wanted: ListenerOptions | undefined;
  const listen = async (options: ListenerOptions): Promise<void> => {
    wanted = options;
    for (let attempt = 0; wanted === options; attempt++) {
      try {
        await server.alsoListen(options);
        if (wanted !== options) await server.stopListening(options);
        return;
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        const facts = { address: formatAddress(at), reason: error.message };
        if (attempt === 0) log.warn('Cannot take the address of the group yet', facts);
        await sleep(clock, RETRY_MS);
      }
    }
  };
  return {
    // Listen in shared mode, because a frozen former master cannot release the address.
    start: (): void => void listen({ address: { ...at, isShared: true } }),
    /** Disconnects the clients of this address. They reconnect to it and reach the next master. */
    stop(): void {
      if (wanted !== undefined) void server.stopListening(wanted);
      wanted = undefined;
    },
  };
}

function proxyHeader({ local, remote }: Connection): Buffer {
  const family = remote.host.includes(':') ? 'TCP6' : 'TCP4';
  const ends = `${remote.host} ${local.host} ${remote.port} ${local.port}`;
  return Buffer.from(`PROXY ${family} ${ends}\r\n`);
}

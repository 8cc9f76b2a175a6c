/**
 * Decides who may use the replication port, before any byte of the log is sent.
 *
 * A replica first asks its master on the remoting port, which checks access. The answer says whether
 * the replication port accepts TLS. With authentication or the servers' user, it also has a ticket for
 * one connection. RocketMQ supports neither, and a RocketMQ master would mistake a TLS handshake for an
 * offset. So a replica uses only what its master has offered.
 */
import {
  clientTlsOf,
  overTls,
  plainOf,
  serverTlsOf,
  serveTls,
} from '../../network/remoting/mod.ts';
import {
  type Address,
  BoundedMap,
  type Connection,
  type ConnectionEvents,
  formatAddress,
  SampledWarning,
} from '../../runtime/mod.ts';
import type { Prepared } from './comparison/log-fit.ts';
import type { LinkParts } from './link.ts';

/** The first byte of a TLS handshake and of a ticket. Both replication protocols begin with 0. */
const TLS_START = 0x16;
const TICKET_START = 0x54;
const TICKET_BYTES = 1 + 32;
const TICKET_MS = 60_000;
const TICKETS_MAX = 256;
const DIAL_MS = 3000;
const OPENING_MS_MAX = 10_000;
/** Maximum number of connections that await admission. At the limit, the oldest is closed. */
const OPENINGS_MAX = 32;
const ADVICE = 'Replicas of RocketMQ need replicationPortOpen=true';
export const NO_TICKET = `it has no valid ticket. ${ADVICE}`;

export class ReplicaGate {
  readonly #parts: LinkParts;
  readonly #tls: ReturnType<typeof serverTlsOf>;
  readonly #needsTicket: boolean;
  /** When each ticket expires. */
  readonly #tickets = new BoundedMap<string, number>(TICKETS_MAX);
  /** For each connection that awaits admission, a function that closes it. */
  readonly #openings = new Set<(reason: string) => void>();
  readonly #tolerated = new WeakSet<Connection>();
  readonly #refusals: SampledWarning;

  constructor(parts: LinkParts) {
    const { config, runtime } = parts;
    this.#parts = parts;
    this.#needsTicket = parts.logAccess() !== 'open';
    this.#refusals = new SampledWarning(runtime, 'Refused a connection to the replication port');
    // Offer a self-signed certificate only if TLS is enforced. A replica that verifies certificates
    // would reject it, and stop copying.
    if (config['tls.server.certPath'] !== '' || config['tls.server.mode'] === 'enforcing') {
      this.#tls = serverTlsOf(runtime, config);
    }
  }

  offer(isForBroker: boolean): Prepared {
    const { clock, random } = this.#parts.runtime;
    const takesTls = this.#tls === undefined ? undefined : true;
    if (!this.#needsTicket || !isForBroker) return { takesTls };
    const ticket = String.fromCodePoint(TICKET_START) + random.bytes(16).toString('hex');
    this.#tickets.set(ticket, clock.monotonicMs() + TICKET_MS);
    return { takesTls, ticket };
  }

  /** Calls `admit` when the peer has shown the required TLS and ticket. */
  accept(connection: Connection, admit: (one: Connection) => ConnectionEvents): ConnectionEvents {
    const { clock } = this.#parts.runtime;
    const tls = this.#tls;
    if (tls === undefined && !this.#needsTicket) return admit(connection);
    // Ends the wait for admission. Returns false if the connection was already admitted or refused.
    const leave = (): boolean => {
      timer.cancel();
      return this.#openings.delete(refuse);
    };
    const refuse = (reason: string): void => {
      if (leave()) this.#refusals.raise({ remote: formatAddress(connection.remote), reason });
      connection.destroy();
    };
    const timer = clock.after(OPENING_MS_MAX, () => refuse('it is silent'));
    const [oldest] = this.#openings;
    if (this.#openings.size >= OPENINGS_MAX) oldest?.(`${OPENINGS_MAX} newer ones wait`);
    this.#openings.add(refuse);
    // Used first for the plain connection, and again for the decrypted stream if TLS begins.
    const read = (stream: Connection): ConnectionEvents => {
      const isSecure = stream !== connection;
      let all: Buffer = Buffer.alloc(0);
      const onData = (bytes: Buffer): void => {
        all = Buffer.concat([all, bytes]);
        if (all[0] === TLS_START && tls !== undefined && !isSecure) {
          const handshake = { clock, offersHttp2: false, onSecure: read, onFailed: refuse };
          serveTls(stream, all, tls, handshake);
          return;
        }
        const ticketBytes = all[0] === TICKET_START ? TICKET_BYTES : 0;
        if (all.length < ticketBytes) return;
        const refusal = this.#findRefusal(stream, all.toString('latin1', 0, ticketBytes), isSecure);
        if (refusal !== undefined) refuse(refusal);
        else if (leave()) {
          const events = admit(stream);
          stream.handTo(events);
          if (all.length > ticketBytes) events.onData(all.subarray(ticketBytes));
        }
      };
      return { onData, onDrain() {}, onClose: leave };
    };
    return read(connection);
  }

  closeOpenings(): void {
    for (const refuse of this.#openings) refuse('this broker is no longer the master');
  }

  /** Whether only `accessLogOnly` let this connection in, and the log has been closed since. */
  isNoLongerTolerated(connection: Connection): boolean {
    return this.#tolerated.has(connection) && this.#parts.logAccess() === 'closed';
  }

  #findRefusal(connection: Connection, ticket: string, isSecure: boolean): string | undefined {
    const { config, runtime } = this.#parts;
    const isValid = (this.#tickets.get(ticket) ?? 0) > runtime.clock.monotonicMs();
    this.#tickets.delete(ticket);
    if (config.replicationPortOpen) return undefined;
    if (this.#tls?.isEnforced === true && !isSecure) return `it has no TLS. ${ADVICE}`;
    if (isValid || !this.#needsTicket) return undefined;
    if (this.#parts.logAccess() === 'closed') return NO_TICKET;
    this.#tolerated.add(connection);
    runtime.log.warn('Would refuse a replica: it has no valid ticket');
    return undefined;
  }
}

/** Connects a replica to its master: with TLS if the master offers it, and the replica wants TLS. */
export function replicaDialer({ config, runtime }: LinkParts) {
  const useTLS = config.useTLS || config['tls.server.mode'] === 'enforcing';
  const tls = clientTlsOf(runtime, { ...config, useTLS });
  return async (master: Address, events: ConnectionEvents, { takesTls, ticket }: Prepared) => {
    const { network } = tls && takesTls === true ? overTls(runtime, tls) : plainOf(runtime);
    const connection = await network.dial(master, events, DIAL_MS);
    if (ticket !== undefined) connection.write(Buffer.from(ticket, 'latin1'));
    return connection;
  };
}

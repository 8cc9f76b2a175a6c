/**
 * A gRPC server for connections that another server has accepted (docs/adr/0016). It owns what
 * these connections share: the methods, the memory budgets, and one timer that finds idle and dead
 * connections. It also takes plain HTTP requests, by HTTP/2 and by HTTP/1 (docs/adr/0072).
 */
import {
  type Address,
  assert,
  type Connection,
  type ConnectionEvents,
  ConnectionLimit,
  formatAddress,
  Overload,
  RECONNECT_BEFORE_MS,
  type Runtime,
  SampledWarning,
  type TimeAccount,
  type Timer,
  type TlsPeer,
} from '../../runtime/mod.ts';
import type { Method } from './call.ts';
import { CallTurns } from './call-turns.ts';
import { HeaderNames } from './header-names.ts';
import type { HttpService } from './http-call.ts';
import { PacedRefusals } from './http1/paced-refusals.ts';
import { FieldNames } from './http1/request-reader.ts';
import { FirstSends, type Http1Parts, Http1Session, UnreadInput } from './http1/session.ts';
import { encodeLateAnswers } from './late-answers.ts';
import { OutputBudget } from './output-budget.ts';
import { Receiver } from './receiver.ts';
import { Session, type SessionOwner, SWEEPS } from './session.ts';
import type { SharedParts } from './streams.ts';

/** The size of each of two budgets: for partly received messages, and for unsent responses. */
const BUDGET_BYTES = 256 * 1024 * 1024;
const REFUSED: ConnectionEvents = { onData() {}, onDrain() {}, onClose() {} };

/** The budget for unread HTTP/1 input, as a fraction of the budget size. */
const UNREAD_SHARE = 1 / 4;

type AnySession = Session | Http1Session;

export interface GrpcServerOptions {
  /** The methods by their path, such as `/package.Service/Method`. */
  readonly methods: ReadonlyMap<string, Method>;
  /** Gets the requests that have neither the path of a method nor the content type of gRPC. */
  readonly http?: HttpService;
  /** The names of the request headers that `Call.metadata` contains, in lower case. */
  readonly metadataNames: readonly string[];
  /** Maximum size of a request message, both before and after decompression. */
  readonly messageBytesMax: number;
  /**
   * The idle timeout; 0 turns it off. After this time, the server drains a connection without calls,
   * closes one that answers no PING, and resets a call that is stuck in the middle of a message.
   */
  readonly idleMs: number;
  /** Maximum number of connections. Only connections that have made a call are counted. */
  readonly connectionsMax?: number;
  /** The connection limit if all connections use TLS. A mix is limited proportionally. */
  readonly tlsConnectionsMax?: number;
  /** Called if a connection is closed at the connection limit, or a call fails for lack of memory. */
  readonly onDropped?: (
    limit: 'grpcConnections' | 'grpcRequests' | 'grpcResponses',
    remote: Address,
  ) => void;
  /** The size of each memory budget. By default 256 MiB, or two of the largest messages. */
  readonly budgetBytes?: number;
  /** The account that is charged for a connection until a method assigns another account. */
  readonly firstAccount?: TimeAccount | undefined;
  /** Pass it if other servers run in the same thread, or to count the refusals. */
  readonly overload?: Overload;
}

export class GrpcServer {
  /** A call counts as open until its trailers are written. */
  readonly counts = { connections: 0, openCalls: 0, protocolErrors: 0 };

  readonly #parts: SharedParts;
  readonly #http1Parts: Http1Parts | undefined;
  readonly #sessions = new Set<AnySession>();
  readonly #limit: ConnectionLimit<AnySession>;
  readonly #onDropped: GrpcServerOptions['onDropped'];
  readonly #sweeps: Timer | undefined;
  #isDraining = false;
  #isClosed = false;

  constructor(
    runtime: Pick<Runtime, 'clock' | 'internalErrors' | 'log' | 'network'>,
    options: GrpcServerOptions,
  ) {
    const { http, messageBytesMax, idleMs } = options;
    const freeBytes = options.budgetBytes ?? Math.max(BUDGET_BYTES, 2 * messageBytesMax);
    const { overload = new Overload(runtime.clock, () => {}) } = options;
    const warning = new SampledWarning(runtime, 'Clients broke the HTTP/2 protocol');
    this.#parts = {
      clock: runtime.clock,
      internalErrors: runtime.internalErrors,
      methods: options.methods,
      http,
      names: new HeaderNames(options.metadataNames, http && [...http.headerNames, 'expect']),
      receiver: new Receiver(
        { clock: runtime.clock, overload, isAccepting: runtime.network.isAccepting },
        messageBytesMax,
        { freeBytes },
        (remote) => options.onDropped?.('grpcRequests', remote),
      ),
      firstAccount: options.firstAccount,
      overload,
      lateAnswers: http?.lateAnswer && encodeLateAnswers(http.lateAnswer),
      freeBuffers: [],
      outputBudget: new OutputBudget(runtime.clock, freeBytes),
      turns: new CallTurns(runtime.clock),
      onEvicted: (remote) => options.onDropped?.('grpcResponses', remote),
      counts: this.counts,
      onProtocolError: (remote, reason) => {
        this.counts.protocolErrors++;
        warning.raise({ remote: formatAddress(remote), reason });
      },
    };
    this.#http1Parts = http && {
      ...this.#parts,
      http,
      fieldNames: new FieldNames(http.headerNames),
      unreadInput: new UnreadInput(freeBytes * UNREAD_SHARE),
      firstSends: new FirstSends(overload),
      refusals: new PacedRefusals(runtime.clock),
      onInputLost: (remote) => options.onDropped?.('grpcRequests', remote),
    };
    this.#limit = new ConnectionLimit(options.connectionsMax ?? 20_000, options.tlsConnectionsMax);
    this.#onDropped = options.onDropped;
    this.#sweeps =
      idleMs > 0 ? runtime.clock.every(idleMs / SWEEPS, () => this.#sweep()) : undefined;
  }

  /** These connections are included in `counts.connections`. */
  get http1Connections(): number {
    return [...this.#sessions].filter((session) => session instanceof Http1Session).length;
  }

  /** The returned callbacks must get all bytes of the connection, from the preface on. */
  accept(connection: Connection, remote: Address, tls?: TlsPeer): ConnectionEvents {
    const make = (owner: SessionOwner) =>
      new Session(this.#parts, connection, { remote, tls }, owner);
    return this.#add(connection, tls, make);
  }

  /** Like `accept`, for a connection that begins with a request of HTTP/1, which may have waited. */
  acceptHttp1(
    connection: Connection,
    remote: Address,
    tls?: TlsPeer,
    waitedMs = 0,
  ): ConnectionEvents {
    const parts = this.#http1Parts;
    assert(parts !== undefined, 'a service for plain HTTP');
    const make = (owner: SessionOwner) =>
      new Http1Session(parts, connection, { remote, tls, waitedMs }, owner);
    return this.#add(connection, tls, make);
  }

  /** Asks all clients to disconnect. Open calls continue; a connection closes after its last call. */
  drain(): void {
    this.#isDraining = true;
    for (const session of this.#sessions) session.drain();
  }

  /** Cancels open calls, sends what flow control still allows, and closes all connections. */
  close(): void {
    this.#isClosed = true;
    this.#sweeps?.cancel();
    for (const session of this.#sessions) session.close();
  }

  #add(
    connection: Connection,
    tls: TlsPeer | undefined,
    make: (owner: SessionOwner) => AnySession,
  ): ConnectionEvents {
    if (this.#isClosed) {
      connection.destroy();
      return REFUSED;
    }
    const { clock } = this.#parts;
    const leftMs = tls?.names.length ? tls.endMs - clock.wallMs() : 0;
    const stayMs = leftMs > RECONNECT_BEFORE_MS ? leftMs - RECONNECT_BEFORE_MS : leftMs;
    const renewal = stayMs > 0 ? clock.after(stayMs, () => session.drain()) : undefined;
    const session: AnySession = make({
      onFirstCall: () => this.#drop(this.#limit.admit(session)),
      onEnd: () => {
        renewal?.cancel();
        this.#sessions.delete(session);
        this.#limit.remove(session);
        this.counts.connections = this.#sessions.size;
      },
    });
    this.#sessions.add(session);
    this.counts.connections = this.#sessions.size;
    this.#drop(this.#limit.add(session, tls !== undefined));
    if (this.#isDraining) session.drain();
    return session;
  }

  #drop(sessions: readonly AnySession[]): void {
    for (const session of sessions) {
      this.#onDropped?.('grpcConnections', session.remote);
      session.refuse(`The server takes ${this.#limit.text}`);
    }
  }

  #sweep(): void {
    for (const session of this.#sessions) session.sweep();
  }
}

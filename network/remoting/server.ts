/**
 * The server side of the remoting protocol.
 *
 * Each frame first goes to the fast handler for its code. A fast handler reads the header in place, and
 * may encode its answer directly into the connection's output. All other frames are decoded and
 * dispatched. Answers are sent at the end of the turn, after `beforeAnswers`.
 *
 * A malformed frame gets no answer and closes its connection, because later bytes cannot be trusted.
 * Connections have no timers. A periodic sweep closes those that have had no traffic for `idleMs`.
 */

import {
  ANSWER_FLAG,
  type Command,
  decodeCommand,
  type Failure,
  findExcess,
  type HeaderScan,
  HeaderScans,
  isResponse,
  NO_BODY,
  type SigningKey,
} from '../../protocol/mod.ts';
import {
  type Address,
  type Connection,
  type ConnectionEvents,
  ConnectionLimit,
  type FairShares,
  type Listener,
  type Overload,
  type Runtime,
  SampledWarning,
  SUSPECT_MS,
  WAIT_MS_MAX,
} from '../../runtime/mod.ts';
import {
  AcceptedConnection,
  type AcceptedParts,
  type HttpAcceptor,
} from './accepted-connection.ts';
import { refusalFor } from './answer.ts';
import { CHANNEL_LIMITS, type ChannelLimits } from './channel.ts';
import type { Dispatcher } from './dispatcher.ts';
import { Gathering } from './gathering.ts';
import { ConnectionBursts } from './limits/connection-bursts.ts';
import { HandshakeTurns } from './limits/handshake-turns.ts';
import { hasAllowedSize, limitedAnswer, withOwnBody } from './limits/large-commands.ts';
import {
  bufferBytesMaxOf,
  connectionsMaxOf,
  type DropReason,
  type LimitFacts,
  tlsConnectionsMaxOf,
} from './limits/limits.ts';
import { MemoryBudget } from './limits/memory-budget.ts';
import { kindOf } from './limits/request-cost.ts';
import { SliceAllowance } from './limits/tls-writes.ts';
import {
  type ConnectionOwner,
  type ListenerOptions,
  ServerConnection,
} from './server-connection.ts';
import { LargeFrames, SIGNED_PART_BYTES } from './signatures/large-frames.ts';
import { SignatureThread } from './signatures/signature-thread.ts';
import type { ServerTls } from './tls-server.ts';
import { type EndingTurn, Turn } from './turn.ts';

const HEADER_LENGTH_AT = 5;
/** The number of sweeps per `idleMs`. A connection is closed up to one sweep late. */
const SWEEPS = 8;
/** How long a peer may take to read its last answers when the server closes. */
const CLOSE_MS_MAX = 3000;
/** After a listener closes, its connections stay open up to this long for pending answers. */
const ANSWER_MS = 100;

/** When a turn has lasted this long, connections with much or costly input must wait. */
const TURN_MS_MAX = 50;

export interface ServerOptions {
  readonly address: Address;
  /** A connection is closed after this time without input or output. 0 means never. */
  readonly idleMs?: number;
  readonly frameBytesMax?: number;
  /** A connection is not read while it has more unsent output than this. */
  readonly outputBytesMax?: number;
  /** By default derived from the limit of open files. */
  readonly connectionsMax?: number;
  /** The connection limit if all connections use TLS. By default derived from the memory limit. */
  readonly tlsConnectionsMax?: number;
  /** The limit for the buffers of all connections; by default derived from the limit of memory. */
  readonly bufferBytesMax?: number;
  /** How long requests may be delayed, so that one turn handles several of them; by default 0. */
  readonly gatheringMs?: () => number;
  /** Whether to accept a whole burst of connections before reading any. Use it for costly requests. */
  readonly acceptsFirst?: boolean;
  readonly tls?: ServerTls | undefined;
  /** Whether the PROXY header of a peer is trusted. If absent, all peers are trusted. */
  readonly isProxySender?: (peer: Address) => boolean;
}

/** Serves a request without decoding it. To decline, it changes nothing and returns false. */
export type FastHandler = (
  scan: HeaderScan,
  buffer: Buffer,
  connection: ServerConnection,
) => boolean;

/** The fast access check. `verifiedKey` is a key that the frame is known to be signed with. */
type FastAccess = (
  ...request: [...Parameters<FastHandler>, verifiedKey: SigningKey | undefined]
) => boolean;

/**
 * Returns why a client may not make a request, or undefined if it may. If the result is a promise, the
 * check runs again after the promise settles. The request body is valid only during the call.
 */
type AccessCheck = (command: Command, connection: ServerConnection) => Decision;
type Decision = Failure | Promise<void> | undefined;

export interface ServerParts {
  readonly dispatcher: Dispatcher;
  /** Checks each request once, before its handler. If it is absent, everything is allowed. */
  readonly access?: AccessCheck | undefined;
  /** The access check for fast handlers. `access` decides if this check or the handler declines. */
  readonly fastAccess?: FastAccess | undefined;
  /** Shares the server's time among tenants. The access check gives each connection its account. */
  readonly shares?: FairShares | undefined;
  /** If it is absent, no send is refused for the time that it has waited. */
  readonly overload?: Overload;
  readonly fast?: ReadonlyMap<number, FastHandler>;
  /** Runs once a turn, when all input has been handled and before anything is written. */
  readonly beforeAnswers?: () => void;
  /** Runs once per turn, after the answers were sent. Its output is sent in the same turn. */
  readonly afterAnswers?: (turn: EndingTurn) => void;
  /** Requests above 4 KiB are held back while this returns true. */
  readonly hasBacklog?: () => boolean;
  /** Gets the connections that speak HTTP/2. This server then no longer counts or closes them. */
  readonly http2?: HttpAcceptor;
  /** Like `http2`, for the connections that speak HTTP/1. */
  readonly http1?: HttpAcceptor;
  readonly onClosed?: (connection: ServerConnection) => void;
}

export interface ServerCounts {
  connections: number;
  connectionsAccepted: number;
  connectionsIdled: number;
  malformedFrames: number;
  bytesIn: number;
}

export class RemotingServer implements AsyncDisposable, LimitFacts {
  readonly dropped = { connections: 0, memory: 0 };
  readonly counts: ServerCounts = {
    connections: 0,
    connectionsAccepted: 0,
    connectionsIdled: 0,
    malformedFrames: 0,
    bytesIn: 0,
  };

  readonly #runtime: Runtime;
  readonly #parts: ServerParts;
  readonly #limits: ChannelLimits;
  readonly #connectionLimit: ConnectionLimit<ServerConnection>;
  readonly #bursts: ConnectionBursts | undefined;
  readonly #budget: MemoryBudget;
  readonly #accepted: AcceptedParts;
  readonly #turn: Turn;
  readonly #gathering: Gathering;
  readonly #scans = new HeaderScans();
  readonly #fast: ReadonlyMap<number, FastHandler>;
  readonly #fastAccess: FastAccess;
  readonly #signatures: SignatureThread;
  readonly #largeFrames = new LargeFrames();
  readonly #connections = new Set<ServerConnection>();
  readonly #listeners = new Map<ListenerOptions, Listener>();
  readonly #warning: SampledWarning;
  readonly #limitWarning: SampledWarning;
  readonly #sweeps: { cancel(): void } | undefined;
  #closed = false;
  /** Called when the last connection has ended; set by `close`. */
  #onEmpty: (() => void) | undefined;

  private constructor(runtime: Runtime, options: ServerOptions, parts: ServerParts) {
    const { frameBytesMax, outputBytesMax } = { ...CHANNEL_LIMITS, ...options };
    this.#runtime = runtime;
    this.#parts = parts;
    this.#limits = { ...CHANNEL_LIMITS, frameBytesMax, outputBytesMax };
    const { connectionsMax = connectionsMaxOf(runtime.disk) } = options;
    const { bufferBytesMax = bufferBytesMaxOf(runtime.disk) } = options;
    const { tlsConnectionsMax = tlsConnectionsMaxOf(runtime.disk) } = options;
    this.#connectionLimit = new ConnectionLimit(connectionsMax, tlsConnectionsMax);
    this.#bursts = options.acceptsFirst === true ? new ConnectionBursts(runtime.clock) : undefined;
    this.#budget = new MemoryBudget(runtime.clock, bufferBytesMax);
    this.#limitWarning = new SampledWarning(runtime, 'Closed connections at a limit');
    this.#accepted = {
      clock: runtime.clock,
      tls: options.tls,
      tlsLimits: {
        handshakes: new HandshakeTurns(runtime.clock, runtime.network.isAccepting, parts.shares),
        slices: new SliceAllowance(),
      },
      isProxySender: options.isProxySender ?? (() => true),
      http2: parts.http2,
      http1: parts.http1,
      onTls: (connection) => this.#count(connection, true),
      release: (connection) => this.#forget(connection),
      refuse: (connection, reason) => this.#refuse(connection, reason),
    };
    this.#gathering = new Gathering(runtime.clock, options.gatheringMs ?? (() => 0));
    this.#signatures = new SignatureThread(runtime);
    const hooks = {
      ...parts,
      afterInput: () => this.#signatures.endInput(),
      afterTurn: () => this.#gathering.endTurn(),
      mustBeShort: runtime.network.isAccepting,
    };
    this.#turn = new Turn(runtime.clock, hooks, TURN_MS_MAX);
    this.#fast = parts.fast ?? new Map();
    this.#fastAccess = parts.fastAccess ?? (() => false);
    this.#warning = new SampledWarning(runtime, 'Closed connections that sent malformed frames');
    const idleMs = options.idleMs ?? 120_000;
    this.#sweeps =
      idleMs > 0 ? runtime.clock.every(idleMs / SWEEPS, () => this.#sweep()) : undefined;
  }

  /** Resolves when the server accepts connections. Rejects with a `NetworkError`. */
  static async listen(
    runtime: Runtime,
    options: ServerOptions,
    parts: ServerParts,
  ): Promise<RemotingServer> {
    const server = new RemotingServer(runtime, options, parts);
    try {
      await server.alsoListen({ address: options.address });
    } catch (error) {
      server.#sweeps?.cancel();
      throw error;
    }
    return server;
  }

  /** Adds a listener, which may serve only some codes. Resolves with its address. */
  async alsoListen(options: ListenerOptions): Promise<Address> {
    const listener = await this.#runtime.network.listen(options.address, (connection) =>
      this.accept(connection, options),
    );
    this.#listeners.set(options, listener);
    return listener.address;
  }

  /** Serves a connection that was accepted elsewhere, as if `listener` had accepted it. */
  accept(connection: Connection, listener: ListenerOptions): ConnectionEvents {
    const parts = {
      clock: this.#runtime.clock,
      limits: this.#limits,
      listener,
      budget: this.#budget,
      signatures: this.#signatures,
      overload: this.#parts.overload,
    };
    const client = new ServerConnection(connection, this.#turn, this.#owner, parts);
    if (this.#closed) {
      client.destroy();
      return client.events;
    }
    const { shares } = this.#parts;
    client.account = shares?.newcomers;
    if (shares?.isShared) this.#runtime.network.noteShortTurns?.();
    this.#count(client, false);
    // A full server reads from new connections at once, to find the silent ones and close them.
    const isPaused = this.#connectionLimit.hasRoom && this.#needsPause(connection);
    if (isPaused) this.#bursts?.add(connection);
    else this.#bursts?.resumeAll();
    this.counts.connectionsAccepted++;
    this.#connections.add(client);
    this.counts.connections = this.#connections.size;
    return new AcceptedConnection(connection, client, this.#accepted);
  }

  /**
   * With fair shares turns are short, so a pause is needed only to show whether a backlog ends. If it
   * does not end, the pause would only add to the wait.
   */
  #needsPause({ backlogMs = 0 }: Connection): boolean {
    const isShared = this.#parts.shares?.isShared === true;
    return (!isShared || backlogMs > SUSPECT_MS) && backlogMs <= WAIT_MS_MAX;
  }

  /**
   * Closes an additional listener and its connections, so that their clients connect elsewhere.
   * Connections with open requests stay a moment longer.
   */
  async stopListening(options: ListenerOptions): Promise<void> {
    const listener = this.#listeners.get(options);
    this.#listeners.delete(options);
    const closed = listener?.close();
    const leaving = [...this.#connections].filter((client) => client.listener === options);
    for (const client of leaving) if (client.openRequests === 0) client.close();
    this.#closeSoon(leaving);
    await closed;
  }

  #closeSoon(clients: readonly ServerConnection[]): void {
    this.#runtime.clock.after(ANSWER_MS, () => {
      for (const client of clients) if (!client.mustStayOpen) client.close();
      const left = clients.filter(({ closed }) => !closed);
      if (left.length > 0) this.#closeSoon(left);
    });
  }

  /** Closes all listeners. Connections stay open. */
  async stopAccepting(): Promise<void> {
    await Promise.all([...this.#listeners.values()].map((listener) => listener.close()));
  }

  get address(): Address {
    const [listener] = this.#listeners.values();
    if (listener === undefined) throw new Error('Cannot tell the address: not listening yet');
    return listener.address;
  }

  get bufferBytes(): number {
    return this.#budget.usedBytes;
  }

  get isHalfFull(): boolean {
    return this.#connectionLimit.isHalfFull;
  }

  get connections(): ReadonlySet<ServerConnection> {
    return this.#connections;
  }

  /** Runs the end-of-turn hooks in this turn, even if no input has arrived. */
  schedule(): void {
    this.#turn.schedule();
  }

  /**
   * Stops accepting, then closes every connection once its answers have been sent. Resolves when
   * all connections have ended. Peers that do not read their answers are disconnected after a
   * while.
   */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#sweeps?.cancel();
    this.#signatures.close();
    await this.stopAccepting();
    for (const connection of this.#connections) connection.close();
    if (this.#connections.size === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onEmpty = resolve;
    const timer = this.#runtime.clock.after(CLOSE_MS_MAX, resolve);
    await promise;
    timer.cancel();
    for (const connection of this.#connections) connection.destroy();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  readonly #owner: ConnectionOwner = {
    onFrame: (connection, buffer, start, end) => this.#onFrame(connection, buffer, start, end),
    onMalformed: (connection, reason) => this.#refuse(connection, reason),
    refusalFor: (work, error) => refusalFor(this.#runtime, work, error),
    onEvicted: (connection, bytesMax) => {
      const { heldBytes, isPutOff } = connection;
      const why = isPutOff
        ? `requests arrive faster than it can serve them; that of this one has ${heldBytes}`
        : `this one has held ${heldBytes} for too long`;
      const reason = `the server has ${bytesMax} bytes for all clients, and ${why}`;
      this.#drop(connection, 'memory', reason);
    },
    onEnd: (connection) => {
      this.#forget(connection);
      this.#parts.onClosed?.(connection);
    },
  };

  #forget(connection: ServerConnection): void {
    this.#connections.delete(connection);
    this.#connectionLimit.remove(connection);
    this.counts.connections = this.#connections.size;
    if (this.#connections.size === 0) this.#onEmpty?.();
  }

  #onFrame(connection: ServerConnection, buffer: Buffer, start: number, end: number): void {
    if (!this.#admit(connection, buffer, start, end)) return;
    const { access } = this.#parts;
    const scan = this.#scans.for(buffer, start);
    const isScanned = scan.scan(buffer, start, end);
    if (isScanned && connection.refuseIfLate(scan)) return;
    let refusal: Decision;
    let asked: Command | undefined;
    const fast = isScanned ? this.#findFast(connection, scan, start) : undefined;
    const key = fast && this.#verify(scan, buffer, start, connection);
    if (key === 'unfinished') {
      connection.repeatInShare(buffer.subarray(start, end));
      return;
    }
    this.counts.bytesIn += end - start;
    this.#gathering.count(connection.recentRequests);
    if (fast !== undefined) {
      if (access !== undefined && !this.#allowsFast(scan, buffer, connection, key)) {
        asked = decodeCommand(buffer.subarray(start, end));
        refusal = access(asked, connection);
      }
      if (refusal === undefined && fast(scan, buffer, connection)) {
        this.#turn.kindCosts.note(kindOf(scan.code, end - start), 0);
        return;
      }
    }
    this.#dispatch(connection, buffer.subarray(start, end), asked, refusal);
  }

  /** If the access check has already run, `asked` is the decoded request and `decided` the result. */
  #dispatch(client: ServerConnection, frame: Buffer, asked?: Command, decided?: Decision): void {
    const { clock } = this.#runtime;
    const startMs = clock.monotonicMs();
    const borrowed = asked ?? decodeCommand(frame);
    if (isResponse(borrowed)) {
      client.settle(limitedAnswer(borrowed));
      return;
    }
    const { access, dispatcher } = this.#parts;
    const headerBytes = frame.readUIntBE(HEADER_LENGTH_AT, 3);
    const excess = findExcess(borrowed, headerBytes, dispatcher.findBodyLimit?.(borrowed.code));
    const command = excess ? { ...borrowed, body: NO_BODY } : withOwnBody(borrowed);
    const refusal = excess ?? (asked === undefined ? access?.(command, client) : decided);
    if (refusal instanceof Promise) client.repeatAfter(refusal, frame);
    else dispatcher.dispatch(command, client, refusal);
    client.noteTime(kindOf(command.code, frame.length), clock.monotonicMs() - startMs);
  }

  #verify(scan: HeaderScan, buffer: Buffer, start: number, client: ServerConnection) {
    const key = this.#signatures.input?.findVerifiedKey(buffer, start, scan.bodyEnd);
    if (scan.bodyEnd - scan.bodyStart <= SIGNED_PART_BYTES) return key;
    return this.#largeFrames.verify(client, scan, buffer) ?? key;
  }

  #allowsFast(scan: HeaderScan, buffer: Buffer, client: ServerConnection, key?: SigningKey) {
    const isAllowed = this.#fastAccess(scan, buffer, client, key);
    if (isAllowed && client.signingKey !== undefined) this.#signatures.turnRequests++;
    return isAllowed;
  }

  #count(connection: ServerConnection, hasTls: boolean): void {
    for (const silent of this.#connectionLimit.add(connection, hasTls)) this.#dropForRoom(silent);
  }

  #admit(connection: ServerConnection, buffer: Buffer, start: number, end: number): boolean {
    if (connection.isAdmitted) return true;
    const frame = buffer.subarray(start, end);
    const leaving = this.#connectionLimit.admit(connection);
    connection.isAdmitted = !leaving.includes(connection);
    for (const one of leaving) this.#dropForRoom(one, one === connection ? frame : undefined);
    return connection.isAdmitted;
  }

  #dropForRoom(connection: ServerConnection, frame?: Buffer): void {
    const reason = `the server takes ${this.#connectionLimit.text}`;
    if (!connection.closed) this.#drop(connection, 'connections', reason, frame);
    // Close at once, except for a refused new client, which still counts against the limit as silent.
    if (frame === undefined) connection.destroy();
  }

  #drop(connection: ServerConnection, limit: DropReason, reason: string, frame?: Buffer): void {
    this.dropped[limit]++;
    this.#limitWarning.raise({ ...connection.facts, reason });
    connection.drop(`Cannot serve this connection: ${reason}`, frame);
  }

  #findFast(client: ServerConnection, scan: HeaderScan, start: number): FastHandler | undefined {
    const { code, flag } = scan;
    if ((flag & ANSWER_FLAG) !== 0 || !client.serves(code)) return undefined;
    return hasAllowedSize(scan, start, this.#parts.dispatcher) ? this.#fast.get(code) : undefined;
  }

  #refuse(connection: ServerConnection, reason: string): void {
    this.counts.malformedFrames++;
    this.#warning.raise({ ...connection.facts, reason });
  }

  #sweep(): void {
    for (const connection of this.#connections) {
      connection.quietSweeps++;
      if (connection.quietSweeps > SWEEPS) {
        this.counts.connectionsIdled++;
        connection.close();
      } else {
        connection.trim();
      }
    }
  }
}

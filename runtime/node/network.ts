/** The real network: TCP on `node:net`. */

import {
  createServer,
  type LookupFunction,
  type Server,
  Socket,
  type SocketConstructorOpts,
} from 'node:net';
import type { Timer } from '../clock.ts';
import type { Log } from '../log.ts';
import {
  type Address,
  type Connection,
  type ConnectionEvents,
  formatAddress,
  type ListenAddress,
  type Listener,
  type Network,
  NetworkError,
  type NetworkErrorCode,
  type ReleasedSocket,
} from '../network.ts';
import { StreamConnection } from '../stream-connection.ts';
import { startTimeout } from '../timeout.ts';
import { AcceptTurns, type TurnClock } from './accept-turns.ts';
import { borrowedInput, readBorrowed } from './borrowed-input.ts';
import { nodeClock } from './clock.ts';
import { HostLookups } from './host-lookups.ts';
import { findProxyAgent } from './https-proxy.ts';

/** Maximum number of connections that wait to be accepted, as when many clients reconnect. */
const BACKLOG = 1024;

const WARNING_MS = 10_000;

const DIAL_CLOCK = nodeClock();
const TURN_CLOCK: TurnClock = { now: () => performance.now(), endOfTurn: setImmediate };

/** All runtimes of a thread share this object, because they share Node's lookup threads. */
const lookups = new HostLookups(
  (host) =>
    new Promise((resolve, reject) => {
      // Use `dns.lookup`, not `dns.promises`, because programs patch `dns.lookup` to redirect hosts.
      const { ADDRCONFIG, lookup } = process.getBuiltinModule('node:dns');
      lookup(host, { all: true, hints: ADDRCONFIG }, (error, found) =>
        error ? reject(error) : resolve(found),
      );
    }),
);

const lookUpToDial: LookupFunction = (host, { all }, answer) => {
  lookups.addressesOf(host).then(
    (found) =>
      answer(null, all === true ? [...found] : (found[0]?.address ?? ''), found[0]?.family),
    (error: Error) => answer(error, ''),
  );
};

export function nodeNetwork(log: Log): Network {
  const turns = new AcceptTurns(TURN_CLOCK);
  return {
    listen: (address, accept) => listen(address, accept, log, turns),
    dial: (address, events, timeoutMs) => dial(address, events, timeoutMs, turns),
    isAccepting: turns.isAccepting,
    noteShortTurns: turns.noteShortTurns,
    lookUp,
    findProxyAgent,
  };
}

async function lookUp(host: string): Promise<string[]> {
  try {
    const found = await process.getBuiltinModule('node:dns').promises.lookup(host, { all: true });
    return found.map(({ address }) => address);
  } catch (error) {
    throw networkError(`look up ${host}`, error as Error);
  }
}

function listen(
  { host, isShared, port }: ListenAddress,
  accept: (connection: Connection) => ConnectionEvents,
  log: Log,
  turns: AcceptTurns,
): Promise<Listener> {
  const backlog = new BacklogAge(TURN_CLOCK);
  const server = createServer({ noDelay: true, pauseOnConnect: true }, (accepted) => {
    const socket = readBorrowed(accepted, (bytes) => {
      connection.input(bytes);
      turns.noteInput(connection, bytes.length);
    });
    const connection = new SocketConnection(socket, turns);
    connection.backlogMs = backlog.noteAccepted();
    turns.noteAccepted();
    connection.start(accept(connection));
  });
  return new Promise((resolve, reject) => {
    const refuse = (error: Error): void => {
      reject(networkError(`listen on ${formatAddress({ host, port })}`, error));
    };
    server.once('error', refuse);
    const reusePort = isShared === true && process.platform === 'linux';
    server.listen({ host, port, reusePort, backlog: BACKLOG }, () => {
      server.off('error', refuse);
      logAcceptErrors(server, log);
      resolve(listenerOf(server, host));
    });
  });
}

/** Logs failed accepts, usually from too many open files. The server goes on, and the peer retries. */
function logAcceptErrors(server: Server, log: Log): void {
  let quietUntilMs = -Infinity;
  server.on('error', (error) => {
    if (performance.now() < quietUntilMs) return;
    quietUntilMs = performance.now() + WARNING_MS;
    log.warn('Could not accept a connection', { error });
  });
}

function listenerOf(server: Server, host: string): Listener {
  const bound = server.address();
  const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
  return {
    address: { host, port },
    close() {
      // The port is free at once. The callback of `close` would wait for all connections, so ignore it.
      if (server.listening) server.close();
      return Promise.resolve();
    },
  };
}

function dial(
  address: Address,
  events: ConnectionEvents,
  timeoutMs: number,
  turns: AcceptTurns,
): Promise<Connection> {
  const action = `connect to ${formatAddress(address)}`;
  return new Promise((resolve, reject) => {
    const socket = new Socket({
      noDelay: true,
      onread: borrowedInput((bytes) => {
        connection?.input(bytes);
        if (connection !== undefined) turns.noteInput(connection, bytes.length);
      }),
    } as SocketConstructorOpts);
    let connection: StreamConnection | undefined;
    const fail = (error: Error): void => {
      timer.cancel();
      socket.destroy();
      reject(error instanceof NetworkError ? error : networkError(action, error));
    };
    const timer = startTimeout(DIAL_CLOCK, timeoutMs, () => {
      fail(new NetworkError('TimedOut', `Cannot ${action}: no answer within ${timeoutMs} ms`));
    });
    socket.on('error', fail);
    socket.connect({ host: address.host, port: address.port, lookup: lookUpToDial }, () => {
      timer.cancel();
      socket.off('error', fail);
      connection = new SocketConnection(socket, turns);
      resolve(connection);
      connection.start(events);
    });
  });
}

/** A TCP connection: a connection over a socket, with its addresses and the system's errors. */
class SocketConnection extends StreamConnection {
  backlogMs = 0;

  readonly #socket: Socket;
  readonly #turns: ReleasedSocket['turns'];
  #isReleased = false;

  constructor(socket: Socket, turns: ReleasedSocket['turns']) {
    const remote = { host: withoutIpv6Mapping(socket.remoteAddress), port: socket.remotePort ?? 0 };
    const local = { host: withoutIpv6Mapping(socket.localAddress), port: socket.localPort ?? 0 };
    super(socket, { local, remote, explain: explainerFor(remote), after });
    this.#socket = socket;
    this.#turns = turns;
  }

  releaseSocket(unread?: Buffer): ReleasedSocket | undefined {
    const stream = this.#socket;
    const { local, remote } = this;
    if (!stream.readable || !stream.writable) return undefined;
    this.#isReleased = true;
    this.release();
    stream.pause();
    if (unread !== undefined) stream.unshift(Buffer.from(unread));
    return { stream, local, remote, explain: explainerFor(remote), turns: this.#turns };
  }

  keepProcess(isKept: boolean): void {
    if (isKept) this.#socket.ref();
    else this.#socket.unref();
  }

  override close(): void {
    if (this.#isReleased) this.destroy();
    else super.close();
  }
}

function explainerFor(remote: Address): (error: Error) => Error {
  return (error) => networkError(`go on talking to ${formatAddress(remote)}`, error);
}

/** A timer that does not keep the process alive, for connections that are closing. */
function after(delayMs: number, run: () => void): Timer {
  const timeout = setTimeout(run, delayMs).unref();
  return { cancel: () => clearTimeout(timeout) };
}

/** Removes the prefix `::ffff:`, with which a dual-stack listener reports IPv4 addresses. */
function withoutIpv6Mapping(address = ''): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}

const CODES: Readonly<Record<string, readonly [NetworkErrorCode, string]>> = {
  EADDRINUSE: ['AddressInUse', 'the address is in use by another process'],
  EADDRNOTAVAIL: ['AddressNotAvailable', 'this machine has no such address'],
  ECONNREFUSED: ['Refused', 'nothing listens there'],
  ECONNRESET: ['Reset', 'the peer reset the connection'],
  EPIPE: ['Reset', 'the peer closed the connection'],
  ETIMEDOUT: ['TimedOut', 'no answer in time'],
  ENOTFOUND: ['UnknownHost', 'the name is unknown'],
  EAI_AGAIN: ['UnknownHost', 'the name cannot be resolved now'],
};

/**
 * Translates the system's network errors into `NetworkError`.
 *
 * `action` is for the message "Cannot <action>", such as "listen on 127.0.0.1:9876".
 */
export function networkError(action: string, cause: Error): NetworkError {
  const systemCode = findCode(cause);
  const [code, reason] = CODES[systemCode] ?? ['Other', cause.message];
  return new NetworkError(code, `Cannot ${action}: ${reason}`, { cause });
}

/** The system's error code. If a host has several addresses, the first address's error is used. */
function findCode(error: Error): string {
  if ('code' in error && typeof error.code === 'string') return error.code;
  const first: unknown = error instanceof AggregateError ? error.errors[0] : undefined;
  return first instanceof Error ? findCode(first) : '';
}

/**
 * Tells how long the connections of a listener may have waited to be accepted. The kernel does not say
 * that. But Node accepts one in each turn of its event loop, so a turn without one shows an empty backlog.
 */
export class BacklogAge {
  readonly #clock: TurnClock;
  /** When the backlog was last empty. Undefined while it is. */
  #sinceMs: number | undefined;
  #hasAccepted = false;

  constructor(clock: TurnClock) {
    this.#clock = clock;
  }

  /** Returns for how long the backlog has not been empty. */
  noteAccepted(): number {
    const nowMs = this.#clock.now();
    this.#hasAccepted = true;
    if (this.#sinceMs === undefined) this.#clock.endOfTurn(this.#endTurn);
    this.#sinceMs ??= nowMs;
    return nowMs - this.#sinceMs;
  }

  readonly #endTurn = (): void => {
    if (this.#hasAccepted) this.#clock.endOfTurn(this.#endTurn);
    else this.#sinceMs = undefined;
    this.#hasAccepted = false;
  };
}

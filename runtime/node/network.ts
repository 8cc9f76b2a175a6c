/** The real network: TCP on `node:net`. */
import {
  createServer,
  type LookupFunction,
  type Server,
  Socket,
  type SocketConstructorOpts,
} from 'node:net';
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
} from '../network.ts';
import type { StreamConnection } from '../stream-connection.ts';
import { AcceptTurns, type TurnClock } from './accept-turns.ts';
import { BacklogAge } from './backlog-age.ts';
import { borrowedInput, readBorrowed } from './borrowed-input.ts';
import { HostLookups } from './host-lookups.ts';
import { findProxyAgent } from './https-proxy.ts';
import { networkError } from './network-errors.ts';
import { SocketConnection } from './socket-connection.ts';

/** Maximum number of connections that wait to be accepted, as when many clients reconnect. */
const BACKLOG = 1024;

const WARNING_MS = 10_000;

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
      clearTimeout(timer);
      socket.destroy();
      reject(error instanceof NetworkError ? error : networkError(action, error));
    };
    const timer = setTimeout(() => {
      fail(new NetworkError('TimedOut', `Cannot ${action}: no answer within ${timeoutMs} ms`));
    }, timeoutMs);
    socket.on('error', fail);
    socket.connect({ host: address.host, port: address.port, lookup: lookUpToDial }, () => {
      clearTimeout(timer);
      socket.off('error', fail);
      connection = new SocketConnection(socket, turns);
      resolve(connection);
      connection.start(events);
    });
  });
}

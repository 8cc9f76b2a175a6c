/** A TCP connection: a connection over a socket, with its addresses and the system's errors. */
import type { Socket } from 'node:net';
import type { Timer } from '../clock.ts';
import { type Address, formatAddress, type ReleasedSocket } from '../network.ts';
import { StreamConnection } from '../stream-connection.ts';
import { networkError } from './network-errors.ts';

export class SocketConnection extends StreamConnection {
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
    const [stream, { local, remote }] = [this.#socket, this];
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

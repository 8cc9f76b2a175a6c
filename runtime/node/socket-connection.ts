/** A TCP connection: a connection over a socket, with its addresses and the system's errors. */
import type { Socket } from 'node:net';
import type { Timer } from '../clock.ts';
import { formatAddress } from '../network.ts';
import { StreamConnection } from '../stream-connection.ts';
import { networkError } from './network-errors.ts';

export function socketConnection(socket: Socket): StreamConnection {
  const remote = { host: withoutIpv6Mapping(socket.remoteAddress), port: socket.remotePort ?? 0 };
  return new StreamConnection(socket, {
    local: { host: withoutIpv6Mapping(socket.localAddress), port: socket.localPort ?? 0 },
    remote,
    explain: (error) => networkError(`go on talking to ${formatAddress(remote)}`, error),
    after,
  });
}

/** A connection that lingers does not keep the process. */
function after(delayMs: number, run: () => void): Timer {
  const timeout = setTimeout(run, delayMs).unref();
  return { cancel: () => clearTimeout(timeout) };
}

/** A dual-stack listener reports IPv4 addresses in their IPv6-mapped form. */
function withoutIpv6Mapping(address = ''): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}

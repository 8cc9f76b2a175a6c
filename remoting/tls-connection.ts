/**
 * Wraps a TLS socket, after its handshake, as a connection with the addresses of the one below it.
 */
import type { TLSSocket } from 'node:tls';
import {
  type Clock,
  formatAddress,
  NetworkError,
  StreamConnection,
  type StreamParts,
} from '../runtime/mod.ts';
import { type SliceAllowance, SlicingConnection } from './limits/tls-writes.ts';
import { readBorrowed, type TlsDuplex } from './tls-duplex.ts';

export function connectionOverTls(
  socket: TLSSocket,
  duplex: TlsDuplex,
  clock: Clock,
  slices: SliceAllowance | undefined,
): StreamConnection {
  duplex.reportTo(socket);
  const { local, remote } = duplex;
  const parts: StreamParts = {
    local,
    remote,
    explain: (cause) => {
      if (cause instanceof NetworkError) return cause;
      const message = `Cannot go on talking to ${formatAddress(remote)} by TLS: ${cause.message}`;
      return new NetworkError('Other', message, { cause });
    },
    after: (delayMs, run) => clock.after(delayMs, run),
    finisher: duplex,
  };
  const connection =
    slices === undefined
      ? new StreamConnection(socket, parts)
      : new SlicingConnection(socket, parts, slices);
  readBorrowed(socket, (bytes) => connection.input(bytes));
  return connection;
}

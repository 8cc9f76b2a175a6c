/**
 * Wraps a TLS socket, after its handshake, as a connection with the addresses of the one below it.
 */
import type { TLSSocket } from 'node:tls';
import {
  type Clock,
  type Connection,
  formatAddress,
  NetworkError,
  StreamConnection,
} from '../runtime/mod.ts';

export function connectionOverTls(
  socket: TLSSocket,
  { local, remote }: Pick<Connection, 'local' | 'remote'>,
  clock: Clock,
): StreamConnection {
  const connection = new StreamConnection(socket, {
    local,
    remote,
    explain: (cause) => {
      if (cause instanceof NetworkError) return cause;
      const message = `Cannot go on talking to ${formatAddress(remote)} by TLS: ${cause.message}`;
      return new NetworkError('Other', message, { cause });
    },
    after: (delayMs, run) => clock.after(delayMs, run),
  });
  socket.on('data', (bytes: Buffer) => connection.input(bytes));
  return connection;
}

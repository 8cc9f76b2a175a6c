/** The server side of TLS over an accepted connection. */
import type { TLSSocket } from 'node:tls';
import {
  type Certificates,
  type Clock,
  type Connection,
  type ConnectionEvents,
  tlsModule,
  whyUntrusted,
} from '../runtime/mod.ts';
import type { HandshakeTurns } from './limits/handshake-turns.ts';
import type { SliceAllowance } from './limits/tls-writes.ts';
import { connectionOverTls } from './tls-connection.ts';
import { TlsDuplex } from './tls-duplex.ts';

export interface ServerTls {
  readonly certificates: Certificates;
  /** Whether connections without TLS are refused. */
  readonly isEnforced: boolean;
  /** Whether clients are asked for a certificate, and refused without one. */
  readonly clientCertificate: 'none' | 'optional' | 'require';
  /** Whether that certificate must come from an authority that is trusted. */
  readonly verifiesClients: boolean;
}

/** What the TLS connections of a server share. */
export interface TlsLimits {
  readonly handshakes: HandshakeTurns;
  readonly slices: SliceAllowance;
}

export interface Handshake {
  readonly clock: Clock;
  /** Absent for a port with few connections, whose owners bound their writes. */
  readonly limits?: TlsLimits;
  /** Whether `h2` is chosen for a client that offers it by ALPN. */
  readonly offersHttp2: boolean;
  /** Returns the receiver of the secure connection's events. */
  readonly onSecure: (connection: Connection) => ConnectionEvents;
  /** At most once, and not after `onSecure`. */
  readonly onFailed: (reason: string) => void;
}

/** `bytes` are the bytes that have already been read from the connection. */
export function serveTls(
  connection: Connection,
  bytes: Buffer,
  tls: ServerTls,
  { clock, limits, offersHttp2, onSecure, onFailed }: Handshake,
): void {
  const duplex = new TlsDuplex(connection, clock);
  connection.handTo(duplex.events);
  const paced = limits?.handshakes.pace(connection, duplex.events);
  const { TLSSocket } = tlsModule();
  const socket = new TLSSocket(duplex, {
    isServer: true,
    secureContext: tls.certificates.context,
    requestCert: tls.clientCertificate !== 'none',
    rejectUnauthorized: false,
    ...(offersHttp2 && { ALPNProtocols: ['h2'] }),
  });
  let isOver = false;
  const fail = (reason: string): void => {
    if (isOver) return;
    isOver = true;
    onFailed(`TLS handshake failed: ${reason}`);
  };
  socket.on('error', (error) => fail(error.message));
  socket.on('close', () => fail('the client ended the connection'));
  socket.on('secure', () => {
    if (isOver) return;
    const wrong = findClientProblem(socket, tls);
    if (wrong !== undefined) {
      fail(wrong);
      return;
    }
    isOver = true;
    const secure = connectionOverTls(socket, duplex, clock, limits?.slices);
    secure.start(onSecure(secure));
    paced?.end();
  });
  (paced ?? duplex.events).onData(bytes);
}

function findClientProblem(
  socket: TLSSocket,
  { clientCertificate, verifiesClients }: ServerTls,
): string | undefined {
  if (clientCertificate === 'none') return undefined;
  if (socket.getPeerX509Certificate() === undefined) {
    return clientCertificate === 'require' ? 'the client has shown no certificate' : undefined;
  }
  return verifiesClients ? whyUntrusted(socket) : undefined;
}

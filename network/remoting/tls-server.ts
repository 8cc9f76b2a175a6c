/** The server side of TLS over an accepted connection. */
import type { TLSSocket } from 'node:tls';
import {
  type Certificates,
  type Clock,
  type Connection,
  ConnectionDuplex,
  type ConnectionEvents,
  namesIn,
  type TlsPeer,
  tlsModule,
  UNNAMED_PEER,
  whyUntrusted,
} from '../../runtime/mod.ts';
import type { HandshakeTurns } from './limits/handshake-turns.ts';
import type { SliceAllowance } from './limits/tls-writes.ts';
import { type BelowTls, connectionOverTls, streamOf } from './tls-connection.ts';

const FAILED = 'TLS handshake failed';
const ENDED = 'the client ended the connection';

export interface ServerTls {
  readonly certificates: Certificates;
  readonly isEnforced: boolean;
  /** `optional` asks clients for a certificate. `require` also refuses clients that have none. */
  readonly clientCertificate: 'none' | 'optional' | 'require';
  /** Whether the client's certificate must come from a trusted authority. */
  readonly verifiesClients: boolean;
  /** Whether a name in a verified certificate may sign a user in. If absent, no name may. */
  readonly isClientName?: ((name: string) => boolean) | undefined;
}

export interface TlsLimits {
  readonly handshakes: HandshakeTurns;
  readonly slices: SliceAllowance;
}

export interface Handshake {
  readonly clock: Clock;
  /** Shared limits. A port with few connections has none, and their owners limit their own writes. */
  readonly limits?: TlsLimits;
  /** Whether ALPN offers `h2`, which gRPC needs, and `http/1.1`. If false, ALPN is not used. */
  readonly offersHttp2: boolean;
  readonly onSecure: (connection: Connection, peer: TlsPeer) => ConnectionEvents;
  /** Called with the time that a step of the handshake has waited for its turn. */
  readonly onWaited?: (ms: number) => void;
  /** Called at most once, and not after `onSecure`. */
  readonly onFailed: (reason: string) => void;
}

/** `bytes` are the bytes that have already been read from the connection. */
export function serveTls(
  connection: Connection,
  bytes: Buffer,
  tls: ServerTls,
  handshake: Handshake,
): void {
  const turns = handshake.limits?.handshakes;
  const beginOnDuplex = (first: Buffer): void => {
    const duplex = new ConnectionDuplex(connection);
    connection.handTo(duplex.events);
    const paced = turns?.pace(connection, duplex.events, handshake.onWaited);
    shakeHands(duplex, tls, handshake, (isSecure) => {
      if (isSecure) paced?.end();
    });
    (paced ?? duplex.events).onData(first);
  };
  const begin = (first: Buffer): void => {
    const socket = turns?.mayRunUnpaced === false ? undefined : connection.releaseSocket?.(first);
    if (socket === undefined) beginOnDuplex(first);
    else shakeHands(socket, tls, handshake, turns?.countUnpaced());
  };
  const onClose = (): void => handshake.onFailed(`${FAILED}: ${ENDED}`);
  const events = { onData: begin, onDrain() {}, onClose };
  if (turns === undefined || connection.releaseSocket === undefined) begin(bytes);
  else turns.pace(connection, events, handshake.onWaited).onData(bytes);
}

function shakeHands(
  below: BelowTls,
  tls: ServerTls,
  { clock, limits, offersHttp2, onSecure, onFailed }: Handshake,
  onOver: ((isSecure: boolean) => void) | undefined,
): void {
  const { TLSSocket } = tlsModule();
  const socket = new TLSSocket(streamOf(below), {
    isServer: true,
    secureContext: tls.certificates.context,
    requestCert: tls.clientCertificate !== 'none',
    rejectUnauthorized: false,
    ...(offersHttp2 && { ALPNProtocols: ['h2', 'http/1.1'] }),
  });
  let isOver = false;
  const fail = (reason: string): void => {
    if (isOver) return;
    isOver = true;
    onOver?.(false);
    onFailed(`${FAILED}: ${reason}`);
  };
  socket.on('error', (error) => fail(error.message));
  socket.on('close', () => fail(ENDED));
  socket.on('secure', () => {
    if (isOver) return;
    const wrong = findClientProblem(socket, tls);
    if (wrong !== undefined) {
      fail(wrong);
      return;
    }
    isOver = true;
    // Only this undocumented event reports a broken record. If it is ignored, Node buffers all input.
    socket.on('_tlsError', (error: Error) => socket.destroy(error));
    const secure = connectionOverTls(socket, below, clock, limits?.slices);
    secure.start(onSecure(secure, peerOf(socket, tls)));
    onOver?.(true);
  });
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

function peerOf(socket: TLSSocket, tls: ServerTls): TlsPeer {
  const { clientCertificate, isClientName, verifiesClients } = tls;
  if (clientCertificate === 'none' || !verifiesClients || !isClientName) return UNNAMED_PEER;
  const shown = socket.getPeerX509Certificate();
  if (shown === undefined) return UNNAMED_PEER;
  return { names: namesIn(shown).filter(isClientName), endMs: Date.parse(shown.validTo) };
}

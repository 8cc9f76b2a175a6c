/** The client side of TLS: dials a connection, then does the handshake. */
import type { SecureContext } from 'node:tls';
import {
  type Address,
  assert,
  Certificates,
  type Connection,
  ConnectionDuplex,
  type ConnectionEvents,
  contextOf,
  formatAddress,
  NetworkError,
  type Runtime,
  startTimeout,
  tlsModule,
} from '../../runtime/mod.ts';
import type { SliceAllowance } from './limits/tls-writes.ts';
import { connectionOverTls, streamOf } from './tls-connection.ts';

export interface ClientTls {
  /** The trusted authorities and the client certificate; read for every connection. */
  readonly certificates: { readonly context: SecureContext };
  /** Whether the server's certificate must be trusted, and name the server. */
  readonly verifiesServer: boolean;
  /** The name that the server's certificate must have; by default the dialled host. */
  readonly serverName?: string | undefined;
  readonly fallback?: boolean | undefined;
  /** The application protocols to offer (ALPN). */
  readonly protocols?: readonly string[];
}

/** TLS settings as an application passes them, with texts in PEM form. */
export interface TlsOptions {
  /** The trusted authorities; by default those that Node trusts. */
  readonly trusted?: string | undefined;
  /** The client certificate, sent to servers that ask for one. */
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
  /** Files in place of `certificate` and `key`. They are read for each connection, to allow renewal. */
  readonly certificateFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly keyPassword?: string | undefined;
  /** The name in the servers' certificates, if it differs from the dialled host. */
  readonly serverName?: string | undefined;
  /** If false, any certificate is accepted, so a man in the middle can read and change everything. */
  readonly verifiesServer?: boolean | undefined;
  /**
   * If true, the client connects without TLS after a failed handshake. Use this only while a cluster
   * migrates to TLS, because a man in the middle can make every handshake fail.
   */
  readonly fallback?: boolean | undefined;
}

const AUTHORITIES = 'the text of the authorities';

/** Throws a `TlsError` if a certificate or key is unusable. */
export function clientTls(options: TlsOptions, runtime?: Runtime): ClientTls {
  const { serverName, verifiesServer = true, fallback } = options;
  return { certificates: certificatesOf(options, runtime), serverName, verifiesServer, fallback };
}

function certificatesOf(options: TlsOptions, runtime?: Runtime): ClientTls['certificates'] {
  if (!options.certificateFile && !options.keyFile) return { context: contextOfTexts(options) };
  assert(runtime !== undefined, 'a runtime for files');
  const {
    certificateFile: certificate = '',
    keyFile: key = '',
    keyPassword = '',
    trusted,
  } = options;
  const files = { certificate, key, keyPassword, ...(trusted && { trusted: AUTHORITIES }) };
  return new Certificates(runtime, files, trusted);
}

function contextOfTexts(options: TlsOptions): SecureContext {
  const { trusted = '', certificate = '', key = '', keyPassword = '' } = options;
  const texts = { trusted, certificate, key };
  return contextOf(texts, {
    keyPassword,
    ...(trusted !== '' && { trusted: AUTHORITIES }),
    ...(certificate !== '' && { certificate: 'the text of the certificate' }),
    ...(key !== '' && { key: 'the text of the key' }),
  });
}

interface Dial {
  readonly events: ConnectionEvents;
  readonly timeoutMs: number;
  /** If this is longer than `timeoutMs`, it is the limit once the server has accepted the connection. */
  readonly handshakeMs: number;
  readonly slices: SliceAllowance;
}

/** Like `network.dial`, but with a TLS handshake, which counts towards `timeoutMs`. */
export async function dialTls(
  { network, clock }: Pick<Runtime, 'network' | 'clock'>,
  address: Address,
  { events, timeoutMs, handshakeMs, slices }: Dial,
  tls: ClientTls,
): Promise<Connection> {
  const action = `connect to ${formatAddress(address)} by TLS`;
  const startMs = clock.monotonicMs();
  const early: { hasEnded?: boolean } = {};
  const plain = await network.dial(address, earlyCloseEvents(early), timeoutMs);
  const below = plain.releaseSocket?.() ?? new ConnectionDuplex(plain);
  if (below instanceof ConnectionDuplex) plain.handTo(below.events);
  const outcome = Promise.withResolvers<Connection>();
  const host = tls.serverName ?? address.host;
  const socket = tlsModule().connect({
    socket: streamOf(below),
    secureContext: tls.certificates.context,
    rejectUnauthorized: tls.verifiesServer,
    host,
    ...(tls.protocols && { ALPNProtocols: [...tls.protocols] }),
    // Server Name Indication (SNI). IP addresses are not allowed as names.
    ...(/[a-z]/i.test(host) && !host.includes(':') && { servername: host }),
  });
  const fail = (code: 'Other' | 'Reset' | 'TimedOut', reason: string, cause?: Error): void => {
    outcome.reject(new NetworkError(code, `Cannot ${action}: ${reason}`, { cause }));
    socket.destroy();
  };
  const limitMs = Math.max(timeoutMs, handshakeMs);
  const timer = startTimeout(
    clock,
    Math.max(limitMs / 4, limitMs - (clock.monotonicMs() - startMs)),
    () => {
      fail('TimedOut', `no handshake within ${limitMs} ms`);
    },
  );
  socket.on('error', (error) => {
    const [code, reason] = isReset(error)
      ? (['Reset', 'the server ended the connection, perhaps it has no TLS'] as const)
      : (['Other', error.message] as const);
    fail(code, reason, error);
  });
  socket.on('secureConnect', () => {
    const connection = connectionOverTls(socket, below, clock, slices);
    connection.start(events);
    outcome.resolve(connection);
  });
  if (early.hasEnded === true && below instanceof ConnectionDuplex) below.events.onClose();
  try {
    return await outcome.promise;
  } finally {
    timer.cancel();
  }
}

/** Whether the error means that the connection ended before its handshake. */
function isReset(error: Error): boolean {
  return (
    error instanceof NetworkError ||
    'syscall' in error ||
    ('code' in error && error.code === 'ECONNRESET')
  );
}

/** Records a close before the handshake. No data can arrive, because a server never sends first. */
function earlyCloseEvents(early: { hasEnded?: boolean }): ConnectionEvents {
  return {
    onData: () => undefined,
    onDrain: () => undefined,
    onClose: () => {
      early.hasEnded = true;
    },
  };
}

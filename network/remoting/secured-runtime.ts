/**
 * Runtimes whose calls are encrypted and signed. A server wraps its runtime once, at startup. Every
 * `RemotingClient` on that runtime then uses TLS and signs, so no caller can forget to do so.
 */
import type { Credentials } from '../../protocol/mod.ts';
import {
  formatAddress,
  type Network,
  NetworkError,
  type Runtime,
  SampledWarning,
} from '../../runtime/mod.ts';
import { type ClientCredentials, resolveCredentials } from './client-credentials.ts';
import { SliceAllowance } from './limits/tls-writes.ts';
import { type ClientTls, dialTls } from './tls-client.ts';
import { clientTlsOf, type TlsSettings } from './tls-settings.ts';

interface SecuredNetwork extends Network {
  readonly plain: Network;
  readonly credentials: Credentials | undefined;
}

/**
 * Servers give up an attempt to connect early, so that they soon notice a repaired network. But a peer
 * that has accepted the connection is reachable. If it is busy, each new handshake adds to its work.
 */
const SERVER_HANDSHAKE_MS = 10_000;

/** A copy of `runtime` that dials every connection with TLS. A handshake gets at least `handshakeMs`. */
export function overTls(runtime: Runtime, tls: ClientTls, handshakeMs = 0): Runtime {
  const plain = plainOf(runtime);
  const slices = new SliceAllowance();
  const warning = new SampledWarning(runtime, 'Calls a server without TLS: the handshake failed');
  return changed(runtime, {
    dial: (address, events, timeoutMs) =>
      dialTls(plain, address, { events, timeoutMs, handshakeMs, slices }, tls).catch(
        (error: unknown) => {
          if (tls.fallback !== true || !isFailedHandshake(error)) throw error;
          warning.raise({ server: formatAddress(address), reason: error.message });
          return plain.network.dial(address, events, timeoutMs);
        },
      ),
  });
}

export function signing(runtime: Runtime, credentials: ClientCredentials | undefined): Runtime {
  return credentials === undefined
    ? runtime
    : changed(runtime, { credentials: resolveCredentials(runtime, credentials) });
}

/** Adds TLS and signing to a server's runtime. Throws a `TlsError` that names the invalid file. */
export function secured(
  runtime: Runtime,
  settings: TlsSettings,
  credentials: Credentials | undefined,
): Runtime {
  const tls = clientTlsOf(runtime, settings);
  return signing(
    tls === undefined ? runtime : overTls(runtime, tls, SERVER_HANDSHAKE_MS),
    credentials,
  );
}

/**
 * The runtime for a broker's calls to its controllers and its master, which share its TLS setup. Calls
 * are TLS-only if the broker sets `useTLS`, enforces TLS and verifies servers. Otherwise they may fall
 * back to plain TCP.
 */
export function withinGroup(runtime: Runtime, settings: TlsSettings): Runtime {
  const isEnforced = settings['tls.server.mode'] === 'enforcing';
  const tls = clientTlsOf(runtime, { ...settings, useTLS: settings.useTLS || isEnforced });
  if (tls === undefined) return runtime;
  const isStrict = settings.useTLS && isEnforced && tls.verifiesServer;
  return overTls(runtime, isStrict ? tls : { ...tls, fallback: true }, SERVER_HANDSHAKE_MS);
}

/** A runtime without TLS, for connections that relay bytes or do their own handshake. */
export function plainOf(runtime: Runtime): Runtime {
  const { network } = runtime;
  return isSecured(network) ? { ...runtime, network: network.plain } : runtime;
}

export function credentialsOf({ network }: Runtime): Credentials | undefined {
  return isSecured(network) ? network.credentials : undefined;
}

function changed(runtime: Runtime, changes: Partial<SecuredNetwork>): Runtime {
  const before = runtime.network;
  const network: SecuredNetwork = {
    plain: plainOf(runtime).network,
    credentials: credentialsOf(runtime),
    isAccepting: before.isAccepting,
    noteShortTurns: before.noteShortTurns,
    lookUp: before.lookUp,
    listen: (address, accept) => before.listen(address, accept),
    dial: (address, events, timeoutMs) => before.dial(address, events, timeoutMs),
    ...changes,
  };
  return { ...runtime, network };
}

function isSecured(network: Network): network is SecuredNetwork {
  return 'plain' in network;
}

function isFailedHandshake(error: unknown): error is NetworkError {
  return error instanceof NetworkError && (error.code === 'Reset' || error.code === 'Other');
}

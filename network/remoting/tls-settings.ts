/** Builds the TLS settings of a server from its options, which have RocketMQ's names. */
import { Certificates, type Runtime } from '../../runtime/mod.ts';
import type { ClientTls } from './tls-client.ts';
import type { ServerTls } from './tls-server.ts';

export interface TlsSettings {
  readonly 'tls.server.mode': 'disabled' | 'permissive' | 'enforcing';
  readonly 'tls.server.certPath': string;
  readonly 'tls.server.keyPath': string;
  readonly 'tls.server.keyPassword': string;
  readonly 'tls.server.need.client.auth': 'none' | 'optional' | 'require';
  readonly 'tls.server.authClient': boolean;
  readonly 'tls.server.trustCertPath': string;
  readonly 'tls.protocols'?: string;
  readonly 'tls.ciphers'?: string;
  readonly useTLS: boolean;
  readonly 'tls.client.authServer': boolean;
  readonly 'tls.client.serverName': string;
  readonly 'tls.client.fallback': boolean;
  readonly 'tls.client.trustCertPath': string;
  readonly 'tls.client.certPath': string;
  readonly 'tls.client.keyPath': string;
  readonly 'tls.client.keyPassword': string;
}

type Machine = Pick<Runtime, 'disk' | 'log' | 'clock'>;

/**
 * Undefined if TLS is disabled. Without a certificate file the server uses a self-signed
 * certificate. Throws a `TlsError` that says which file is wrong, and how.
 */
export function serverTlsOf(machine: Machine, settings: TlsSettings): ServerTls | undefined {
  const mode = settings['tls.server.mode'];
  if (mode === 'disabled') return undefined;
  const certificates = new Certificates(machine, {
    protocols: settings['tls.protocols'],
    ciphers: settings['tls.ciphers'],
    certificate: settings['tls.server.certPath'],
    key: settings['tls.server.keyPath'],
    keyPassword: settings['tls.server.keyPassword'],
    trusted: settings['tls.server.trustCertPath'],
    isSelfSigned: settings['tls.server.certPath'] === '',
  });
  // Sign-in by certificate needs `trustCertPath`. Otherwise any public authority could certify a user.
  const signsIn = settings['tls.server.authClient'] && settings['tls.server.trustCertPath'] !== '';
  const forCalls = signsIn ? clientTlsOf(machine, settings)?.certificates : undefined;
  const isClientName = (name: string) =>
    !certificates.ownNames.has(name) && forCalls?.ownNames.has(name) !== true;
  return {
    certificates,
    isClientName: signsIn ? isClientName : undefined,
    isEnforced: mode === 'enforcing',
    clientCertificate: settings['tls.server.need.client.auth'],
    verifiesClients: settings['tls.server.authClient'],
  };
}

/** The TLS settings for calls to other servers. Returns and throws like `serverTlsOf`. */
export function clientTlsOf(
  machine: Machine,
  settings: TlsSettings,
): (ClientTls & { readonly certificates: Certificates }) | undefined {
  if (!settings.useTLS) return undefined;
  return {
    certificates: new Certificates(machine, {
      protocols: settings['tls.protocols'],
      ciphers: settings['tls.ciphers'],
      certificate: settings['tls.client.certPath'],
      key: settings['tls.client.keyPath'],
      keyPassword: settings['tls.client.keyPassword'],
      trusted: settings['tls.client.trustCertPath'],
    }),
    verifiesServer: settings['tls.client.authServer'],
    serverName: settings['tls.client.serverName'] || undefined,
    fallback: settings['tls.client.fallback'],
  };
}

/**
 * A TLS handshake: the versions and cipher suites that it may choose, by the standard names that
 * Java uses, and what it proves about a client.
 */

import type { X509Certificate } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';

/** Names separated by commas. An empty or absent list leaves the choice to Node. */
export interface TlsChoice {
  readonly protocols?: string | undefined;
  readonly ciphers?: string | undefined;
}

export const TLS_VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;

const AES = [
  'AES_128_GCM_SHA256',
  'AES_256_GCM_SHA384',
  'AES_128_CBC_SHA',
  'AES_256_CBC_SHA',
  'AES_128_CBC_SHA256',
];
const WITH_ECDHE = [...AES, 'AES_256_CBC_SHA384', 'CHACHA20_POLY1305_SHA256'];

export const TLS_CIPHERS: readonly string[] = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  ...WITH_ECDHE.map((rest) => `TLS_ECDHE_ECDSA_WITH_${rest}`),
  ...WITH_ECDHE.map((rest) => `TLS_ECDHE_RSA_WITH_${rest}`),
  ...[...AES, 'AES_256_CBC_SHA256'].map((rest) => `TLS_RSA_WITH_${rest}`),
];

/** The allowed TLS versions. Omits those with no chosen cipher, for which Node would use defaults. */
export function tlsVersionsOf({ protocols, ciphers }: TlsChoice): (typeof TLS_VERSIONS)[number][] {
  const versionOf = (cipher: string) => (cipher.includes('_WITH_') ? 'TLSv1.2' : 'TLSv1.3');
  return TLS_VERSIONS.filter(
    (version) =>
      (!protocols || protocols.split(',').includes(version)) &&
      (!ciphers || ciphers.split(',').some((cipher) => versionOf(cipher) === version)),
  );
}

/** `checkTls` has made sure that at least one version remains. */
export function contextOptionsOf(choice: TlsChoice): SecureContextOptions {
  const { protocols, ciphers } = choice;
  const versions = tlsVersionsOf(choice);
  return {
    ...((protocols || ciphers) && { minVersion: versions[0], maxVersion: versions.at(-1) }),
    ...(ciphers && { ciphers: ciphers.split(',').map(openSslNameOf).join(':') }),
  };
}

export function openSslNameOf(cipher: string): string {
  if (!cipher.includes('_WITH_')) return cipher;
  return cipher
    .replaceAll(/^TLS_(?:RSA_)?|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, '')
    .replaceAll('_', '-');
}

export interface TlsPeer {
  /** The names in the client's verified certificate that can authenticate a user; may be empty. */
  readonly names: readonly string[];
  /** When that certificate expires, by the wall clock. */
  readonly endMs: number;
}

export const UNNAMED_PEER: TlsPeer = { names: [], endMs: Number.POSITIVE_INFINITY };

/** This long before its certificate expires, a client is asked to reconnect with a new one. */
export const RECONNECT_BEFORE_MS = 120_000;

/**
 * The certificate's subject as in RFC 2253, and its alternative names, such as `DNS:shop.example`. Node
 * escapes line ends and commas inside a name, so one name cannot be mistaken for two.
 */
export function namesIn({ subject = '', subjectAltName = '' }: Partial<X509Certificate>): string[] {
  const parts = subject.split('\n').reverse();
  const whole = parts.map((part) => part.split(' + ').reverse().join('+')).join(',');
  return [whole, ...subjectAltName.split(', ')].filter((name) => name !== '');
}

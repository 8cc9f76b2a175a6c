/** What a handshake has proved about a client. */
import type { X509Certificate } from 'node:crypto';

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

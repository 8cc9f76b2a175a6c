/**
 * Picks the keys that may have signed a token. Providers differ in what they write around a key: null
 * and empty members, no id or the same id twice, keys for encryption. So only the public part of a key
 * goes to the library, and a key that cannot be used does not spoil the others.
 */
import { createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import type { Keys } from './issuer-file.ts';

/** HMAC is left out, because whoever can verify an HMAC token can also forge one. */
export const KINDS_BY_ALGORITHM: ReadonlyMap<string, string> = new Map([
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((name) => [name, 'rsa'] as const),
  ['ES256', 'prime256v1'],
  ['ES384', 'secp384r1'],
  ['ES512', 'secp521r1'],
  ['EdDSA', 'ed25519'],
  ['Ed25519', 'ed25519'],
]);

/** Anybody can send a token that names no key, so the work for one token is limited. */
const TRIED_KEYS_MAX = 8;
const RSA_BITS_MIN = 2048;
const FOR_ENCRYPTION = /^(?:RSA-OAEP|RSA1_5|ECDH)/;

export interface SigningKey {
  readonly key: KeyObject;
  readonly id: string | undefined;
  /** The only algorithm that the key is for, if it names one. */
  readonly algorithm: string | undefined;
}

export function signingKeysOf(keys: Keys): SigningKey[] {
  return keys.flatMap((given) => {
    const members = Object.entries(given).filter(([, value]) => value !== null && value !== '');
    const jwk: Record<string, unknown> = Object.fromEntries(members);
    const key = isForSignatures(jwk) ? findPublicKey(jwk) : undefined;
    // The library throws for a short RSA key, which would keep the later keys from being tried.
    if (key === undefined || (key.asymmetricKeyDetails?.modulusLength ?? Infinity) < RSA_BITS_MIN) {
      return [];
    }
    const { kid, alg } = jwk;
    // Keys of other kinds allow one algorithm anyway, and Ed25519 has two names.
    const isBound = typeof alg === 'string' && KINDS_BY_ALGORITHM.get(alg) === 'rsa';
    return { key, id: findId(kid), algorithm: isBound ? alg : undefined };
  });
}

export function candidatesFor(
  keys: readonly SigningKey[],
  { alg, kid }: { readonly alg: string; readonly kid?: unknown },
): KeyObject[] {
  const wanted = findId(kid);
  return keys
    .filter(({ id }) => id === undefined || wanted === undefined || id === wanted)
    .filter(({ algorithm = alg }) => algorithm === alg)
    .map(({ key }) => key)
    .filter((key) => kindOf(key) === KINDS_BY_ALGORITHM.get(alg))
    .slice(0, TRIED_KEYS_MAX);
}

function isForSignatures({ use = 'sig', alg, key_ops: uses }: Record<string, unknown>): boolean {
  if (use !== 'sig' || (typeof alg === 'string' && FOR_ENCRYPTION.test(alg))) return false;
  if (!Array.isArray(uses) || uses.length === 0) return true;
  return uses.includes('verify') || uses.includes('sign');
}

function findPublicKey({ kty, n, e, crv, x, y, x5c }: Record<string, unknown>) {
  try {
    if (n === undefined && x === undefined && Array.isArray(x5c)) {
      return new X509Certificate(Buffer.from(String(x5c[0]), 'base64')).publicKey;
    }
    return createPublicKey({ key: { kty, n, e, crv, x, y } as never, format: 'jwk' });
  } catch {
    return undefined;
  }
}

function findId(kid: unknown): string | undefined {
  return (typeof kid === 'string' && kid !== '') || typeof kid === 'number' ? `${kid}` : undefined;
}

function kindOf({ asymmetricKeyDetails, asymmetricKeyType }: KeyObject): string | undefined {
  return asymmetricKeyDetails?.namedCurve ?? asymmetricKeyType;
}

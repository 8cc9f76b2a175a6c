/**
 * Manages the certificate of a cluster's servers. An issuer (the operator's CA, cert-manager or a
 * person) writes a certificate into its own Secret, the "offer". The pods mount a copy of that Secret.
 * A certificate from a new CA is copied only after the servers have trusted that CA for a while.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type KeyPair, makeCertificate } from '../../runtime/mod.ts';
import { isStepOver, type Rotation, type RotationFacts } from './rotation.ts';
import type { SecretContent } from './secret.ts';

type Data = SecretContent['data'];

const VALID_DAYS = { authority: 3650, server: 365 };
/** A certificate is renewed when this fraction of its lifetime is left. */
const RENEWAL_SHARE = 1 / 3;
/** A certificate that expires within this time is replaced even if its new CA is not trusted yet. */
const LAST_MOMENT_MS = 600_000;

export interface IssuerFacts {
  readonly names: readonly string[];
  /** The value of the annotation that asks for a new CA. */
  readonly request: string | undefined;
  readonly given?: KeyPair | undefined;
  readonly nowMs: number;
}

/** Computes the next content of the Secret that holds the operator's CA and the newest certificate. */
export function nextOffer(present: SecretContent | undefined, facts: IssuerFacts): SecretContent {
  const { names, request, given, nowMs } = facts;
  const { data = {}, replacedFor } = present ?? {};
  const isAsked = request !== undefined && request !== replacedFor;
  const authority = pairIn(data, 'ca');
  const server = pairIn(data, 'tls');
  const keepsAuthority = given
    ? given.cert === authority.cert
    : !isAsked && isFresh(authority, [], nowMs);
  // Give each CA a unique name, because some clients look up a CA by its name alone.
  const commonName = `Gantry authority ${new Date(nowMs).toISOString()}`;
  const issuer = keepsAuthority
    ? authority
    : (given ?? makeCertificate({ commonName, nowMs, validDays: VALID_DAYS.authority }));
  const { cert, key } =
    keepsAuthority && isFresh(server, names, nowMs)
      ? server
      : makeCertificate({
          commonName: 'Gantry servers',
          names,
          nowMs,
          validDays: VALID_DAYS.server,
          issuer,
        });
  return {
    data: { 'ca.crt': issuer.cert, 'ca.key': issuer.key, 'tls.crt': cert, 'tls.key': key },
    replacedFor: request ?? replacedFor,
  };
}

/** Returns the CA if `ca.crt` is a valid root that `makeCertificate` can use, and `ca.key` matches. */
export function findAuthority(data: Data, nowMs: number): KeyPair | undefined {
  const pair = pairIn(data, 'ca');
  const [root] = certificatesIn(pair.cert);
  if (root?.publicKey.asymmetricKeyType !== 'ec' || !/^CN=[^\n\\]+$/.test(root.subject)) {
    return undefined;
  }
  const isUsable =
    root.ca && isSignedBy(root, root) && isKeyOf(root, pair.key) && nowMs < endOf(root);
  return isUsable ? pair : undefined;
}

/** Why servers could not call each other with this certificate; undefined if they could. */
export function whyUnusable(data: Data, serverName: string, nowMs: number): string | undefined {
  const chain = certificatesIn(data['tls.crt']);
  const [leaf] = chain;
  if (leaf === undefined) return 'expected a certificate in PEM form in tls.crt';
  if (!isKeyOf(leaf, data['tls.key'])) {
    return 'expected the key of the certificate in tls.key, without a password';
  }
  if (leaf.checkHost(serverName) === undefined) {
    return `expected the name ${serverName} in the certificate`;
  }
  const path = pathOf(chain, certificatesIn(data['ca.crt']));
  if (path === undefined) return 'expected the root authority of the certificate in ca.crt';
  const invalid = path.find((one) => nowMs < Date.parse(one.validFrom) || nowMs >= endOf(one));
  return invalid && `a certificate is valid only from ${invalid.validFrom} to ${invalid.validTo}`;
}

/** When the certificate or one of its CAs expires; undefined if the certificate is not trusted. */
export function expiryMsOf(data: Data): number | undefined {
  const path = pathOf(certificatesIn(data['tls.crt']), certificatesIn(data['ca.crt']));
  return path && Math.min(...path.map(endOf));
}

/** The next content of the Secret that the pods mount. `offer` must be usable. */
export function nextMounted(
  present: SecretContent | undefined,
  offer: Data,
  facts: RotationFacts,
): SecretContent {
  const { nowMs } = facts;
  const offered = pemsIn(offer['ca.crt']);
  const leftMs = msLeftOf(present, nowMs);
  if (present === undefined || leftMs <= 0) return mounted(offer, offered);
  const { data, rotation } = present;
  const trusted = pemsIn(data['ca.crt']);
  const added = offered.filter((one) => !trusted.includes(one));
  if (added.length > 0) {
    return mounted(data, [...trusted, ...added], { step: 'Announcing', sinceMs: nowMs });
  }
  const isAnnouncing = rotation?.step === 'Announcing' && !isStepOver(rotation, facts);
  if (isAnnouncing && leftMs > LAST_MOMENT_MS) return mounted(data, trusted, rotation);
  const retiring =
    trusted.length > offered.length ? retirement(present, offered, facts) : undefined;
  if (retiring === undefined) return mounted(offer, offered);
  // List the new CAs first. If CAs share a name and have no key ids, OpenSSL tries only the first.
  return mounted(offer, [...new Set([...offered, ...trusted])], retiring);
}

/** Returns the step `Retiring`, in which old CAs are still trusted; undefined after that step. */
function retirement(
  { data, rotation }: SecretContent,
  offered: readonly string[],
  facts: RotationFacts,
): Rotation | undefined {
  const isFormerInUse = expiryMsOf({ ...data, 'ca.crt': offered.join('') }) === undefined;
  if (isFormerInUse || rotation?.step !== 'Retiring') {
    return { step: 'Retiring', sinceMs: facts.nowMs };
  }
  return isStepOver(rotation, facts) ? undefined : rotation;
}

function msLeftOf(secret: SecretContent | undefined, nowMs: number): number {
  return (expiryMsOf(secret?.data ?? {}) ?? nowMs) - nowMs;
}

function mounted(from: Data, trusted: readonly string[], rotation?: Rotation): SecretContent {
  const { cert, key } = pairIn(from, 'tls');
  return { data: { 'tls.crt': cert, 'tls.key': key, 'ca.crt': trusted.join('') }, rotation };
}

function pairIn(data: Data, name: 'ca' | 'tls'): KeyPair {
  return { cert: data[`${name}.crt`] ?? '', key: data[`${name}.key`] ?? '' };
}

/** The chain from the certificate up to a root in `trusted`. */
function pathOf(
  chain: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
): X509Certificate[] | undefined {
  const path = chain.slice(0, 1);
  const candidates = [
    ...trusted.toSorted((one, other) => endOf(other) - endOf(one)),
    ...chain.slice(1),
  ];
  for (let last = path[0]; last !== undefined; last = path.at(-1)) {
    const signed = last;
    const isRoot = isSignedBy(signed, signed) && trusted.some(({ raw }) => raw.equals(signed.raw));
    if (isRoot) return path;
    const issuer = candidates.find((one) => !path.includes(one) && isSignedBy(signed, one));
    if (issuer === undefined) break;
    path.push(issuer);
  }
  return undefined;
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

function isFresh({ cert, key }: KeyPair, names: readonly string[], nowMs: number): boolean {
  const [certificate] = certificatesIn(cert);
  if (certificate === undefined || !isKeyOf(certificate, key)) return false;
  if (!names.every((name) => hasName(certificate, name))) return false;
  const lifeMs = endOf(certificate) - Date.parse(certificate.validFrom);
  return endOf(certificate) - nowMs > lifeMs * RENEWAL_SHARE;
}

function hasName({ subjectAltName = '' }: X509Certificate, name: string): boolean {
  const all = `${subjectAltName}, `;
  return all.includes(`DNS:${name}, `) || all.includes(`IP Address:${name}, `);
}

function isKeyOf(certificate: X509Certificate, key = ''): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

function endOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

/** Returns each certificate once, in a uniform format. */
export function pemsIn(text: string | undefined): string[] {
  return [...new Set(certificatesIn(text).map(String))];
}

/** Returns an empty list if any certificate is malformed. */
function certificatesIn(text = ''): X509Certificate[] {
  const pems = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    return pems.map((pem) => new X509Certificate(pem));
  } catch {
    return [];
  }
}

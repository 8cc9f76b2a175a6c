/**
 * Makes X.509 certificates. Node makes the keys and signatures, and the library writes the structures of
 * RFC 5280. The certificates are of version 3 with P-256 keys: rustls refuses version 1, and making an
 * RSA key would block the thread for a long time.
 *
 * This file is an entry of the build, and is loaded through `make-certificate.ts`.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  X509Certificate,
} from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import ipaddr from 'ipaddr.js';

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  readonly commonName: string;
  /** DNS names and IP addresses. If this is absent, the certificate is that of an authority. */
  readonly names?: readonly string[];
  readonly nowMs: number;
  readonly validDays: number;
  /** The signing authority, with an EC key. Omit it to self-sign. */
  readonly issuer?: KeyPair;
}

const DAY_MS = 86_400_000;
const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = new x509.AlgorithmIdentifier({ algorithm: '1.2.840.10045.4.3.2' });

/** The certificate is valid from a day before `nowMs`, because clocks differ. */
export function makeCertificate(request: CertificateRequest): KeyPair {
  const { commonName, names, nowMs, validDays, issuer } = request;
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signingKey = issuer ? createPrivateKey(issuer.key) : privateKey;
  const authority =
    issuer && AsnConvert.parse(new X509Certificate(issuer.cert).raw, x509.Certificate);
  const keyIdentifier = findKeyId(authority) ?? idOf(createPublicKey(signingKey));
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive and avoids a leading zero.
    serialNumber: Uint8Array.of(1, ...new Uint8Array(idOf(publicKey).buffer)).buffer,
    signature: ECDSA_WITH_SHA256,
    issuer: authority?.tbsCertificate.subject ?? nameOf(commonName),
    validity: new x509.Validity({
      notBefore: new Date(nowMs - DAY_MS),
      notAfter: new Date(nowMs + validDays * DAY_MS),
    }),
    subject: nameOf(commonName),
    subjectPublicKeyInfo: AsnConvert.parse(bytesOf(publicKey), x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions([
      extension(x509.id_ce_subjectKeyIdentifier, idOf(publicKey)),
      extension(
        x509.id_ce_authorityKeyIdentifier,
        new x509.AuthorityKeyIdentifier({ keyIdentifier }),
      ),
      ...(names === undefined ? ofAuthority() : ofServer(names)),
    ]),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), signingKey);
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: ECDSA_WITH_SHA256,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  return {
    cert: new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

/** The id that an authority states for its key. Other tools compute it differently than `idOf`. */
function findKeyId(authority: x509.Certificate | undefined): x509.KeyIdentifier | undefined {
  const stated = authority?.tbsCertificate.extensions?.find(
    ({ extnID }) => extnID === x509.id_ce_subjectKeyIdentifier,
  );
  return stated && AsnConvert.parse(stated.extnValue, x509.KeyIdentifier);
}

function idOf(publicKey: KeyObject): x509.KeyIdentifier {
  const hash = createHash('sha256').update(bytesOf(publicKey)).digest();
  return new x509.KeyIdentifier(Uint8Array.from(hash.subarray(0, 16)));
}

function bytesOf(publicKey: KeyObject): Buffer {
  return publicKey.export({ type: 'spki', format: 'der' });
}

function nameOf(commonName: string): x509.Name {
  const value = new x509.AttributeValue({ utf8String: commonName });
  const attribute = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  return new x509.Name([new x509.RelativeDistinguishedName([attribute])]);
}

function ofAuthority(): x509.Extension[] {
  return [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true }), 'critical'),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign), 'critical'),
  ];
}

/** The extensions for a server. They allow client use too, because servers call each other. */
function ofServer(names: readonly string[]): x509.Extension[] {
  const usage = new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature);
  const purposes = new x509.ExtendedKeyUsage([x509.id_kp_serverAuth, x509.id_kp_clientAuth]);
  return [
    extension(x509.id_ce_keyUsage, usage, 'critical'),
    extension(x509.id_ce_extKeyUsage, purposes),
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names.map(altName))),
  ];
}

function altName(name: string): x509.GeneralName {
  const isAddress = ipaddr.IPv4.isValidFourPartDecimal(name) || ipaddr.IPv6.isValid(name);
  return new x509.GeneralName(isAddress ? { iPAddress: name } : { dNSName: name });
}

function extension(extnID: string, value: object, mark?: 'critical'): x509.Extension {
  const extnValue = new OctetString(AsnConvert.serialize(value));
  return new x509.Extension({ extnID, critical: mark === 'critical', extnValue });
}

/**
 * A self-signed certificate, for clients that want TLS and accept any certificate.
 *
 * Node can sign but cannot make certificates, so this file writes the DER of RFC 5280. It is a
 * version 3 certificate with a P-256 key: rustls refuses version 1, and making an RSA key would
 * block the thread for a long time.
 */
import { createHash, generateKeyPairSync, sign } from 'node:crypto';

const DAY_MS = 86_400_000;
const TAG = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectId: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  dnsName: 0x82,
  version: 0xa0,
  extensions: 0xa3,
} as const;
const ECDSA_WITH_SHA256 = '2a8648ce3d040302';
const COMMON_NAME = '550403';
const SUBJECT_ALT_NAME = '551d11';

/** In PEM form, for `localhost`, valid from a day before `wallMs` for ten years. */
export function makeSelfSigned(wallMs: number): { cert: string; key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' });
  const serial = createHash('sha256').update(keyInfo).digest().subarray(0, 15);
  const host = Buffer.from('localhost');
  const algorithm = sequence(objectId(ECDSA_WITH_SHA256));
  const name = sequence(der(TAG.set, sequence(objectId(COMMON_NAME), der(TAG.utf8String, host))));
  const altNames = der(TAG.octetString, sequence(der(TAG.dnsName, host)));
  const content = sequence(
    der(TAG.version, der(TAG.integer, Buffer.of(2))),
    // The first byte keeps the number positive and without a leading zero.
    der(TAG.integer, Buffer.of(1), serial),
    algorithm,
    name,
    sequence(time(wallMs - DAY_MS), time(wallMs + 3650 * DAY_MS)),
    name,
    keyInfo,
    der(TAG.extensions, sequence(sequence(objectId(SUBJECT_ALT_NAME), altNames))),
  );
  const signature = der(TAG.bitString, Buffer.of(0), sign('sha256', content, privateKey));
  const lines = sequence(content, algorithm, signature)
    .toString('base64')
    .replaceAll(/.{1,64}/g, '$&\n');
  return {
    cert: `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

function sequence(...parts: Buffer[]): Buffer {
  return der(TAG.sequence, ...parts);
}

function objectId(hex: string): Buffer {
  return der(TAG.objectId, Buffer.from(hex, 'hex'));
}

/** Years before 2050 must have two digits, later ones four. */
function time(wallMs: number): Buffer {
  const date = new Date(wallMs);
  const digits = Buffer.from(date.toISOString().replaceAll(/[-:T]|\.\d+/g, ''));
  return date.getUTCFullYear() < 2050
    ? der(TAG.utcTime, digits.subarray(2))
    : der(TAG.generalizedTime, digits);
}

function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const longForm = length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...(length < 0x80 ? [length] : longForm)), content]);
}

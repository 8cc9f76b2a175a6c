/**
 * Signatures of requests, as all RocketMQ clients make them: HMAC-SHA1 over the values of the fields,
 * sorted by their keys, and the body. The request code and the keys themselves are not signed.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Command } from './command.ts';

export interface Credentials {
  /** The name of a user. */
  readonly accessKey: string;
  /** The user's password; empty if a token or a certificate signs the user in. */
  readonly secretKey: string;
  /** A token from an issuer that the servers trust. The property is read again for each request. */
  readonly securityToken?: string | undefined;
  /** Set by a dashboard: the person it acts for, and rules that narrow the user's rights. */
  readonly person?: string | undefined;
}

export const ACCESS_KEY = 'AccessKey';
export const SIGNATURE = 'Signature';
export const SECURITY_TOKEN = 'SecurityToken';
/** A proxy names its client in these fields, so that the rules and quotas of that client apply. */
export const CLIENT_USER = 'gantryClientUser';
export const CLIENT_ADDRESS = 'gantryClientAddress';
/** The field for the id of a gRPC client that pulls. The id is the same on every proxy. */
export const CLIENT_ID = 'gantryClientId';
/** This field asks the broker to check access rules. Proxies set it if they do not know the topic. */
export const ENFORCES_RULES = 'gantryEnforcesRules';
export const PERSON = 'gantryPerson';

/** The fields that a signed request may have in addition to those of its header. */
export const ACCESS_FIELDS: readonly string[] = [
  ACCESS_KEY,
  SIGNATURE,
  SECURITY_TOKEN,
  CLIENT_USER,
  CLIENT_ADDRESS,
  PERSON,
];

/** Clients up to 4.9.3 add this field after they have signed the request. */
const LATE_FIELD = '_UNIQUE_KEY_QUERY';
const LATE_FIELD_VERSION_MAX = 399;
/** Java clients in a zone add these fields after they have signed the request. */
export const ZONE_FIELDS: readonly string[] = ['__ZONE_NAME', '__ZONE_MODE'];

type Signed = Pick<Command, 'fields' | 'body'>;

export function signatureOf({ fields, body }: Signed, secretKey: string): string {
  return sign(textOf(fields, []), body, secretKey);
}

/** Returns a signed copy of the request. An earlier signature is replaced. */
export function signed(
  request: Command,
  { accessKey, person, secretKey, securityToken }: Credentials,
): Command {
  const fields: Record<string, string> = { ...request.fields, [ACCESS_KEY]: accessKey };
  if (person !== undefined) fields[PERSON] = person;
  if (securityToken) fields[SECURITY_TOKEN] = securityToken;
  fields[SIGNATURE] = signatureOf({ fields, body: request.body }, secretKey);
  return { ...request, fields };
}

export const SERVER_ROLES = ['broker', 'controller', 'nameserver', 'operator', 'proxy'] as const;
export type ServerRole = (typeof SERVER_ROLES)[number];

/**
 * Derives the credentials of one server role from the servers' shared user. The result does not reveal
 * the shared password. Credentials that already belong to the role are returned unchanged.
 */
export function roleCredentials(shared: Credentials, role: ServerRole): Credentials {
  if (shared.accessKey.endsWith(`@${role}`)) return shared;
  // Uses SHA-256, so that no request signature (SHA-1) can ever equal a derived password.
  const secretKey = createHmac('sha256', shared.secretKey).update(role).digest('hex');
  return { accessKey: `${shared.accessKey}@${role}`, secretKey };
}

export function isSignedWith(request: Command, secretKey: string): boolean {
  const given = request.fields[SIGNATURE] ?? '';
  return signedTextsOf(request).some((text) =>
    isSameSecret(given, sign(text, request.body, secretKey)),
  );
}

/** The texts that the client may have signed, followed by the body. The usual text is the first. */
export function signedTextsOf({ fields, version }: Command): string[] {
  const texts = [textOf(fields, [])];
  if (ZONE_FIELDS.some((key) => key in fields)) texts.push(textOf(fields, ZONE_FIELDS));
  if (version <= LATE_FIELD_VERSION_MAX && LATE_FIELD in fields) {
    texts.push(textOf(fields, [...ZONE_FIELDS, LATE_FIELD]));
  }
  return texts;
}

/** gRPC clients sign only a text with the time, and send the signature in hexadecimal. */
export function isTextSignedWith(
  text: string | Buffer,
  signature: string,
  secretKey: string,
): boolean {
  const expected = createHmac('sha1', secretKey).update(text).digest('hex');
  return isSameSecret(signature.toLowerCase(), expected);
}

function textOf(fields: Command['fields'], unsigned: readonly string[]): string {
  let text = '';
  for (const key of Object.keys(fields).sort()) {
    if (key !== SIGNATURE && !unsigned.includes(key)) text += fields[key] ?? '';
  }
  return text;
}

function sign(text: string, body: Buffer, secretKey: string): string {
  return createHmac('sha1', secretKey).update(text).update(body).digest('base64');
}

/** Compares in constant time, so that the timing does not reveal where the texts differ. */
function isSameSecret(given: string, expected: string): boolean {
  const one = Buffer.from(given);
  const other = Buffer.from(expected);
  return one.length === other.length && timingSafeEqual(one, other);
}

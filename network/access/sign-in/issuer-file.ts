/** Parses the file of token issuers, and the issuers' key sets. Errors never quote a file's content. */
import { Failure } from '../../../protocol/mod.ts';

/** Public keys as in RFC 7517. */
export type Keys = readonly object[];

export interface IssuerSettings {
  readonly name: string;
  readonly issuer: string;
  readonly audience: string;
  readonly audienceClaim?: string;
  readonly subjectClaim?: string;
  readonly keys?: Keys;
  readonly keysPath?: string;
  readonly trustCertPath?: string;
}

const KEYS_MAX = 1000;
const isText = (pattern: RegExp) => (value: unknown) =>
  typeof value === 'string' && pattern.test(value);
const PATH = { fits: isText(/^\//), expected: 'an absolute path', isRequired: false };
const KEYS = `a list of at most ${KEYS_MAX} public keys`;
/** Only claims that the issuer decides are allowed: people can often change their name or address. */
const claimOf = (...names: string[]) => ({
  fits: (value: unknown) => names.includes(value as string),
  expected: `one of ${names.join(', ')}`,
  isRequired: false,
});
const MEMBERS = {
  name: {
    fits: isText(/^[a-z\d-]{1,63}$/),
    expected: '1 to 63 of a-z, 0-9 and -',
    isRequired: true,
  },
  issuer: { fits: isText(/./), expected: 'the claim "iss" of its tokens', isRequired: true },
  audience: { fits: isText(/./), expected: 'the claim "aud" of its tokens', isRequired: true },
  audienceClaim: claimOf('aud', 'scope', 'client_id', 'azp'),
  subjectClaim: claimOf('sub', 'client_id', 'azp', 'appid'),
  keys: { fits: areKeys, expected: KEYS, isRequired: false },
  keysPath: PATH,
  trustCertPath: PATH,
};

/** Throws a `Failure`, like all functions here. */
export function parseIssuers(text: string, path: string): IssuerSettings[] {
  const list = parseJson(text, path);
  if (!Array.isArray(list)) refuse(path, 'a list of issuers');
  const issuers = list.map((entry, index) => issuerOf(entry, `issuer ${index + 1} of ${path}`));
  if (new Set(issuers.map(({ name }) => name)).size < issuers.length) {
    refuse(path, 'different names');
  }
  return issuers;
}

export function parseKeys(text: string, source: string): Keys {
  const { keys } = membersOf(parseJson(text, source));
  return areKeys(keys) ? keys : refuse(source, `${KEYS} in "keys"`);
}

export function parseDiscovery(text: string, source: string, expectedIssuer: string): string {
  const { issuer, jwks_uri: address } = membersOf(parseJson(text, source));
  if (issuer !== expectedIssuer) refuse(source, `${expectedIssuer} in "issuer"`);
  return isHttps(address) ? address : refuse(source, 'an https address in "jwks_uri"');
}

function issuerOf(entry: unknown, source: string): IssuerSettings {
  const given = membersOf(entry);
  if (!Object.keys(given).every((name) => Object.hasOwn(MEMBERS, name))) {
    refuse(source, `only the members ${Object.keys(MEMBERS).join(', ')}`);
  }
  for (const [name, { fits, expected, isRequired }] of Object.entries(MEMBERS)) {
    if ((isRequired || name in given) && !fits(given[name])) {
      refuse(source, `${expected} in "${name}"`);
    }
  }
  const { issuer, keys, keysPath } = given;
  if (keys && keysPath) refuse(source, '"keys" or "keysPath", not both');
  if (!keys && !keysPath && !isHttps(issuer)) {
    refuse(source, '"keys", "keysPath", or an https address in "issuer"');
  }
  return entry as IssuerSettings;
}

function areKeys(value: unknown): value is Keys {
  if (!Array.isArray(value) || value.length > KEYS_MAX) return false;
  return value.map(membersOf).every((key) => 'kty' in key && !key['d']);
}

function isHttps(value: unknown): value is string {
  return typeof value === 'string' && value.startsWith('https://') && URL.canParse(value);
}

function membersOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' ? { ...value } : {};
}

function parseJson(text: string, source: string): unknown {
  try {
    return JSON.parse(text.replace(/^\uFEFF/, ''));
  } catch {
    return refuse(source, 'JSON');
  }
}

function refuse(source: string, expected: string): never {
  throw new Failure('InvalidParameter', `Cannot read ${source}: expected ${expected}`);
}

/** The accounts with passwords, and the mapping from an OIDC provider's claims to roles. */
import { createHash, timingSafeEqual } from 'node:crypto';
import Type from 'typebox';
import { findMismatch, list, oneOf, optional, strict } from '../../admin/shapes/mod.ts';
import { fitsHash, isPasswordHash } from '../../runtime/config/mod.ts';
import { describeYamlError, parseYaml } from '../../runtime/config/yaml/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { ROLES } from '../api/roles.ts';
import type { DashboardConfig } from '../config.ts';
import { parseSecret, WatchedFile, WrongContents } from '../watched-file.ts';
import type { Grant } from './person.ts';

const word = Type.String({ minLength: 1 });
const grant = {
  role: oneOf(...ROLES),
  names: optional(list(Type.String({ pattern: String.raw`^[^*]+\*?$` }))),
  tenant: optional(Type.String({ pattern: '^[a-z0-9-]{1,63}$' })),
};
const secret = { password: optional(word), passwordHash: optional(word) };
/** Unknown keys are refused, so that no version ignores a newer restriction such as `tenant`. */
const accountsFile = strict({
  accounts: optional(list(strict({ name: word, ...secret, ...grant }))),
  claims: optional(list(strict({ value: word, ...grant }))),
});
const EXPECTED_HASH = 'expected the output of `gantry hash-password`';
const NAMES_SHOWN_MAX = 20;

type AccountsFile = Type.Static<typeof accountsFile>;
type Account = NonNullable<AccountsFile['accounts']>[number];

export class Accounts {
  readonly #files: readonly WatchedFile<AccountsFile>[];
  /** A cache: maps each password hash in the files to the digest of the password that matched it. */
  readonly #verified = new Map<string, Buffer>();

  /** Throws a `ConfigError` if a file is wrong. */
  constructor(runtime: Runtime, { adminPasswordPath, accountsPath }: DashboardConfig) {
    const watch = (path: string, parse: (text: string) => AccountsFile) =>
      path
        ? [new WatchedFile(runtime, path, (text) => warnOfPlain(runtime, path, parse(text)))]
        : [];
    this.#files = [...watch(adminPasswordPath, parseAdmin), ...watch(accountsPath, parseAccounts)];
  }

  get hasPasswords(): boolean {
    return this.#all().length > 0;
  }

  /** Checks the password against the slow hashes, and caches a match for `grantsOfAccount`. */
  async verify(name: string, password: string): Promise<void> {
    const hashesOf = (rows: Account[]) => new Set(rows.flatMap((one) => one.passwordHash ?? []));
    const all = hashesOf(this.#all());
    const own = hashesOf(this.#all().filter((one) => one.name === name));
    for (const hash of this.#verified.keys()) if (!all.has(hash)) this.#verified.delete(hash);
    // Compute a hash even for an unknown account. A quick answer would reveal that it does not exist.
    if (own.size === 0) await fitsHash('', [...all].at(-1) ?? '');
    for (const hash of own) {
      if (await fitsHash(password, hash)) this.#verified.set(hash, digestOf(password));
    }
  }

  /** The grants of the account with this name and password digest. Empty if either is wrong. */
  grantsOfAccount(name: string, digest: Buffer): Grant[] {
    const fits = ({ password, passwordHash = '' }: Account): boolean => {
      const known = password === undefined ? this.#verified.get(passwordHash) : digestOf(password);
      return known !== undefined && timingSafeEqual(known, digest);
    };
    return this.#all()
      .filter((one) => fits(one) && one.name === name)
      .map(grantOf);
  }

  /** The grants for these claim values. `*` matches everybody whom the provider has signed in. */
  grantsOfClaims(values: readonly string[]): Grant[] {
    return this.#files
      .flatMap((file) => file.value.claims ?? [])
      .filter(({ value }) => value === '*' || values.includes(value))
      .map(grantOf);
  }

  #all(): Account[] {
    return this.#files.flatMap((file) => file.value.accounts ?? []);
  }
}

/** Passwords are compared as digests of equal length, so the time of a comparison reveals nothing. */
export function digestOf(password: string): Buffer {
  return createHash('sha256').update(password).digest();
}

function grantOf({ role, names, tenant }: Grant): Grant {
  return { role, names, tenant };
}

function warnOfPlain({ log }: Runtime, path: string, file: AccountsFile): AccountsFile {
  const names = (file.accounts ?? []).flatMap(({ name, password }) => (password ? name : []));
  if (names.length > 0) {
    log.warn('A file has passwords in plain text', {
      path,
      accounts: names.slice(0, NAMES_SHOWN_MAX),
      remedy: 'replace them with hashes from `gantry hash-password`',
    });
  }
  return file;
}

function parseAdmin(contents: string): AccountsFile {
  const text = parseSecret(contents);
  const isHash = /^\s*scrypt:\d+:/.test(text);
  if (isHash && !isPasswordHash(text.trim())) {
    throw new WrongContents(`its hash is not valid: ${EXPECTED_HASH}`);
  }
  const known = isHash ? { passwordHash: text.trim() } : { password: text };
  return { accounts: [{ name: 'admin', role: 'admin', ...known }] };
}

function parseAccounts(text: string): AccountsFile {
  const value: unknown = valueOf(text) || {};
  const mismatch = findMismatch(accountsFile, value, { hasSecrets: true });
  if (mismatch !== undefined) throw new WrongContents(mismatch);
  const file = value as AccountsFile;
  for (const table of ['accounts', 'claims'] as const) {
    for (const [at, row] of (file[table] ?? []).entries()) {
      const reason = whyWrongGrant(row) ?? ('name' in row ? whyWrongSecret(row) : undefined);
      if (reason !== undefined) throw new WrongContents(`${table}.${at} ${reason}`);
    }
  }
  return file;
}

function whyWrongGrant({ names, tenant }: Grant): string | undefined {
  return names && tenant && 'has names and a tenant: expected at most one of them';
}

function whyWrongSecret({ password, passwordHash }: Account): string | undefined {
  if ((password === undefined) === (passwordHash === undefined)) {
    return 'must have either passwordHash or password';
  }
  if (isPasswordHash(password ?? '')) {
    return 'has a hash as its password: expected it in passwordHash';
  }
  if (passwordHash === undefined || isPasswordHash(passwordHash)) return undefined;
  return `has a passwordHash that is not valid: ${EXPECTED_HASH}`;
}

function valueOf(text: string): unknown {
  // The failsafe schema reads every value as a string, even a password that looks like a number.
  const { documents, lines } = parseYaml(text, { schema: 'failsafe', stringKeys: true });
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error !== undefined) {
    throw new WrongContents(`${describeYamlError(error, lines)} is not valid YAML`);
  }
  if (documents.length > 1) throw new WrongContents('it has several YAML documents: expected one');
  return documents[0]?.toJS();
}

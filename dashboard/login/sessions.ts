/**
 * The login sessions. A session stores the proof of the login, but not the roles. So a changed password
 * or role takes effect at once. Sessions are kept in memory, so a restart ends them.
 */
import { BoundedMap, type Runtime } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { type Accounts, digestOf } from './accounts.ts';
import { PasswordChecks } from './password-checks.ts';
import { Person } from './person.ts';

export const SESSION_MS = 12 * 3_600_000;
/** If one of these limits is exceeded, the oldest session is ended. */
const SESSIONS_MAX = 10_000;
const SESSIONS_OF_PERSON_MAX = 50;

export type Proof = { readonly name: string } & (
  | { readonly passwordDigest: Buffer }
  | { readonly claims: readonly string[] }
);

export class Sessions {
  readonly #runtime: Runtime;
  readonly #accounts: Accounts;
  readonly #sessions = new BoundedMap<string, { readonly proof: Proof; readonly endMs: number }>(
    SESSIONS_MAX,
  );
  readonly #checks: PasswordChecks;

  constructor(runtime: Runtime, accounts: Accounts) {
    this.#runtime = runtime;
    this.#accounts = accounts;
    this.#checks = new PasswordChecks(runtime, accounts);
  }

  async requirePassword(
    name: string,
    password: string,
    client: string,
    closed?: AbortSignal,
  ): Promise<Proof> {
    const isRight = await this.#checks.isRight(name, password, client, closed);
    if (isRight) return { name, passwordDigest: digestOf(password) };
    throw new ApiError('WrongPassword', 'The name or the password is wrong');
  }

  /** Starts a session and returns its id, which is a secret. */
  begin(proof: Proof): string {
    const own = [...this.#sessions].filter(([, session]) => session.proof.name === proof.name);
    if (own.length >= SESSIONS_OF_PERSON_MAX) this.end(own[0]?.[0]);
    const id = this.#runtime.random.bytes(32).toString('base64url');
    this.#sessions.set(id, { proof, endMs: this.#runtime.clock.monotonicMs() + SESSION_MS });
    return id;
  }

  end(id: string | undefined): void {
    this.#sessions.delete(id ?? '');
  }

  findPerson(id: string | undefined): Person | undefined {
    const session = this.#sessions.get(id ?? '');
    const isValid = session !== undefined && session.endMs > this.#runtime.clock.monotonicMs();
    const person = isValid ? this.findPersonOf(session.proof) : undefined;
    if (person === undefined) this.end(id);
    return person;
  }

  findPersonOf(proof: Proof): Person | undefined {
    const grants =
      'claims' in proof
        ? this.#accounts.grantsOfClaims(proof.claims)
        : this.#accounts.grantsOfAccount(proof.name, proof.passwordDigest);
    return grants.length === 0 ? undefined : new Person(proof.name, grants);
  }
}

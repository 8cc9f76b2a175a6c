/**
 * Slows down password guessing. After a few failures from one source for one account, further attempts
 * are delayed. A correct password is delayed too, because a quick answer would reveal that it is
 * correct.
 *
 * Hashes are computed one at a time. An attempt is refused if too many are waiting. If an attempt's
 * connection closes during the wait, the attempt is neither checked nor counted.
 */
import { FailedSignIns, sourceOf } from '../../network/access/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { type Accounts, digestOf } from './accounts.ts';

/** The first five attempts do not wait. Every ten seconds, one failure is forgotten. */
const PACE = { failureMs: 10_000, freeMs: 40_000 };
const WAIT_MS_MAX = 30_000;
const PENDING_MAX = { ofSource: 16, inAll: 128 };

type Checked = Pick<Accounts, 'grantsOfAccount' | 'verify'>;

export class PasswordChecks {
  readonly #clock: Runtime['clock'];
  readonly #accounts: Checked;
  readonly #failures: FailedSignIns;
  /** The running checks. Identical attempts, such as a script's parallel requests, share one check. */
  readonly #pending = new Map<string, { source: string; isRight: Promise<boolean | undefined> }>();
  #lastHash: Promise<unknown> = Promise.resolve();

  constructor({ clock, random }: Runtime, accounts: Checked) {
    this.#clock = clock;
    this.#accounts = accounts;
    this.#failures = new FailedSignIns(clock, random, PACE);
  }

  async isRight(
    name: string,
    password: string,
    client: string,
    closed?: AbortSignal,
  ): Promise<boolean> {
    if (closed?.aborted) throw tooMany();
    const source = sourceOf(client);
    const waitMs = this.#failures.waitMsOf(client, name);
    if (waitMs > WAIT_MS_MAX) throw tooMany();
    const digest = digestOf(password);
    const isKnown = (): boolean => this.#accounts.grantsOfAccount(name, digest).length > 0;
    if (waitMs <= 0 && isKnown()) return true;
    const key = `${digest.toString('base64')} ${source} ${name}`;
    const same = this.#pending.get(key);
    if (same !== undefined) {
      return (await same.isRight) ?? this.isRight(name, password, client, closed);
    }
    // Count the attempt as failed now, so that it also counts if `#requireRoom` throws. If the password
    // is right, `takeBack` removes the failure.
    const takeBack = this.#failures.add(client, name);
    this.#requireRoom(source);
    const isRight = this.#verifyAfter(waitMs, name, password, closed)
      .then((isChecked) => {
        const answer = isChecked ? isKnown() : undefined;
        if (answer !== false) takeBack();
        return answer;
      })
      .finally(() => this.#pending.delete(key));
    this.#pending.set(key, { source, isRight });
    return (await isRight) ?? Promise.reject(tooMany());
  }

  #requireRoom(source: string): void {
    const own = [...this.#pending.values()].filter((one) => one.source === source);
    if (own.length >= PENDING_MAX.ofSource || this.#pending.size >= PENDING_MAX.inAll) {
      throw tooMany();
    }
  }

  /** Returns false, without hashing, if the connection closed during the wait. */
  async #verifyAfter(
    waitMs: number,
    name: string,
    password: string,
    closed?: AbortSignal,
  ): Promise<boolean> {
    if (waitMs > 0) await sleep(this.#clock, waitMs, closed).catch(() => undefined);
    if (closed?.aborted) return false;
    const verify = (): Promise<void> => this.#accounts.verify(name, password);
    this.#lastHash = this.#lastHash.then(verify, verify);
    await this.#lastHash;
    return true;
  }
}

function tooMany(): ApiError {
  return new ApiError('TooManyLogins', 'Too many failed logins: wait ten seconds');
}

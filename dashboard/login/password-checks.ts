/**
 * Decides when a password is checked. After a few failures, the attempts of one source at one account
 * wait for their turn, whether they are right or wrong: a quicker answer would tell a guesser which.
 * Hashes are computed one at a time. An attempt is refused if no queue has room for it. An attempt
 * whose connection closes before its turn is neither checked nor counted.
 */
import { FailedSignIns, sourceOf } from '../../access/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { type Accounts, digestOf } from './accounts.ts';

/** Five attempts need not wait, and one failure is forgiven in ten seconds. */
const PACE = { failureMs: 10_000, freeMs: 40_000 };
const WAIT_MS_MAX = 30_000;
const PENDING_MAX = { ofSource: 16, inAll: 128 };

type Checked = Pick<Accounts, 'grantsOfAccount' | 'verify'>;

export class PasswordChecks {
  readonly #clock: Runtime['clock'];
  readonly #accounts: Checked;
  readonly #failures: FailedSignIns;
  /** Equal attempts, such as the parallel requests of a script, count as one. */
  readonly #pending = new Map<string, { source: string; isRight: Promise<boolean | undefined> }>();
  #lastHash: Promise<unknown> = Promise.resolve();

  constructor({ clock, random }: Runtime, accounts: Checked) {
    this.#clock = clock;
    this.#accounts = accounts;
    this.#failures = new FailedSignIns(clock, random, PACE);
  }

  /** Rejects with an `ApiError` if too many attempts wait. */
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
    // The attempt counts as failed until it is proved right, even if the next line refuses it.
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

  /** False if the attempt gave up its turn. An attempt that needs no turn was compared already. */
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

/**
 * Decides when a password is checked. After a few failures, the attempts of one source at one account
 * wait for their turn, whether they are right or wrong: a quicker answer would tell a guesser which.
 * Hashes are computed one at a time. An attempt for which no queue has room is refused.
 * One whose connection closes before its turn is neither checked nor counted.
 */
import { createHash } from 'node:crypto';
import { findIp } from '../../protocol/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { type Accounts, digestOf } from './accounts.ts';

const FAILURES_MAX = 5;
/** One failed login is forgiven in this time. */
const FAILURE_MS = 10_000;
const WAIT_MS_MAX = 30_000;
/** Pairs of account and source share these counters, so that strangers cannot fill the memory. */
const FAILURE_COUNTERS = 65_536;
const PENDING_MAX = { ofSource: 16, inAll: 128 };

type Checked = Pick<Accounts, 'grantsOfAccount' | 'verify'>;

export class PasswordChecks {
  readonly #clock: Runtime['clock'];
  readonly #accounts: Checked;
  /** When all failures of a counter will be forgiven. */
  readonly #forgivenMs = new Float64Array(FAILURE_COUNTERS);
  readonly #salt: Buffer;
  /** Equal attempts, such as the parallel requests of a script, count as one. */
  readonly #pending = new Map<string, { source: string; isRight: Promise<boolean | undefined> }>();
  #lastHash: Promise<unknown> = Promise.resolve();

  constructor({ clock, random }: Runtime, accounts: Checked) {
    this.#clock = clock;
    this.#accounts = accounts;
    this.#salt = random.bytes(16);
  }

  /** Rejects with an `ApiError` if too many attempts wait. */
  async isRight(
    name: string,
    password: string,
    client: string,
    closed?: AbortSignal,
  ): Promise<boolean> {
    if (closed?.aborted) throw tooMany();
    // One machine can choose any address of its IPv6 network.
    const source = findIp(client)?.toString('hex', 0, 8) ?? client;
    const pair = createHash('sha256').update(this.#salt).update(`${source} ${name}`).digest();
    const counter = pair.readUInt32BE() % FAILURE_COUNTERS;
    const nowMs = this.#clock.monotonicMs();
    const forgivenMs = Math.max(nowMs, this.#forgivenMs[counter] ?? 0);
    const waitMs = forgivenMs - nowMs - (FAILURES_MAX - 1) * FAILURE_MS;
    if (waitMs > WAIT_MS_MAX) throw tooMany();
    const digest = digestOf(password);
    const isKnown = (): boolean => this.#accounts.grantsOfAccount(name, digest).length > 0;
    if (waitMs <= 0 && isKnown()) return true;
    const key = Buffer.concat([pair, digest]).toString('base64');
    const same = this.#pending.get(key);
    if (same !== undefined) {
      return (await same.isRight) ?? this.isRight(name, password, client, closed);
    }
    // It counts as failed until it is proved right, also if it is refused next.
    this.#forgivenMs[counter] = forgivenMs + FAILURE_MS;
    this.#requireRoom(source);
    const isRight = this.#verifyAfter(waitMs, name, password, closed)
      .then((isChecked) => {
        const answer = isChecked ? isKnown() : undefined;
        if (answer !== false) {
          this.#forgivenMs[counter] = (this.#forgivenMs[counter] ?? 0) - FAILURE_MS;
        }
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

  /** False if it has given up its turn. One that needs no turn has been compared already. */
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

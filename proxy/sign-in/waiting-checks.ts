/**
 * Requests that wait until their user is loaded, their token is checked, or the delay after failed
 * sign-ins is over. The requests of one user on one connection are checked one after another, in their
 * order.
 *
 * Bounds: the requests that wait after failed sign-ins may use `bytesMax` in total. All other requests
 * may use another `bytesMax`.
 */
import type { SignIn } from '../../network/access/mod.ts';
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';

type User = StoredUser | undefined;

interface Check<T> {
  readonly signIn: SignIn;
  readonly userName: string;
  readonly user: User | Promise<User>;
  readonly bytes: number;
  /** Decides on the request. If it returns a promise, it is called again when the promise resolves. */
  readonly decide: (user: User) => T | Promise<void>;
}

interface Line {
  last: Promise<unknown>;
  count: number;
}

/** The estimated memory of a request without its body. */
const REQUEST_BYTES = 4096;

export class WaitingChecks {
  readonly #lines = new WeakMap<SignIn, Map<string, Line>>();
  readonly #bytes = { slowed: 0, others: 0 };
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Throws what `decide` throws, or a `Failure`. */
  run<T>(check: Check<T>): T | Promise<T> {
    const { signIn, userName, user } = check;
    const isBehind = this.#lines.get(signIn)?.has(userName) === true;
    const mustWait = isBehind || user instanceof Promise || signIn.isSlowed(userName);
    const outcome = mustWait ? Promise.resolve(user) : check.decide(user);
    if (!(outcome instanceof Promise)) return outcome;
    // Avoid an unhandled rejection. `takeTurn` reports the error later.
    outcome.catch(() => undefined);
    return this.#enqueue(check, outcome);
  }

  #enqueue<T>(check: Check<T>, first: Promise<unknown>): Promise<T> {
    const { signIn, userName } = check;
    const lines = this.#lines.get(signIn) ?? new Map<string, Line>();
    const kind = signIn.isSlowed(userName) ? 'slowed' : 'others';
    const bytes = check.bytes + REQUEST_BYTES;
    // Always allow one small request per connection, so that password guessing cannot lock others out.
    const isModest = lines.size === 0 && check.bytes <= REQUEST_BYTES;
    if (this.#bytes[kind] > this.#bytesMax && !isModest) refuse('too many wait to sign in');
    const line = lines.get(userName) ?? { last: Promise.resolve(), count: 0 };
    this.#lines.set(signIn, lines.set(userName, line));
    this.#bytes[kind] += bytes;
    line.count++;
    const leave = (): void => {
      this.#bytes[kind] -= bytes;
      if (--line.count === 0) lines.delete(userName);
    };
    const decided = line.last.then(() => takeTurn(check, first));
    line.last = decided.then(leave, leave);
    return decided;
  }
}

async function takeTurn<T>(check: Check<T>, first: Promise<unknown>): Promise<T> {
  await first;
  const user = await check.user;
  for (;;) {
    const outcome = check.decide(user);
    if (!(outcome instanceof Promise)) return outcome;
    await outcome;
  }
}

function refuse(reason: string): never {
  throw new Failure('SystemBusy', `Cannot check the request now: ${reason}`);
}

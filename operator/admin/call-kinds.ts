/**
 * The kinds of calls in `cluster-access.ts`. A kind gives a call its time limit, and turns its errors
 * into results: no answer, or a refusal.
 */
import { type DirectAdmin, Failure, RemoteRefusal } from '../../client/mod.ts';
import { NetworkError, type Runtime } from '../../runtime/mod.ts';
import type { AnswerTimeouts } from './answer-timeouts.ts';
import type { ChangeAnswer, Refused } from './facts.ts';

/** What one call works with. */
export interface Clients {
  /** The requests of this client are cancelled by `signal`. */
  readonly admin: DirectAdmin;
  /** `signal` does not cancel this client, so that a switchover is not left half done. */
  readonly sites: DirectAdmin;
  /** Not cancelled either, for the same reason. This client has its own connections. */
  readonly users: DirectAdmin;
  /** Whether the clients have credentials. */
  readonly signs: boolean;
  readonly runtime: Runtime;
  readonly signal: AbortSignal | undefined;
  readonly timeouts: AnswerTimeouts;
}

type Work<A extends unknown[], T> = (clients: Clients, ...args: A) => Promise<T>;

export interface Call<A extends unknown[], T> {
  /** Only the leading operator may make a call that changes something. */
  readonly isChange: boolean;
  readonly run: Work<A, T | undefined>;
}

/** A refusal counts as no answer. Errors that are bugs are thrown. */
export function asks<A extends unknown[], T>(work: Work<A, T>): Call<A, T> {
  const run = async (clients: Clients, ...args: A) => {
    try {
      return await work(clients, ...args);
    } catch (error) {
      if (clients.signal?.aborted === true || isUnknown(error)) return undefined;
      throw error;
    }
  };
  return { isChange: false, run };
}

/** A query that every reconcile makes. It waits less for a process that did not answer before. */
export function polls<T>(
  work: (admin: DirectAdmin, address: string) => Promise<T>,
): Call<[address: string], T> {
  const { run } = asks(({ admin, signal, timeouts }, address: string) => {
    return work(admin.within({ signal, timeoutMs: timeouts.timeoutMsFor(address) }), address);
  });
  return {
    isChange: false,
    run: async (clients, address) => {
      const answer = await run(clients, address);
      if (answer !== undefined) clients.timeouts.onAnswer(address);
      else if (clients.signal?.aborted !== true) clients.timeouts.onTimeout(address);
      return answer;
    },
  };
}

/** A refusal is returned with the server's own message. */
export function changes<A extends unknown[]>(work: Work<A, unknown>): Call<A, ChangeAnswer> {
  const done = (clients: Clients, ...args: A) => work(clients, ...args).then(() => 'done' as const);
  return changesMany(done, (refusal) => refusal.remark || refusal.message);
}

/** For a change that takes several requests: a refusal says which request was refused. */
export function changesMany<A extends unknown[], T>(
  work: Work<A, T>,
  reasonOf = (refusal: RemoteRefusal) => refusal.message,
): Call<A, T | Refused> {
  const { run } = asks((clients, ...args: A) =>
    work(clients, ...args).catch((error: unknown) => {
      if (error instanceof RemoteRefusal) return { refused: reasonOf(error) };
      throw error;
    }),
  );
  return { isChange: true, run };
}

/** No connection, no answer in time, a refusal, or an unreadable answer. */
function isUnknown(error: unknown): boolean {
  return (
    error instanceof NetworkError || error instanceof RemoteRefusal || error instanceof Failure
  );
}

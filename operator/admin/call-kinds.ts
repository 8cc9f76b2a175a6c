/**
 * The kinds of calls in `cluster-access.ts`. A kind gives a call its time limit, and turns its errors
 * into results: no answer, or a refusal.
 */
import { type DirectAdmin, Failure, RemoteRefusal } from '../../client/mod.ts';
import { NetworkError, type Runtime } from '../../runtime/mod.ts';
import { ANSWER_MS_MAX, type AnswerTimeouts } from './answer-timeouts.ts';
import type { ChangeAnswer, Refused } from './facts.ts';

export interface Clients {
  /** The requests of this client are cancelled by `signal`. */
  readonly admin: DirectAdmin;
  /** A client that `signal` does not cancel, so that a switchover is not left half done. */
  readonly sites: DirectAdmin;
  /** The client for users and tenants. It has its own connections, and `signal` does not cancel it. */
  readonly users: DirectAdmin;
  /** Whether the clients have credentials. */
  readonly signs: boolean;
  readonly runtime: Runtime;
  readonly signal: AbortSignal | undefined;
  readonly timeouts: AnswerTimeouts;
}

type Work<A extends unknown[], T> = (clients: Clients, ...args: A) => Promise<T>;

export interface Call<A extends unknown[], T> {
  /** Whether the call changes something. Only the leading operator may make these calls. */
  readonly isChange: boolean;
  readonly run: Work<A, T | undefined>;
}

/** Defines a query. A refusal counts as no answer. Errors that are bugs are thrown. */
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

/** Defines a query that every reconcile makes. `answer-timeouts.ts` says how long its caller waits. */
export function polls<T, A extends unknown[] = []>(
  work: (admin: DirectAdmin, address: string, ...args: A) => Promise<T>,
): Call<[address: string, ...A], T> {
  return asks(async ({ admin, runtime: { clock }, signal, timeouts }, address, ...args) => {
    signal?.throwIfAborted();
    const startMs = clock.monotonicMs();
    const onAnswer = (): void => timeouts.onAnswer(address, clock.monotonicMs() - startMs);
    // Without `signal`, because the call may outlast its reconcile.
    const answer = work(admin.within({ timeoutMs: ANSWER_MS_MAX }), address, ...args);
    answer.then(onAnswer, (error: unknown) => error instanceof RemoteRefusal && onAnswer());
    const late = Promise.withResolvers<undefined>();
    const giveUp = (): void => late.resolve(undefined);
    const timer = clock.after(timeouts.waitMsFor(address), () => {
      timeouts.onSilence(address);
      giveUp();
    });
    signal?.addEventListener('abort', giveUp);
    try {
      return await Promise.race([answer, late.promise]);
    } finally {
      timer.cancel();
      signal?.removeEventListener('abort', giveUp);
    }
  });
}

/** Defines a call that changes something. A refusal is returned with the server's message. */
export function changes<A extends unknown[]>(work: Work<A, unknown>): Call<A, ChangeAnswer> {
  const done = (clients: Clients, ...args: A) => work(clients, ...args).then(() => 'done' as const);
  return changesMany(done, (refusal) => refusal.remark || refusal.message);
}

/** Defines a change that takes several requests. A refusal says which request was refused. */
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

/** Whether the error means no connection, a timeout, a refusal, or an unreadable answer. */
function isUnknown(error: unknown): boolean {
  return (
    error instanceof NetworkError || error instanceof RemoteRefusal || error instanceof Failure
  );
}

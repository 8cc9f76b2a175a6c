/** Asks all masters within a time limit. If a master does not answer, the result is partial. */
import { Failure, RemoteRefusal } from '../../client/mod.ts';
import { type Clock, NetworkError } from '../../runtime/mod.ts';
import type { BrokerProcess } from './masters.ts';

/** A broker group that is missing from a result. */
export interface Gap {
  readonly brokerName: string;
  readonly error: string;
}

/** Waits for a call, and resolves with its result or its error. Rejects only because of a bug. */
export type Attempt = <T>(call: Promise<T>) => Promise<Outcome<T>>;

export type Outcome<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: Error };

/** All attempts share one deadline. A late call is not cancelled: it ends by its own timeout. */
export function deadlineAfter(clock: Clock, limitMs: number): Disposable & { attempt: Attempt } {
  const late = Promise.withResolvers<{ readonly error: Error }>();
  const timer = clock.after(limitMs, () => {
    late.resolve({ error: new Error(`no answer within ${limitMs} ms`) });
  });
  return {
    attempt: (call) => Promise.race([call.then((value) => ({ value }), failed), late.promise]),
    [Symbol.dispose]: () => timer.cancel(),
  };
}

export async function askMasters<T>(
  brokers: readonly BrokerProcess[],
  attempt: Attempt,
  question: (master: BrokerProcess) => Promise<T>,
): Promise<{ readonly answers: T[]; readonly gaps: Gap[] }> {
  const groups = [...Map.groupBy(brokers, ({ brokerName }) => brokerName)];
  const outcomes = await Promise.all(
    groups.map(async ([brokerName, replicas]) => {
      const master = replicas.find(({ brokerId }) => brokerId === 0);
      const outcome: Outcome<T> = master
        ? await attempt(question(master))
        : { error: new Error('it has no master') };
      return { brokerName, outcome };
    }),
  );
  return {
    answers: outcomes.flatMap(({ outcome }) =>
      outcome.error === undefined ? [outcome.value] : [],
    ),
    gaps: outcomes.flatMap(({ brokerName, outcome: { error } }) =>
      error === undefined ? [] : [{ brokerName, error: error.message }],
    ),
  };
}

function failed(error: unknown): { readonly error: Error } {
  if (error instanceof NetworkError || error instanceof RemoteRefusal) return { error };
  // A `Failure` means a malformed answer. It is not rethrown as a bug, because a consumer may be its
  // source.
  if (error instanceof Failure) return { error };
  throw error;
}

/** Turns the errors of calls into the results of `ClusterAccess`: no answer, or a refusal. */
import { Failure, RemoteRefusal } from '../../client/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import { AnswerTimeouts } from './answer-timeouts.ts';
import type { ChangeAnswer, Refused } from './cluster-access.ts';

type Signal = AbortSignal | undefined;

interface Limits {
  readonly signal: Signal;
  readonly timeoutMs: number;
}

export type Poll = <T>(
  address: string,
  signal: Signal,
  question: (limits: Limits) => Promise<T>,
) => Promise<T | undefined>;

/** For calls that are made with every reconcile. */
export function startPolling(): Poll {
  const timeouts = new AnswerTimeouts();
  return async (address, signal, question) => {
    const timeoutMs = timeouts.timeoutMsFor(address);
    const answer = await ask(signal, () => question({ signal, timeoutMs }));
    if (answer !== undefined) timeouts.onAnswer(address);
    else if (signal?.aborted !== true) timeouts.onTimeout(address);
    return answer;
  };
}

/** The answer to `question`; undefined when there is none. Errors that are bugs are thrown. */
export async function ask<T>(signal: Signal, question: () => Promise<T>): Promise<T | undefined> {
  try {
    return await question();
  } catch (error) {
    if (signal?.aborted === true || isUnknown(error)) return undefined;
    throw error;
  }
}

export function change(
  signal: Signal,
  make: () => Promise<void>,
): Promise<ChangeAnswer | undefined> {
  return ask(signal, async () => {
    try {
      await make();
      return 'done';
    } catch (error) {
      if (error instanceof RemoteRefusal) return { refused: error.remark || error.message };
      throw error;
    }
  });
}

/** For several requests, so a refusal says which one it was. */
export function changeMany<T>(
  signal: Signal,
  make: () => Promise<T>,
): Promise<T | Refused | undefined> {
  return ask(signal, async () => {
    try {
      return await make();
    } catch (error) {
      if (error instanceof RemoteRefusal) return { refused: error.message };
      throw error;
    }
  });
}

/** No connection, no answer in time, a refusal, or an unreadable answer. */
function isUnknown(error: unknown): boolean {
  return (
    error instanceof NetworkError || error instanceof RemoteRefusal || error instanceof Failure
  );
}

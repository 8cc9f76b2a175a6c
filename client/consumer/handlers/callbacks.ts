/** Keeps what one callback of the application does away from the client, and from the next callback. */
import { AsyncResource } from 'node:async_hooks';
import { AssertionError, type Log } from '../../../runtime/mod.ts';

export type OnError = (error: Error) => void;

/**
 * Each call of the result begins in the `AsyncLocalStorage` context that is current now. Otherwise it
 * would have the context of whatever made room for it: an earlier handler, or the caller of `resume`.
 */
export function inPresentContext<A, B, R>(handler: (a: A, b: B) => R): (a: A, b: B) => R {
  const scope = new AsyncResource('GantryHandler', { requireManualDestroy: true });
  return (a, b) => scope.runInAsyncScope(handler, undefined, a, b);
}

/** The result only logs a failure of the application's `onError`, so the work that reports goes on. */
export function guardOnError(
  log: Log,
  options: { readonly onError?: OnError },
): OnError | undefined {
  const onError = options.onError?.bind(options);
  if (onError === undefined) return undefined;
  const noteFailure = (error: unknown, reported: Error): void => {
    log.error('The function onError has failed', { problem: reported.message, error });
  };
  return (error) => callSafely(onError, error, noteFailure);
}

/** Calls `onFailure` if `callback` throws, or if its promise rejects. Does not wait for that promise. */
export function callSafely<T>(
  callback: (value: T) => unknown,
  value: T,
  onFailure: (error: unknown, value: T) => void,
): void {
  try {
    const result = callback(value);
    if (typeof result === 'object') watch(result, value, onFailure);
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    onFailure(error, value);
  }
}

/** This function is separate, so that a synchronous callback costs no closure. */
function watch<T>(result: unknown, value: T, onFailure: (error: unknown, value: T) => void): void {
  Promise.resolve(result).catch((error: unknown) => {
    if (error instanceof AssertionError) throw error;
    onFailure(error, value);
  });
}

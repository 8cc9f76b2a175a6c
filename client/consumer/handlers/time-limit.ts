/** The option `handlerTimeoutMs`. Without it, a message has no signal and no timer of its own. */
import { type Clock, offAbort, onAbort } from '../../../runtime/mod.ts';
import type { MessageHandler } from '../member-options.ts';

/** At the limit the call rejects and the handler's signal is aborted. The handler itself may run on. */
export function withTimeLimit(
  clock: Clock,
  limitMs: number,
  handler: MessageHandler,
): MessageHandler {
  return (message, outer) => {
    const own = new AbortController();
    const result = handler(message, own.signal);
    if (result === undefined) return undefined;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const timer = clock.after(limitMs, () => {
      const error = timeLimitError(limitMs);
      stopWatching();
      reject(error);
      own.abort(error);
    });
    const follow = (): void => {
      timer.cancel();
      own.abort(outer.reason);
    };
    const stopWatching = (): void => {
      timer.cancel();
      offAbort(outer, follow);
    };
    if (outer.aborted) follow();
    else onAbort(outer, follow);
    void Promise.resolve(result).finally(stopWatching).then(resolve, reject);
    return promise;
  };
}

export function timeLimitError(limitMs: number): Error {
  return new Error(`The message was not finished within handlerTimeoutMs, ${limitMs} ms`);
}

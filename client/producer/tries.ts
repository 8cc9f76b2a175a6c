/**
 * The tries of one send: whether another one follows an error, and when.
 *
 * A message that could not leave, because its broker is not running or the group has no master, does
 * not use up a try. If there is no other broker, it waits a little longer each time, until the send
 * times out. Without a route it does not wait: the name server's address may be wrong.
 */
import { Failure, type FailureName, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { type Clock, NetworkError, type NetworkErrorCode } from '../../runtime/mod.ts';

const PAUSE_STEP_MS = 50;
const PAUSE_MS_MAX = 250;

/** After these refusals another broker is tried. */
const retriable: ReadonlySet<number> = new Set([
  responseCodes.SYSTEM_ERROR,
  responseCodes.SYSTEM_BUSY,
  responseCodes.SERVICE_NOT_AVAILABLE,
  responseCodes.NO_PERMISSION,
  responseCodes.TOPIC_NOT_EXIST,
  responseCodes.NO_BUYER_ID,
  responseCodes.NOT_IN_CURRENT_UNIT,
  responseCodes.GO_AWAY,
]);

/** Errors of this client which say that the message has not left. */
const unsent: ReadonlySet<string> = new Set<NetworkErrorCode | FailureName>([
  'Refused',
  'UnknownHost',
  'ServiceNotAvailable',
]);

export interface TriesOptions {
  /** Maximum number of times that the message leaves. */
  readonly triesMax: number;
  readonly timeoutMs: number;
}

export interface Situation {
  /** Whether it is known where the topic is. */
  readonly hasRoute: boolean;
  /** Whether there is another broker to try. */
  readonly mayGoElsewhere: boolean;
}

export class Tries {
  readonly #clock: Clock;
  readonly #endMs: number;
  readonly #errors: unknown[] = [];
  #left: number;

  constructor(clock: Clock, { triesMax, timeoutMs }: TriesOptions) {
    this.#clock = clock;
    this.#endMs = clock.monotonicMs() + timeoutMs;
    this.#left = triesMax;
  }

  /** Whether this try is the last one if the message leaves. */
  get isLast(): boolean {
    return this.#left <= 1;
  }

  /** The time until the send times out. */
  get leftMs(): number {
    return Math.max(1, this.#endMs - this.#clock.monotonicMs());
  }

  /** Returns the pause before the next try. If there is none, throws what the send fails with. */
  pauseAfter(error: unknown, { hasRoute, mayGoElsewhere }: Situation): number {
    this.#errors.push(error);
    const isUsedUp = !hasRoute || !isUnsent(error);
    if (isUsedUp) this.#left--;
    const longestMs = Math.min(this.#errors.length * PAUSE_STEP_MS, PAUSE_MS_MAX);
    const pauseMs = isUsedUp || mayGoElsewhere ? 0 : longestMs;
    const isInTime = this.#clock.monotonicMs() + pauseMs < this.#endMs;
    if (this.#left > 0 && isInTime && isRetriable(error)) return pauseMs;
    throw becauseOf(error, this.#errors);
  }
}

/** Whether a broker may have stored the message although its answer did not come. */
export function mayBeStored(error: unknown): boolean {
  return error instanceof NetworkError && !isUnsent(error);
}

function isUnsent(error: unknown): boolean {
  if (error instanceof NetworkError) return unsent.has(error.code);
  return error instanceof Failure && unsent.has(error.name);
}

function isRetriable(error: unknown): boolean {
  if (error instanceof NetworkError) return true;
  const isRefusal = error instanceof RemoteRefusal || error instanceof Failure;
  return isRefusal && retriable.has(error.code);
}

/** That no broker is left says little, so an earlier error of a broker becomes the cause. */
function becauseOf(last: unknown, errors: readonly unknown[]): unknown {
  const cause = errors.find((error) => !(error instanceof Failure));
  if (!(last instanceof Failure) || cause === undefined) return last;
  return new Failure(last.name, last.message, { cause });
}

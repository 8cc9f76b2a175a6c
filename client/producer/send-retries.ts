/**
 * The retry policy of one send: whether to retry after an error, and when.
 *
 * A try does not count toward `triesMax` if the message could not be sent at all. This happens if the
 * broker is not running or is at a standby site, if its group has no master, or if its key is moving. A send that only
 * one group can confirm also waits while that group changes its master.
 *
 * If there is no other broker, the send repeats these tries with growing pauses until it times out. The
 * send does not wait like this for a topic without a route, because the name server's address may be
 * wrong.
 */

import { isKeyRefusal, isStandbyRefusal, RemoteRefusal } from '../../network/remoting/mod.ts';
import {
  Failure,
  type FailureName,
  IDEMPOTENT_TOPIC_FIELD,
  responseCodes,
} from '../../protocol/mod.ts';
import { type Clock, NetworkError, type NetworkErrorCode } from '../../runtime/mod.ts';

const PAUSE_STEP_MS = 50;
const PAUSE_MS_MAX = 250;

/** After these refusals the send is repeated. Not so if the broker says that it has the message. */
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

/** Client errors that prove that the message was not sent. */
const unsent: ReadonlySet<string> = new Set<NetworkErrorCode | FailureName>([
  'Refused',
  'UnknownHost',
  'ServiceNotAvailable',
]);

export interface SendRetriesOptions {
  /** Maximum number of times that the message is sent. */
  readonly triesMax: number;
  readonly timeoutMs: number;
  /** Replaces `timeoutMs` once the send waits for the group that may have its message. */
  readonly patienceMs?: number;
}

export interface RetryContext {
  readonly hasRoute: boolean;
  /** Whether there is another broker to try. */
  readonly mayGoElsewhere: boolean;
  /** Whether an earlier try may have stored the message, and only its group can tell. */
  readonly awaitsGroup?: boolean;
  /** Whether the message was refused because its key goes to another broker group. */
  readonly isMoving?: boolean;
}

export class SendRetries {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #lastEndMs: number;
  readonly #errors: unknown[] = [];
  #left: number;
  #endMs: number;

  constructor(clock: Pick<Clock, 'monotonicMs'>, options: SendRetriesOptions) {
    const { triesMax, timeoutMs, patienceMs = timeoutMs } = options;
    const nowMs = clock.monotonicMs();
    this.#clock = clock;
    this.#endMs = nowMs + timeoutMs;
    this.#lastEndMs = nowMs + patienceMs;
    this.#left = triesMax;
  }

  /** Whether this is the last try, assuming that it reaches a broker. */
  get isLast(): boolean {
    return this.#left <= 1;
  }

  get leftMs(): number {
    return Math.max(1, this.#endMs - this.#clock.monotonicMs());
  }

  /** The timeout of the next try. It leaves time for another try, if one could follow a timeout. */
  tryMs(mayGoElsewhere: boolean, mayRepeat: boolean): number {
    const needsTime = mayRepeat && !this.isLast && this.#endMs === this.#lastEndMs;
    return mayGoElsewhere || needsTime ? this.leftMs / 2 : this.leftMs;
  }

  /** Returns the pause before the next try. If no try is left, throws the error of the send. */
  pauseAfter(error: unknown, context: RetryContext): number {
    const { hasRoute, mayGoElsewhere } = context;
    this.#errors.push(error);
    if (context.awaitsGroup === true) this.#endMs = this.#lastEndMs;
    const isUsedUp = !hasRoute || !isFree(error, context);
    if (isUsedUp) this.#left--;
    const longestMs = Math.min(this.#errors.length * PAUSE_STEP_MS, PAUSE_MS_MAX);
    const pauseMs = isUsedUp || mayGoElsewhere ? 0 : longestMs;
    const isInTime = this.#clock.monotonicMs() + pauseMs < this.#endMs;
    if (this.#left > 0 && isInTime && isRetriable(error)) return pauseMs;
    throw withEarlierCause(error, this.#errors);
  }
}

/** Whether a broker refused a repeat, because only the group of the earlier try can recognize it. */
export function isIdempotentTopicRefusal(error: unknown): boolean {
  return error instanceof RemoteRefusal && IDEMPOTENT_TOPIC_FIELD in error.answer.fields;
}

function isFree(error: unknown, { awaitsGroup, isMoving }: RetryContext): boolean {
  return isMoving === true || isUnsent(error) || (awaitsGroup === true && isBetweenMasters(error));
}

/** Whether a broker refused, with nothing stored, because its group is changing its master. */
function isBetweenMasters(error: unknown): boolean {
  if (!(error instanceof RemoteRefusal) || error.fate !== 'notStored') return false;
  const { SERVICE_NOT_AVAILABLE, SYSTEM_ERROR } = responseCodes;
  return error.code === SERVICE_NOT_AVAILABLE || error.code === SYSTEM_ERROR;
}

function isUnsent(error: unknown): boolean {
  if (isIdempotentTopicRefusal(error)) return true;
  if (error instanceof NetworkError) return unsent.has(error.code);
  return error instanceof Failure ? unsent.has(error.name) : isStandbyRefusal(error);
}

function isRetriable(error: unknown): boolean {
  if (error instanceof NetworkError) return true;
  if (isIdempotentTopicRefusal(error) || isKeyRefusal(error)) return true;
  const isRefusal = error instanceof RemoteRefusal || error instanceof Failure;
  return isRefusal && retriable.has(error.code);
}

/** Adds an earlier error as the `cause`, because "no broker is left" alone explains little. */
function withEarlierCause(last: unknown, errors: readonly unknown[]): unknown {
  const cause = errors.find((error) => !(error instanceof Failure));
  if (!(last instanceof Failure) || cause === undefined) return last;
  return new Failure(last.name, last.message, { cause });
}

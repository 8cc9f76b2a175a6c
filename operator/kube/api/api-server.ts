/**
 * Calls the API server, and retries calls where that is safe.
 *
 * A request that the server has not processed (429, or 503 with Retry-After) is always repeated. A
 * request without an answer may have been processed, so it is repeated only if it is idempotent.
 * Otherwise the next reconcile reads the state and decides again.
 */
import { backOffMs, type Clock, type Random, sleep } from '../../../runtime/mod.ts';
import { KubeError } from '../errors.ts';
import { BackPressure } from '../scheduling/back-pressure.ts';
import { type RateLimit, RateLimiter } from '../scheduling/rate-limit.ts';
import { blockOf, errorOf, isDone } from './responses.ts';
import type { ApiRequest, ApiResponse, Transport } from './transport.ts';

export interface Call {
  readonly method: ApiRequest['method'];
  readonly path: string;
  readonly body?: object | undefined;
  readonly contentType?: string;
  readonly isRepeatable: boolean;
  /** An urgent call is sent before all other calls. Used for the lease. */
  readonly isUrgent?: boolean;
  /** Timeout of each attempt. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Reports each answer to the metrics. `status` is the HTTP status, or 0 if there was no answer. */
export type OnAnswer = (method: ApiRequest['method'], status: number, durationMs: number) => void;

const TIMEOUT_MS = 20_000;
const TRIES_MAX = 4;
const RETRY = { firstMs: 200, maxMs: 800 };

/** Protects the server from an operator that calls without end because of a bug. */
const RATE_LIMIT: RateLimit = { perSecond: 200, burst: 400 };

export class ApiServer {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #transport: Transport;
  readonly #limiter: RateLimiter;
  readonly #pressure: BackPressure;
  readonly #onAnswer: OnAnswer;

  constructor(
    { clock, random }: { readonly clock: Clock; readonly random: Random },
    transport: Transport,
    onAnswer: OnAnswer = () => undefined,
  ) {
    this.#clock = clock;
    this.#random = random;
    this.#transport = transport;
    this.#limiter = new RateLimiter(clock, RATE_LIMIT);
    this.#pressure = new BackPressure(clock);
    this.#onAnswer = onAnswer;
  }

  /** Returns the JSON of the answer. `beforeEach` runs before each attempt, and throws to prevent it. */
  async call(call: Call, beforeEach: () => void = () => undefined): Promise<object> {
    const request = requestOf(call);
    for (let tries = 1; ; tries++) {
      try {
        const response = await this.#try(call, request, beforeEach);
        if (isDone(response)) return blockOf(request, response);
        throw errorOf(request, response);
      } catch (error) {
        if (!(error instanceof KubeError) || tries === TRIES_MAX) throw error;
        if (!mayRepeat(call, error)) throw error;
        await sleep(this.#clock, this.#pauseMs(tries, error), call.signal);
      }
    }
  }

  waitForCapacity(): Promise<void> {
    return this.#pressure.waitForCapacity();
  }

  async stream(request: ApiRequest, onLine: (line: string) => void): Promise<ApiResponse> {
    await this.#limiter.take(false, request.signal);
    request.signal?.throwIfAborted();
    return this.#transport.stream(request, onLine);
  }

  async #try(
    { isUrgent = false, signal }: Call,
    request: ApiRequest,
    before: () => void,
  ): Promise<ApiResponse> {
    const underway = this.#pressure.callBegins();
    try {
      await this.#limiter.take(isUrgent, signal);
      signal?.throwIfAborted();
      before();
      return await this.#send(request);
    } finally {
      this.#pressure.callEnds(underway);
    }
  }

  async #send(request: ApiRequest): Promise<ApiResponse> {
    const startMs = this.#clock.monotonicMs();
    let status = 0;
    try {
      const response = await this.#transport.send(request);
      ({ status } = response);
      return response;
    } finally {
      this.#onAnswer(request.method, status, this.#clock.monotonicMs() - startMs);
    }
  }

  #pauseMs(tries: number, { retryAfterMs = 0 }: KubeError): number {
    const pauseMs = backOffMs(RETRY, tries - 1);
    return Math.max(retryAfterMs, pauseMs + this.#random.below(pauseMs));
  }
}

function requestOf(call: Call): ApiRequest {
  const { method, path, body, contentType, timeoutMs = TIMEOUT_MS, signal } = call;
  return {
    method,
    path,
    timeoutMs,
    signal,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    ...(contentType === undefined ? {} : { contentType }),
  };
}

function mayRepeat(
  { isRepeatable, isUrgent }: Call,
  { status, reason, retryAfterMs }: KubeError,
): boolean {
  // Urgent calls are not retried: the caller decides again.
  if (isUrgent === true) return false;
  if (status === 429 || (status === 503 && retryAfterMs !== undefined)) return true;
  // A 500 without a reason is permanent: it means that an applied field is not in the schema.
  const isTransient = status === 0 || status > 500 || (status === 500 && reason !== 'Unknown');
  return isRepeatable && isTransient;
}

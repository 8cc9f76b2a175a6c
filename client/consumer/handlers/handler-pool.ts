/**
 * Runs the handlers of a consumer in the order in which their messages arrived, at most `concurrency`
 * at a time. A message of a paused topic is parked, and takes no place. For a synchronous handler, the
 * pool creates no promise.
 *
 * Bound: the callers fetch no more messages while theirs wait here.
 */
import type { Clock, Timer } from '../../../runtime/mod.ts';
import type { Pauses } from './pauses.ts';

export interface PoolParts<T> {
  readonly clock: Clock;
  readonly concurrency: number;
  readonly pauses: Pauses;
  /** Makes a message ready for its handler. Returns undefined if it is ready. Never rejects. */
  readonly prepare: (message: T) => Promise<T> | undefined;
  /** The number of started messages that only wait for `resume`. Others may use their places. */
  readonly countIdle: () => number;
}

export interface Work<T> {
  readonly messages: readonly T[];
  /** Whoever aborts it must call `giveUp`. */
  readonly signal: AbortSignal;
  /** Returns undefined if the message was finished synchronously. */
  readonly handle: (message: T) => Promise<void> | undefined;
  /** Called when no message waits for a place any more, unless all are finished by then. */
  readonly onBegun?: () => void;
}

interface Job<T> {
  readonly work: Work<T>;
  readonly end: PromiseWithResolvers<void>;
  readonly onSuccess: () => void;
  readonly onFailure: (error: unknown) => void;
  /** Those from the index `next` on wait for a place. */
  messages: readonly T[];
  next: number;
  parked: T[];
  running: number;
  grace?: { readonly timer: Timer; readonly untilMs: number };
}

export class HandlerPool<T extends { readonly topic: string }> {
  readonly #parts: PoolParts<T>;
  /** In the order of their arrival. */
  readonly #jobs = new Set<Job<T>>();
  /** The jobs with messages that wait for a place. */
  #line: Job<T>[] = [];
  #running = 0;

  constructor(parts: PoolParts<T>) {
    this.#parts = parts;
    parts.pauses.observe(() => this.#unpark());
  }

  /** Resolves when all messages are finished or given up; rejects as soon as `handle` fails for one. */
  run(work: Work<T>): Promise<void> {
    if (work.messages.length === 0 || work.signal.aborted) return Promise.resolve();
    const job: Job<T> = {
      work,
      end: Promise.withResolvers(),
      onSuccess: () => {
        this.#finish(job);
        this.startMore();
      },
      onFailure: (error) => {
        job.end.reject(error);
        job.onSuccess();
      },
      messages: work.messages,
      next: 0,
      parked: [],
      running: 0,
    };
    this.#jobs.add(job);
    this.#line.push(job);
    this.startMore();
    return job.end.promise;
  }

  /**
   * Drops the waiting messages of an aborted signal. Its handlers get `graceMs` to end. After that nobody
   * waits for them, and their places are free.
   */
  giveUp(signal: AbortSignal, graceMs: number): void {
    this.#line = this.#line.filter(({ work }) => work.signal !== signal);
    for (const job of this.#jobs) {
      if (job.work.signal !== signal) continue;
      job.next = job.messages.length;
      job.parked = [];
      if (job.running === 0) this.#end(job);
      else this.#limitGrace(job, graceMs);
    }
  }

  /** For the handlers that were given up already. */
  shortenGrace(graceMs: number): void {
    for (const job of this.#jobs) if (job.grace !== undefined) this.#limitGrace(job, graceMs);
  }

  startMore(): void {
    for (let job = this.#line[0]; job !== undefined && this.#hasRoom(); job = this.#line[0]) {
      const message = job.messages[job.next++] as T;
      const isLast = job.next === job.messages.length;
      if (isLast) this.#line.shift();
      if (this.#parts.pauses.has(message.topic)) job.parked.push(message);
      else this.#start(job, message);
      if (isLast && this.#jobs.has(job)) job.work.onBegun?.();
    }
  }

  #hasRoom(): boolean {
    const excess = this.#running - this.#parts.concurrency;
    return excess < 0 || excess < this.#parts.countIdle();
  }

  #start(job: Job<T>, message: T): void {
    this.#running++;
    job.running++;
    const running =
      this.#parts.prepare(message)?.then((ready) => this.#goOn(job, message, ready)) ??
      call(job.work, message);
    if (running === undefined) this.#finish(job);
    else void running.then(job.onSuccess, job.onFailure);
  }

  /** Parks the message as it came, because a prepared message may be much larger. */
  #goOn(job: Job<T>, message: T, ready: T): Promise<void> | undefined {
    if (job.work.signal.aborted) return undefined;
    if (!this.#parts.pauses.has(message.topic)) return call(job.work, ready);
    job.parked.push(message);
    return undefined;
  }

  #finish(job: Job<T>): void {
    // The job's grace has ended, and has freed the place.
    if (job.running === 0) return;
    this.#running--;
    const isLast = --job.running === 0 && job.next === job.messages.length;
    if (isLast && job.parked.length === 0) this.#end(job);
  }

  #end(job: Job<T>): void {
    this.#running -= job.running;
    job.running = 0;
    job.grace?.timer.cancel();
    this.#jobs.delete(job);
    job.end.resolve();
  }

  #limitGrace(job: Job<T>, graceMs: number): void {
    const { clock } = this.#parts;
    const untilMs = clock.monotonicMs() + graceMs;
    if (job.grace !== undefined && job.grace.untilMs <= untilMs) return;
    job.grace?.timer.cancel();
    const timer = clock.after(graceMs, () => {
      this.#end(job);
      this.startMore();
    });
    job.grace = { timer, untilMs };
  }

  #unpark(): void {
    for (const job of this.#jobs) {
      if (job.parked.length === 0) continue;
      job.messages = [...job.parked, ...job.messages.slice(job.next)];
      job.next = 0;
      job.parked = [];
    }
    this.#line = [...this.#jobs].filter(({ messages, next }) => next < messages.length);
    this.startMore();
  }
}

function call<T>(work: Work<T>, message: T): Promise<void> | undefined {
  try {
    return work.handle(message);
  } catch (error) {
    return Promise.reject(error as Error);
  }
}

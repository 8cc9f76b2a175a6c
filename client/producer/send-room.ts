/**
 * Limits the sends that are on their way. Further sends wait in the order of their calls, and are not
 * encoded until they start. A send's timeout begins when it starts. The wait itself fails only if no send
 * has succeeded for a whole timeout, so a burst of any size passes a cluster that works.
 *
 * The sends to a broker group that goes silent soon take all room, and then wait for that group. If another
 * group can take new sends, they are set aside and do not count any more.
 *
 * Bound: `runningSendsMax` and `runningBytesMax`, which the last send may pass, and as much that is set
 * aside. A waiting send is one small object. Only the application can bound their number, with `whenFree`.
 */
import { Failure } from '../../protocol/mod.ts';
import { type Clock, endOfTurn, NetworkError, offAbort, onAbort } from '../../runtime/mod.ts';
import { RunningTime } from './running-time.ts';
import type { SendOptions, SendSettings } from './send-options.ts';

/** Longer than the silence after which sends avoid a broker. So the avoided brokers have all sends. */
const STALL_MS = 600;

/** Running sends that count together. */
interface Load {
  count: number;
  bytes: number;
}

/** The sends between two calls of `flush`. */
interface Period {
  openCount: number;
  /** Set when a `flush` has closed the period. */
  end?: PromiseWithResolvers<void>;
}

/** One call of the application. Its starter must call `resolve` or `reject`, or throw. */
export class Ticket<I, R> {
  readonly input: I;
  readonly options: SendOptions;
  readonly start: (ticket: Ticket<I, R>) => void;
  state: 'waiting' | 'running' | 'ended' = 'waiting';
  /** Set when it starts. */
  load: Load | undefined;
  bytes = 0;
  sinceMs = 0;
  next: AnyTicket | undefined;
  period: Period | undefined;
  abort: (() => void) | undefined;
  readonly #room: SendRoom;
  readonly #resolve: (result: R) => void;
  readonly #reject: (error: unknown) => void;

  constructor(
    room: SendRoom,
    { input, options, start }: Pick<Ticket<I, R>, 'input' | 'options' | 'start'>,
    { resolve, reject }: PromiseWithResolvers<R>,
  ) {
    this.input = input;
    this.options = options;
    this.start = start;
    this.#room = room;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  resolve(result: R): void {
    this.#resolve(result);
    this.#room.leave(this, true);
  }

  reject(error: unknown): void {
    this.#reject(error);
    this.#room.leave(this, false);
  }

  follow(work: Promise<R>): void {
    work.then(
      (result) => this.resolve(result),
      (error: unknown) => this.reject(error),
    );
  }
}

// oxlint-disable-next-line typescript/no-explicit-any -- the line holds calls of every kind
type AnyTicket = Ticket<any, any>;

export class SendRoom {
  readonly time: RunningTime;
  readonly #clock: Clock;
  readonly #settings: SendSettings;
  readonly #hasDetour: () => boolean;
  #running: Load = { count: 0, bytes: 0 };
  #aside: Load = { count: 0, bytes: 0 };
  /** Since then the room is full, and no send has succeeded. */
  #stalledMs = 0;
  /** The line of waiting sends. It may still hold some that were aborted. */
  #first: AnyTicket | undefined;
  #last: AnyTicket | undefined;
  /** No send in the line has a shorter timeout. */
  #patienceMsMin = Number.POSITIVE_INFINITY;
  #progressMs = 0;
  #hasProgress = false;
  #isAdmissionDue = false;
  #free: PromiseWithResolvers<void> | undefined;
  #period: Period = { openCount: 0 };
  #flushed: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `hasDetour` tells whether new sends avoid a broker group, and go to another one. */
  constructor(clock: Clock, settings: SendSettings, hasDetour: () => boolean) {
    this.#clock = clock;
    this.#hasDetour = hasDetour;
    this.#settings = settings;
    this.time = new RunningTime(clock, () => {
      this.#setStalledAside();
      this.#expire();
      return this.#running.count + this.#aside.count > 0 || this.#first !== undefined;
    });
  }

  /** Whether a new send would wait. */
  get isFull(): boolean {
    return this.#first !== undefined || !this.#hasRoom;
  }

  /** Calls `start` when the send has room: at once, unless `isFull`. */
  enter<I, R>(input: I, options: SendOptions, start: (ticket: Ticket<I, R>) => void): Promise<R> {
    if (this.#isClosed) return Promise.reject(closed());
    if (options.signal?.aborted === true) return Promise.reject(options.signal.reason as Error);
    const outcome = Promise.withResolvers<R>();
    const ticket = new Ticket(this, { input, options, start }, outcome);
    ticket.period = this.#period;
    this.#period.openCount++;
    if (this.isFull) this.#addToLine(ticket);
    else this.#start(ticket);
    return outcome.promise;
  }

  /** Call it inside `start`, when the size of the send is known. */
  weigh(ticket: AnyTicket, bytes: number): void {
    ticket.bytes = bytes;
    this.#running.bytes += bytes;
  }

  /** Counts `work` as a running send, without waiting for room. */
  async occupy<R>(work: () => Promise<R>): Promise<R> {
    const load = this.#running;
    load.count++;
    try {
      return await work();
    } finally {
      this.#release(load, 0, true);
    }
  }

  /** Only a ticket calls it. */
  leave(ticket: AnyTicket, hasSucceeded: boolean): void {
    const { abort, load, period, state } = ticket;
    if (state === 'ended') return;
    ticket.state = 'ended';
    if (abort !== undefined) offAbort(ticket.options.signal, abort);
    if (load !== undefined) this.#release(load, ticket.bytes, hasSucceeded);
    if (period !== undefined && --period.openCount === 0) period.end?.resolve();
  }

  whenFree(): Promise<void> {
    if (this.#isClosed) return Promise.reject(closed());
    if (!this.isFull) return Promise.resolve();
    this.#free ??= Promise.withResolvers();
    return this.#free.promise;
  }

  /** Resolves when the sends so far have ended, and the application has seen their outcomes. */
  async flush(): Promise<void> {
    const period = this.#period;
    if (period.openCount > 0) {
      this.#period = { openCount: 0 };
      period.end = Promise.withResolvers();
      const ended = period.end.promise;
      this.#flushed = Promise.all([this.#flushed, ended]).then(() => endOfTurn(this.#clock));
    }
    await this.#flushed;
  }

  /** Refuses new sends, and waits for the others. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#free?.reject(closed());
    await this.flush();
  }

  get #hasRoom(): boolean {
    const { runningBytesMax, runningSendsMax } = this.#settings;
    return this.#running.count < runningSendsMax && this.#running.bytes < runningBytesMax;
  }

  #addToLine(ticket: AnyTicket): void {
    const { signal } = ticket.options;
    ticket.sinceMs = this.time.monotonicMs();
    this.#patienceMsMin = Math.min(this.#patienceMsMin, this.#patienceOf(ticket));
    this.#link(ticket);
    if (signal === undefined) return;
    ticket.abort = () => ticket.reject(signal.reason);
    onAbort(signal, ticket.abort);
  }

  #link(ticket: AnyTicket): void {
    if (this.#last === undefined) this.#first = ticket;
    else this.#last.next = ticket;
    this.#last = ticket;
  }

  #start(ticket: AnyTicket): void {
    if (ticket.abort !== undefined) offAbort(ticket.options.signal, ticket.abort);
    ticket.state = 'running';
    ticket.load = this.#running;
    this.#running.count++;
    try {
      ticket.start(ticket);
    } catch (error) {
      ticket.reject(error);
    }
  }

  #release(load: Load, bytes: number, hasSucceeded: boolean): void {
    load.count--;
    load.bytes -= bytes;
    this.#hasProgress ||= hasSucceeded;
    this.#planAdmission();
  }

  #setStalledAside(): void {
    const nowMs = this.time.monotonicMs();
    if (this.#hasProgress || !this.isFull) this.#stalledMs = nowMs;
    if (nowMs - this.#stalledMs < STALL_MS || this.#aside.count > 0 || !this.#hasDetour()) return;
    [this.#aside, this.#running] = [this.#running, this.#aside];
    this.#stalledMs = nowMs;
    this.#planAdmission();
  }

  #planAdmission(): void {
    if (this.#isAdmissionDue || (this.#first ?? this.#free) === undefined) return;
    this.#isAdmissionDue = true;
    // Not at once: a send could then overtake one that this turn's input has just given its route.
    this.#clock.endOfTurn(() => this.#admit());
  }

  #admit(): void {
    for (let ticket = this.#first; ticket !== undefined && this.#hasRoom; ticket = this.#first) {
      this.#first = ticket.next;
      ticket.next = undefined;
      if (this.#first === undefined) this.#last = undefined;
      if (ticket.state === 'waiting') this.#start(ticket);
    }
    this.#isAdmissionDue = false;
    if (this.isFull) return;
    this.#free?.resolve();
    this.#free = undefined;
  }

  /** Rejects the sends that have waited for their whole timeout since the last success. */
  #expire(): void {
    const nowMs = this.time.monotonicMs();
    if (this.#hasProgress) this.#progressMs = nowMs;
    this.#hasProgress = false;
    if (nowMs - this.#progressMs < this.#patienceMsMin) return;
    const error = noRoom();
    let ticket = this.#first;
    this.#first = this.#last = undefined;
    this.#patienceMsMin = Number.POSITIVE_INFINITY;
    while (ticket !== undefined) {
      const { next } = ticket;
      const patienceMs = this.#patienceOf(ticket);
      ticket.next = undefined;
      if (nowMs - Math.max(ticket.sinceMs, this.#progressMs) >= patienceMs) ticket.reject(error);
      if (ticket.state === 'waiting') {
        this.#link(ticket);
        this.#patienceMsMin = Math.min(this.#patienceMsMin, patienceMs);
      }
      ticket = next;
    }
  }

  #patienceOf({ options }: AnyTicket): number {
    return options.timeoutMs ?? this.#settings.patienceMs;
  }
}

function closed(): Failure {
  return new Failure('IllegalOperation', 'Cannot send: the producer is closed');
}

function noRoom(): NetworkError {
  const reason = 'the producer is full, and no send has succeeded within the timeout';
  return new NetworkError('TimedOut', `Cannot send: ${reason}; the message is not stored`);
}

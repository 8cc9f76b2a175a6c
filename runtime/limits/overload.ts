/**
 * Limits how long sends wait for a server that has no time for them. All protocols use this one rule.
 *
 * Most sends wait where the server cannot see them: in the buffers of sockets, and in the client. So the
 * wait of a connection's input is counted from when the connection was last read to its end.
 *
 * That time alone proves nothing. A client with a fixed number of sends in flight may keep its socket
 * full for ever, although each send waits only a moment. So the server goes on serving such a
 * connection, but holds its answers back. The input of that client then ends, and it gets its answers.
 * If the input still does not end, it is *late*. Its sends are refused until it has been read to its end.
 *
 * A server that has seen late input is *overloaded* for a while, and allows only a short wait. It serves
 * and refuses in turns, and a connection that it reads to the end in time is never refused.
 *
 * A client of HTTP/1 opens a connection for each send that waits, so its queue is the listener's backlog.
 * The proof is the same: new connections are not read until the backlog ends (`ConnectionBursts`). If it
 * does not end, the first send of a new connection may be late (`network/grpc/http1/session.ts`).
 *
 * Only waits for the server's own thread count. Waits for a disk, a replica or a tenant's share do not.
 */
import type { Clock } from '../clock.ts';
import { READ_BYTES_MAX } from '../network.ts';

/** Answers are held back when input has not ended for this time. */
export const SUSPECT_MS = 250;
/** RocketMQ's clients wait 3 s. The rest is for `SUSPECT_MS`, the turns after a proof, and the store. */
export const WAIT_MS_MAX = 1000;
const OVERLOADED_WAIT_MS_MAX = 250;
/** How long a server counts as overloaded. After `RENEWAL_MS`, one connection must prove it again. */
const OVERLOADED_MS = 5000;
const RENEWAL_MS = 2000;
/** A longer step of the clock is a pause of the process, and counts only this much. */
const STEP_MS_MAX = 200;
/** Input that arrives faster than it can be refused is served again after this time. */
const REFUSING_MS_MAX = 2000;
/** More answers are not held back, because the client would reach a limit of its protocol. */
const HELD_SENDS_MAX = 8192;
/** A turn can be long, so the wait is also checked after this many sends. */
const SENDS_A_CHECK = 32;
/** TLS hides the size of reads. A turn that brings this much may have left more in the socket. */
const TLS_TURN_BYTES = 1024 * 1024;

/** The text of a refusal, in every protocol. */
export const OVERLOAD_REASON = 'Cannot send now: the server is overloaded';

export interface InputSource {
  readonly hasTls: boolean;
  /** Whether the connection is not read now, because other connections have their turn. */
  readonly isInLine: boolean;
  /** Called when `InputWait.holdsAnswers` has become false. */
  releaseAnswers(): void;
}

/** What the connections of one process share. Its times are those of `nowMs`. */
export class Overload {
  /** The connection that gets the full limit, to show whether the overload lasts. */
  prover: InputWait | undefined;

  readonly #clock: Pick<Clock, 'monotonicMs' | 'endOfTurn'>;
  readonly #onRefused: (count: number) => void;
  readonly #watched = new Set<InputWait>();
  #readMs = 0;
  #pausedMs = 0;
  /** When input was last proved to be late, on the monotonic clock. */
  #provedMs = Number.NEGATIVE_INFINITY;
  #turnStartMs = 0;
  #isInTurn = false;
  #refusals = 0;

  /** `onRefused` is called at most once in a turn. */
  constructor(clock: Pick<Clock, 'monotonicMs' | 'endOfTurn'>, onRefused: (count: number) => void) {
    this.#clock = clock;
    this.#onRefused = onRefused;
  }

  /** The time without the pauses of the process. */
  nowMs(): number {
    const readMs = this.#clock.monotonicMs();
    this.#pausedMs += Math.max(0, readMs - this.#readMs - STEP_MS_MAX);
    this.#readMs = readMs;
    return readMs - this.#pausedMs;
  }

  /** Input that is read in this turn has waited at least since this time. */
  get turnStartMs(): number {
    this.#beginTurn();
    return this.#turnStartMs;
  }

  /** Whether a send that has certainly waited since `sinceMs` must be refused. Counts the refusal. */
  refuses(sinceMs: number): boolean {
    const waitedMs = this.nowMs() - sinceMs;
    if (!this.provesLate(waitedMs) && !this.isTooLongNow(waitedMs)) return false;
    this.countRefusal();
    return true;
  }

  /** Only the full limit proves an overload. Otherwise the short limit would never end. */
  provesLate(waitedMs: number): boolean {
    if (waitedMs <= WAIT_MS_MAX) return false;
    this.#provedMs = this.#readMs;
    return true;
  }

  get isOverloaded(): boolean {
    return this.#readMs - this.#provedMs < OVERLOADED_MS;
  }

  isTooLongNow(waitedMs: number): boolean {
    return waitedMs > OVERLOADED_WAIT_MS_MAX && this.isOverloaded;
  }

  get needsProver(): boolean {
    const isDue = this.#readMs - this.#provedMs >= RENEWAL_MS;
    return isDue && this.isOverloaded && this.prover === undefined;
  }

  countRefusal(): void {
    this.#refusals++;
    this.#beginTurn();
  }

  /** Checks `wait` at the end of each turn, until its input has ended. */
  watch(wait: InputWait): void {
    this.#watched.add(wait);
    this.#beginTurn();
  }

  #beginTurn(): void {
    if (this.#isInTurn) return;
    this.#isInTurn = true;
    this.#turnStartMs = this.nowMs();
    this.#clock.endOfTurn(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    if (this.#refusals > 0) this.#onRefused(this.#refusals);
    this.#refusals = 0;
    this.#isInTurn = false;
    if (this.#watched.size === 0) return;
    const nowMs = this.nowMs();
    for (const wait of this.#watched) if (!wait.endTurn(nowMs)) this.#watched.delete(wait);
    // Only a further turn shows whether more input comes.
    if (this.#watched.size > 0) this.#beginTurn();
  };
}

/** The wait of one connection's input. While the server keeps up with it, this reads no clock. */
export class InputWait {
  /** While this is true, the connection must send no answers. */
  holdsAnswers = false;

  readonly #overload: Overload;
  readonly #source: InputSource;
  /** `behind`: the input has not ended since `#sinceMs`. `proving`: no answers have left since then. */
  #state: 'current' | 'behind' | 'proving' | 'late' = 'current';
  #sinceMs = 0;
  /** The sends since `#sinceMs`. */
  #sends = 0;
  /** The input since the last check, and the size of its last read. */
  #bytes = 0;
  #lastReadBytes = 0;
  #wasInLine = false;

  constructor(overload: Overload, source: InputSource) {
    this.#overload = overload;
    this.#source = source;
  }

  get isLate(): boolean {
    return this.#state === 'late';
  }

  noteRead(bytes: number): void {
    this.#bytes += bytes;
    this.#lastReadBytes = bytes;
    if (this.#state === 'current' && this.#mayHaveMore) this.#fallBehind();
  }

  /** Call this when `InputSource.isInLine` becomes true. */
  noteInLine(): void {
    this.#wasInLine = true;
    if (this.#state === 'current') this.#fallBehind();
  }

  /** Call this once for each send that expects an answer. Counts the refusal. */
  refuses(): boolean {
    if (this.#state === 'current') return false;
    if (++this.#sends % SENDS_A_CHECK === 0) this.#advance(this.#overload.nowMs());
    if (this.holdsAnswers && this.#sends > HELD_SENDS_MAX) this.#release();
    if (this.isLate) this.#overload.countRefusal();
    return this.isLate;
  }

  /** Returns whether input may still wait. */
  endTurn(nowMs: number): boolean {
    const { isInLine } = this.#source;
    const hasRead = this.#bytes > 0;
    const hasEnded = hasRead ? !this.#mayHaveMore : !this.#wasInLine && !isInLine;
    this.#bytes = 0;
    this.#wasInLine = isInLine;
    // If the last input still waits in line, its wait begins now.
    if (hasEnded) this.#enter(isInLine ? 'behind' : 'current', nowMs);
    else this.#advance(nowMs);
    return this.#state !== 'current';
  }

  get #mayHaveMore(): boolean {
    if (this.#source.hasTls) return this.#wasInLine || this.#bytes >= TLS_TURN_BYTES;
    return this.#lastReadBytes >= READ_BYTES_MAX;
  }

  #fallBehind(): void {
    this.#enter('behind', this.#overload.nowMs());
    this.#overload.watch(this);
  }

  #advance(nowMs: number): void {
    const overload = this.#overload;
    const waitedMs = nowMs - this.#sinceMs;
    if (this.#state === 'late') {
      if (waitedMs > REFUSING_MS_MAX) this.#enter('behind', nowMs);
    } else if (this.#state === 'proving') {
      const isTooLong = overload.prover !== this && overload.isTooLongNow(waitedMs);
      if (overload.provesLate(waitedMs) || isTooLong) this.#enter('late', nowMs);
    } else if (overload.needsProver) {
      this.#beginProof(nowMs);
      overload.prover = this;
    } else if (overload.isTooLongNow(waitedMs)) this.#enter('late', nowMs);
    else if (waitedMs > SUSPECT_MS) this.#beginProof(nowMs);
  }

  #beginProof(nowMs: number): void {
    this.#enter('proving', nowMs);
    this.holdsAnswers = true;
  }

  #enter(state: 'current' | 'behind' | 'proving' | 'late', nowMs: number): void {
    this.#state = state;
    this.#sinceMs = nowMs;
    this.#sends = 0;
    if (this.#overload.prover === this) this.#overload.prover = undefined;
    if (this.holdsAnswers) this.#release();
  }

  #release(): void {
    this.holdsAnswers = false;
    this.#source.releaseAnswers();
  }
}

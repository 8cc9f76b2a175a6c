/**
 * Long polling: pulls that found no message wait here, per queue, until messages arrive or their
 * time is up.
 *
 * New messages in a queue wake its pulls once, at the end of the turn; thousands with filters take
 * several turns. Deadlines are kept in a coarse timer wheel with a single timer, which runs only while pulls wait. The number and the memory of
 * waiting pulls are bounded; further pulls are answered at once.
 */
import { assert, type Clock, type Timer } from '../../runtime/mod.ts';
import { type FilterKind, FilterTurns } from '../filters/filter-turns.ts';

const TICK_MS = 100;
const SLOTS = 512;
/** So many pulls may wait for the end of one turn. */
export const TURN_PULLS_MAX = 256;

/** The consume queue that a pull waits for. The store owns it, but does not use `waiters`. */
export interface PolledQueue {
  waiters: unknown;
}

export abstract class HeldPull {
  readonly queue: PolledQueue;
  readonly deadlineMs: number;
  /** Used by the timer wheel: the neighbours in the slot, and the slot. */
  next: HeldPull | undefined = undefined;
  previous: HeldPull | undefined = undefined;
  slot = -1;
  /** Its index among the waiters of its queue. */
  place = -1;

  constructor(queue: PolledQueue, deadlineMs: number) {
    this.queue = queue;
    this.deadlineMs = deadlineMs;
  }

  abstract get connection(): object;
  /** Whether the client no longer needs an answer. */
  abstract get isAbandoned(): boolean;
  abstract get filter(): FilterKind;
  /**
   * Called when the queue has new messages. Answers if one of them matches, otherwise returns
   * false.
   */
  abstract attempt(): boolean;
  /** Answers with the messages found so far, even if there are none. */
  abstract giveUp(): void;
  /** Counts its memory until `release`. Returns false if there is none. */
  abstract reserve(): boolean;
  abstract release(): void;
}

export class LongPolling {
  readonly #clock: Clock;
  readonly #heldMax: number;
  readonly #slots: (HeldPull | undefined)[] = Array.from({ length: SLOTS }, () => undefined);
  readonly #filtering: FilterTurns<HeldPull>;
  readonly #schedule: () => void;
  readonly #ofTurn: HeldPull[] = [];
  #timer: Timer | undefined;
  /** The last processed tick. */
  #tick = 0;
  #held = 0;
  #isStopped = false;

  /** `schedule` requests a call of `endTurn`. */
  constructor(clock: Clock, heldMax: number, schedule: () => void) {
    this.#schedule = schedule;
    this.#clock = clock;
    this.#heldMax = heldMax;
    this.#filtering = new FilterTurns(clock, (pull) => {
      if (pull.isAbandoned || pull.attempt()) this.#leave(pull);
    });
  }

  get freePlaces(): number {
    return this.#heldMax - this.#held;
  }

  get held(): number {
    return this.#held;
  }

  /**
   * Returns false if too many pulls wait or the broker is stopping; the pull must then be answered
   * now.
   */
  hold(pull: HeldPull): boolean {
    if (this.#isStopped || this.#held >= this.#heldMax || !pull.reserve()) return false;
    const waiters = waitersOf(pull.queue);
    pull.place = waiters?.length ?? 0;
    if (waiters === undefined) pull.queue.waiters = [pull];
    else waiters.push(pull);
    this.#start();
    this.#insert(pull);
    return true;
  }

  /** Like `hold`, for a pull that has messages: it is answered at the end of this turn. */
  holdForTurn(pull: HeldPull): boolean {
    if (this.#isStopped || this.#ofTurn.length >= TURN_PULLS_MAX) return false;
    this.#ofTurn.push(pull);
    this.#schedule();
    return true;
  }

  /** Called when the queues have got the messages of this turn. */
  endTurn(): void {
    if (this.#ofTurn.length === 0) return;
    for (const pull of this.#ofTurn.splice(0)) if (!pull.isAbandoned) pull.giveUp();
  }

  /** Called once a turn for each queue with new messages. */
  onArrival(queue: PolledQueue): void {
    const waiters = waitersOf(queue);
    if (waiters === undefined) return;
    queue.waiters = undefined;
    const kept: HeldPull[] = [];
    for (const pull of waiters) {
      if (pull.isAbandoned || (pull.filter === 'none' && pull.attempt())) this.#remove(pull);
      else pull.place = kept.push(pull) - 1;
    }
    if (kept.length > 0) {
      queue.waiters = [...kept];
      for (const pull of kept) {
        if (pull.filter !== 'none') this.#filtering.add(pull, pull.filter, queue);
      }
    }
    this.#rest();
  }

  /** Checks all waiting pulls again. */
  wakeAll(): void {
    const queues = new Set<PolledQueue>();
    for (const first of this.#slots) {
      for (let pull = first; pull !== undefined; pull = pull.next) queues.add(pull.queue);
    }
    for (const queue of queues) this.onArrival(queue);
  }

  /** Answers the pulls that wait on these connections. It looks at all pulls. */
  giveUpOn(connections: ReadonlySet<object>): void {
    const found: HeldPull[] = [];
    for (const first of this.#slots) {
      for (let pull = first; pull !== undefined; pull = pull.next) {
        if (connections.has(pull.connection)) found.push(pull);
      }
    }
    for (const pull of found) this.#expire(pull);
    this.#rest();
  }

  /** Answers all waiting pulls and accepts no more. Called when the broker stops. */
  giveUpAll(): void {
    this.#isStopped = true;
    this.endTurn();
    for (const first of this.#slots) {
      for (let pull = first; pull !== undefined; pull = pull.next) {
        pull.queue.waiters = undefined;
        this.#filtering.delete(pull, pull.queue);
        if (!pull.isAbandoned) pull.giveUp();
        this.#held--;
      }
    }
    this.#slots.fill(undefined);
    this.#rest();
  }

  #start(): void {
    if (this.#timer !== undefined) return;
    this.#tick = Math.floor(this.#clock.monotonicMs() / TICK_MS);
    this.#timer = this.#clock.every(TICK_MS, () => this.#advance());
  }

  #rest(): void {
    if (this.#held > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #advance(): void {
    const now = this.#clock.monotonicMs();
    const until = Math.min(Math.floor(now / TICK_MS), this.#tick + SLOTS);
    for (; this.#tick < until; this.#tick++) {
      let pull = this.#slots[(this.#tick + 1) % SLOTS];
      while (pull !== undefined) {
        const next: HeldPull | undefined = pull.next;
        if (pull.isAbandoned || pull.deadlineMs <= now) this.#expire(pull);
        pull = next;
      }
    }
    this.#rest();
  }

  #expire(pull: HeldPull): void {
    this.#leave(pull);
    if (!pull.isAbandoned) pull.giveUp();
  }

  #leave(pull: HeldPull): void {
    this.#remove(pull);
    // The last waiter takes its place, because thousands may expire in one turn.
    const waiters = waitersOf(pull.queue);
    assert(waiters?.[pull.place] === pull, 'a held pull among the waiters of its queue');
    const last = waiters.pop() as HeldPull;
    last.place = pull.place;
    if (last !== pull) waiters[last.place] = last;
    if (waiters.length === 0) pull.queue.waiters = undefined;
  }

  /** A deadline further away than one turn of the wheel is checked once in each turn. */
  #insert(pull: HeldPull): void {
    const tick = Math.max(this.#tick + 1, Math.ceil(pull.deadlineMs / TICK_MS));
    const slot = tick % SLOTS;
    const first = this.#slots[slot];
    pull.slot = slot;
    pull.next = first;
    if (first !== undefined) first.previous = pull;
    this.#slots[slot] = pull;
    this.#held++;
  }

  #remove(pull: HeldPull): void {
    const { next, previous } = pull;
    if (previous === undefined) this.#slots[pull.slot] = next;
    else previous.next = next;
    if (next !== undefined) next.previous = previous;
    pull.next = undefined;
    pull.previous = undefined;
    this.#filtering.delete(pull, pull.queue);
    pull.release();
    this.#held--;
  }
}

function waitersOf(queue: PolledQueue): HeldPull[] | undefined {
  // Only this file writes the field.
  return queue.waiters as HeldPull[] | undefined;
}

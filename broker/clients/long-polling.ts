/**
 * Wakes held pulls (`clients/held-requests.ts`). Each queue has a list of its waiting pulls.
 *
 * New messages in a queue wake its pulls once, at the end of the turn. Waking thousands of pulls with
 * filters takes several turns.
 */
import { assert } from '../../runtime/mod.ts';
import { type FilterKind, FilterTurns } from './filters/filter-turns.ts';
import { HeldRequest, HeldRequests, type HoldingParts } from './held-requests.ts';

/** Deadlines are rounded up to a multiple of this, so that many pulls share a timer and a turn. */
const DEADLINE_STEP_MS = 100;
export const TURN_PULLS_MAX = 256;

/** The consume queue that a pull waits for. The store owns the queue, but never uses `waiters`. */
export interface PolledQueue {
  waiters: unknown;
}

export abstract class HeldPull extends HeldRequest {
  readonly queue: PolledQueue;
  readonly deadlineMs: number;
  /** The pull's index among the waiters of its queue. */
  place = -1;

  constructor(queue: PolledQueue, deadlineMs: number) {
    super();
    this.queue = queue;
    this.deadlineMs = deadlineMs;
  }

  abstract get filter(): FilterKind;
  /** Answers the pull if a new message of its queue matches. Returns false if none matches. */
  abstract attempt(): boolean;
  abstract onReleased(): void;
}

export class LongPolling {
  readonly held: HeldRequests<HeldPull>;
  readonly #filtering: FilterTurns<HeldPull>;
  readonly #schedule: () => void;
  readonly #ofTurn: HeldPull[] = [];
  #isStopped = false;

  /** The `schedule` callback must arrange a call of `endTurn`. */
  constructor(parts: HoldingParts, heldMax: number, schedule: () => void) {
    this.#schedule = schedule;
    const remove = (pull: HeldPull): void => this.#remove(pull);
    this.held = new HeldRequests(parts, () => heldMax, remove);
    this.#filtering = new FilterTurns(parts.clock, (pull) => this.#attempt(pull));
  }

  /** Returns false if there is no room or the broker is stopping; the pull must be answered now. */
  hold(pull: HeldPull, tenant?: object): boolean {
    const untilMs = Math.ceil(pull.deadlineMs / DEADLINE_STEP_MS) * DEADLINE_STEP_MS;
    if (this.#isStopped || !this.held.hold(pull, untilMs, tenant)) return false;
    const waiters = waitersOf(pull.queue);
    pull.place = waiters?.length ?? 0;
    if (waiters === undefined) pull.queue.waiters = [pull];
    else waiters.push(pull);
    return true;
  }

  /** Holds a pull that has found messages until the end of this turn. Returns false like `hold`. */
  holdForTurn(pull: HeldPull): boolean {
    if (this.#isStopped || this.#ofTurn.length >= TURN_PULLS_MAX) return false;
    this.#ofTurn.push(pull);
    this.#schedule();
    return true;
  }

  /** Answers the pulls of `holdForTurn`. Called after this turn's messages are in their queues. */
  endTurn(): void {
    if (this.#ofTurn.length === 0) return;
    for (const pull of this.#ofTurn.splice(0)) pull.giveUp();
  }

  /** Called once a turn for each queue with new messages. */
  onArrival(queue: PolledQueue): void {
    const waiters = waitersOf(queue);
    if (waiters === undefined) return;
    for (const pull of waiters.slice()) {
      if (pull.filter === 'none') this.#attempt(pull);
      else if (pull.isHeld) this.#filtering.add(pull, pull.filter, queue);
    }
  }

  wakeAll(): void {
    for (const queue of new Set(this.held.all().map((pull) => pull.queue))) this.onArrival(queue);
  }

  /** Answers all waiting pulls and accepts no more. Called when the broker stops. */
  giveUpAll(): void {
    this.#isStopped = true;
    this.endTurn();
    this.held.giveUpAll();
  }

  /** Checks `isHeld`, because answering an earlier pull may have closed this pull's connection. */
  #attempt(pull: HeldPull): void {
    if (pull.isHeld && pull.attempt()) this.held.release(pull);
  }

  #remove(pull: HeldPull): void {
    // Move the last waiter into the gap. This must be O(1), as thousands may expire in one turn.
    const waiters = waitersOf(pull.queue);
    assert(waiters?.[pull.place] === pull, 'a held pull among the waiters of its queue');
    const last = waiters.pop() as HeldPull;
    last.place = pull.place;
    if (last !== pull) waiters[last.place] = last;
    if (waiters.length === 0) pull.queue.waiters = undefined;
    this.#filtering.delete(pull, pull.queue);
    pull.onReleased();
  }
}

function waitersOf(queue: PolledQueue): HeldPull[] | undefined {
  // The cast is safe, because only this file writes the field.
  return queue.waiters as HeldPull[] | undefined;
}

/**
 * What the clients of a soak have sent and received. It holds only the messages that are on their way,
 * and one number for each queue, so it does not grow with the time.
 */

/** An acknowledged message is lost if it has not come this long after it was due. */
export const DELIVERY_MS_MAX = 90_000;
/** How far the clocks of two processes may differ. */
const SKEW_MS = 5;

export const problems = ['lost', 'skipped', 'unwanted', 'early'] as const;
export type Problem = (typeof problems)[number];

interface Awaited {
  readonly dueMs: number;
  isAcknowledged: boolean;
}

export class Ledger {
  /** By kind of message. */
  readonly acknowledged: Record<string, number> = {};
  readonly found: Record<Problem, number> = { lost: 0, skipped: 0, unwanted: 0, early: 0 };
  readonly #onProblem: (text: string) => void;
  readonly #awaited = new Map<string, Awaited>();
  /** The highest position that each sequence has reached. */
  readonly #reached = new Map<string, number>();

  constructor(onProblem: (text: string) => void) {
    this.#onProblem = onProblem;
  }

  get awaitedCount(): number {
    return this.#awaited.size;
  }

  /** Call it before the send, because the delivery can come before the acknowledgement. */
  expect(name: string, dueMs: number): void {
    this.#awaited.set(name, { dueMs, isAcknowledged: false });
  }

  acknowledge(kind: string, name: string): void {
    this.acknowledged[kind] = (this.acknowledged[kind] ?? 0) + 1;
    const awaited = this.#awaited.get(name);
    if (awaited !== undefined) awaited.isAcknowledged = true;
  }

  /** After a failed send the message may come or not. */
  forget(name: string): void {
    this.#awaited.delete(name);
  }

  deliver(name: string, nowMs: number): void {
    const earlyMs = (this.#awaited.get(name)?.dueMs ?? 0) - nowMs;
    if (earlyMs > SKEW_MS) this.report('early', `${name}, by ${earlyMs} ms`);
    this.#awaited.delete(name);
  }

  /** The positions of a sequence begin at 0. They may come again, but none may be left out. */
  reach(sequence: string, position: number): void {
    const reached = this.#reached.get(sequence) ?? -1;
    if (position > reached + 1) this.report('skipped', `${sequence}: ${position} after ${reached}`);
    this.#reached.set(sequence, Math.max(reached, position));
  }

  reportOverdue(nowMs: number): void {
    for (const [name, { dueMs, isAcknowledged }] of this.#awaited) {
      if (!isAcknowledged || nowMs - dueMs < DELIVERY_MS_MAX) continue;
      this.#awaited.delete(name);
      this.report('lost', `${name}, due at ${new Date(dueMs).toISOString()}`);
    }
  }

  report(problem: Problem, text: string): void {
    this.found[problem]++;
    this.#onProblem(`${problem}: ${text}`);
  }
}

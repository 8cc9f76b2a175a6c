/** A clock whose turns a test ends itself, to count how much work each turn has. */
import type { Clock } from '../../runtime/mod.ts';

/** More rounds than any chain of promises in one turn needs. */
const PROMISE_ROUNDS = 20;

export class Turns {
  nowMs = 0;
  /** The test adds to this for each piece of work. */
  work = 0;
  readonly #waiting: (() => void)[] = [];
  readonly clock = {
    monotonicMs: () => this.nowMs,
    wallMs: () => this.nowMs,
    endOfTurn: (run: () => void) => void this.#waiting.push(run),
  } as Clock;

  /** Runs `begin` and then turns until nothing waits. Returns the work of each turn. */
  async count(begin: () => unknown, betweenTurns = (): void => undefined): Promise<number[]> {
    const counts: number[] = [];
    for (let runs = [begin]; runs.length > 0; runs = this.#waiting.splice(0)) {
      this.work = 0;
      for (const run of runs) run();
      for (let round = 0; round < PROMISE_ROUNDS; round++) await Promise.resolve();
      counts.push(this.work);
      betweenTurns();
    }
    return counts;
  }
}

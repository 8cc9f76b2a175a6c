/**
 * Brokers that messages should avoid: brokers that could not be reached, until they answer again,
 * and brokers that have running calls and have not answered for a while. An unreachable broker is
 * checked with a separate request, so that no message is needed to find out.
 *
 * Bound: the brokers to which calls failed. A broker that no route has any more is forgotten.
 */
import { RemoteRefusal } from '../../remoting/mod.ts';
import { type Clock, NetworkError, type Timer } from '../../runtime/mod.ts';

/** Longer than any answer of a healthy broker takes, shorter than a sender wants to wait. */
const SILENCE_MS = 500;
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 1_000;

export interface BrokerQuestions {
  /** Whether a route has a broker at `address`. */
  isWanted(address: string): boolean;
  /** Sends any request to the broker; returns whether it answers. */
  answers(address: string): Promise<boolean>;
}

/** The running calls to one broker. */
interface Debt {
  calls: number;
  /** When the broker last answered, or was first asked if it has not answered yet. */
  heardMs: number;
}

export class DoubtfulBrokers {
  readonly #clock: Clock;
  readonly #questions: BrokerQuestions;
  readonly #debts = new Map<string, Debt>();
  /** Unreachable brokers, with the timer of the next check. */
  readonly #lost = new Map<string, Timer>();
  #isClosed = false;

  constructor(clock: Clock, questions: BrokerQuestions) {
    this.#clock = clock;
    this.#questions = questions;
  }

  has(address: string): boolean {
    if (this.#lost.has(address)) return true;
    const debt = this.#debts.get(address);
    return debt !== undefined && this.#clock.monotonicMs() - debt.heardMs > SILENCE_MS;
  }

  /** Resolves and rejects like `call`, and learns from the result. */
  async during<T>(address: string, call: Promise<T>): Promise<T> {
    const debt = this.#debts.get(address) ?? { calls: 0, heardMs: this.#clock.monotonicMs() };
    this.#debts.set(address, debt);
    debt.calls++;
    try {
      const result = await call;
      this.#hear(address, debt);
      return result;
    } catch (error) {
      if (error instanceof RemoteRefusal) this.#hear(address, debt);
      this.#blame(address, error);
      throw error;
    } finally {
      debt.calls--;
      if (debt.calls === 0) this.#debts.delete(address);
    }
  }

  /** The same for requests without an answer. A successful send proves nothing. */
  async unanswered(address: string, leaving: Promise<void>): Promise<void> {
    try {
      await leaving;
    } catch (error) {
      this.#blame(address, error);
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#lost.values()) timer.cancel();
    this.#lost.clear();
  }

  #hear(address: string, debt: Debt): void {
    debt.heardMs = this.#clock.monotonicMs();
    this.#find(address);
  }

  #find(address: string): void {
    this.#lost.get(address)?.cancel();
    this.#lost.delete(address);
  }

  #blame(address: string, error: unknown): void {
    if (error instanceof NetworkError) this.#lose(address, PAUSE_MS_MIN);
  }

  #lose(address: string, pauseMs: number): void {
    if (this.#isClosed || this.#lost.has(address)) return;
    const timer = this.#clock.after(pauseMs, () => void this.#askAgain(address, pauseMs));
    this.#lost.set(address, timer);
  }

  async #askAgain(address: string, pauseMs: number): Promise<void> {
    if (!this.#questions.isWanted(address)) {
      this.#find(address);
      return;
    }
    const asked = this.#lost.get(address);
    const isThere = await this.#questions.answers(address);
    // Meanwhile a message may have been accepted, and another one may have failed.
    if (this.#lost.get(address) !== asked) return;
    this.#find(address);
    if (!isThere) this.#lose(address, Math.min(pauseMs * 2, PAUSE_MS_MAX));
  }
}

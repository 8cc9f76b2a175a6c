/**
 * Chooses how long to wait for the answer of a process. Waiting delays other work, so a process
 * that did not answer last time gets a shorter timeout until it answers again. Every tenth call
 * gets the full timeout, because the process may only have become slow.
 */

const TIMEOUT_MS = 2_000;
const SHORT_TIMEOUT_MS = 500;
const FULL_EVERY = 10;
/** Maximum number of unresponsive processes that are tracked. The oldest entry is dropped first. */
const SILENT_MAX = 1_000;

export class AnswerTimeouts {
  /** For each address, the number of consecutive calls that got no answer. */
  readonly #silences = new Map<string, number>();

  timeoutMsFor(address: string): number {
    const silences = this.#silences.get(address) ?? 0;
    return silences % FULL_EVERY === 0 ? TIMEOUT_MS : SHORT_TIMEOUT_MS;
  }

  onAnswer(address: string): void {
    this.#silences.delete(address);
  }

  onTimeout(address: string): void {
    this.#silences.set(address, (this.#silences.get(address) ?? 0) + 1);
    if (this.#silences.size <= SILENT_MAX) return;
    for (const first of this.#silences.keys()) {
      this.#silences.delete(first);
      return;
    }
  }
}

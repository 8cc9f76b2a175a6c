/**
 * A rate-limited warning, for events that a peer can cause at any rate. It is logged at most once
 * per `PERIOD_MS`, with the number of events in between. Metrics count the events elsewhere.
 */
import type { Facts } from './log.ts';
import type { Runtime } from './runtime.ts';

const PERIOD_MS = 10_000;

export class SampledWarning {
  readonly #runtime: Pick<Runtime, 'clock' | 'log'>;
  readonly #sentence: string;
  #nextMs = Number.NEGATIVE_INFINITY;
  #unlogged = 0;

  constructor(runtime: Pick<Runtime, 'clock' | 'log'>, sentence: string) {
    this.#runtime = runtime;
    this.#sentence = sentence;
  }

  /** The log entry has the `facts` of the latest event. */
  raise(facts: Facts): void {
    this.#unlogged++;
    const nowMs = this.#runtime.clock.monotonicMs();
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + PERIOD_MS;
    this.#runtime.log.warn(this.#sentence, { times: this.#unlogged, ...facts });
    this.#unlogged = 0;
  }
}

/**
 * Tracks the brokers that sends should avoid. A broker is avoided if it is unreachable, if it could not
 * make a message safe, or if its pending calls have had no answer for a while. An unreachable broker is
 * probed until it answers again. The probe is a separate request, so that no message is put at risk.
 *
 * Bound: the brokers to which calls failed. A broker that has left all routes is forgotten.
 */
import { isStoredUnsafely, RemoteRefusal } from '../../network/remoting/mod.ts';
import { type Clock, NetworkError, type Timer } from '../../runtime/mod.ts';

/** A broker is avoided after this long without an answer. A healthy broker answers sooner. */
const SILENCE_MS = 500;
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 1_000;
/** A broker is avoided for this long after it could not make a message safe. No probe can test that. */
const UNSAFE_MS = 5000;

export interface BrokerProbe {
  isWanted(address: string): boolean;
  answers(address: string): Promise<boolean>;
}

interface OpenCalls {
  count: number;
  /** When the broker last answered. If it has not answered yet, when the first call was sent. */
  lastAnswerMs: number;
}

export class BrokerFaults {
  readonly #clock: Clock;
  readonly #probe: BrokerProbe;
  readonly #openCalls = new Map<string, OpenCalls>();
  /** Unreachable brokers, with the timer of the next check. */
  readonly #unreachable = new Map<string, Timer>();
  #isClosed = false;

  constructor(clock: Clock, probe: BrokerProbe) {
    this.#clock = clock;
    this.#probe = probe;
  }

  isUnreachable(address: string): boolean {
    return this.#unreachable.has(address);
  }

  isFaulty(address: string): boolean {
    if (this.#unreachable.has(address)) return true;
    const open = this.#openCalls.get(address);
    return open !== undefined && this.#clock.monotonicMs() - open.lastAnswerMs > SILENCE_MS;
  }

  async trackCall<T>(address: string, call: Promise<T>): Promise<T> {
    const open = this.#openCalls.get(address) ?? {
      count: 0,
      lastAnswerMs: this.#clock.monotonicMs(),
    };
    this.#openCalls.set(address, open);
    open.count++;
    try {
      const result = await call;
      this.#onAnswer(address, open);
      return result;
    } catch (error) {
      if (error instanceof RemoteRefusal) this.#onAnswer(address, open);
      this.#onError(address, error);
      throw error;
    } finally {
      open.count--;
      if (open.count === 0) this.#openCalls.delete(address);
    }
  }

  /** Like `trackCall` for oneway requests, whose success does not prove that the broker is alive. */
  async trackOneway<T>(address: string, sending: Promise<T>): Promise<T> {
    try {
      return await sending;
    } catch (error) {
      this.#onError(address, error);
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#unreachable.values()) timer.cancel();
    this.#unreachable.clear();
  }

  #onAnswer(address: string, open: OpenCalls): void {
    open.lastAnswerMs = this.#clock.monotonicMs();
    this.#markReachable(address);
  }

  #markReachable(address: string): void {
    this.#unreachable.get(address)?.cancel();
    this.#unreachable.delete(address);
  }

  #onError(address: string, error: unknown): void {
    if (error instanceof NetworkError) this.#markUnreachable(address, PAUSE_MS_MIN);
    else if (isStoredUnsafely(error)) this.#markUnreachable(address, UNSAFE_MS);
  }

  #markUnreachable(address: string, pauseMs: number): void {
    if (this.#isClosed || this.#unreachable.has(address)) return;
    const timer = this.#clock.after(pauseMs, () => void this.#probeAgain(address, pauseMs));
    this.#unreachable.set(address, timer);
  }

  async #probeAgain(address: string, pauseMs: number): Promise<void> {
    if (!this.#probe.isWanted(address)) {
      this.#markReachable(address);
      return;
    }
    const timer = this.#unreachable.get(address);
    const isAlive = await this.#probe.answers(address);
    // Ignore the probe's result if a send has changed the broker's state in the meantime.
    if (this.#unreachable.get(address) !== timer) return;
    this.#markReachable(address);
    if (!isAlive) this.#markUnreachable(address, Math.min(pauseMs * 2, PAUSE_MS_MAX));
  }
}

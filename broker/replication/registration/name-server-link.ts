/**
 * Registers this broker with one name server. The first registration has all topics. After that, the
 * link sends changed topics at once, and a part of the topic table every period. After a broken
 * connection or a failed attempt, the link sends all topics again.
 *
 * Only one attempt runs at a time; later changes go with the next attempt. Name servers do not know
 * each other, so each has its own link, and no link waits for another.
 */
import {
  type Address,
  AssertionError,
  backOffMs,
  type Clock,
  formatAddress,
  type Log,
  NetworkError,
  type Random,
  type Timer,
} from '../../../runtime/mod.ts';

const RETRY_MS_MIN = 200;
const RETRY_MS_MAX = 10_000;
/**
 * Maximum delay between attempts to reach a name server. It is short, because a restarted name server
 * serves routes without this broker until the next attempt.
 */
const RECONNECT_MS_MAX = 1000;

/** What to register: the named topics, all topics, or the next part of the topic table (`some`). */
export type Scope = ReadonlySet<string> | 'all' | 'some';

export type Register = (scope: Scope) => Promise<void>;

export interface LinkParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly register: Register;
  readonly periodMs: number;
  readonly onRegistered: () => void;
  /** Nothing is registered while this returns true. Call `refresh` when it turns false. */
  readonly isHeld?: (() => boolean) | undefined;
}

export class NameServerLink {
  readonly address: Address;
  readonly #parts: LinkParts;
  /** The topics that must still be registered; undefined if the name server is up to date. */
  #pending: Set<string> | 'all' | undefined = 'all';
  #failures = 0;
  #isBusy = false;
  #timer: Timer | undefined;
  #isStopped = false;
  isRegistered = false;

  constructor(address: Address, parts: LinkParts) {
    this.address = address;
    this.#parts = parts;
  }

  start(): void {
    this.#attempt();
  }

  changed(topics: Iterable<string>): void {
    const pending = (this.#pending ??= new Set<string>());
    if (pending !== 'all') for (const topic of topics) pending.add(topic);
    // After a failure, the retry registers all topics.
    if (this.#failures === 0) this.#attempt();
  }

  /** Registers all topics again, for example because the name server has restarted. */
  refresh(): void {
    this.#pending = 'all';
    if (this.#failures === 0) this.#attempt();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #attempt(): void {
    if (this.#isBusy || this.#isStopped || this.#parts.isHeld?.() === true) return;
    this.#timer?.cancel();
    const scope = this.#pending ?? 'some';
    this.#pending = undefined;
    this.#isBusy = true;
    void this.#parts.register(this.isRegistered ? scope : 'all').then(
      () => this.#succeeded(),
      (error: unknown) => this.#failed(error),
    );
  }

  #succeeded(): void {
    const { log, onRegistered, clock, periodMs } = this.#parts;
    this.#isBusy = false;
    this.#failures = 0;
    if (!this.isRegistered) {
      this.isRegistered = true;
      log.info('Registered with a name server', { nameServer: formatAddress(this.address) });
      onRegistered();
    }
    if (this.#isStopped) return;
    if (this.#pending !== undefined) this.#attempt();
    else this.#timer = clock.after(periodMs, () => this.#attempt());
  }

  #failed(error: unknown): void {
    if (error instanceof AssertionError) throw error;
    const { log, clock, random } = this.#parts;
    this.#isBusy = false;
    this.#pending = 'all';
    this.#failures++;
    if (this.#isStopped) return;
    const maxMs = error instanceof NetworkError ? RECONNECT_MS_MAX : RETRY_MS_MAX;
    const boundMs = backOffMs({ firstMs: RETRY_MS_MIN, maxMs }, this.#failures);
    // The delay is random, so that brokers that lost the name server together do not retry together.
    const delayMs = boundMs / 2 + random.below(boundMs / 2);
    if (this.#failures === 1) {
      const nameServer = formatAddress(this.address);
      log.warn('Cannot register with a name server: trying again', {
        nameServer,
        error: loggable(error),
      });
    }
    this.isRegistered = false;
    this.#timer = clock.after(delayMs, () => this.#attempt());
  }
}

/** Omits the stack of a network error, because the name server may just not have started yet. */
function loggable(error: unknown): unknown {
  return error instanceof NetworkError ? error.message : error;
}

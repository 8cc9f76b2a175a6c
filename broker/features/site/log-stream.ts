/**
 * The standby's end of the link between two sites. The log comes through the port for clients, so the
 * primary needs no additional address. The standby limits the rate by delaying its reads. A low rate
 * never causes a timeout; only a silent primary does.
 */
import type { RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, NO_BODY } from '../../../protocol/mod.ts';
import {
  type Address,
  type Clock,
  type Connection,
  type ConnectionEvents,
  sleep,
  type Timer,
} from '../../../runtime/mod.ts';
import { reasonOf } from '../../replication/link.ts';
import type { SitePath } from '../../replication/upstream.ts';
import type { SiteParts } from './parts.ts';

/** Maximum number of copied bytes that the standby's replicas have not confirmed yet. */
const UNCONFIRMED_BYTES_MAX = 16 * 1024 * 1024;
/** A practically infinite timeout, for requests on a connection that heartbeats already monitor. */
export const UNLIMITED_MS = 2 ** 31 - 1;
/**
 * Time between reminders: requests that tell the primary that a copy is still running. After each
 * request, the primary keeps its compacted queues and its log unchanged for 20 s.
 */
const REMINDER_MS = 5000;

type ClientOf = (use: 'requests' | 'log') => RemotingClient;

export class LogStream implements SitePath {
  readonly #parts: SiteParts;
  readonly #clientOf: ClientOf;
  readonly #limit: LinkLimit;
  #fetchCount = 0;
  #fetchedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: SiteParts, clientOf: ClientOf) {
    this.#parts = parts;
    this.#clientOf = clientOf;
    this.#limit = new LinkLimit(parts.runtime.clock, parts.config);
  }

  get client(): RemotingClient {
    return this.#clientOf('requests');
  }

  /** Whether the log or the compacted topics are being copied. */
  get isCopying(): boolean {
    const { replica, runtime } = this.#parts;
    const hasFetched = runtime.clock.monotonicMs() - this.#fetchedMs < REMINDER_MS;
    return replica.isCopying || this.#fetchCount > 0 || hasFetched;
  }

  dial(address: Address, events: ConnectionEvents): Promise<Connection> {
    const { code } = brokerRequests.OPEN_LOG_STREAM;
    return this.#clientOf('log').upgrade(address, { code }, (it) => this.#throttle(it, events));
  }

  readonly fetchCompacted: SitePath['fetchCompacted'] = async (ask, header, requireWanted) => {
    const { config, runtime } = this.#parts;
    // A reminder asks for no records. If it times out and no bytes arrive, the connection is closed.
    const reminder = { topic: '', ...header, offset: Number.MAX_SAFE_INTEGER };
    const remind = (): void => void ask(reminder, config.haHousekeepingInterval).catch(reasonOf);
    const timer = runtime.clock.every(REMINDER_MS, remind);
    this.#fetchCount++;
    try {
      const body = await ask(header, UNLIMITED_MS);
      for (this.#limit.count(body.length); this.#limit.isExceeded; requireWanted()) {
        await sleep(runtime.clock, this.#limit.checkMs);
      }
      this.#fetchedMs = runtime.clock.monotonicMs();
      return body;
    } finally {
      this.#fetchCount--;
      timer.cancel();
    }
  };

  #throttle(stream: Connection, events: ConnectionEvents): ConnectionEvents {
    const { replica, runtime, store } = this.#parts;
    const limit = this.#limit;
    let timer: Timer | undefined;
    const mustWait = (): boolean =>
      limit.isExceeded ||
      replica.isHandingOver ||
      store.appendedEnd - Math.max(store.confirmOffset, store.minOffset) > UNCONFIRMED_BYTES_MAX;
    const check = (): void => {
      timer = mustWait() ? runtime.clock.after(limit.checkMs, check) : undefined;
      if (timer === undefined) stream.resume();
      // Simulate activity to avoid a timeout: the rate limit causes this silence, not the primary.
      else if (limit.isExceeded) events.onData(NO_BODY);
    };
    return {
      onData(bytes) {
        limit.count(bytes.length);
        events.onData(bytes);
        if (timer !== undefined || !mustWait()) return;
        stream.pause();
        timer = runtime.clock.after(limit.checkMs, check);
      },
      onDrain: () => events.onDrain(),
      onClose(error) {
        timer?.cancel();
        events.onClose(error);
      },
    };
  }
}

/** After a quiet period, a burst may have as many bytes as the limit allows in this time. */
const BURST_MS = 100;
const CHECK_MS = { min: 5, max: 500 };

type Config = { readonly otherSiteBytesPerSecond: number };

/** Enforces `otherSiteBytesPerSecond` over all connections. A new limit applies at once. */
class LinkLimit {
  readonly #clock: Clock;
  readonly #config: Config;
  #excessBytes = 0;
  #countedMs = 0;

  constructor(clock: Clock, config: Config) {
    this.#clock = clock;
    this.#config = config;
  }

  count(bytes: number): void {
    const nowMs = this.#clock.monotonicMs();
    const perMs = this.#bytesPerMs;
    const left = this.#excessBytes - (nowMs - this.#countedMs) * perMs;
    this.#excessBytes = perMs === 0 ? 0 : Math.max(left, -BURST_MS * perMs) + bytes;
    this.#countedMs = nowMs;
  }

  get isExceeded(): boolean {
    this.count(0);
    return this.#excessBytes > 0;
  }

  get checkMs(): number {
    const ms = this.isExceeded ? Math.ceil(this.#excessBytes / this.#bytesPerMs) : 0;
    return Math.max(CHECK_MS.min, Math.min(ms, CHECK_MS.max));
  }

  get #bytesPerMs(): number {
    return this.#config.otherSiteBytesPerSecond / 1000;
  }
}

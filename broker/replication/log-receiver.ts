/**
 * The slave's side of replication: copies the master's log byte by byte. A record is stored when it
 * is complete, and reported to the master when it is written.
 */
import {
  type Address,
  type Clock,
  type Connection,
  type ConnectionEvents,
  DiskError,
  formatAddress,
  type Log,
  type Network,
  NetworkError,
  type Timer,
} from '../../runtime/mod.ts';
import { type MessageStore, StoreError } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { MasterProtocol, OnTransfer } from './protocols.ts';
import { ReceivedLog, type StoredLog } from './received-log.ts';

const DIAL_MS = 3000;
const TICK_MS = 1000;
/** Short, because senders may be waiting for this replica. */
const RETRY_MS = 50;
const RETRY_MS_MAX = 1000;
/** Delay before the next attempt if this log does not match the master's. */
const REFUSED_RETRY_MS = 10_000;
/** RocketMQ's own replicas take no larger frames. */
export const FRAME_BYTES_MAX = 4 * 1024 * 1024;

export interface LogReceiverParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly network: Network;
  readonly config: BrokerConfig;
  /** Called before each connection; false: this log and the master's do not belong together. */
  readonly prepare: () => Promise<boolean>;
  /** Called for each connection. */
  readonly protocol: () => MasterProtocol;
  readonly store: StoredLog & Pick<MessageStore, 'commit' | 'write' | 'writtenEnd'>;
}

export class LogReceiver {
  readonly #parts: LogReceiverParts;
  #master: Address | undefined;
  #link: Link | undefined;
  #timer: Timer | undefined;
  #isDialling = false;
  #retryMs = 0;
  /** Number of attempts in which the master sent nothing. */
  #failures = 0;

  constructor(parts: LogReceiverParts) {
    this.#parts = parts;
  }

  /** Sets the address of the master's replication port; undefined if there is no master. */
  follow(master: Address | undefined): void {
    const isSame = master && this.#master && formatAddress(master) === formatAddress(this.#master);
    if (isSame === true || master === this.#master) return;
    this.#master = master;
    this.#failures = 0;
    this.#retryMs = 0;
    this.#link?.end('there is another master');
    if (this.#timer !== undefined) this.#tick();
  }

  start(): void {
    this.#timer = this.#parts.clock.every(TICK_MS, () => this.#tick());
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#link?.end('this broker is no longer a slave');
  }

  /** Undefined if there is no connection to the master. */
  get connection(): MasterConnection | undefined {
    if (this.#link === undefined || this.#master === undefined) return undefined;
    const { silentMs, unreportedMs, bytesInSecond } = this.#link;
    return { master: formatAddress(this.#master), silentMs, unreportedMs, bytesInSecond };
  }

  #tick(): void {
    const { clock, config } = this.#parts;
    if (this.#link !== undefined) {
      this.#link.tick(config.haSendHeartbeatInterval, config.haHousekeepingInterval);
      return;
    }
    if (this.#master === undefined || this.#isDialling) return;
    if (clock.monotonicMs() < this.#retryMs) return;
    this.#isDialling = true;
    void this.#dial(this.#master).then(() => {
      this.#isDialling = false;
    });
  }

  async #dial(master: Address): Promise<void> {
    const { log, network } = this.#parts;
    const facts = { master: formatAddress(master) };
    const link = new Link(this.#parts, (reason) => {
      if (this.#link === link) this.#link = undefined;
      if (link.hasReceived) this.#failures = 0;
      log.warn('Lost the master', { ...facts, reason });
      // A master that sends nothing has refused this log.
      if (this.#master !== master) this.#tryAgain(0);
      else if (link.hasReceived) this.#tryAgainSoon();
      else this.#tryAgain(REFUSED_RETRY_MS);
    });
    try {
      if (!(await this.#parts.prepare())) {
        this.#tryAgain(REFUSED_RETRY_MS);
        return;
      }
      const connection = await network.dial(master, link, DIAL_MS);
      if (this.#timer === undefined || this.#master !== master) {
        connection.destroy();
        return;
      }
      this.#link = link;
      link.begin(connection);
      log.info('Follows the log of the master', facts);
    } catch (error) {
      if (!(error instanceof NetworkError || error instanceof DiskError)) throw error;
      this.#tryAgainSoon();
    }
  }

  #tryAgainSoon(): void {
    this.#tryAgain(Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** this.#failures));
    this.#failures++;
  }

  #tryAgain(delayMs: number): void {
    const { clock } = this.#parts;
    this.#retryMs = clock.monotonicMs() + delayMs;
    // Timers may run a moment early.
    clock.after(delayMs + 1, () => {
      if (this.#timer !== undefined) this.#tick();
    });
  }
}

export interface MasterConnection extends LinkFacts {
  /** The address from which the log comes. */
  readonly master: string;
}

interface LinkFacts {
  /** Time since the last bytes from the master. */
  readonly silentMs: number;
  /** Time since the last report to the master. */
  readonly unreportedMs: number;
  /** Bytes of the log that came in the last second. */
  readonly bytesInSecond: number;
}

/** One connection to a master. */
class Link implements ConnectionEvents, LinkFacts {
  readonly #parts: LogReceiverParts;
  readonly #onEnd: (reason: string) => void;
  /** Whether the master has sent anything. */
  hasReceived = false;
  readonly #protocol: MasterProtocol;
  #connection: Connection | undefined;
  readonly #received: ReceivedLog;
  readonly #take: OnTransfer;
  /** Bytes were received in this turn. */
  #isFresh = false;
  #reported = -1;
  #reason = 'the connection broke';
  #lastReadMs: number;
  #lastWriteMs = 0;
  bytesInSecond = 0;
  #endAtTick: number;

  constructor(parts: LogReceiverParts, onEnd: (reason: string) => void) {
    this.#parts = parts;
    this.#onEnd = onEnd;
    this.#protocol = parts.protocol();
    this.#received = new ReceivedLog(parts.store);
    this.#take = (...transfer) => this.#received.take(...transfer);
    this.#lastReadMs = parts.clock.monotonicMs();
    this.#endAtTick = parts.store.writtenEnd;
  }

  get silentMs(): number {
    return this.#parts.clock.monotonicMs() - this.#lastReadMs;
  }

  get unreportedMs(): number {
    return this.#parts.clock.monotonicMs() - this.#lastWriteMs;
  }

  begin(connection: Connection): void {
    this.#connection = connection;
    const { handshake } = this.#protocol;
    if (handshake !== undefined) connection.write(handshake);
    this.#report();
  }

  end(reason: string): void {
    this.#reason = reason;
    this.#settle();
    this.#connection?.destroy();
  }

  /** Called every second. */
  tick(heartbeatMs: number, silentMsMax: number): void {
    const nowMs = this.#parts.clock.monotonicMs();
    const { writtenEnd } = this.#parts.store;
    this.bytesInSecond = writtenEnd - this.#endAtTick;
    this.#endAtTick = writtenEnd;
    if (nowMs - this.#lastReadMs > silentMsMax) this.end('it is silent');
    else if (nowMs - this.#lastWriteMs >= heartbeatMs) this.#report();
  }

  onData(bytes: Buffer): void {
    const { clock } = this.#parts;
    this.#lastReadMs = clock.monotonicMs();
    this.hasReceived = true;
    // One turn may read many times: all of that is written and reported once.
    if (!this.#isFresh) clock.endOfTurn(() => this.#settle());
    this.#isFresh = true;
    try {
      this.#protocol.read(bytes, this.#take);
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof DiskError)) throw error;
      this.end(error.message);
    }
  }

  /** Writes what was received. When the broker changes its role, this must happen at once. */
  #settle(): void {
    if (!this.#isFresh) return;
    this.#isFresh = false;
    const { store } = this.#parts;
    store.write();
    // Report first: senders may be waiting for it, while queues and index are not urgent.
    if (store.writtenEnd > this.#reported) this.#report();
    store.commit();
  }

  onDrain(): void {}

  onClose(): void {
    this.#connection = undefined;
    this.#settle();
    this.#onEnd(this.#reason);
  }

  #report(): void {
    if (!this.#protocol.isReady) return;
    this.#reported = this.#parts.store.writtenEnd;
    this.#lastWriteMs = this.#parts.clock.monotonicMs();
    this.#connection?.write(this.#protocol.report(this.#reported));
  }
}

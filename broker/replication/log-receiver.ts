/**
 * The slave's side of replication: keeps a connection to the master (`master-link.ts`), and connects
 * again when it ends.
 */
import { responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import {
  type Address,
  DiskError,
  formatAddress,
  type Log,
  type Network,
  NetworkError,
  SampledWarning,
  type Timer,
} from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { type MasterConnection, MasterLink, type MasterLinkParts } from './master-link.ts';

const DIAL_MS = 3000;
const TICK_MS = 1000;
/** Short, because senders may be waiting for this replica. */
const RETRY_MS = 50;
const RETRY_MS_MAX = 1000;
/** Delay before the next attempt if this log does not match the master's. */
const REFUSED_RETRY_MS = 10_000;
/** RocketMQ's own replicas take no larger frames. */
export const FRAME_BYTES_MAX = 4 * 1024 * 1024;

export interface LogReceiverParts extends MasterLinkParts {
  readonly log: Log;
  readonly dial: Network['dial'];
  readonly config: BrokerConfig;
  /**
   * Called before each connection; false: this log and the master's do not belong together. It must
   * change nothing once `isWanted` returns false.
   */
  readonly prepare: (isWanted: () => boolean) => Promise<boolean>;
}

export class LogReceiver {
  readonly #parts: LogReceiverParts;
  readonly #refusals: SampledWarning;
  #master: Address | undefined;
  #link: MasterLink | undefined;
  #timer: Timer | undefined;
  /** The attempt to connect. One to a former master may still wait for its timeout. */
  #attempt: object | undefined;
  #retryMs = 0;
  /** Number of attempts in which the master sent nothing. */
  #failures = 0;

  constructor(parts: LogReceiverParts) {
    this.#parts = parts;
    this.#refusals = new SampledWarning(parts, 'The master refuses this replica');
  }

  /** Sets the address of the master's replication port; undefined if there is no master. */
  follow(master: Address | undefined): void {
    const isSame = master && this.#master && formatAddress(master) === formatAddress(this.#master);
    if (isSame === true || master === this.#master) return;
    this.#master = master;
    this.reconnect();
  }

  /** Ends the connection or the attempt to connect, and begins again. */
  reconnect(): void {
    this.#attempt = undefined;
    this.#failures = 0;
    this.#retryMs = 0;
    this.#link?.replace();
    if (this.#timer !== undefined) this.#tick();
  }

  start(): void {
    this.#timer = this.#parts.clock.every(TICK_MS, () => this.#tick());
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#attempt = undefined;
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
    if (this.#master === undefined || this.#attempt !== undefined) return;
    if (clock.monotonicMs() < this.#retryMs) return;
    const attempt = {};
    this.#attempt = attempt;
    const isWanted = (): boolean => this.#attempt === attempt;
    void this.#dial(this.#master, isWanted).then(() => {
      if (isWanted()) this.#attempt = undefined;
    });
  }

  async #dial(master: Address, isWanted: () => boolean): Promise<void> {
    const { log, dial } = this.#parts;
    const facts = { master: formatAddress(master) };
    const link = new MasterLink(this.#parts, (reason) => {
      if (this.#link === link) this.#link = undefined;
      if (link.hasReceived) this.#failures = 0;
      log.warn('Lost the master', { ...facts, reason });
      if (link.isReplaced) this.#tryAgain(0);
      else if (link.isRefused) this.#tryAgain(REFUSED_RETRY_MS);
      else this.#tryAgainSoon();
    });
    try {
      const isPrepared = await this.#parts.prepare(isWanted);
      if (!isWanted()) return;
      if (!isPrepared) {
        this.#tryAgain(REFUSED_RETRY_MS);
        return;
      }
      const connection = await dial(master, link, DIAL_MS);
      if (!isWanted()) {
        connection.destroy();
        return;
      }
      this.#link = link;
      link.begin(connection);
      log.info('Follows the log of the master', facts);
    } catch (error) {
      const isTheirs = error instanceof NetworkError || error instanceof RemoteRefusal;
      if (!isTheirs && !(error instanceof DiskError)) throw error;
      if (error instanceof RemoteRefusal && error.code === responseCodes.INVALID_PARAMETER) {
        this.#refusals.raise({ reason: error.message });
      }
      if (isWanted()) this.#tryAgainSoon();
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

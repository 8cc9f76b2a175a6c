/** The master's side of replication: the connected replicas, and how much of the log each has. */
import type {
  Clock,
  Connection,
  ConnectionEvents,
  Listener,
  Log,
  Network,
  Timer,
} from '../../runtime/mod.ts';
import { formatAddress, NetworkError, SampledWarning } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { CLOSED, LogSender, type SentLog } from './log-sender.ts';
import type { ReplicaProtocol } from './protocols.ts';
import { NO_TICKET, type Offer, type ReplicaGate } from './replica-gate.ts';

const TICK_MS = 1000;
/** Connections that do not follow the log yet. One more replaces the oldest. */
const NEWCOMERS_MAX = 32;
const REFUSED: ConnectionEvents = { onData() {}, onDrain() {}, onClose() {} };
const NO_PORT = 'Cannot listen for replicas: this broker has none until `haListenPort` is free';

export interface ReplicasParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly network: Network;
  readonly gate: ReplicaGate;
  readonly config: BrokerConfig;
  readonly store: SentLog;
  /** How much of the log replicas may get. */
  readonly sendableEnd: () => number;
  /** Called for each connection. */
  readonly protocol: () => ReplicaProtocol;
  /** A replica has reported the end of its log. */
  readonly onReport: () => void;
  /** A replica has disconnected. */
  readonly onEnd: () => void;
}

/** The state of one replica, for operators. */
export interface ReplicaFacts {
  readonly address: string;
  /** Bytes that it lacks. */
  readonly behindBytes: number;
  readonly replicaEnd: number;
  readonly nextOffset: number;
  /** Bytes of the log that it was sent in the last second. */
  readonly bytesInSecond: number;
}

/** A slave that is fewer bytes behind counts as in sync: RocketMQ's `haMaxGapNotInSync`. */
const GAP_BYTES_MAX = 256 * 1024 * 1024;

export function isInSync({ behindBytes, replicaEnd }: ReplicaFacts): boolean {
  return replicaEnd >= 0 && behindBytes < GAP_BYTES_MAX;
}

export class Replicas {
  readonly #parts: ReplicasParts;
  readonly #senders = new Set<LogSender>();
  readonly #strangers: SampledWarning;
  readonly #noPort: SampledWarning;
  #listener: Promise<Listener | undefined> | undefined;
  #held: Listener | undefined;
  #isPortTaken = false;
  #timer: Timer | undefined;

  constructor(parts: ReplicasParts) {
    this.#parts = parts;
    this.#strangers = new SampledWarning(parts, CLOSED);
    this.#noPort = new SampledWarning(parts, NO_PORT);
  }

  /**
   * Takes the port until `releasePort`, for a broker that can be elected at any time. Rejects with a
   * `NetworkError` if it is in use.
   */
  async holdPort(): Promise<void> {
    this.#held = await this.#open();
  }

  async releasePort(): Promise<void> {
    await this.#held?.close();
  }

  /**
   * What a replica needs to connect. Only now is a port that was taken tried again: a broker without
   * replicas must not take it from a neighbour that restarts.
   */
  offer(isForBroker: boolean): Offer {
    if (this.#isPortTaken && this.#listener !== undefined) this.#listener = this.#listen();
    return this.#parts.gate.offer(isForBroker);
  }

  start(): void {
    const { clock, config, gate } = this.#parts;
    if (this.#held === undefined) this.#listener ??= this.#listen();
    this.#timer = clock.every(TICK_MS, () => {
      for (const sender of this.#senders) {
        if (gate.isNoLongerTolerated(sender.connection)) sender.end(NO_TICKET);
        else sender.tick(config.haSendHeartbeatInterval, config.haHousekeepingInterval);
      }
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    void this.#listener?.then((listener) => listener?.close());
    this.#listener = undefined;
    this.#parts.gate.closeOpenings();
    for (const sender of this.#senders) sender.end('this broker is no longer their master');
  }

  /** The log has grown. */
  send(): void {
    for (const sender of this.#senders) sender.send();
  }

  /** Tells the confirm offset to the replicas that have got no frame for `idleMs`. */
  announce(confirmOffset: number, idleMs: number): void {
    const sinceMs = this.#parts.clock.monotonicMs() - idleMs;
    for (const sender of this.#senders) sender.announce(confirmOffset, sinceMs);
  }

  /** The connected replicas still need the log from here on; infinite if there are none. */
  neededFrom(): number {
    const needed = [...this.#senders].map((sender) => sender.neededFrom);
    return Math.min(Number.POSITIVE_INFINITY, ...needed);
  }

  /** The log offset that at least `copies` replicas have reached; 0 if fewer are connected. */
  heldBy(copies: number): number {
    if (copies <= 0) return Number.POSITIVE_INFINITY;
    let reached = 0;
    for (const { replicaEnd } of this.#senders) {
      if (replicaEnd > reached && this.#countHolders(replicaEnd) >= copies) reached = replicaEnd;
    }
    return reached;
  }

  countInSync(): number {
    return this.#countHolders(Math.max(0, this.#parts.store.writtenEnd - GAP_BYTES_MAX + 1));
  }

  #countHolders(offset: number): number {
    let count = 0;
    for (const { replicaEnd } of this.#senders) if (replicaEnd >= offset) count++;
    return count;
  }

  /** The end of the log of the replica with this id; 0 if it is not connected. */
  endOf(replicaId: number): number {
    let end = 0;
    // If a replica has two connections, the newer one counts: the older is about to close.
    for (const sender of this.#senders) if (sender.replicaId === replicaId) end = sender.replicaEnd;
    return end;
  }

  /** The end of the log of each replica that has sent its id. */
  ends(): Map<number, number> {
    const ends = new Map<number, number>();
    for (const { replicaId, replicaEnd } of this.#senders) {
      // If a replica has two connections, the newer one counts: the older is about to close.
      if (replicaId !== undefined) ends.set(replicaId, replicaEnd);
    }
    return ends;
  }

  facts(): ReplicaFacts[] {
    const { writtenEnd } = this.#parts.store;
    return [...this.#senders].map(({ replica, replicaEnd, nextOffset, bytesInSecond }) => ({
      address: replica,
      behindBytes: writtenEnd - Math.max(0, replicaEnd),
      replicaEnd,
      nextOffset,
      bytesInSecond,
    }));
  }

  /** Makes the replicas that do not follow the log yet connect again. */
  dropNewcomers(): void {
    for (const sender of this.#newcomers()) sender.end('it can follow the log now');
  }

  #newcomers(): LogSender[] {
    return [...this.#senders].filter(({ nextOffset }) => nextOffset < 0);
  }

  #makeRoom(): void {
    const newcomers = this.#newcomers();
    const [oldest] = newcomers;
    if (oldest === undefined || newcomers.length < NEWCOMERS_MAX) return;
    this.#senders.delete(oldest);
    oldest.end(`${NEWCOMERS_MAX} connections have not begun to follow the log`);
  }

  #add(connection: Connection): LogSender {
    const { clock, config, log, onEnd, onReport, protocol, sendableEnd, store } = this.#parts;
    this.#makeRoom();
    const sender = new LogSender(connection, {
      clock,
      log,
      strangers: this.#strangers,
      store,
      sendableEnd,
      protocol: protocol(),
      fileBytes: config.mappedFileSizeCommitLog,
      frameBytes: () => config.haTransferBatchSize,
      onReport,
      onEnd: () => {
        this.#senders.delete(sender);
        onEnd();
      },
    });
    this.#senders.add(sender);
    return sender;
  }

  /** If the port is taken, the broker continues without it: most brokers have no replicas. */
  async #listen(): Promise<Listener | undefined> {
    const { bindAddress: host, haListenPort: port } = this.#parts.config;
    this.#isPortTaken = false;
    try {
      return await this.#open();
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      this.#isPortTaken = true;
      this.#noPort.raise({ address: formatAddress({ host, port }), reason: error.message });
      return undefined;
    }
  }

  #open(): Promise<Listener> {
    const { config, gate, network } = this.#parts;
    return network.listen({ host: config.bindAddress, port: config.haListenPort }, (connection) => {
      const isMaster = this.#timer !== undefined;
      if (isMaster) return gate.accept(connection, (admitted) => this.#add(admitted));
      connection.destroy();
      return REFUSED;
    });
  }
}

/** The master's side of replication: the connected replicas, and how much of the log each has. */
import type { Address, Connection, ConnectionEvents, Listener, Timer } from '../../runtime/mod.ts';
import { formatAddress, NetworkError, SampledWarning } from '../../runtime/mod.ts';
import { type LinkParts, PULSE_MS } from './link.ts';
import { LogSender, type SenderOwner } from './log-sender.ts';
import { REPLICA_PACE, STANDBY_PACE } from './pacing.ts';
import { reachedBy } from './quorum.ts';
import { NO_TICKET, ReplicaGate } from './replica-gate.ts';

/** Maximum number of connections that do not copy the log yet. At the limit, the oldest is closed. */
const NEWCOMERS_MAX = 32;
/** Maximum connections from the standby: one from its leader, and some from former leaders. */
const OTHER_SITE_MAX = 4;
const REFUSED: ConnectionEvents = { onData() {}, onDrain() {}, onClose() {} };
const BY_SENDER = { endOf: ({ replicaEnd }: LogSender) => replicaEnd };
const CLOSED = 'Closed the connection of a replica';
const NO_PORT = 'Cannot listen for replicas: this broker has none until `haListenPort` is free';

export class Replicas {
  /** Oldest first. If a replica has two connections, the newer one counts; the older will soon close. */
  senders: readonly LogSender[] = [];
  /** The connections of a standby. They get only confirmed records, and no producer waits for them. */
  #ofOtherSite: readonly LogSender[] = [];
  readonly #parts: LinkParts;
  readonly #owner: SenderOwner;
  readonly #gate: ReplicaGate;
  readonly #noPort: SampledWarning;
  #listener: Promise<Listener | undefined> | undefined;
  /** Set while the port is closing. A broker that is elected again may start during that time. */
  #closing: Promise<void> | undefined;
  /** The hosts of brokers that run 0.3.0. The oldest of more than `NEWCOMERS_MAX` is dropped. */
  #olderHosts: readonly string[] = [];
  #isPortHeld = false;
  #isPortTaken = false;
  #timer: Timer | undefined;

  constructor(parts: LinkParts, owner: Omit<SenderOwner, 'isBanned' | 'onEnd' | 'pace'>) {
    this.#parts = parts;
    this.#gate = new ReplicaGate(parts);
    this.#noPort = new SampledWarning(parts.runtime, NO_PORT);
    // Rate-limit this warning: anybody can open any number of connections that never copy the log.
    const strangers = new SampledWarning(parts.runtime, CLOSED);
    const onEnd = (sender: LogSender, reason?: string): void => {
      this.senders = this.senders.filter((other) => other !== sender);
      this.#ofOtherSite = this.#ofOtherSite.filter((other) => other !== sender);
      parts.schedule();
      if (reason === undefined) return;
      if (isNewcomer(sender)) strangers.raise({ replica: sender.address, reason });
      else parts.runtime.log.warn(CLOSED, { replica: sender.address, reason });
    };
    const isBanned = (one: Connection): boolean => this.#gate.isNoLongerTolerated(one);
    this.#owner = { ...owner, isBanned, onEnd, pace: REPLICA_PACE };
    parts.store.observe({ onWatermark: () => this.send() });
  }

  send(): void {
    for (const sender of this.senders) sender.send();
    for (const sender of this.#ofOtherSite) sender.send();
  }

  addOtherSite(connection: Connection): LogSender {
    const sender = new LogSender(connection, this.#parts, {
      ...this.#owner,
      pace: STANDBY_PACE,
      sendableEnd: () => this.#parts.store.confirmOffset,
      quorumEnd: () => Number.POSITIVE_INFINITY,
      admit: () => true,
      onReport() {},
    });
    this.#ofOtherSite.at(-OTHER_SITE_MAX)?.end('the other site has newer connections');
    this.#ofOtherSite = [...this.#ofOtherSite, sender];
    return sender;
  }

  noteVersion({ host }: Address, isOlder: boolean): void {
    const others = this.#olderHosts.filter((one) => one !== host);
    this.#olderHosts = isOlder ? [...others, host].slice(-NEWCOMERS_MAX) : others;
  }

  /** Whether a broker that copies the log runs 0.3.0. */
  get hasOlder(): boolean {
    if (this.#olderHosts.length === 0) return false;
    return this.#all.some(({ connection }) => this.#olderHosts.includes(connection.remote.host));
  }

  /** True if the standby has reached `end` and was sent the whole log, or if none is connected. */
  isAtOtherSite(end: number): boolean {
    const sender = this.#ofOtherSite.at(-1);
    if (sender === undefined) return true;
    return sender.replicaEnd >= end && sender.nextOffset >= this.#parts.store.appendedEnd;
  }

  /** Reserves the port in case this broker is elected. Rejects with `NetworkError` if it is in use. */
  holdPort(): Promise<Listener> {
    this.#isPortHeld = true;
    return this.#open();
  }

  /**
   * Returns what a replica needs to connect. If the port was in use, tries again to open it. There is
   * no periodic retry, because a broker without replicas could then take the port from a restarting
   * broker.
   */
  offer(isForBroker: boolean) {
    if (this.#isPortTaken && this.#listener !== undefined) this.#listen();
    return this.#gate.offer(isForBroker);
  }

  start(): void {
    if (this.#timer !== undefined) return;
    if (!this.#isPortHeld) this.#listen();
    this.#timer = this.#parts.runtime.clock.every(PULSE_MS, () => {
      for (const sender of this.#all) {
        if (this.#gate.isNoLongerTolerated(sender.connection)) sender.end(NO_TICKET);
        else sender.tick();
      }
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#listener !== undefined) this.#closing = this.#close(this.#listener);
    this.#listener = undefined;
    this.#gate.closeOpenings();
    this.dropAll('this broker is no longer their master');
  }

  /** Closes all connections. The reports of these replicas stop counting at once. */
  dropAll(reason: string): void {
    for (const sender of this.#all) sender.end(reason);
    this.senders = [];
  }

  /** The lowest log offset that a connected replica still needs; infinite if none is connected. */
  neededFrom(): number {
    const needed = this.#all.map((one) => (one.replicaEnd > 0 ? one.replicaEnd : one.nextOffset));
    return Math.min(...needed.filter((offset) => offset >= 0));
  }

  /** The log offset that at least `copies` replicas have reached; 0 if fewer are connected. */
  heldBy(copies: number): number {
    return reachedBy(copies, this.senders, undefined, BY_SENDER);
  }

  countInSync(): number {
    let count = 0;
    for (const { isInSync } of this.senders) if (isInSync) count++;
    return count;
  }

  /** The end of the log of the replica with this id; 0 if it is not connected. */
  endOf(replicaId: number): number {
    let end = 0;
    for (const sender of this.senders) if (sender.replicaId === replicaId) end = sender.replicaEnd;
    return end;
  }

  canBeFenced(replicaId: number): boolean {
    return this.senders.findLast((sender) => sender.replicaId === replicaId)?.canBeFenced === true;
  }

  ends(): Map<number, number> {
    const ends = new Map<number, number>();
    for (const { replicaId, replicaEnd } of this.senders) {
      if (replicaId !== undefined) ends.set(replicaId, replicaEnd);
    }
    return ends;
  }

  dropNewcomers(): void {
    for (const sender of this.senders.filter(isNewcomer)) sender.end('it can follow the log now');
  }

  get #all(): LogSender[] {
    return [...this.senders, ...this.#ofOtherSite];
  }

  /** If the port is taken, the broker continues without it: most brokers have no replicas. */
  #listen(): void {
    const { bindAddress: host, haListenPort: port } = this.#parts.config;
    this.#isPortTaken = false;
    const opened = this.#closing?.then(() => this.#open()) ?? this.#open();
    this.#listener = opened.catch((error: unknown): undefined => {
      if (!(error instanceof NetworkError)) throw error;
      this.#isPortTaken = true;
      this.#noPort.raise({ address: formatAddress({ host, port }), reason: error.message });
    });
  }

  async #close(listener: Promise<Listener | undefined>): Promise<void> {
    await (await listener)?.close();
    this.#closing = undefined;
  }

  #open(): Promise<Listener> {
    const { bindAddress: host, haListenPort: port } = this.#parts.config;
    return this.#parts.runtime.network.listen({ host, port }, (connection) => {
      const isMaster = this.#timer !== undefined;
      if (isMaster) return this.#gate.accept(connection, (admitted) => this.#add(admitted));
      connection.destroy();
      return REFUSED;
    });
  }

  #add(connection: Connection): LogSender {
    const oldest = this.senders.filter(isNewcomer).at(-NEWCOMERS_MAX);
    oldest?.end(`${NEWCOMERS_MAX} connections have not begun to follow the log`);
    const sender = new LogSender(connection, this.#parts, this.#owner);
    this.senders = [...this.senders.filter((other) => other !== oldest), sender];
    return sender;
  }
}

const isNewcomer = ({ nextOffset }: LogSender): boolean => nextOffset < 0;

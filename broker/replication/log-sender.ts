/**
 * Sends the log to one replica, starting at the end of the replica's log, and reads its reports.
 *
 * It writes as much as the connection accepts, and continues when the connection has drained. Bytes
 * come from memory while the replica keeps up, and from files when it is behind.
 */
import type {
  Clock,
  Connection,
  ConnectionEvents,
  Log,
  SampledWarning,
} from '../../runtime/mod.ts';
import { DiskError, formatAddress } from '../../runtime/mod.ts';
import { type MessageStore, StoreError } from '../../store/mod.ts';
import type { ReplicaProtocol } from './protocols.ts';

/** Maximum bytes of the log in one write. */
const WRITE_BYTES = 256 * 1024;
/** After this many writes, other work runs first. */
const WRITES_IN_A_ROW = 8;

export const CLOSED = 'Closed the connection of a replica';

export type SentLog = Pick<MessageStore, 'minOffset' | 'rawLog' | 'writtenEnd'>;

export interface LogSenderParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly store: SentLog;
  /** How much of the log the replica may get. */
  readonly sendableEnd: () => number;
  readonly protocol: ReplicaProtocol;
  readonly fileBytes: number;
  readonly frameBytes: () => number;
  /** For connections that have not begun to follow: anybody can open any number of them. */
  readonly strangers: SampledWarning;
  /** The replica has reported the end of its log. */
  readonly onReport: () => void;
  readonly onEnd: () => void;
}

export class LogSender implements ConnectionEvents {
  readonly connection: Connection;
  readonly #parts: LogSenderParts;
  /** Log offset of the next byte to send; undefined until the replica has said where it is. */
  #next: number | undefined;
  #lent: { giveBack(): void }[] = [];
  /** Whether the connection still has unsent bytes. */
  #isBusy = false;
  #isEnded = false;
  #lastReadMs: number;
  #lastWriteMs: number;
  #announced = -1;
  /** Bytes of the log that left in the last second. */
  bytesInSecond = 0;
  #nextAtTick: number | undefined;
  /** How much of the log the replica has; -1 before its first report. */
  replicaEnd = -1;

  constructor(connection: Connection, parts: LogSenderParts) {
    this.connection = connection;
    this.#parts = parts;
    this.#lastReadMs = this.#lastWriteMs = parts.clock.monotonicMs();
  }

  get replica(): string {
    return formatAddress(this.connection.remote);
  }

  /** The replica's id in its group, if it has sent one. */
  get replicaId(): number | undefined {
    return this.#parts.protocol.replicaId;
  }

  /** Log offset of the next byte to send; -1: not known yet. */
  get nextOffset(): number {
    return this.#next ?? -1;
  }

  /** The replica still needs the log from here on; infinite: not known yet. */
  get neededFrom(): number {
    return this.replicaEnd > 0 ? this.replicaEnd : (this.#next ?? Number.POSITIVE_INFINITY);
  }

  /** The log has grown. */
  send(): void {
    for (let write = 0; this.#mayWrite; write++) {
      if (write === WRITES_IN_A_ROW) {
        this.#parts.clock.endOfTurn(() => this.send());
        return;
      }
      const mismatch = this.#mismatch(this.#next ?? 0);
      if (mismatch !== undefined) {
        this.end(mismatch);
        return;
      }
      const buffers = this.#takeOrEnd();
      if (buffers.length === 0) return;
      this.#lastWriteMs = this.#parts.clock.monotonicMs();
      if (this.connection.writeAll(buffers)) this.#giveBack();
      else this.#isBusy = true;
    }
  }

  /** Sends a frame without bytes if the last one had an older confirm offset, and none is due. */
  announce(confirmOffset: number, sinceMs: number): void {
    if (confirmOffset === this.#announced || this.#lastWriteMs > sinceMs || !this.#mayWrite) return;
    this.#announced = confirmOffset;
    this.#sendEmptyFrame();
  }

  /** Called every second. Sends a heartbeat on an idle connection, and closes a silent one. */
  tick(heartbeatMs: number, silentMsMax: number): void {
    const nowMs = this.#parts.clock.monotonicMs();
    this.bytesInSecond = (this.#next ?? 0) - (this.#nextAtTick ?? this.#next ?? 0);
    this.#nextAtTick = this.#next;
    if (nowMs - this.#lastReadMs > silentMsMax) {
      this.end('it is silent');
      return;
    }
    if (this.#mayWrite && nowMs - this.#lastWriteMs >= heartbeatMs) this.#sendEmptyFrame();
  }

  #sendEmptyFrame(): void {
    this.#lastWriteMs = this.#parts.clock.monotonicMs();
    const frame = this.#parts.protocol.header(this.#next ?? 0, 0);
    if (!this.connection.write(frame)) this.#isBusy = true;
  }

  end(reason: string): void {
    if (this.#isEnded) return;
    const facts = { replica: this.replica, reason };
    if (this.#next === undefined) this.#parts.strangers.raise(facts);
    else this.#parts.log.warn(CLOSED, facts);
    this.#isBusy = true;
    this.connection.destroy();
  }

  onData(bytes: Buffer): void {
    this.#lastReadMs = this.#parts.clock.monotonicMs();
    const logEnd = this.#read(bytes);
    if (logEnd === undefined || this.#isEnded) return;
    // An empty replica gets all that there is.
    const start = this.#next ?? (logEnd === 0 ? this.#parts.store.minOffset : logEnd);
    const mismatch = this.#mismatch(Math.max(start, logEnd));
    if (mismatch !== undefined) {
      // Its report must not release waiting senders.
      this.end(mismatch);
      return;
    }
    if (this.#next === undefined) {
      this.#next = start;
      this.#parts.store.rawLog.noteCopies();
      // A replica that gets a damaged record connects again, and asks for it first.
      if (this.#parts.store.rawLog.check(start)) {
        this.end('it needs a record that is being repaired');
        return;
      }
      this.#parts.log.info('A replica follows the log', { replica: this.replica, logEnd });
    }
    this.replicaEnd = logEnd;
    this.#parts.onReport();
    this.send();
  }

  onDrain(): void {
    this.#isBusy = false;
    this.#giveBack();
    this.send();
  }

  onClose(): void {
    this.#isEnded = true;
    this.#giveBack();
    this.#parts.onEnd();
  }

  #read(bytes: Buffer): number | undefined {
    try {
      return this.#parts.protocol.read(bytes, (answer) => this.connection.write(answer));
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.end(error.message);
      return undefined;
    }
  }

  get #mayWrite(): boolean {
    return this.#next !== undefined && !this.#isBusy && !this.#isEnded;
  }

  /** Why the replica cannot follow; undefined: it can. */
  #mismatch(replicaEnd: number): string | undefined {
    const { minOffset, writtenEnd } = this.#parts.store;
    if (replicaEnd > writtenEnd) return 'it has messages that this master does not have';
    if (replicaEnd < minOffset) return 'it lacks messages that this master has already deleted';
    return undefined;
  }

  #takeOrEnd(): Buffer[] {
    try {
      return this.#take();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.end(error.message);
      return [];
    }
  }

  /** The next frames: headers, and bytes that are borrowed from the log until they are sent. */
  #take(): Buffer[] {
    const { fileBytes, frameBytes, protocol, sendableEnd, store } = this.#parts;
    const buffers: Buffer[] = [];
    let next = this.#next ?? 0;
    const end = Math.min(sendableEnd(), next + WRITE_BYTES);
    while (next < end) {
      const frameEnd = Math.min(end, protocol.frameEnd(next));
      const bytes = Math.min(frameBytes(), frameEnd - next, fileBytes - (next % fileBytes));
      const lent = store.rawLog.lend(next, bytes);
      buffers.push(protocol.header(next, bytes), ...lent.buffers);
      this.#lent.push(lent);
      next += bytes;
    }
    this.#next = next;
    return buffers;
  }

  #giveBack(): void {
    for (const lent of this.#lent) lent.giveBack();
    this.#lent = [];
  }
}

/**
 * One connection of a slave to its master: copies the log byte by byte. A record is stored when it is
 * complete, and reported to the master when it is written.
 */

import { viewOf } from '../../protocol/mod.ts';
import type { Connection, ConnectionEvents } from '../../runtime/mod.ts';
import { BLANK_BYTES, isBlankAt, type ReplicaStore, StoreError, sizeAt } from '../../store/mod.ts';
import { type LinkParts, Pulse, reasonOf } from './link.ts';
import { encodeHello, FrameBuffer, type Hello, type MasterEvents, refuse } from './protocols.ts';

export class MasterLink implements ConnectionEvents {
  readonly master: string;
  /** `refused` means that the logs do not match. Undefined until the master's data decides this. */
  outcome: 'answered' | 'refused' | undefined;
  readonly pulse: Pulse;
  readonly #parts: LinkParts;
  readonly #received: ReceivedLog;
  readonly #read: (bytes: Buffer) => void;
  readonly #reason = Promise.withResolvers<string>();
  #connection: Connection | undefined;
  #awaitsHistory: boolean;
  /** Whether bytes were received in this turn. */
  #isFresh = false;
  #reported = -1;

  /** `events.onHistory` must truncate what the master lacks, or else throw a `StoreError`. */
  constructor(parts: LinkParts, master: string, events: Omit<MasterEvents, 'onLog'>) {
    const { protocol } = parts.logKind;
    this.#parts = parts;
    this.master = master;
    this.#awaitsHistory = protocol.hasEpochs;
    this.pulse = new Pulse(parts, parts.store.writtenEnd);
    this.#received = new ReceivedLog(parts.store);
    this.#read = protocol.readMaster({
      ...events,
      onLog: this.#received.take.bind(this.#received),
      onHistory: (history) => {
        events.onHistory(history);
        this.#awaitsHistory = false;
      },
    });
  }

  async run(connection: Connection, hello: Hello): Promise<void> {
    const { log } = this.#parts.runtime;
    this.#connection = connection;
    if (this.#awaitsHistory) connection.write(encodeHello(hello));
    else this.#report();
    log.info('Follows the log of the master', { master: this.master });
    log.warn('Lost the master', { master: this.master, reason: await this.#reason.promise });
  }

  end(reason: string): void {
    this.#settle();
    this.#connection?.destroy();
    this.#reason.resolve(reason);
  }

  tick(): void {
    try {
      // Retry bytes that the store refused. If the master is idle, nothing else triggers a retry.
      if (this.#received.storeRest()) this.#isFresh = true;
    } catch (error) {
      this.end(reasonOf(error));
    }
    this.#settle();
    const due = this.pulse.tick(this.#parts.store.writtenEnd);
    if (due === 'end') this.end('it is silent');
    if (due === 'heartbeat') this.#report();
  }

  onData(bytes: Buffer): void {
    const { clock } = this.#parts.runtime;
    this.pulse.lastReadMs = clock.monotonicMs();
    this.outcome = 'answered';
    // A turn may have many reads. Their bytes are written and reported once, at the end of the turn.
    if (!this.#isFresh) clock.endOfTurn(this.#settle);
    this.#isFresh = true;
    try {
      this.#read(bytes);
    } catch (error) {
      if (error instanceof StoreError && this.#awaitsHistory) this.outcome = 'refused';
      this.end(reasonOf(error));
    }
  }

  onDrain(): void {}

  onClose(): void {
    this.#connection = undefined;
    this.end('the connection broke');
  }

  /** Writes and reports the received bytes. Also called by `end`, so a role change need not wait. */
  readonly #settle = (): void => {
    if (!this.#isFresh) return;
    this.#isFresh = false;
    const { store } = this.#parts;
    store.write();
    // Report before the commit, because senders may wait for the report. The commit is not urgent.
    if (store.writtenEnd > this.#reported) this.#report();
    store.commit();
  };

  #report(): void {
    if (this.#awaitsHistory) return;
    const { logKind, runtime, store } = this.#parts;
    this.#reported = store.writtenEnd;
    this.pulse.lastWriteMs = runtime.clock.monotonicMs();
    this.#connection?.write(logKind.protocol.report(this.#reported));
  }
}

/**
 * Splits the log bytes from a master into whole records and stores them. Bytes are copied once, into
 * the store. Only a record that arrives in pieces is assembled first. The blank record at the end of a
 * file can be almost as large as the file, so only its first bytes are kept.
 */
export class ReceivedLog {
  readonly #store: ReplicaStore;
  /** The first bytes of a record that has not fully arrived. */
  readonly #rest = new FrameBuffer();
  /** Number of received bytes of a blank record that were not kept in `#rest`. */
  #droppedBytes = 0;

  constructor(store: ReplicaStore) {
    this.#store = store;
  }

  /** Takes `bytes[start, end)`, which the master has at `logOffset`. Throws a `StoreError`. */
  take(logOffset: number, bytes: Buffer, start: number, end: number): void {
    const store = this.#store;
    if (store.appendedEnd === 0 && this.#rest.length === 0) store.beginAt(logOffset);
    const expected = store.appendedEnd + this.#rest.length + this.#droppedBytes;
    if (logOffset !== expected) refuse(`it sends the log from ${logOffset}, not ${expected}`);
    let at = start;
    while (this.#rest.length > 0 && at < end) at = this.#complete(bytes, at, end);
    if (at < end) this.#rest.add(bytes, store.appendRecords(bytes, at, end), end);
  }

  /** Retries the bytes that the store refused. Returns whether any were stored. Throws `StoreError`. */
  storeRest(): boolean {
    const { bytes, length } = this.#rest;
    if (length === 0) return false;
    if (this.#droppedBytes === 0) this.#rest.drop(this.#store.appendRecords(bytes, 0, length));
    else {
      const keptBytes = sizeAt(viewOf(bytes), 0) - this.#droppedBytes;
      if (keptBytes > length || !this.#store.appendBlank(viewOf(bytes))) return false;
      this.#droppedBytes = 0;
      this.#rest.drop(keptBytes);
    }
    return this.#rest.length < length;
  }

  /** Adds the missing bytes to the incomplete record; returns their end in `bytes`. */
  #complete(bytes: Buffer, start: number, end: number): number {
    const view = viewOf(this.#rest.bytes);
    const hasSize = this.#rest.length >= BLANK_BYTES;
    const size = hasSize ? sizeAt(view, 0) : BLANK_BYTES;
    const missing = size - this.#rest.length - this.#droppedBytes;
    // If no bytes are missing, `#rest` holds a complete record that the busy store refused.
    const stop = missing > 0 ? Math.min(end, start + missing) : end;
    if (missing > 0 && hasSize && isBlankAt(view, 0)) this.#droppedBytes += stop - start;
    else this.#rest.add(bytes, start, stop);
    this.storeRest();
    return stop;
  }
}

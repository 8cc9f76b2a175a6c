/**
 * How a master and its replicas talk in a group with a controller, as RocketMQ's do:
 *
 *     replica → master, once:  i32 1 | i16 flag | i16 flag | i64 id of the replica
 *     master → replica, once:  i32 1 | i32 bytes of the epochs | i64 where its log ends
 *                              i32 its last epoch | for each epoch: i32 epoch, i64 start
 *     replica → master:        i32 2 | i64 where its log ends
 *     master → replica:        i32 2 | i32 bytes | i64 log offset | i32 epoch | i64 its start
 *                              i64 confirm offset | bytes of the log, cut anywhere
 *
 * A frame has bytes of one epoch only, the one that it names. After the handshake the replica cuts
 * from its log what the master does not have.
 */
import { readLong, writeLong } from '../../protocol/mod.ts';
import { StoreError } from '../../store/mod.ts';
import type { Epoch, Epochs, LogHistory } from './epochs.ts';
import { FrameBody, FrameBuffer } from './frame-buffer.ts';
import { requireSize } from './plain-protocol.ts';
import type { MasterProtocol, OnTransfer, ReplicaProtocol } from './protocols.ts';

const HANDSHAKE = 1;
const TRANSFER = 2;
const REPLICA_HANDSHAKE_BYTES = 16;
const REPORT_BYTES = 12;
const MASTER_HANDSHAKE_BYTES = 20;
const EPOCH_BYTES = 12;
const HEADER_BYTES = 36;

export interface SentHistory {
  readonly epochs: Epochs;
  readonly logEnd: () => number;
  readonly confirmOffset: () => number;
  /** Whether a replica that has accepted the history may copy the log. Until then it is ignored. */
  readonly admit: (replicaId: number) => boolean;
}

export class EpochReplica implements ReplicaProtocol {
  readonly #history: SentHistory;
  readonly #frames = new FrameBuffer(REPLICA_HANDSHAKE_BYTES);
  #replicaId: number | undefined;
  #isAdmitted = false;

  constructor(history: SentHistory) {
    this.#history = history;
  }

  get replicaId(): number | undefined {
    return this.#replicaId;
  }

  read(bytes: Buffer, answer: (bytes: Buffer) => void): number | undefined {
    let newest: number | undefined;
    this.#frames.read(bytes, (all, at) => {
      if (at + 4 > all.length) return at;
      const isHandshake = requireKind(all.readInt32BE(at)) === HANDSHAKE;
      const end = at + (isHandshake ? REPLICA_HANDSHAKE_BYTES : REPORT_BYTES);
      if (end > all.length) return at;
      if (isHandshake) {
        this.#replicaId = readLong(all, at + 8);
        answer(this.#handshake());
      } else {
        newest = readLong(all, at + 4);
      }
      return end;
    });
    if (newest === undefined) return undefined;
    this.#isAdmitted ||= this.#history.admit(this.#replicaId ?? 0);
    return this.#isAdmitted ? newest : undefined;
  }

  header(logOffset: number, bytes: number): Buffer {
    const { confirmOffset, epochs } = this.#history;
    const { epoch, start } = epochs.at(logOffset) ?? { epoch: 0, start: 0 };
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeInt32BE(TRANSFER, 0);
    header.writeInt32BE(bytes, 4);
    writeLong(header, logOffset, 8);
    header.writeInt32BE(epoch, 16);
    writeLong(header, start, 20);
    writeLong(header, confirmOffset(), 28);
    return header;
  }

  frameEnd(logOffset: number): number {
    return this.#history.epochs.endOf(logOffset);
  }

  #handshake(): Buffer {
    const { epochs, logEnd } = this.#history;
    const bytes = Buffer.alloc(MASTER_HANDSHAKE_BYTES + EPOCH_BYTES * epochs.all.length);
    bytes.writeInt32BE(HANDSHAKE, 0);
    bytes.writeInt32BE(bytes.length - MASTER_HANDSHAKE_BYTES, 4);
    writeLong(bytes, logEnd(), 8);
    bytes.writeInt32BE(epochs.last?.epoch ?? -1, 16);
    for (const [index, { epoch, start }] of epochs.all.entries()) {
      const at = MASTER_HANDSHAKE_BYTES + EPOCH_BYTES * index;
      bytes.writeInt32BE(epoch, at);
      writeLong(bytes, start, at + 4);
    }
    return bytes;
  }
}

export interface EpochMasterParts {
  readonly ownId: number;
  readonly frameBytesMax: number;
  /** Cuts from the log what the master does not have; throws a `StoreError` if nothing fits. */
  readonly onHistory: (theirs: LogHistory) => void;
  /** Gets the epoch of the bytes that follow. */
  readonly onEpoch: (epoch: Epoch) => void;
  readonly onConfirmed: (logOffset: number) => void;
}

export class EpochMaster implements MasterProtocol {
  readonly #parts: EpochMasterParts;
  readonly #frames: FrameBuffer;
  readonly #body = new FrameBody();
  /** The master's confirm offset, from the header of the present frame. */
  #confirmOffset = 0;
  #isReady = false;

  constructor(parts: EpochMasterParts) {
    this.#parts = parts;
    this.#frames = new FrameBuffer(parts.frameBytesMax);
  }

  get handshake(): Buffer {
    const bytes = Buffer.alloc(REPLICA_HANDSHAKE_BYTES);
    bytes.writeInt32BE(HANDSHAKE, 0);
    writeLong(bytes, this.#parts.ownId, 8);
    return bytes;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  read(bytes: Buffer, onTransfer: OnTransfer): void {
    this.#frames.read(bytes, (all, at) => {
      if (!this.#body.isComplete) return this.#takeBody(all, at, onTransfer);
      if (at + 4 > all.length) return at;
      return requireKind(all.readInt32BE(at)) === HANDSHAKE
        ? this.#takeHandshake(all, at)
        : this.#takeTransfer(all, at);
    });
  }

  report(logEnd: number): Buffer {
    const bytes = Buffer.allocUnsafe(REPORT_BYTES);
    bytes.writeInt32BE(TRANSFER, 0);
    writeLong(bytes, logEnd, 4);
    return bytes;
  }

  #takeHandshake(all: Buffer, at: number): number {
    const start = at + MASTER_HANDSHAKE_BYTES;
    if (start > all.length) return at;
    const end = start + requireSize(all.readInt32BE(at + 4), this.#parts.frameBytesMax);
    if (end > all.length) return at;
    const epochs: Epoch[] = [];
    for (let entry = start; entry + EPOCH_BYTES <= end; entry += EPOCH_BYTES) {
      epochs.push({ epoch: all.readInt32BE(entry), start: readLong(all, entry + 4) });
    }
    this.#parts.onHistory({ epochs, end: readLong(all, at + 8) });
    this.#isReady = true;
    return end;
  }

  #takeTransfer(all: Buffer, at: number): number {
    const start = at + HEADER_BYTES;
    if (start > all.length) return at;
    const bytes = requireSize(all.readInt32BE(at + 4), this.#parts.frameBytesMax);
    this.#parts.onEpoch({ epoch: all.readInt32BE(at + 16), start: readLong(all, at + 20) });
    this.#body.begin(readLong(all, at + 8), bytes);
    this.#confirmOffset = readLong(all, at + 28);
    if (bytes === 0) this.#parts.onConfirmed(this.#confirmOffset);
    return start;
  }

  #takeBody(all: Buffer, at: number, onTransfer: OnTransfer): number {
    const end = this.#body.take(all, at, onTransfer);
    if (this.#body.isComplete) this.#parts.onConfirmed(this.#confirmOffset);
    return end;
  }
}

function requireKind(kind: number): number {
  if (kind === HANDSHAKE || kind === TRANSFER) return kind;
  throw new StoreError('Unreadable', `it speaks no replication protocol: frame of kind ${kind}`);
}

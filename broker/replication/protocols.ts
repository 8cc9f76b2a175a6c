/**
 * How a master and its replicas talk, as RocketMQ's do. The plain protocol, for configured roles:
 *
 *     replica → master:        i64 where its log ends
 *     master → replica:        i64 log offset | i32 bytes | bytes of the log, cut anywhere
 *
 * The protocol with epochs, for an elected master:
 *
 *     replica → master, once:  i32 1 | i16 flag | i16 flag | i64 id of the replica
 *     master → replica, once:  i32 1 | i32 bytes of the epochs | i64 where its log ends
 *                              i32 its last epoch | for each epoch: i32 epoch, i64 start
 *     replica → master:        i32 2 | i64 where its log ends
 *     master → replica:        i32 2 | i32 bytes | i64 log offset | i32 epoch | i64 its start
 *                              i64 confirm offset | bytes of the log, cut anywhere
 *
 * A frame without bytes is a heartbeat. No frame spans two epochs, or two files of the log. The
 * readers throw a `StoreError` for invalid bytes.
 */
import { readLong, writeLong } from '../../protocol/mod.ts';
import { StoreError } from '../../store/mod.ts';
import type { Epoch, LogHistory } from './epochs.ts';

const HANDSHAKE = 1;
const TRANSFER = 2;
const HELLO_BYTES = 16;
/** The value of the first flag for `Hello.canBeFenced`. It is sent only to a Gantry master. */
const CAN_BE_FENCED = 2;
const HISTORY_BYTES = 20;
const EPOCH_BYTES = 12;
/** Maximum frame size. RocketMQ's replicas accept no larger frames. */
const FRAME_BYTES_MAX = 4 * 1024 * 1024;
/** Size limit of a `FrameBuffer`. Only a backlog of records that the store refused can reach it. */
const KEPT_BYTES_MAX = 32 * 1024 * 1024;
const PLAIN = { reportBytes: 8, headerBytes: 12, offsetAt: 0, sizeAt: 8 };
const WITH_EPOCHS = { reportBytes: 12, headerBytes: 36, offsetAt: 8, sizeAt: 4 };

export interface Hello {
  readonly replicaId: number;
  /** Whether the replica reports its log end to the controllers as soon as it leaves its master. */
  readonly canBeFenced?: boolean;
}

/** The events that a replica gets from its master. The plain protocol uses only `onLog`. */
export interface MasterEvents {
  onHistory(history: LogHistory): void;
  /** The epoch of the bytes that follow. */
  onEpoch(epoch: number, start: number): void;
  /** Gets log bytes as they arrive, even within a frame. They are valid only during the call. */
  onLog(logOffset: number, bytes: Buffer, start: number, end: number): void;
  onConfirmed(logOffset: number): void;
}

export class Protocol {
  readonly hasEpochs: boolean;
  readonly #layout: typeof PLAIN;

  constructor({ hasEpochs }: { hasEpochs: boolean }) {
    this.hasEpochs = hasEpochs;
    this.#layout = hasEpochs ? WITH_EPOCHS : PLAIN;
  }

  report(logEnd: number): Buffer {
    const frame = Buffer.allocUnsafe(this.#layout.reportBytes);
    if (this.hasEpochs) frame.writeInt32BE(TRANSFER, 0);
    writeLong(frame, logEnd, frame.length - 8);
    return frame;
  }

  header(logOffset: number, bytes: number, epoch?: Epoch, confirmOffset = 0): Buffer {
    const header = Buffer.allocUnsafe(this.#layout.headerBytes);
    writeLong(header, logOffset, this.#layout.offsetAt);
    header.writeInt32BE(bytes, this.#layout.sizeAt);
    if (!this.hasEpochs) return header;
    header.writeInt32BE(TRANSFER, 0);
    header.writeInt32BE(epoch?.epoch ?? 0, 16);
    writeLong(header, epoch?.start ?? 0, 20);
    writeLong(header, confirmOffset, 28);
    return header;
  }

  /** Creates the parser for one replica's connection. The parser returns the newest complete report. */
  readReplica(onHello: (hello: Hello) => void): (bytes: Buffer) => number | undefined {
    const frames = new FrameBuffer();
    let newest: number | undefined;
    const take = (bytes: Buffer, at: number): number => {
      const isHello = this.#isHandshake(bytes, at);
      const end = at + (isHello ? HELLO_BYTES : this.#layout.reportBytes);
      if (end > bytes.length) return at;
      if (isHello) onHello(decodeHello(bytes, at));
      else newest = readLong(bytes, end - 8);
      return end;
    };
    return (bytes) => {
      newest = undefined;
      frames.cut(bytes, take);
      return newest;
    };
  }

  /** Creates the parser for one connection to a master. */
  readMaster(events: MasterEvents): (bytes: Buffer) => void {
    const { headerBytes, offsetAt, sizeAt } = this.#layout;
    const frames = new FrameBuffer();
    const body = { logOffset: 0, left: 0, confirmOffset: 0 };
    const takeBody = (bytes: Buffer, at: number): number => {
      const count = Math.min(bytes.length - at, body.left);
      if (count > 0) events.onLog(body.logOffset, bytes, at, at + count);
      body.logOffset += count;
      body.left -= count;
      if (body.left === 0 && this.hasEpochs) events.onConfirmed(body.confirmOffset);
      return at + count;
    };
    const take = (bytes: Buffer, at: number): number => {
      if (body.left > 0) return takeBody(bytes, at);
      if (this.#isHandshake(bytes, at)) return takeHistory(bytes, at, events);
      if (at + headerBytes > bytes.length) return at;
      body.left = requireSize(bytes.readInt32BE(at + sizeAt));
      body.logOffset = readLong(bytes, at + offsetAt);
      if (this.hasEpochs) {
        events.onEpoch(bytes.readInt32BE(at + 16), readLong(bytes, at + 20));
        body.confirmOffset = readLong(bytes, at + 28);
      }
      return takeBody(bytes, at + headerBytes);
    };
    return (bytes) => frames.cut(bytes, take);
  }

  #isHandshake(bytes: Buffer, at: number): boolean {
    if (!this.hasEpochs || at + 4 > bytes.length) return false;
    const kind = bytes.readInt32BE(at);
    if (kind === HANDSHAKE || kind === TRANSFER) return kind === HANDSHAKE;
    return refuse(`it speaks no replication protocol: frame of kind ${kind}`);
  }
}

/** Keeps the beginning of a frame or a record until the rest has come. */
export class FrameBuffer {
  /** The first `length` bytes are valid. */
  bytes: Buffer = Buffer.alloc(0);
  length = 0;

  /** Throws a `StoreError` if the buffer is full. */
  add(bytes: Buffer, start: number, end: number): void {
    if (start === end) return;
    const needed = this.length + end - start;
    if (needed > KEPT_BYTES_MAX) refuse('the store takes no more: its disk may be full');
    if (needed > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * needed);
    this.length += bytes.copy(this.bytes, this.length, start, end);
  }

  drop(count: number): void {
    this.bytes.copyWithin(0, count, this.length);
    this.length -= count;
  }

  /** Splits the input into frames. `take` returns the end of a frame, or `at` if it is incomplete. */
  cut(bytes: Buffer, take: (bytes: Buffer, at: number) => number): void {
    const isFresh = this.length === 0;
    if (!isFresh) this.add(bytes, 0, bytes.length);
    const all = isFresh ? bytes : this.bytes.subarray(0, this.length);
    let at = 0;
    for (let next = take(all, at); next > at; next = take(all, at)) at = next;
    if (isFresh) this.add(all, at, all.length);
    else this.drop(at);
  }
}

function decodeHello(bytes: Buffer, at: number): Hello {
  const canBeFenced = bytes.readInt16BE(at + 4) === CAN_BE_FENCED;
  return { replicaId: readLong(bytes, at + 8), canBeFenced };
}

export function encodeHello({ canBeFenced, replicaId }: Hello): Buffer {
  const frame = Buffer.alloc(HELLO_BYTES);
  frame.writeInt32BE(HANDSHAKE, 0);
  if (canBeFenced === true) frame.writeInt16BE(CAN_BE_FENCED, 4);
  writeLong(frame, replicaId, 8);
  return frame;
}

export function encodeHistory({ end, epochs }: LogHistory): Buffer {
  const frame = Buffer.alloc(HISTORY_BYTES + EPOCH_BYTES * epochs.length);
  frame.writeInt32BE(HANDSHAKE, 0);
  frame.writeInt32BE(EPOCH_BYTES * epochs.length, 4);
  writeLong(frame, end, 8);
  let at = frame.writeInt32BE(epochs.at(-1)?.epoch ?? -1, 16);
  for (const one of epochs) at = writeLong(frame, one.start, frame.writeInt32BE(one.epoch, at));
  return frame;
}

function takeHistory(bytes: Buffer, at: number, events: MasterEvents): number {
  if (at + HISTORY_BYTES > bytes.length) return at;
  const end = at + HISTORY_BYTES + requireSize(bytes.readInt32BE(at + 4));
  if (end > bytes.length) return at;
  const epochs: Epoch[] = [];
  for (let entry = at + HISTORY_BYTES; entry + EPOCH_BYTES <= end; entry += EPOCH_BYTES) {
    epochs.push({ epoch: bytes.readInt32BE(entry), start: readLong(bytes, entry + 4) });
  }
  events.onHistory({ epochs, end: readLong(bytes, at + 8) });
  return end;
}

function requireSize(bytes: number): number {
  if (bytes >= 0 && bytes <= FRAME_BYTES_MAX) return bytes;
  return refuse(`it sends no log: a frame of ${bytes} bytes`);
}

/** Throws a `StoreError`, which ends the connection that is being read or written. */
export function refuse(reason: string): never {
  throw new StoreError('Unreadable', reason);
}

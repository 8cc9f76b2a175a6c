/**
 * How a master and its replicas talk if their roles are configured, as RocketMQ's do:
 *
 *     replica → master:  i64 where its log ends
 *     master → replica:  i64 log offset | i32 bytes | bytes of the log, cut anywhere
 *
 * A frame without bytes is a heartbeat. No frame spans two files of the log.
 */
import { readLong, writeLong } from '../../protocol/mod.ts';
import { StoreError } from '../../store/mod.ts';
import { FrameBody, FrameBuffer } from './frame-buffer.ts';
import type { MasterProtocol, OnTransfer, ReplicaProtocol } from './protocols.ts';

const REPORT_BYTES = 8;
const HEADER_BYTES = 12;

export class PlainReplica implements ReplicaProtocol {
  readonly replicaId = undefined;
  readonly #reports = new FrameBuffer(REPORT_BYTES);

  read(bytes: Buffer): number | undefined {
    let newest: number | undefined;
    this.#reports.read(bytes, (all, at) => {
      if (at + REPORT_BYTES > all.length) return at;
      newest = readLong(all, at);
      return at + REPORT_BYTES;
    });
    return newest;
  }

  header(logOffset: number, bytes: number): Buffer {
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    writeLong(header, logOffset, 0);
    header.writeInt32BE(bytes, 8);
    return header;
  }

  frameEnd(): number {
    return Number.POSITIVE_INFINITY;
  }
}

export class PlainMaster implements MasterProtocol {
  readonly handshake = undefined;
  readonly isReady = true;
  readonly #frames = new FrameBuffer(HEADER_BYTES);
  readonly #body = new FrameBody();
  readonly #frameBytesMax: number;

  constructor(frameBytesMax: number) {
    this.#frameBytesMax = frameBytesMax;
  }

  read(bytes: Buffer, onTransfer: OnTransfer): void {
    this.#frames.read(bytes, (all, at) => {
      if (!this.#body.isComplete) return this.#body.take(all, at, onTransfer);
      const start = at + HEADER_BYTES;
      if (start > all.length) return at;
      this.#body.begin(
        readLong(all, at),
        requireSize(all.readInt32BE(at + 8), this.#frameBytesMax),
      );
      return start;
    });
  }

  report(logEnd: number): Buffer {
    const bytes = Buffer.allocUnsafe(REPORT_BYTES);
    writeLong(bytes, logEnd, 0);
    return bytes;
  }
}

/** Refuses an invalid frame size before memory is allocated for it. */
export function requireSize(bytes: number, max: number): number {
  if (bytes >= 0 && bytes <= max) return bytes;
  throw new StoreError('Unreadable', `it sends no log: a frame of ${bytes} bytes`);
}

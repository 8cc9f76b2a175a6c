/**
 * Encodes the frames of a connection into one buffer, which is written at the end of the turn.
 *
 * Only one write is in progress at a time. Meanwhile new frames go into a second buffer, so a slow peer
 * costs two buffers, not one per turn. Large output is written in parts during the turn, which keeps
 * the buffers small. Only a connection with unsent bytes has a large buffer.
 *
 * While a write is in progress, both buffers count against the output budget. If memory is short, the
 * budget may close a stalled connection.
 */
import type { Clock, Connection } from '../../runtime/mod.ts';
import { NO_BYTES } from './byte-queue.ts';
import { FLAG, FRAME, FRAME_HEAD_BYTES, MESSAGE_HEAD_BYTES, PAYLOAD_BYTES_MAX } from './frames.ts';
import type { Holder, OutputBudget } from './output-budget.ts';

/** Maximum size of one write. Further messages wait in their streams' queues, which have a budget. */
export const WRITE_BYTES = 64 * 1024;
/** Maximum writes within one turn, so that a fast reader does not delay other connections. */
const EARLY_WRITES_MAX = 16;
const BUFFER_BYTES_MIN = 2048;
const OWN_BUFFER_BYTES_MAX = 8192;
/** Includes room for frame headers and trailers. */
const SHARED_BUFFER_BYTES = WRITE_BYTES + 8192;
const SHARED_BUFFERS_MAX = 64;
/** Up to this size, a loop is faster than `Buffer.copy`. */
const LOOP_BYTES_MAX = 48;
const TABLE_SIZE_ZERO = Buffer.of(0x20);

export interface WriterParts {
  readonly clock: Clock;
  /** Large buffers that all connections share. */
  readonly freeBuffers: Buffer[];
  readonly outputBudget: OutputBudget;
}

export class FrameWriter implements Holder {
  /** Whether the next header block must confirm a smaller table size, as HPACK requires. */
  mustSendTableSize = false;

  readonly #connection: Connection;
  readonly #clock: Clock;
  readonly #freeBuffers: Buffer[];
  readonly #budget: OutputBudget;
  readonly #onRoom: () => void;
  #buffer = NO_BYTES;
  #other = NO_BYTES;
  #end = 0;
  #lentBytes = 0;
  #countedBytes = 0;
  #earlyWrites = 0;
  #isFlushPlanned = false;

  /** `onRoom` is called whenever a write has been sent. */
  constructor(connection: Connection, parts: WriterParts, onRoom: () => void) {
    this.#freeBuffers = parts.freeBuffers;
    this.#budget = parts.outputBudget;
    this.#connection = connection;
    this.#clock = parts.clock;
    this.#onRoom = onRoom;
  }

  get unsentBytes(): number {
    return this.#end + this.#lentBytes;
  }

  /** Whether `bytes` more fit into the current write. May write the earlier frames to make room. */
  makeRoom(bytes: number): boolean {
    if (this.#end + bytes <= WRITE_BYTES) return true;
    if (bytes > WRITE_BYTES || this.#lentBytes > 0 || this.#earlyWrites === EARLY_WRITES_MAX) {
      return false;
    }
    this.#earlyWrites++;
    this.#write();
    return true;
  }

  writeFrame(type: number, flags: number, streamId: number, payload: Buffer): void {
    const at = this.#beginFrame(type, flags, streamId, payload.length);
    this.#buffer.set(payload, at);
  }

  /** Writes a frame whose payload is one number: RST_STREAM or WINDOW_UPDATE. */
  writeNumber(type: number, streamId: number, value: number): void {
    const at = this.#beginFrame(type, 0, streamId, 4);
    putInt32(this.#buffer, at, value);
  }

  writeGoAway(lastStreamId: number, code: number, reason: string): void {
    const at = this.#beginFrame(FRAME.GOAWAY, 0, 0, 8 + reason.length);
    putInt32(this.#buffer, at, lastStreamId);
    putInt32(this.#buffer, at + 4, code);
    this.#buffer.write(reason, at + 8, 'latin1');
  }

  writeHeaders(streamId: number, flags: number, block: Buffer): void {
    const payload = this.mustSendTableSize ? Buffer.concat([TABLE_SIZE_ZERO, block]) : block;
    this.mustSendTableSize = false;
    this.writeFrame(FRAME.HEADERS, flags | FLAG.END_HEADERS, streamId, payload);
  }

  writeData(streamId: number, source: Buffer, start: number, end: number): void {
    const at = this.#beginFrame(FRAME.DATA, 0, streamId, end - start);
    source.copy(this.#buffer, at, start, end);
  }

  /** One gRPC message, in as many DATA frames as it needs. */
  writeMessage(streamId: number, source: Buffer, start: number, end: number): void {
    const firstEnd = Math.min(end, start + PAYLOAD_BYTES_MAX - MESSAGE_HEAD_BYTES);
    let at = this.#beginFrame(FRAME.DATA, 0, streamId, MESSAGE_HEAD_BYTES + firstEnd - start);
    const buffer = this.#buffer;
    buffer[at] = 0;
    putInt32(buffer, at + 1, end - start);
    at += MESSAGE_HEAD_BYTES;
    if (end - start > LOOP_BYTES_MAX) source.copy(buffer, at, start, firstEnd);
    else for (let from = start; from < end; from++) buffer[at++] = source[from] ?? 0;
    for (let from = firstEnd; from < end; from += PAYLOAD_BYTES_MAX) {
      this.writeData(streamId, source, from, Math.min(end, from + PAYLOAD_BYTES_MAX));
    }
  }

  onDrain(): void {
    this.#lentBytes = 0;
    this.#other = this.#keep(this.#other);
    this.#count(0);
    if (this.#end > 0) this.#write();
    this.#countBuffers();
    this.#onRoom();
  }

  evict(): void {
    this.#count(0);
    // Destroy the connection later, because the caller may be writing a response on it.
    this.#clock.endOfTurn(() => this.#connection.destroy());
  }

  trim(): void {
    this.#other = NO_BYTES;
    if (this.#end === 0) this.#buffer = NO_BYTES;
  }

  close(): void {
    if (this.#end > 0) this.#connection.write(this.#buffer.subarray(0, this.#end));
    this.discard();
    this.#connection.close();
  }

  discard(): void {
    this.#end = 0;
    this.#lentBytes = 0;
    this.#count(0);
    this.trim();
  }

  readonly #flush = (): void => {
    this.#isFlushPlanned = false;
    this.#earlyWrites = 0;
    const mayWrite = this.#end > 0 && this.#lentBytes === 0;
    if (mayWrite) this.#write();
    this.#countBuffers();
    if (mayWrite) this.#onRoom();
  };

  #countBuffers(): void {
    if (this.#lentBytes === 0) return;
    this.#count(this.#buffer.length + this.#other.length);
    while (this.#budget.freeBytes < 0 && this.#budget.evictStalled(this));
  }

  #count(bytes: number): void {
    if (bytes === this.#countedBytes) return;
    if (bytes === 0) this.#budget.forget(this);
    else if (this.#countedBytes === 0) this.#budget.noteProgress(this);
    this.#budget.freeBytes -= bytes - this.#countedBytes;
    this.#countedBytes = bytes;
  }

  #write(): void {
    const buffer = this.#buffer;
    const bytes = this.#end;
    this.#end = 0;
    if (this.#connection.write(buffer.subarray(0, bytes))) {
      this.#buffer = this.#keep(buffer);
      return;
    }
    this.#lentBytes = bytes;
    this.#buffer = this.#other;
    this.#other = buffer;
  }

  /** Returns `buffer` for reuse if it is small. A large buffer goes back to `#freeBuffers`. */
  #keep(buffer: Buffer): Buffer {
    if (buffer.length <= OWN_BUFFER_BYTES_MAX) return buffer;
    const free = this.#freeBuffers;
    if (buffer.length === SHARED_BUFFER_BYTES && free.length < SHARED_BUFFERS_MAX) {
      free.push(buffer);
    }
    return NO_BYTES;
  }

  #bufferFor(bytes: number): Buffer {
    if (2 * bytes <= OWN_BUFFER_BYTES_MAX || bytes > SHARED_BUFFER_BYTES) {
      return Buffer.allocUnsafeSlow(Math.max(BUFFER_BYTES_MIN, 2 * bytes));
    }
    return this.#freeBuffers.pop() ?? Buffer.allocUnsafeSlow(SHARED_BUFFER_BYTES);
  }

  /** Returns the position for the payload. The call may replace `#buffer`. */
  #beginFrame(type: number, flags: number, streamId: number, payloadBytes: number): number {
    const at = this.#end;
    if (!this.#isFlushPlanned) this.#clock.endOfTurn(this.#flush);
    this.#isFlushPlanned = true;
    this.#end = at + FRAME_HEAD_BYTES + payloadBytes;
    if (this.#end > this.#buffer.length) {
      const grown = this.#bufferFor(this.#end);
      this.#buffer.copy(grown, 0, 0, at);
      this.#buffer = grown;
    }
    const buffer = this.#buffer;
    putInt32(buffer, at, (payloadBytes << 8) | type);
    buffer[at + 4] = flags;
    putInt32(buffer, at + 5, streamId);
    return at + FRAME_HEAD_BYTES;
  }
}

/** `writeInt32BE` without its argument checks. */
function putInt32(buffer: Buffer, at: number, value: number): void {
  buffer[at] = value >>> 24;
  buffer[at + 1] = value >>> 16;
  buffer[at + 2] = value >>> 8;
  buffer[at + 3] = value;
}

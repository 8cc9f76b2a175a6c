/**
 * Splits the input of a connection into frames and validates them. It removes padding and priorities,
 * and joins CONTINUATION frames. A frame that arrives in one read is not copied. The reader buffers at
 * most one frame and one header block.
 */
import { ByteQueue, NO_BYTES } from './byte-queue.ts';
import {
  ConnectionError,
  ERROR,
  FLAG,
  FRAME,
  FRAME_HEAD_BYTES,
  PAYLOAD_BYTES_MAX,
  PREFACE,
  readInt31,
} from './frames.ts';
import { HEADER_BLOCK_BYTES_MAX } from './header-decoder.ts';

/** One object is reused for all frames. The content is `buffer[start, end)`. */
export interface Frame {
  type: number;
  flags: number;
  streamId: number;
  /** The payload size including padding, because flow control counts padding. */
  payloadBytes: number;
  buffer: Buffer;
  start: number;
  end: number;
}

export interface FrameSink {
  /** While this is true, the reader reads no further frame. */
  readonly mustWait: boolean;
  onFrame(frame: Frame): void;
  /** Called just before the buffers of the frames read so far are overwritten. */
  onInputEnd(): void;
}

const PRIORITY_BYTES = 5;

/** By frame type. `hasStream` is undefined if the frame is allowed with and without a stream. */
const FORMS = [
  { name: 'DATA', hasStream: true, bytesMin: 0, isFixed: false },
  { name: 'HEADERS', hasStream: true, bytesMin: 0, isFixed: false },
  { name: 'PRIORITY', hasStream: true, bytesMin: PRIORITY_BYTES, isFixed: true },
  { name: 'RST_STREAM', hasStream: true, bytesMin: 4, isFixed: true },
  { name: 'SETTINGS', hasStream: false, bytesMin: 0, isFixed: false },
  { name: 'PUSH_PROMISE', hasStream: true, bytesMin: 0, isFixed: false },
  { name: 'PING', hasStream: false, bytesMin: 8, isFixed: true },
  { name: 'GOAWAY', hasStream: false, bytesMin: 8, isFixed: false },
  { name: 'WINDOW_UPDATE', hasStream: undefined, bytesMin: 4, isFixed: true },
  { name: 'CONTINUATION', hasStream: true, bytesMin: 0, isFixed: false },
];

export class FrameReader {
  readonly #sink: FrameSink;
  readonly #frame: Frame = {
    type: 0,
    flags: 0,
    streamId: 0,
    payloadBytes: 0,
    buffer: NO_BYTES,
    start: 0,
    end: 0,
  };
  #prefaceBytes = 0;
  #hasSettings = false;
  #partial = NO_BYTES;
  #partialBytes = 0;
  /** A header block that waits for CONTINUATION frames. */
  #block: { streamId: number; flags: number; bytes: ByteQueue } | undefined;

  constructor(sink: FrameSink, peer: 'client' | 'server' = 'client') {
    this.#sink = sink;
    if (peer === 'server') this.#prefaceBytes = PREFACE.length;
  }

  /** Returns the bytes consumed: all of them, unless the sink must wait. Throws a `ConnectionError`. */
  push(input: Buffer): number {
    let at = this.#partialBytes > 0 ? this.#completePartial(input) : this.#readPreface(input);
    while (input.length - at >= FRAME_HEAD_BYTES && !this.#sink.mustWait) {
      const end = at + frameBytesAt(input, at);
      if (end > input.length) break;
      this.#read(input, at, end);
      at = end;
    }
    this.#sink.onInputEnd();
    this.#frame.buffer = NO_BYTES;
    if (at === input.length || this.#sink.mustWait) return at;
    if (this.#partial === NO_BYTES) {
      this.#partial = Buffer.allocUnsafeSlow(FRAME_HEAD_BYTES + PAYLOAD_BYTES_MAX);
    }
    this.#partialBytes = input.copy(this.#partial, 0, at);
    return input.length;
  }

  #readPreface(input: Buffer): number {
    let at = 0;
    while (this.#prefaceBytes < PREFACE.length && at < input.length) {
      if (input[at++] !== PREFACE[this.#prefaceBytes++]) {
        throw new ConnectionError(ERROR.PROTOCOL, 'Expected the HTTP/2 connection preface');
      }
    }
    return at;
  }

  /** Returns the number of input bytes that were used. */
  #completePartial(input: Buffer): number {
    const partial = this.#partial;
    const had = this.#partialBytes;
    if (had < FRAME_HEAD_BYTES) {
      this.#partialBytes += input.copy(partial, had, 0, FRAME_HEAD_BYTES - had);
      if (this.#partialBytes < FRAME_HEAD_BYTES) return input.length;
    }
    const bytes = frameBytesAt(partial, 0);
    const used = input.copy(partial, had, 0, bytes - had);
    this.#partialBytes = had + used;
    if (this.#partialBytes === bytes) {
      this.#partialBytes = 0;
      this.#read(partial, 0, bytes);
    }
    return used;
  }

  #read(buffer: Buffer, at: number, end: number): void {
    const frame = this.#frame;
    const type = buffer[at + 3] ?? 0;
    frame.type = type;
    frame.flags = buffer[at + 4] ?? 0;
    frame.streamId = readInt31(buffer, at + 5);
    frame.buffer = buffer;
    frame.start = at + FRAME_HEAD_BYTES;
    frame.end = end;
    frame.payloadBytes = end - frame.start;
    this.#checkOrder(frame);
    checkForm(frame);
    if (type <= FRAME.HEADERS && (frame.flags & (FLAG.PADDED | FLAG.PRIORITY)) !== 0) unwrap(frame);
    const isBlockStart = type === FRAME.HEADERS && (frame.flags & FLAG.END_HEADERS) === 0;
    if (isBlockStart || type === FRAME.CONTINUATION) this.#joinBlock(frame);
    else this.#sink.onFrame(frame);
  }

  #checkOrder({ type, streamId }: Frame): void {
    if (!this.#hasSettings && type !== FRAME.SETTINGS) {
      throw new ConnectionError(ERROR.PROTOCOL, `Expected SETTINGS first, is frame type ${type}`);
    }
    this.#hasSettings = true;
    const block = this.#block;
    if (block === undefined) {
      if (type !== FRAME.CONTINUATION) return;
      throw new ConnectionError(ERROR.PROTOCOL, 'Expected unfinished headers before CONTINUATION');
    }
    if (type === FRAME.CONTINUATION && streamId === block.streamId) return;
    throw new ConnectionError(ERROR.PROTOCOL, `Expected CONTINUATION of stream ${block.streamId}`);
  }

  #joinBlock(frame: Frame): void {
    this.#block ??= {
      streamId: frame.streamId,
      flags: frame.flags,
      bytes: new ByteQueue({ freeBytes: HEADER_BLOCK_BYTES_MAX }),
    };
    const { bytes, flags } = this.#block;
    if (bytes.length + frame.end - frame.start > HEADER_BLOCK_BYTES_MAX) {
      throw new ConnectionError(
        ERROR.ENHANCE_YOUR_CALM,
        `Expected a header block of at most ${HEADER_BLOCK_BYTES_MAX} bytes`,
      );
    }
    bytes.append(frame.buffer, frame.start, frame.end, HEADER_BLOCK_BYTES_MAX);
    if ((frame.flags & FLAG.END_HEADERS) === 0) return;
    this.#block = undefined;
    const { buffer, start, end } = bytes;
    this.#sink.onFrame(Object.assign(frame, { type: FRAME.HEADERS, flags, buffer, start, end }));
  }
}

function frameBytesAt(buffer: Buffer, at: number): number {
  const bytes = buffer.readInt32BE(at) >>> 8;
  if (bytes <= PAYLOAD_BYTES_MAX) return FRAME_HEAD_BYTES + bytes;
  throw new ConnectionError(
    ERROR.FRAME_SIZE,
    `Expected a frame of at most ${PAYLOAD_BYTES_MAX} bytes, is ${bytes}`,
  );
}

function checkForm({ type, streamId, payloadBytes }: Frame): void {
  const form = FORMS[type];
  if (form === undefined) return;
  if (form.hasStream === (streamId === 0)) {
    throw new ConnectionError(ERROR.PROTOCOL, `Expected no ${form.name} on stream ${streamId}`);
  }
  if (form.isFixed ? payloadBytes !== form.bytesMin : payloadBytes < form.bytesMin) {
    throw new ConnectionError(
      ERROR.FRAME_SIZE,
      `Expected ${form.bytesMin} bytes in ${form.name}, is ${payloadBytes}`,
    );
  }
}

/** Removes padding and priority. RFC 9113 deprecates priorities, so they have no effect. */
function unwrap(frame: Frame): void {
  const padding = (frame.flags & FLAG.PADDED) === 0 ? 0 : (frame.buffer[frame.start++] ?? 0);
  if (frame.type === FRAME.HEADERS && (frame.flags & FLAG.PRIORITY) !== 0) {
    frame.start += PRIORITY_BYTES;
  }
  if (frame.start > frame.end) {
    throw new ConnectionError(
      ERROR.FRAME_SIZE,
      "Expected the fields that the frame's flags announce",
    );
  }
  frame.end -= padding;
  if (frame.start > frame.end) {
    throw new ConnectionError(
      ERROR.PROTOCOL,
      `Expected padding that fits its frame, is ${padding} bytes`,
    );
  }
}
